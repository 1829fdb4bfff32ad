package io.conclave.member.agreement;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.NewCore;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Simulates Raft cores with their checks under steady writes, with lost messages and slow hashes
 * and transfers. A test plants a bug in a member's apply loop. One tick is one nanosecond.
 */
final class DivergingCluster {
  static final int ELECTION_TICKS = 10;

  final List<Member> members = new ArrayList<>();
  private final SplittableRandom random;
  private final CheckSchedule schedule;
  private final Map<Long, List<Runnable>> events = new HashMap<>();
  private long now;
  private long requests;

  DivergingCluster(int size, long seed, CheckSchedule schedule, int commandVersion) {
    this.random = new SplittableRandom(seed);
    this.schedule = schedule;
    List<Membership.Member> voters = new ArrayList<>();
    for (int id = 1; id <= size; id++) {
      voters.add(new Membership.Member(new MemberId(id), "", List.of("http://m:" + id), false));
    }
    KeySpace empty =
        KeySpace.initial(10).apply(new Command.RaiseVersion(commandVersion), Stamp.ZERO).after();
    voters.forEach(
        voter -> members.add(new Member(voter.id(), BootstrapEntry.event(voters), empty)));
  }

  static Command set(String key, String value) {
    return new Command.Set(KeyPath.of(key), Bytes.utf8(value), false, Ttl.PERMANENT, false);
  }

  Member leader() {
    runUntil("a leader", () -> members.stream().anyMatch(Member::leads));
    return members.stream().filter(Member::leads).findFirst().orElseThrow();
  }

  List<Member> followers() {
    Member leader = leader();
    return members.stream().filter(member -> member != leader).toList();
  }

  void run(int electionTimeouts) {
    long end = now + (long) electionTimeouts * ELECTION_TICKS;
    runUntil("the end", () -> now == end);
  }

  void runUntil(String what, BooleanSupplier fact) {
    for (long end = now + 300 * ELECTION_TICKS; !fact.getAsBoolean(); ) {
      assertTrue(++now < end, "never: " + what);
      Optional.ofNullable(events.remove(now)).ifPresent(due -> due.forEach(Runnable::run));
      members.stream().filter(member -> member.isUp).forEach(Member::tick);
    }
  }

  private void within(int ticks, Runnable event) {
    events.computeIfAbsent(now + 1 + random.nextInt(ticks), _ -> new ArrayList<>()).add(event);
  }

  private Member member(MemberId id) {
    return members.get((int) id.value() - 1);
  }

  final class Member implements LoopActions, AgreementPort {
    final RaftCore core;
    final AgreementCheck check;
    Agreement result = Agreement.UNCHECKED;
    boolean isUp = true;
    boolean hadAlarm;
    int installs;
    private AppliedTree applied;
    private final Map<LogPosition, KeySpace> snapshots = new HashMap<>();

    private Member(MemberId id, JournalEvent.Appended first, KeySpace empty) {
      var options =
          new RaftOptions(
              new RaftOptions.Timing(ELECTION_TICKS, 1),
              RaftOptions.Batching.DEFAULT,
              NewCore.OPTIONS.compaction(),
              true,
              1);
      var log =
          new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries());
      core = new RaftCore(id, options, log, random.split());
      check = new AgreementCheck(core, this, this, ELECTION_TICKS, now);
      applied = new AppliedTree(empty, LogPosition.ORIGIN);
    }

    KeySpace tree() {
      return applied.tree();
    }

    /** Applies a write that is not in the log. */
    void plantBug(String value) {
      applied =
          new AppliedTree(
              tree().apply(set("/bug", value), tree().stamp()).after(), applied.position());
    }

    boolean leads() {
      return isUp && core.role() == Role.LEADER;
    }

    private void tick() {
      core.step(new Input.Tick());
      check.tick(tree(), true, now);
      if (check.differs() && leads() && !core.isTransferring()) { // as the member loop decides
        core.peers().stream()
            .skip(random.nextInt(members.size()))
            .findFirst()
            .ifPresent(peer -> core.step(new Input.TransferLeadership(peer.peer())));
      }
      if (random.nextInt(4) == 0) {
        submit(set("/k" + random.nextInt(8), "v" + now));
      }
      flush();
    }

    private void flush() {
      for (List<Effect> effects = core.drain(); !effects.isEmpty(); effects = core.drain()) {
        effects.forEach(this::carryOut);
      }
    }

    private void carryOut(Effect effect) {
      switch (effect) {
        case Effect.Persist _ -> core.step(new Input.Persisted());
        case Effect.Send(MemberId to, RaftMessage message) ->
            within(1, () -> member(to).receive(core.self(), message));
        case Effect.Apply(List<LogEntry> entries) -> check.applying(entries).forEach(this::apply);
        case Effect.TakeSnapshot() -> {
          snapshots.put(applied.position(), tree());
          core.step(
              new Input.SnapshotSaved(
                  core.describeSnapshot(applied.position().index()).orElseThrow(), 1));
        }
        case Effect.InstallSnapshot(SnapshotMeta meta) -> {
          applied.replace(snapshots.get(meta.position()), meta.position());
          check.snapshotInstalled();
          installs++;
        }
        case Effect.OfferSnapshot(MemberId to, SnapshotMeta meta) -> offer(meta, to);
        default -> {}
      }
    }

    private void receive(MemberId from, RaftMessage message) {
      if (isUp && random.nextInt(50) > 0 && check.admits(message)) {
        core.step(new Input.PeerMessage(from, message));
      }
    }

    private void apply(List<LogEntry> entries) {
      for (int done = 0; done < entries.size(); ) {
        done += applied.apply(entries.subList(done, entries.size())).outcomes().size();
      }
      core.step(new Input.Applied(applied.position().index()));
      check.applied(tree(), applied.position().index());
    }

    private void submit(Command command) {
      var id = new RequestId(core.self(), 1, ++requests);
      core.step(new Input.Propose(core.term(), new Proposal(id, CommandCodec.encode(command))));
    }

    @Override
    public void propose(Command.OfAgreement command) {
      submit(command);
    }

    @Override
    public void askForCommitIndex() {
      core.step(new Input.ReadIndex(++requests));
    }

    @Override
    public void step(Input input) {
      core.step(input);
    }

    @Override
    public void offer(SnapshotMeta snapshot, MemberId to) {
      within(
          8 * ELECTION_TICKS,
          () -> {
            member(to).snapshots.put(snapshot.position(), snapshots.get(snapshot.position()));
            member(to)
                .check
                .snapshotReceived(
                    new Input.SnapshotReceived(snapshot, 1, snapshot.position().term()));
            member(to).flush();
          });
    }

    @Override
    public CheckSchedule schedule() {
      return schedule;
    }

    @Override
    public Agreement initial() {
      return Agreement.UNCHECKED;
    }

    @Override
    public void hash(KeySpace tree, Consumer<OptionalLong> done) {
      within(2 * ELECTION_TICKS, () -> done.accept(OptionalLong.of(StateHash.of(tree))));
    }

    @Override
    public Optional<Boolean> doesAnyPeerDispute(MemberId leader) {
      return Optional.of(
          members.stream().anyMatch(peer -> peer != this && peer.result.lacksMajority()));
    }

    @Override
    public boolean isCopy() {
      return false;
    }

    @Override
    public void recordCopy(boolean isCopy, Consumer<Boolean> done) {
      within(
          1,
          () -> {
            done.accept(true);
            flush();
          });
    }

    @Override
    public void keepFiles(Consumer<Boolean> done) {
      within(ELECTION_TICKS, () -> done.accept(true));
    }

    @Override
    public void publish(Agreement next) {
      result = next;
      hadAlarm |= next.problem().isPresent();
    }
  }
}
