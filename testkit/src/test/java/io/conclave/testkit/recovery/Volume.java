package io.conclave.testkit.recovery;

import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Pins;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** A data directory in memory. */
final class Volume {
  static final HistoryLimits HISTORY = HistoryLimits.ofEvents(10);

  final long clusterId;
  final MemberId member;
  final Incarnation incarnation;
  long boots;
  long sequence;
  Pins pins = Pins.NONE;
  Agreement alarm = Agreement.UNCHECKED;
  boolean isCopy;
  long restoreFlags;
  boolean hadForceFlag;

  /** Whether a leader's snapshot has replaced the log of a member that already had one. */
  boolean hasCaughtUpBySnapshot;

  Optional<SnapshotMeta> snapshot = Optional.empty();
  KeySpace snapshotTree = KeySpace.initial(HISTORY);
  Optional<Volume> inspection = Optional.empty();
  private HardState hardState = HardState.INITIAL;
  private LogPosition before = LogPosition.ORIGIN;
  private final List<LogEntry> entries = new ArrayList<>();

  /** What a founder begins with. The ids depend on the token and the data. */
  enum Source {
    NOTHING(0x10, 0x10, 0),
    /** {@code --restore-from} with a file and a token. */
    BACKUP(0x20, 0x20, 1),
    /** The same flags, after a newer backup has replaced the file. */
    NEWER_BACKUP(0x20, 0x30, 1),
    NEW_TOKEN(0x40, 0x40, 2),
    /** The command {@code snapshot restore}, with the file and the token of {@link #BACKUP}. */
    COMMAND(0x20, 0x20, 0);

    private final long clusterId;
    private final long firstId;
    private final long flags;

    Source(long clusterId, long firstId, long flags) {
      this.clusterId = clusterId;
      this.firstId = firstId;
      this.flags = flags;
    }
  }

  private Volume(long clusterId, MemberId member, Incarnation incarnation) {
    this.clusterId = clusterId;
    this.member = member;
    this.incarnation = incarnation;
  }

  /** Returns the directory of a founder. As in the product, a restored cluster has other ids. */
  static Volume founder(int place, int size, boolean isRestored, SplittableRandom random) {
    return founder(place, size, isRestored ? Source.BACKUP : Source.NOTHING, random);
  }

  static Volume founder(int place, int size, Source source, SplittableRandom random) {
    List<Membership.Member> founders =
        IntStream.range(0, size)
            .mapToObj(each ->
                new Membership.Member(
                    new MemberId(source.firstId + each),
                    "m" + each,
                    List.of("http://" + Machines.address(each)),
                    false))
            .toList();
    var volume =
        new Volume(
            source.clusterId,
            founders.get(place).id(),
            new Incarnation(random.nextLong(), random.nextLong()));
    volume.restoreFlags = source.flags;
    if (source != Source.NOTHING) {
      Membership membership = Membership.of(founders);
      var meta =
          new SnapshotMeta(
              new LogPosition(2, 9), membership, BootstrapEntry.hash(membership), Stamp.ZERO);
      volume.snapshotTree =
          volume
              .snapshotTree
              .apply(set("/backup", "/backup"), Stamp.ZERO)
              .after()
              .restoredFor(membership, Jump.TO_CLOCK);
      long term = random.nextLong(2, 100); // Each founder takes its term from its own clock.
      volume.append(new JournalEvent.Restored(new HardState(term, MemberId.NONE, 9), meta));
    } else {
      volume.append(BootstrapEntry.event(founders));
    }
    return volume;
  }

  /** Returns the directory of a member that has yet to receive its cluster's log. */
  static Volume joiner(long clusterId, MemberId member, SplittableRandom random) {
    return new Volume(clusterId, member, new Incarnation(random.nextLong(), random.nextLong()));
  }

  static Command set(String key, String value) {
    return new Command.Set(KeyPath.of(key), Bytes.utf8(value), false, Ttl.PERMANENT, false);
  }

  /** Whether the tree has the write of {@code key}, whose value is the key itself. */
  static boolean has(KeySpace tree, String key) {
    return tree.get(KeyPath.of(key), false, false, 0) instanceof Lookup.Found found
        && found.event().node().value().utf8().equals(key);
  }

  Volume copy() {
    var copy = new Volume(clusterId, member, incarnation);
    copy.boots = boots;
    copy.sequence = sequence;
    copy.pins = pins;
    copy.alarm = alarm;
    copy.isCopy = isCopy;
    copy.restoreFlags = restoreFlags;
    copy.hadForceFlag = hadForceFlag;
    copy.hasCaughtUpBySnapshot = hasCaughtUpBySnapshot;
    copy.snapshot = snapshot;
    copy.snapshotTree = snapshotTree;
    copy.hardState = hardState;
    copy.before = before;
    copy.entries.addAll(entries);
    return copy;
  }

  /** Returns a copy whose snapshot has a wrong value that no other member has. */
  Volume falsified(String key, long bootstrapHash) {
    Volume copy = copy();
    KeySpace tree = replayed();
    copy.snapshot =
        Optional.of(
            new SnapshotMeta(log().newest(), tree.membership(), bootstrapHash, tree.stamp()));
    copy.snapshotTree = tree.apply(set(key, "wrong " + member), tree.stamp()).after();
    return copy;
  }

  void append(JournalEvent event) {
    sequence++;
    hardState = event.hardState();
    if (event instanceof JournalEvent.Appended appended) {
      entries.subList((int) (appended.before().index() - before.index()), entries.size()).clear();
      entries.addAll(appended.entries());
    } else if (event instanceof JournalEvent.Restored restored) {
      hasCaughtUpBySnapshot |= !entries.isEmpty();
      snapshot = Optional.of(restored.snapshot());
      before = restored.snapshot().position();
      entries.clear();
    }
  }

  void prepareStart(boolean hasForceFlag, boolean joinsAutomatically, long wallMillis) {
    if (ForcedStart.acts(hasForceFlag, hadForceFlag)) {
      pins = pins.withoutRefusals();
      var options = new ForcedStart.Options(Optional.empty(), joinsAutomatically);
      ForcedStart.plan(log(), snapshotTree, member, VersionPolicy.DEFAULT, options, wallMillis)
          .event()
          .ifPresent(this::append);
    }
    hadForceFlag = hasForceFlag;
  }

  void dropEntriesBefore(long index) {
    while (!entries.isEmpty() && entries.getFirst().index() < index) {
      before = entries.removeFirst().position();
    }
  }

  RecoveredState log() {
    var durable =
        new HardState(
            hardState.term(),
            hardState.vote(),
            Math.min(hardState.commit(), before.index() + entries.size()));
    return new RecoveredState(durable, snapshot, before, entries);
  }

  /** Whether a backup of these files, or of those kept for inspection, would have the write. */
  boolean holds(String key) {
    return has(replayed(), key) || inspection.filter(kept -> kept.holds(key)).isPresent();
  }

  private KeySpace replayed() {
    var applied = new AppliedTree(snapshotTree, log().covered());
    applied.apply(
        entries.subList((int) (applied.position().index() - before.index()), entries.size()));
    return applied.tree();
  }
}
