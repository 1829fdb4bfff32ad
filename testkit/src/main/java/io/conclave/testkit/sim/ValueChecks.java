package io.conclave.testkit.sim;

import static io.conclave.testkit.sim.SafetyChecker.check;

import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueLog;
import java.util.concurrent.atomic.LongAdder;

/**
 * The invariants of a host's value files. {@link SafetyChecker} compares the bytes of the values
 * between members, as part of their trees and outcomes.
 */
final class ValueChecks {
  /** Files are at least 40 % live, and up to a tenth of them may have died since that was seen. */
  private static final double SIZE_FACTOR_MAX = 1 / (0.4 - 0.1);

  /** The two files that are being appended to may be dead, and a batch may exceed their size. */
  private static final long OPEN_BYTES_MAX = 3 * SimValues.FILE_BYTES;

  private ValueChecks() {}

  /** Checks that each value of a tree that is in use can be read, and that its file is kept. */
  static void expectReadable(SimHost host, KeySpace tree) {
    if (!host.mayCheckValues()) {
      return;
    }
    TreeCodec.forEachLarge(
        tree,
        value -> {
          if (value instanceof DiskValue stored && !stored.file().isEmpty()) {
            check(
                host.valueDisk.contains(stored.file()),
                "%s has deleted value file %s, which its tree needs",
                host.id,
                stored.file());
          }
          value.read();
        });
  }

  /** Checks that the values of a snapshot that is about to get its final name are durable. */
  static void expectSynced(SimHost host, SimValueSnapshot snapshot) {
    if (!host.mayCheckValues()) {
      return;
    }
    for (Handle handle : snapshot.handles()) {
      check(
          host.valueDisk.isSynced(handle),
          "%s finishes a snapshot with the unsynced value %s",
          host.id,
          handle);
    }
  }

  /** Checks that no file is deleted while an undamaged snapshot refers to it. */
  static void expectFilesOfSnapshots(SimHost host) {
    if (!host.mayCheckValues()) {
      return;
    }
    for (SimSnapshotFiles.File file : host.disk().snapshots.validNewestFirst()) {
      for (Handle handle : SimValueSnapshot.decode(file.part()).handles()) {
        check(
            host.valueDisk.contains(host.valueDisk.name(handle.file())),
            "%s has deleted value file %d, which its snapshot at %s needs",
            host.id,
            handle.file(),
            file.meta().position());
      }
    }
  }

  /** Checks that each undamaged snapshot can be read with all its values, as after a crash. */
  static void expectCompleteSnapshots(SimHost host) {
    if (!host.mayCheckValues()) {
      return;
    }
    for (SimSnapshotFiles.File file : host.disk().snapshots.validNewestFirst()) {
      try {
        readValues(host, file);
      } catch (UnreadableValue lost) {
        throw new SafetyViolation(
            "the snapshot of %s at %s is incomplete: %s"
                .formatted(host.id, file.meta().position(), lost.getMessage()));
      }
    }
  }

  /** Whether the next start would find no damaged value. The member does not notice the reads. */
  static boolean isNewestSnapshotComplete(SimHost host) {
    try {
      host.disk().snapshots.newest().ifPresent(file -> readValues(host, file));
      return true;
    } catch (UnreadableValue damaged) {
      return false;
    }
  }

  private static void readValues(SimHost host, SimSnapshotFiles.File file) {
    SimValueSnapshot content = SimValueSnapshot.decode(file.part());
    SimValues.reliably(() -> content.selfContained(ValueLog.forReading(host.valueDisk)));
  }

  /** Checks that an idle member has returned the space of its dead values. */
  static void expectReclaimed(SimHost host, KeySpace tree) {
    LongAdder liveBytes = new LongAdder();
    TreeCodec.forEachLarge(tree, value -> liveBytes.add(value.length()));
    check(
        host.valueDisk.bytes() <= SIZE_FACTOR_MAX * liveBytes.sum() + OPEN_BYTES_MAX,
        "the idle member %s keeps %d bytes in value files for %d live bytes",
        host.id,
        host.valueDisk.bytes(),
        liveBytes.sum());
  }
}
