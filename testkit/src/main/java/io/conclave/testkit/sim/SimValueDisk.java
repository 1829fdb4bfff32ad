package io.conclave.testkit.sim;

import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * The simulated directory of a host's value files. Unsynced changes outlive a killed process. A
 * power loss keeps or drops each unsynced sector, file length, creation and deletion on its own.
 *
 * <p>An open file stays readable after it is closed or lost, because the checkers compare trees of
 * ended processes.
 */
final class SimValueDisk implements ValueDisk {
  private static final long RESERVE_BYTES = 1 << 20;

  private static final int SECTOR_BYTES = 512;
  private static final long AMPLE_BYTES = 1L << 40;

  private final SimHost host;
  private final Map<Long, SimFile> files = new TreeMap<>();

  /** The directory as of its last sync. */
  private final Map<Long, SimFile> durableFiles = new TreeMap<>();

  /** The deleted files that are still open, and so still take space. */
  private final List<SimFile> unlinked = new ArrayList<>();

  private final class SimFile implements File {
    private byte[] cached;
    private byte[] durable;
    private boolean closed;

    /** The next sync writes the bytes from this offset on. */
    private int dirtyFrom;

    private SimFile(byte[] content) {
      cached = content;
      durable = content;
      dirtyFrom = content.length;
    }

    @Override
    public long size() {
      return cached.length;
    }

    @Override
    public boolean read(byte[] into, long offset) {
      if (offset + into.length > cached.length) {
        return false;
      }
      System.arraycopy(cached, (int) offset, into, 0, into.length);
      return true;
    }

    @Override
    public void write(ByteBuffer bytes, long offset) throws IOException {
      host.mayCrashInValueFiles();
      boolean fails = failsToWrite();
      int length = fails ? host.random().nextInt(bytes.remaining()) : bytes.remaining();
      cached = Arrays.copyOf(cached, Math.max(cached.length, (int) offset + length));
      bytes.get(cached, (int) offset, length);
      dirtyFrom = Math.min(dirtyFrom, (int) offset);
      if (fails) {
        throw new IOException("simulated short write");
      }
    }

    /** As in Linux, a sync that follows a failed one succeeds without writing the lost bytes. */
    @Override
    public void sync() throws IOException {
      host.mayCrashInValueFiles();
      int from = dirtyFrom;
      dirtyFrom = cached.length;
      mayFailToSync();
      durable = Arrays.copyOf(durable, cached.length);
      System.arraycopy(cached, from, durable, from, cached.length - from);
    }

    @Override
    public void close() {
      closed = true;
      unlinked.remove(this);
    }

    private SimFile afterPowerLoss(RandomGenerator random) {
      byte[] left = Arrays.copyOf(durable, random.nextInt(durable.length, cached.length + 1));
      for (int at = dirtyFrom; at < left.length; at += SECTOR_BYTES) {
        if (random.nextBoolean()) {
          System.arraycopy(cached, at, left, at, Math.min(SECTOR_BYTES, left.length - at));
        }
      }
      if (!Arrays.equals(left, cached)) {
        host.count(CountedEvent.VALUE_FILE_TORN);
      }
      return new SimFile(left);
    }
  }

  SimValueDisk(SimHost host) {
    this.host = host;
  }

  void losePower(RandomGenerator random) {
    TreeSet<Long> numbers = new TreeSet<>(files.keySet());
    numbers.addAll(durableFiles.keySet());
    for (long number : numbers) {
      SimFile leftOrNull = (random.nextBoolean() ? files : durableFiles).get(number);
      if (leftOrNull != files.get(number)) {
        host.count(CountedEvent.VALUE_DIRECTORY_REVERTED);
      }
      files.compute(
          number,
          (unused, unused2) -> leftOrNull == null ? null : leftOrNull.afterPowerLoss(random));
    }
    durableFiles.clear();
    durableFiles.putAll(files);
  }

  /** Returns the size of all files. */
  long bytes() {
    return files.values().stream().mapToLong(SimFile::size).sum();
  }

  long unlinkedBytes() {
    return unlinked.stream().mapToLong(SimFile::size).sum();
  }

  void processEnded() {
    unlinked.clear();
  }

  long reserveBytes() {
    return host.volume.isPresent() ? SimVolume.FLOOR_BYTES : RESERVE_BYTES;
  }

  /** Changes a byte of a file of the stopped host, truncates the file, or deletes it. */
  void damageOne(RandomGenerator random) {
    host.count(CountedEvent.VALUE_FILE_DAMAGED);
    long number = numbers().get(random.nextInt(files.size()));
    byte[] content = files.remove(number).cached.clone();
    durableFiles.remove(number);
    if (content.length > 0 && random.nextInt(3) > 0) {
      int at = random.nextInt(content.length);
      content[at]++;
      files.put(number, new SimFile(random.nextBoolean() ? content : Arrays.copyOf(content, at)));
      durableFiles.put(number, files.get(number));
    }
  }

  /** Whether a power loss would leave the bytes of a value as they are. */
  boolean isSynced(Handle handle) {
    SimFile file = durableFiles.get(handle.file());
    int from = (int) handle.offset();
    int to = from + handle.length();
    return file != null
        && to <= file.durable.length
        && Arrays.equals(file.durable, from, to, file.cached, from, to);
  }

  /** Whether a file with this {@link #name} exists. */
  boolean contains(String name) {
    return files.containsKey(Long.valueOf(name));
  }

  @Override
  public List<Long> numbers() {
    return List.copyOf(files.keySet());
  }

  @Override
  public File open(long number) {
    return files.get(number);
  }

  @Override
  public File create(long number) throws IOException {
    host.mayCrashInValueFiles();
    SafetyChecker.check(!files.containsKey(number), "%s creates file %d again", host.id, number);
    if (failsToWrite()) {
      throw new IOException("simulated failure to create a file");
    }
    files.put(number, new SimFile(new byte[0]));
    return files.get(number);
  }

  @Override
  public void delete(long number) {
    host.mayCrashInValueFiles();
    host.count(CountedEvent.VALUE_FILE_DELETED);
    host.trace("deletes value file " + number);
    Optional.ofNullable(files.remove(number)).filter(file -> !file.closed).ifPresent(unlinked::add);
  }

  @Override
  public void syncDirectory() throws IOException {
    host.mayCrashInValueFiles();
    mayFailToSync();
    durableFiles.clear();
    durableFiles.putAll(files);
  }

  @Override
  public String name(long number) {
    return Long.toString(number);
  }

  @Override
  public long spareBytes() {
    if (host.volume.isPresent()) {
      return host.volume.get().freeBytes() - reserveBytes();
    }
    if (host.diskHasSpace()) {
      return AMPLE_BYTES;
    }
    return host.quality.full ? -RESERVE_BYTES : -RESERVE_BYTES / 4;
  }

  /** A disk on which snapshots fail also fails some writes of values. */
  private boolean failsToWrite() {
    boolean fails = host.random().nextDouble() < host.quality.saveFailureRate / 4;
    if (fails) {
      host.count(CountedEvent.VALUE_WRITE_FAILED);
    }
    return fails;
  }

  private void mayFailToSync() throws IOException {
    if (host.random().nextDouble() < 4 * host.quality.syncFailureRate) {
      host.count(CountedEvent.VALUE_SYNC_FAILED);
      throw new IOException("simulated failure to sync");
    }
  }
}
