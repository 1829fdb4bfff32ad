package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker;
import io.conclave.raft.core.RaftOptions;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A simulation of lasting slowness, which checks when the leadership moves and when it stays. It
 * has the timing of a member with default flags, so a window lasts a second.
 */
final class SlowLeaderRun {
  private static final int SEED_PERIOD = 40;
  private static final int FIRST_SEED = 13;
  private static final long SECOND = 1_000_000;
  private static final long TICK = 50_000;
  private static final long FAST_WRITE = 25_000;

  /** The time in which a member becomes fit, or a slow leader hands over. */
  private static final int SETTLE_SECONDS = 15;

  private static final int HOLD_SECONDS = 600;

  /** The story of a run. */
  enum Trial {
    STARVED_LEADER,
    SLOW_JOURNAL,
    ALL_SLOW,
    UNFIT_FOLLOWERS,
    LEADING_IS_SLOW,
    OPERATOR_CHOOSES,
    FAILED_TRANSFER,
    SHUTDOWN
  }

  private final SplittableRandom random;
  private final SimCluster cluster;
  private final Set<SimHost> starved = new HashSet<>();
  private long events;
  private long writes;
  private long fastWrites;

  private SlowLeaderRun(long seed) {
    this.random = new SplittableRandom(seed);
    this.cluster = withDefaultTiming(random);
  }

  /** Starts three or five members that have the timing of the default flags. */
  static SimCluster withDefaultTiming(SplittableRandom random) {
    int voters = random.nextInt(4) == 0 ? 5 : 3;
    var options =
        new RaftOptions(
            new RaftOptions.Timing(20, 2),
            RaftOptions.Batching.DEFAULT,
            new RaftOptions.Compaction(10_000, 64L << 20, 5000, 16L << 20, 96L << 20, 0),
            true,
            1);
    var pace = new RunPlan.Pace(TICK, 0, 0, 0, 0, SECOND, SECOND);
    var plan =
        new RunPlan(RunPlan.Kind.MIXED, voters, 0, voters, options, pace, 5, 0, Optional.empty());
    return new SimCluster(plan, SimCompaction.NONE, random.split(), random.split());
  }

  /** Whether this seed stands for such a run. */
  static boolean takes(long seed) {
    return Math.floorMod(seed, SEED_PERIOD) == FIRST_SEED;
  }

  /** See {@link Simulation#run}. */
  static Simulation.Result run(long seed) {
    SlowLeaderRun run = new SlowLeaderRun(seed);
    try {
      return run.play(Trial.values()[Math.floorMod(seed / SEED_PERIOD, Trial.values().length)]);
    } catch (RuntimeException | AssertionError broken) {
      throw new SafetyViolation(seed, broken, run.cluster.trace());
    }
  }

  private Simulation.Result play(Trial trial) {
    pass(SETTLE_SECONDS * SECOND + random.nextLong(SECOND));
    switch (trial) {
      case STARVED_LEADER -> starveLeader();
      case SLOW_JOURNAL -> {
        leader().quality.delayMicrosMax = 600_000;
        expectHandOver();
      }
      case ALL_SLOW -> starveAll();
      case UNFIT_FOLLOWERS -> makeFollowersUnfit();
      case LEADING_IS_SLOW -> starveEachLeader();
      case OPERATOR_CHOOSES -> chooseSlowMembers();
      case FAILED_TRANSFER -> loseTransfer();
      case SHUTDOWN -> leaveToFitVoter();
    }
    return new Simulation.Result(
        events, cluster.checker.lastApplied(), cluster.checker.digest(), cluster.tally);
  }

  private void starveLeader() {
    starve(leader());
    expectStay(4, "it has only just become slow");
    starved.clear();
    expectStay(SETTLE_SECONDS, "it has recovered");
    starve(leader());
    expectHandOver();
  }

  private void starveAll() {
    cluster.memberHosts().forEach(this::starve);
    expectStay(2 * SETTLE_SECONDS, "all members are slow");
    followers().forEach(starved::remove);
    expectHandOver();
  }

  /** Leaves one fit voter too few. A restarted member does not withdraw its earlier report. */
  private void makeFollowersUnfit() {
    List<SimHost> unfit = followers().subList(0, cluster.plan.voters() / 2);
    for (SimHost host : unfit) {
      host.crash(false);
      host.start();
      starve(host);
    }
    starve(leader());
    expectStay(2 * SETTLE_SECONDS, "the fit voters are no quorum");
    unfit.forEach(starved::remove);
    unfit.forEach(SimHost::fillDisk);
    expectStay(SETTLE_SECONDS, "the voters with disk space are no quorum");
    unfit.forEach(SimHost::freeDisk);
    expectHandOver();
  }

  private void starveEachLeader() {
    starve(leader());
    expectHandOver();
    starved.clear();
    starve(leader());
    expectStay(HOLD_SECONDS + 10 * SETTLE_SECONDS, "the slowness has followed the leadership");
    SimHost held = leader();
    held.fillDisk();
    pass(SETTLE_SECONDS * SECOND);
    SafetyChecker.check(!held.leads(), "%s leads with a full disk", held);
  }

  private void chooseSlowMembers() {
    for (SimHost chosen : List.of(leader(), followers().getFirst())) {
      starve(chosen);
      requestTransfer(chosen.id, chosen);
      expectStay(2 * SETTLE_SECONDS, "an operator has chosen it");
      starved.clear();
    }
    expectStay(HOLD_SECONDS - SETTLE_SECONDS, "it is healthy");
    starve(leader());
    expectStay(SETTLE_SECONDS, "the operator's choice still holds");
    starved.clear();
    expectStay(2 * SETTLE_SECONDS, "it is healthy");
    starve(leader());
    expectHandOver();
  }

  /** Drops the leader's messages at the moment at which it tells its successor to campaign. */
  private void loseTransfer() {
    SimHost slow = leader();
    cluster.faults.starve(slow, SECOND / 4, () -> true);
    long deadline = cluster.clock.nowMicros() + SETTLE_SECONDS * SECOND;
    while (attempts() == 0) {
      SafetyChecker.check(cluster.clock.nowMicros() < deadline, "%s never hands over", slow);
      pass(10);
    }
    followers().forEach(host -> cluster.faults.cutFor(TICK, slow, host));
    pass(SECOND + SECOND / 4);
    if (slow.leads()) { // rarely, the message was already under way
      SafetyChecker.check(
          !slow.member().core().isTransferring(), "a failed transfer blocks writes for too long");
      expectStay(HOLD_SECONDS - SETTLE_SECONDS, "its last attempt has failed");
      pass(HOLD_SECONDS * SECOND / 2);
      SafetyChecker.check(!slow.leads(), "%s does not repeat a failed transfer", slow);
    }
  }

  private void leaveToFitVoter() {
    List<SimHost> followers = followers();
    followers.subList(0, followers.size() - 1).forEach(this::starve);
    expectStay(SETTLE_SECONDS, "only followers are slow");
    requestTransfer(MemberId.NONE, followers.getLast());
  }

  private void requestTransfer(MemberId target, SimHost expected) {
    long deadline = cluster.clock.nowMicros() + 3 * SECOND;
    leader().member().submit(new Request.HandOver(target, deadline * 1000, () -> {}));
    pass(3 * SECOND);
    SafetyChecker.check(expected.leads(), "%s leads instead of %s", leader(), expected);
  }

  private void starve(SimHost host) {
    starved.add(host);
    cluster.faults.starve(
        host, random.nextLong(SECOND / 4, SECOND / 2), () -> starved.contains(host));
  }

  private void expectStay(int seconds, String reason) {
    SimHost leader = leader();
    long before = attempts();
    pass(seconds * SECOND);
    SafetyChecker.check(
        leader.leads() && attempts() == before, "%s hands over although %s", leader, reason);
  }

  /** Checks that one transfer makes the writes at a healthy member fast. */
  private void expectHandOver() {
    SimHost slow = leader();
    SimHost healthy = followers().getLast();
    long term = slow.member().core().term();
    writeFor(SETTLE_SECONDS, healthy);
    SafetyChecker.check(!slow.leads(), "%s stays slow and still leads", slow);
    long slowWrites = writes - fastWrites;
    writeFor(2, healthy);
    SafetyChecker.check(writes - fastWrites == slowWrites, "writes stay slow at %s", healthy);
    SafetyChecker.check(
        leader().member().core().term() == term + 1, "the transfer takes several elections");
  }

  private void writeFor(int seconds, SimHost host) {
    for (long passed = 0; passed < seconds * SECOND; passed += 2 * TICK) {
      long start = cluster.clock.nowMicros();
      Bytes command =
          CommandCodec.encode(
              new Command.Set(
                  KeyPath.of("/load"), Bytes.utf8("v" + writes++), false, Ttl.PERMANENT, false));
      Proposer proposer =
          new Proposer() {
            @Override
            public void applied(Outcome outcome, LogPosition position) {
              cluster.checker.acknowledges(command, position);
              fastWrites += cluster.clock.nowMicros() - start <= FAST_WRITE ? 1 : 0;
            }

            @Override
            public void failed(ProposalTracker.Failure why) {
              throw new SafetyViolation("a write at " + host + " fails: " + why);
            }
          };
      host.member().submit(new Request.Propose(command, (start + 5 * SECOND) * 1000, proposer));
      pass(2 * TICK);
    }
  }

  private void pass(long micros) {
    events += cluster.clock.runUntil(cluster.clock.nowMicros() + micros);
  }

  private long attempts() {
    return cluster.tally.of(CountedEvent.SLOW_LEADER_YIELDED);
  }

  private SimHost leader() {
    return cluster.up().stream()
        .filter(SimHost::leads)
        .findFirst()
        .orElseThrow(() -> new SafetyViolation("no member leads"));
  }

  private List<SimHost> followers() {
    return cluster.up().stream().filter(host -> !host.leads()).toList();
  }
}
