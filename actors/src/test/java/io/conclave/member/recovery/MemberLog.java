package io.conclave.member.recovery;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.ClientWrites.Covered;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The log of one of three founders, with the classes that observe it. A test writes its history as
 * words, which {@link #step} defines. A star after a word marks the last entry at that moment.
 */
public final class MemberLog {
  private static final long WALL_OFFSET = 1000;

  private final MemberId self;

  /** All entries of the member's side, also those that the member has compacted or never seen. */
  private final List<LogEntry> entries = new ArrayList<>();

  private int applied;
  private int snapshotIndex;
  private int compactedIndex;
  private Optional<Covered> covered = Optional.empty();
  private Ancestry ancestry = new Ancestry(List.of(), RecoveredState.NOTHING);
  private TakeoverTracker takeovers = new TakeoverTracker(Optional.empty(), ancestry);
  private ClientWrites writes;
  private NewestWrite marked = NewestWrite.NONE;

  /** Begins with a restarted member of a cluster to which no client has written. */
  public MemberLog(int id, String history) {
    self = new MemberId(id);
    entries.addAll(BootstrapEntry.event(founders(3).members().values()).entries());
    writes = recover();
    then("elect");
    for (MemberId member : membership().voters()) {
      append(new Command.Publish(member, "m", List.of("http://m:2379"), CommandCodec.VERSION));
    }
    then("apply restart " + history);
  }

  /** Returns the voters with the ids from 1. Each has the address {@code m:ID}. */
  public static Membership founders(int count) {
    return Membership.of(
        IntStream.rangeClosed(1, count)
            .mapToObj(id ->
                new Membership.Member(new MemberId(id), "m" + id, List.of("http://m:" + id), false))
            .toList());
  }

  public void then(String history) {
    for (String word : history.trim().split(" +", -1)) {
      step(word.replace("*", ""));
      if (word.endsWith("*")) {
        marked = new NewestWrite(entries.getLast().stamp().wallTime(), entries.size());
      }
    }
  }

  private void step(String word) {
    switch (word) {
      case "elect" -> append(entries.getLast().term() + 1, new Payload.Empty());
      case "put" -> append(put());
      case "grant" -> append(new Command.Grant(7, 60));
      case "revoke" -> append(new Command.Revoke(7));
      case "renew" -> append(new Command.KeepAlive(List.of(7L)));
      case "compact" -> append(new Command.Compact(1));
      case "add" ->
          change(
              new Membership.Change.Add(
                  Membership.Member.standby(new MemberId(4), List.of("http://m:4"))));
      case "remove" -> change(new Membership.Change.Remove(new MemberId(3)));
      case "late-put" -> { // It arrives when the member knows a later term already.
        long term = entries.getLast().term();
        persist(term + 1, entry(term, new Payload.Command(CommandCodec.encode(put()))));
      }
      case "replace" -> { // A new leader overwrites the last entry.
        long term = entries.removeLast().term();
        append(term + 1, new Payload.Empty());
      }
      case "apply" -> {
        applied = entries.size();
        ancestry.applied(applied);
        writes.applied(tree(), applied);
      }
      case "snapshot" -> {
        step("apply");
        snapshotIndex = applied;
        covered = writes.coveredUpTo(applied).map(MemberLog::storedAndRead);
        takeovers.snapshotSaved(applied);
      }
      case "trim" -> compactedIndex = snapshotIndex;
      case "forget" -> covered = Optional.empty(); // Earlier releases do not record that.
      case "install" -> { // The member gets a snapshot in place of one more entry.
        entries.add(entry(entries.getLast().term(), new Payload.Empty()));
        snapshotIndex = entries.size();
        compactedIndex = snapshotIndex;
        persisting(new JournalEvent.Restored(hardState(entries.getLast().term()), snapshot()));
        step("apply");
      }
      case "force" -> {
        ForcedStart.Plan plan =
            ForcedStart.plan(
                state(),
                treeAt(snapshotIndex),
                self,
                VersionPolicy.of(false),
                new ForcedStart.Options(Optional.empty(), false),
                WALL_OFFSET);
        entries.addAll(plan.event().orElseThrow().entries());
        step("restart");
      }
      case "restart" -> writes = recover();
      default -> throw new IllegalArgumentException(word);
    }
  }

  private static Command put() {
    return new Command.Operate(
        new KeyOperation.Put(Bytes.utf8("/a"), Bytes.utf8("1"), false, false, false));
  }

  private static Covered storedAndRead(Covered original) {
    var out = new BinaryWriter(32);
    original.write(out);
    return Covered.read(new BinaryReader(out.finish()));
  }

  private ClientWrites recover() {
    Optional<Takeover> stored = takeovers.toStore();
    ancestry = new Ancestry(ancestry.committed(), state());
    takeovers = new TakeoverTracker(stored, ancestry);
    return new ClientWrites(state(), treeAt(snapshotIndex), 0, covered, takeovers);
  }

  private void change(Membership.Change change) {
    append(entries.getLast().term(), new Payload.Reconfigure(membership().after(change), change));
  }

  private void append(Command command) {
    append(entries.getLast().term(), new Payload.Command(CommandCodec.encode(command)));
  }

  private void append(long term, Payload payload) {
    persist(term, entry(term, payload));
  }

  private LogEntry entry(long term, Payload payload) {
    long index = entries.size() + 1L;
    return new LogEntry(
        new LogPosition(term, index),
        payload instanceof Payload.Empty ? RequestId.NONE : new RequestId(self, 1, index),
        new Stamp(index, WALL_OFFSET),
        payload);
  }

  private void persist(long currentTerm, LogEntry entry) {
    LogPosition before = entries.getLast().position();
    entries.add(entry);
    persisting(new JournalEvent.Appended(hardState(currentTerm), before, List.of(entry)));
  }

  private void persisting(JournalEvent event) {
    ancestry.persisting(event);
    writes.persisting(event);
  }

  private HardState hardState(long term) {
    return new HardState(term, MemberId.NONE, applied);
  }

  private SnapshotMeta snapshot() {
    LogEntry last = entries.get(snapshotIndex - 1);
    return new SnapshotMeta(last.position(), treeAt(snapshotIndex).membership(), 1, last.stamp());
  }

  private RecoveredState state() {
    return new RecoveredState(
        hardState(entries.getLast().term()),
        snapshotIndex == 0 ? Optional.empty() : Optional.of(snapshot()),
        compactedIndex == 0 ? LogPosition.ORIGIN : entries.get(compactedIndex - 1).position(),
        List.copyOf(entries.subList(compactedIndex, entries.size())));
  }

  private KeySpace treeAt(int index) {
    var tree = new AppliedTree(KeySpace.initial(10), LogPosition.ORIGIN);
    if (index > 0) {
      tree.apply(entries.subList(0, index));
    }
    return tree.tree();
  }

  public KeySpace tree() {
    return treeAt(applied);
  }

  public Membership membership() {
    return state().membership();
  }

  public Ancestry ancestry() {
    return ancestry;
  }

  public TakeoverTracker takeovers() {
    return takeovers;
  }

  public Evidence evidence() {
    return writes.get();
  }

  ClientWrites writes() {
    return writes;
  }

  /** Returns the time and index of the entry with the star, or no write if there is no star. */
  NewestWrite marked() {
    return marked;
  }
}
