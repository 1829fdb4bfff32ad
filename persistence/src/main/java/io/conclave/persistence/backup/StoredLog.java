package io.conclave.persistence.backup;

import io.conclave.base.Bytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.journal.JournalFileCheck;
import io.conclave.persistence.journal.JournalFiles;
import io.conclave.persistence.journal.Replay;
import io.conclave.persistence.journal.WitnessNote;
import io.conclave.persistence.snapshot.InPlaceLoader;
import io.conclave.persistence.snapshot.SnapshotDirectory;
import io.conclave.persistence.snapshot.SnapshotFile;
import io.conclave.persistence.snapshot.SnapshotName;
import io.conclave.persistence.snapshot.SnapshotReader;
import io.conclave.persistence.snapshot.TransferredSnapshots;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalFold;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The log in a member's files, and the tree of that log's snapshot. */
public record StoredLog(RecoveredState state, KeySpace tree) {
  /**
   * Reads the files once, without changing them.
   *
   * @param isStopped whether the member does not run, so that its noted commit index fits the log
   */
  public static StoredLog read(Path member, Path journal, boolean isStopped) throws IOException {
    Optional<WitnessNote> witnessNote = WitnessNote.read(DataFile.WITNESS.in(member));
    KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);
    Optional<SnapshotMeta> loaded = Optional.empty();
    JournalFold fold = new JournalFold(loaded, HardState.INITIAL, 0);
    long cut = 0;
    Path snapshots = DataFile.SNAPSHOTS.in(member);
    for (SnapshotName name : SnapshotDirectory.names(snapshots).reversed()) {
      Path file = name.in(snapshots);
      try {
        var read = InPlaceLoader.load(file, parts -> SnapshotReader.read(file, parts));
        SnapshotFile newest = read.file();
        tree = read.tree();
        cut = newest.owner().cut();
        loaded = Optional.of(newest.meta());
        fold = new JournalFold(loaded, newest.owner().hardState(), cut);
        break;
      } catch (DamagedData damaged) {
        if (name.installed()) { // the same rule as in SnapshotDirectory.load
          throw damaged;
        }
      }
    }
    JournalFold all = fold;
    JournalFiles files =
        JournalFileCheck.read(
            journal,
            new Replay(
                cut + 1,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                (seq, event) -> all.add(seq, EntryCodec.decodeEvent(Bytes.copyOf(event)))));
    JournalFileCheck.checkAgainstWitness(files, witnessNote);
    RecoveredState state =
        all.recovered(isStopped ? witnessNote.map(WitnessNote::commit).orElse(0L) : 0);
    if (!state.snapshot().equals(loaded)) {
      Path received = TransferredSnapshots.find(snapshots, state.snapshot().orElseThrow());
      tree =
          InPlaceLoader.load(
                  received, parts -> SnapshotReader.readTransferablePart(received, parts))
              .tree();
    }
    return new StoredLog(state, tree);
  }
}
