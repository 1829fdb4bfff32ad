package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.testkit.linear.LinearizabilityChecker;
import io.conclave.testkit.linear.LinearizabilityChecker.Verdict;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * One deterministic simulation: runs a cluster under faults and load, then checks that it recovers
 * without faults. The seed determines everything, so it reproduces a failure.
 */
public final class Simulation {
  private static final int CLIENTS = 10;
  private static final int CLIENTS_BESIDE_HOLDERS = 2;
  private static final int WATCHERS = 4;
  private static final int ENDS_WITHOUT_SPACE = 4;
  private static final int ENDS_WITH_ALARMS = 6;
  private static final int EPOCH_ELECTIONS = 6;
  private static final int QUIET_BEATS = 10;

  /** More than two of the intervals at which a member checks whether it wants a snapshot. */
  private static final int SETTLED_BEATS = 80;

  private static final int SETTLED_PERIODS_MAX = 20;
  private static final int CONFIGURATIONS_MAX = 300_000;
  private static final long REPAIR_MICROS = 300_000;
  private static final long STEP_MICROS = 20_000;

  private final SimCluster cluster;
  private final FaultPlan faults;
  private final Operator operator;
  private final SplittableRandom random;
  private final List<SimClient> clients = new ArrayList<>();
  private final List<SimWatcher> watchers = new ArrayList<>();
  private final Set<MemberId> writeStarted = new HashSet<>();
  private final Set<MemberId> progressed = new HashSet<>();
  private long events;

  private Simulation(long seed) {
    this.random = new SplittableRandom(seed);
    this.cluster =
        new SimCluster(
            RunPlan.draw(seed, random),
            SimCompaction.of(seed),
            random.split(),
            new SplittableRandom(~seed));
    this.faults = new FaultPlan(cluster, cluster.faults, random.split());
    this.operator = new Operator(cluster, random.split(), usesStandbys(seed), switches(seed));
  }

  /** Another tenth of the runs demote voters. */
  private static boolean switches(long seed) {
    return Math.floorMod(seed, 20) / 2 == 8;
  }

  /** Every tenth run has standbys. This takes no random draw, which would alter the other runs. */
  private static boolean usesStandbys(long seed) {
    return Math.floorMod(seed, 20) >= 18;
  }

  /**
   * The statistics of a run that passed.
   *
   * @param events number of simulated events
   * @param entries number of applied log entries
   * @param digest digest of the applied log; equal for equal runs
   */
  public record Result(long events, long entries, long digest, Tally tally) {}

  /**
   * Runs {@code seed} to its end.
   *
   * @throws SafetyViolation if a check fails or the cluster does not recover; it carries the seed
   *     and the last events
   */
  public static Result run(long seed) {
    if (SlowLeaderRun.takes(seed)) {
      return SlowLeaderRun.run(seed);
    }
    if (LeadershipRun.takes(seed)) {
      return LeadershipRun.run(seed);
    }
    if (ProgressRun.takes(seed)) {
      return ProgressRun.run(seed);
    }
    Simulation simulation = new Simulation(seed);
    try {
      return simulation.run();
    } catch (RuntimeException | AssertionError broken) {
      throw new SafetyViolation(seed, broken, simulation.cluster.trace());
    }
  }

  private Result run() {
    RunPlan.Pace pace = cluster.plan.pace();
    Registers registers =
        new Registers(
            random.split(),
            EPOCH_ELECTIONS * cluster.plan.electionMicros(),
            cluster.plan.kind() == RunPlan.Kind.MIXED);
    HeldLeases leases = new HeldLeases(cluster.clock);
    Optional<LeaseTrial> trial = cluster.leaseRules.map(this::beginLeaseTrial);
    for (int i = 0; i < (trial.isPresent() ? CLIENTS_BESIDE_HOLDERS : CLIENTS); i++) {
      clients.add(
          new SimClient(i, cluster, random.split(), registers, leases, pace.faultsMicros()));
    }
    clients.forEach(SimClient::begin);
    boolean compacts = cluster.plan.kind() == RunPlan.Kind.MIXED;
    for (int i = 0; i < WATCHERS; i++) {
      watchers.add(new SimWatcher(cluster, cluster.watchRandom.split(), i, compacts));
    }
    watchers.forEach(SimWatcher::begin);
    every(pace.faultEveryMicros(), pace.faultsMicros(), faults::inject);
    every(pace.changeEveryMicros(), pace.faultsMicros(), operator::act);
    events += cluster.clock.runUntil(pace.faultsMicros());
    faults.heal();
    expectProgress(cluster.clock.nowMicros() + pace.recoveryMicros());
    expectPromotions(cluster.clock.nowMicros() + pace.recoveryMicros());
    clients.forEach(SimClient::end);
    trial.ifPresent(LeaseTrial::finish);
    expectQuiet(cluster.clock.nowMicros() + pace.recoveryMicros());
    if (cluster.plan.kind() == RunPlan.Kind.VALUES) {
      expectSpaceReturned(cluster.clock.nowMicros() + SETTLED_PERIODS_MAX * settledMicros());
    }
    leases.expectEnd(members().getFirst().member().keySpace().tree());
    expectRemovedStopped(cluster.clock.nowMicros() + pace.recoveryMicros());
    expectWatchersUpToDate(cluster.clock.nowMicros() + pace.recoveryMicros());
    if (random.nextInt(ENDS_WITHOUT_SPACE) == 0) {
      expectReadsWithoutSpace(cluster.clock.nowMicros() + pace.recoveryMicros());
    } else if (random.nextInt(ENDS_WITH_ALARMS) == 0) {
      new AlarmTrial(cluster, members(), random).run();
    } else if (compacts) {
      members().stream()
          .filter(SimHost::leads)
          .findFirst()
          .ifPresent(leader -> CompactionTrial.run(cluster, leader.member()));
    }
    expectLinearizable();
    return new Result(
        events, cluster.checker.lastApplied(), cluster.checker.digest(), cluster.tally);
  }

  private LeaseTrial beginLeaseTrial(LeaseRules rules) {
    LeaseTrial trial =
        new LeaseTrial(
            cluster,
            rules,
            random.split(),
            micros -> events += cluster.clock.runUntil(cluster.clock.nowMicros() + micros));
    RunPlan.Pace pace = cluster.plan.pace();
    every(pace.faultEveryMicros(), pace.faultsMicros(), trial::abandonOne);
    return trial;
  }

  private void every(long micros, long untilMicros, Runnable action) {
    long next = cluster.clock.nowMicros() + 1 + random.nextLong(2 * micros);
    if (next < untilMicros) {
      cluster.clock.after(
          next - cluster.clock.nowMicros(),
          () -> {
            action.run();
            every(micros, untilMicros, action);
          });
    }
  }

  /**
   * Checks recovery: falsified data directories are refused and lost members are removed. Then a
   * write succeeds at each member, and all trees are equal.
   */
  private void expectProgress(long deadline) {
    runUntil(deadline, () -> cluster.unrefused().isEmpty());
    SafetyChecker.check(
        cluster.unrefused().isEmpty(),
        "no member refuses the falsified data directories at %s",
        cluster.unrefused());
    every(REPAIR_MICROS, deadline, operator::repair);
    runUntil(deadline, () -> operator.lost().isEmpty());
    SafetyChecker.check(operator.lost().isEmpty(), "lost members stay in %s", cluster.applied());
    runUntil(deadline, () -> members().stream().allMatch(host -> isRecovered(host, deadline)));
    for (SimHost host : members()) {
      SafetyChecker.check(
          isRecovered(host, deadline),
          "%s is not well after all faults ended: runs %s, took a write %s, applied %s of %d",
          host.id,
          host.isUp(),
          progressed.contains(host.id),
          host.isUp() ? host.member().keySpace().position() : "nothing",
          cluster.checker.lastApplied());
      expectEqual(host);
    }
    BooleanSupplier allResponded =
        () ->
            clients.stream().allMatch(SimClient::hasAllResponses)
                && cluster.faults.areTransfersDone();
    runUntil(deadline, allResponded);
    SafetyChecker.check(allResponded.getAsBoolean(), "some requests are never answered");
  }

  /** Checks that repeated requests promote the remaining standbys of the recovered cluster. */
  private void expectPromotions(long deadline) {
    BooleanSupplier allPromoted = () -> cluster.applied().standbys().isEmpty();
    while (!allPromoted.getAsBoolean()) {
      SafetyChecker.check(
          cluster.clock.nowMicros() < deadline, "a standby stays in %s", cluster.applied());
      operator.promoteStandby();
      runUntil(cluster.clock.nowMicros() + REPAIR_MICROS, allPromoted);
    }
  }

  /**
   * Checks that all TTLs expire, and that the idle cluster writes nothing and sends few messages.
   */
  private void expectQuiet(long deadline) {
    BooleanSupplier allExpired =
        () ->
            members().stream()
                .allMatch(
                    host -> host.isUp() && host.member().keySpace().tree().nextExpiry().isEmpty());
    runUntil(deadline, allExpired);
    SafetyChecker.check(allExpired.getAsBoolean(), "keys outlive their TTL");
    while (!isQuiet() || !allExpired.getAsBoolean()) { // a late proposal may begin a lease
      SafetyChecker.check(
          cluster.clock.nowMicros() < deadline,
          "without load %d members are never quiet, and write up to %d",
          cluster.up().size(),
          cluster.checker.lastApplied());
    }
    for (SimHost host : members()) {
      SafetyChecker.check(
          !host.isUp() || cluster.compaction.fits(host.id, host.member().keySpace().tree()),
          "the history of the idle cluster exceeds the limits of member %s",
          host.id);
    }
  }

  /**
   * Runs for some heartbeats and returns whether the cluster was idle. A membership change may
   * still be in progress.
   */
  private boolean isQuiet() {
    long entries = cluster.checker.lastApplied();
    long messages = cluster.network.messages();
    events += cluster.clock.runUntil(cluster.clock.nowMicros() + QUIET_BEATS * beatMicros());
    long pairs = (long) cluster.memberHosts().size() * cluster.up().size();
    return entries == cluster.checker.lastApplied()
        && cluster.network.messages() - messages <= 2 * QUIET_BEATS * pairs;
  }

  /**
   * Compacts the whole history. Checks that the idle members then shrink their value files, and
   * stop taking snapshots.
   */
  private void expectSpaceReturned(long deadline) {
    Bytes compaction = CommandCodec.encode(new Command.Compact(cluster.changes.newest()));
    members()
        .getFirst()
        .member()
        .submit(new Request.Propose(compaction, deadline * 1000, Operator.IGNORED));
    LongSupplier activity =
        () -> cluster.tally.of(CountedEvent.SNAPSHOT_SAVED) + cluster.checker.lastApplied();
    for (long before = -1; before != activity.getAsLong(); ) {
      SafetyChecker.check(
          cluster.clock.nowMicros() < deadline, "idle members never stop taking snapshots");
      before = activity.getAsLong();
      events += cluster.clock.runUntil(cluster.clock.nowMicros() + settledMicros());
    }
    for (SimHost host : members()) {
      KeySpace tree = host.member().keySpace().tree();
      ValueChecks.expectReadable(host, tree);
      ValueChecks.expectCompleteSnapshots(host);
      ValueChecks.expectReclaimed(host, tree);
      expectEqual(host);
    }
  }

  private long settledMicros() {
    return SETTLED_BEATS * beatMicros();
  }

  private long beatMicros() {
    return cluster.plan.options().timing().heartbeatTicks() * cluster.plan.pace().tickMicros();
  }

  /** Checks that a removed member runs only if none of its known peers is left to tell it. */
  private void expectRemovedStopped(long deadline) {
    runUntil(deadline, () -> removedWithPeers().isEmpty());
    SafetyChecker.check(
        removedWithPeers().isEmpty(), "removed members keep running: %s", removedWithPeers());
  }

  private List<MemberId> removedWithPeers() {
    Set<MemberId> current = cluster.applied().members().keySet();
    return cluster.up().stream()
        .filter(host -> cluster.applied().removed().contains(host.id))
        .filter(host ->
            current.stream().anyMatch(host.member().core().membership().members()::containsKey))
        .map(host -> host.id)
        .toList();
  }

  /** Checks that all watchers catch up with the idle cluster. */
  private void expectWatchersUpToDate(long deadline) {
    watchers.forEach(watcher -> watcher.useOnly(members()));
    BooleanSupplier allUpToDate = () -> watchers.stream().allMatch(SimWatcher::isUpToDate);
    runUntil(deadline, allUpToDate);
    SafetyChecker.check(
        allUpToDate.getAsBoolean(),
        "watchers do not catch up with revision %d: %s",
        cluster.changes.newest(),
        watchers);
  }

  /**
   * Checks that nearly full disks refuse writes, but that members with the complete log still serve
   * reads, even after the leader crashes.
   */
  private void expectReadsWithoutSpace(long deadline) {
    cluster.tally.count(CountedEvent.ALL_DISKS_FULL);
    List<SimHost> readers = members().stream().filter(this::hasAll).toList();
    cluster.memberHosts().forEach(SimHost::fillDisk);
    cluster.clock.runUntil(cluster.clock.nowMicros() + cluster.plan.electionMicros());
    int commands = cluster.checker.commands();
    cluster
        .up()
        .forEach(host -> host.member().submit(attempt(host, cluster.plan.electionMicros())));
    cluster.clock.runUntil(cluster.clock.nowMicros() + cluster.plan.electionMicros());
    SafetyChecker.check(
        commands == cluster.checker.commands(), "commands fill the disks up to the last byte");
    cluster.up().stream()
        .filter(SimHost::leads)
        .forEach(leader -> cluster.faults.crash(leader, false, cluster.plan.electionMicros()));
    cluster.clock.runUntil(cluster.clock.nowMicros() + 2 * cluster.plan.electionMicros());
    Set<MemberId> served = new HashSet<>();
    readers.forEach(host -> read(host, served, deadline));
    BooleanSupplier allRead =
        () -> readers.stream().allMatch(host -> served.contains(host.id) || isExcused(host));
    runUntil(deadline, allRead);
    SafetyChecker.check(
        allRead.getAsBoolean(), "with full disks only %s of %s read", served, readers);
  }

  /**
   * Whether a host need not serve reads: it was removed, or it lacks a command that was in flight
   * when the disks filled and that the others committed.
   */
  private boolean isExcused(SimHost host) {
    return host.isRemoved()
        || host.isUp()
            && host.member().core().lastPosition().index() < cluster.checker.lastApplied();
  }

  private void read(SimHost host, Set<MemberId> served, long deadline) {
    Request.Reader reader =
        new Request.Reader() {
          @Override
          public void applied(KeySpace tree, LogPosition applied) {
            served.add(host.id);
          }

          @Override
          public void failed(Failure why) {
            cluster.clock.after(STEP_MICROS, () -> read(host, served, deadline));
          }
        };
    if (cluster.clock.nowMicros() < deadline) {
      if (host.isUp()) {
        long patience = 2 * cluster.plan.electionMicros();
        long until = cluster.clock.nowMicros() + patience;
        host.member().submit(new Request.Read(until * 1000, reader));
      } else {
        reader.failed(new Failure.Stopped());
      }
    }
  }

  private Request.Propose attempt(SimHost host, long patienceMicros) {
    Command command =
        new Command.Set(
            KeyPath.of("/full/" + host.id), Bytes.utf8("x"), false, Ttl.PERMANENT, false);
    return new Request.Propose(
        CommandCodec.encode(command),
        (cluster.clock.nowMicros() + patienceMicros) * 1000,
        Operator.IGNORED);
  }

  private void runUntil(long deadline, BooleanSupplier reached) {
    while (!reached.getAsBoolean() && cluster.clock.nowMicros() < deadline) {
      events += cluster.clock.runUntil(cluster.clock.nowMicros() + STEP_MICROS);
    }
  }

  private List<SimHost> members() {
    return cluster.applied().members().keySet().stream().map(cluster::memberHost).toList();
  }

  /**
   * Whether a host runs and has applied its test write and all else. Starts that write if needed.
   */
  private boolean isRecovered(SimHost host, long deadline) {
    if (host.isUp() && writeStarted.add(host.id)) {
      write(host, deadline);
    }
    return hasAll(host) && progressed.contains(host.id);
  }

  private boolean hasAll(SimHost host) {
    return host.isUp()
        && host.member().keySpace().position().index() == cluster.checker.lastApplied()
        && host.member().core().lastPosition().equals(host.member().keySpace().position());
  }

  /** Writes a key at {@code host}, retrying until the deadline. */
  private void write(SimHost host, long deadline) {
    Command command =
        new Command.Set(
            KeyPath.of("/end/" + host.id), Bytes.utf8("x"), false, Ttl.PERMANENT, false);
    Proposer proposer =
        new Proposer() {
          @Override
          public void applied(Outcome outcome, LogPosition position) {
            progressed.add(host.id);
          }

          @Override
          public void failed(Failure failure) {
            cluster.clock.after(STEP_MICROS, () -> write(host, deadline));
          }
        };
    if (!host.isUp()) {
      writeStarted.remove(host.id);
    } else if (cluster.clock.nowMicros() < deadline) {
      long patience = 2 * cluster.plan.electionMicros();
      long until = Math.min(deadline, cluster.clock.nowMicros() + patience);
      host.member()
          .submit(new Request.Propose(CommandCodec.encode(command), until * 1000, proposer));
    }
  }

  private void expectEqual(SimHost host) {
    SimKeySpace keySpace = host.member().keySpace();
    cluster.checker.restored(host.id, keySpace.position(), keySpace.tree());
    SafetyChecker.check(
        host.member().core().membership().equals(keySpace.tree().membership()),
        "%s uses the membership %s, but has applied %s",
        host.id,
        host.member().core().membership(),
        keySpace.tree().membership());
  }

  private void expectLinearizable() {
    cluster
        .history
        .byKey()
        .forEach((key, operations) -> {
          Verdict verdict = LinearizabilityChecker.check(operations, CONFIGURATIONS_MAX);
          SafetyChecker.check(
              verdict instanceof Verdict.Linearizable, "%s: %s of%n%s", key, verdict, operations);
        });
  }
}
