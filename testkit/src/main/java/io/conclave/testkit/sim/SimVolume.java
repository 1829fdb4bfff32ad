package io.conclave.testkit.sim;

import io.conclave.keyspace.DiskLimit;

/** A file system of finite size, which a host's journal, snapshots and value files share. */
final class SimVolume {
  private static final long RESERVE_BYTES = 192 << 10;

  /** The free space below which the journal takes no commands. */
  static final long FLOOR_BYTES = RESERVE_BYTES / 4;

  private final SimHost host;
  private final long capacityBytes;

  SimVolume(SimHost host, long capacityBytes) {
    this.host = host;
    this.capacityBytes = capacityBytes;
  }

  long usedBytes() {
    return host.disk().journal.bytes()
        + host.disk().snapshots.bytes()
        + host.valueDisk.bytes()
        + host.valueDisk.unlinkedBytes();
  }

  long freeBytes() {
    return capacityBytes - usedBytes();
  }

  long spareBytes() {
    return freeBytes() - RESERVE_BYTES;
  }

  boolean takesCommands() {
    return freeBytes() >= FLOOR_BYTES;
  }

  boolean fitsSnapshot(long bytes) {
    return freeBytes() >= bytes + FLOOR_BYTES / 2;
  }

  /** Returns the limit that the APIs of the running member check before they propose a command. */
  DiskLimit limit() {
    return new DiskLimit(
        () -> spareBytes() - DiskLimit.workBytes(host.member().keySpace().tree()), () -> false);
  }

  @Override
  public String toString() {
    return "%d bytes free; journal %d, snapshots %d, value files %d, deleted but open %d"
        .formatted(
            freeBytes(),
            host.disk().journal.bytes(),
            host.disk().snapshots.bytes(),
            host.valueDisk.bytes(),
            host.valueDisk.unlinkedBytes());
  }
}
