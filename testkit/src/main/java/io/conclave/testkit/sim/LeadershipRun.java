package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.FitnessTable;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * A simulation of lasting faults of links, disks and processors. It checks where the leadership
 * goes, and the three properties of ADR 20.
 */
final class LeadershipRun {
  private static final int SEED_PERIOD = 40;
  private static final int FIRST_SEED = 33;
  private static final long SECOND = 1_000_000;
  private static final long FAR = 75_000;

  /** The story of a run. */
  enum Trial {
    /** A fault that is equal at all members changes the leader at most once. */
    EQUAL_FAULT,
    /** The leadership comes to rest, and writes resume if some quorum could commit. */
    ANY_FAULTS,
    SLOW_DISKS,
    NARROW_LEADER,
    NARROW_FOLLOWER,
    CUT_FOLLOWER,
    FAR_LEADER,
    LEADING_IS_FAR,
    DISTANT_READS,
    FULL_LEADER,
    STALLING_CENTRE,
    HUNG_CENTRE
  }

  private final SplittableRandom random;
  private final SimCluster cluster;
  private final List<SimHost> all;
  private final Map<SimHost, Long> acknowledgedAt = new HashMap<>();
  private long events;
  private long writes;

  private LeadershipRun(long seed) {
    this.random = new SplittableRandom(seed);
    this.cluster = SlowLeaderRun.withDefaultTiming(random);
    this.all = cluster.memberHosts();
  }

  /** Whether this seed stands for such a run. */
  static boolean takes(long seed) {
    return Math.floorMod(seed, SEED_PERIOD) == FIRST_SEED;
  }

  /** Returns the seed of one of the runs of a trial, which count from 0. */
  static long seedOf(Trial trial, long run) {
    return (run * Trial.values().length + List.of(Trial.values()).indexOf(trial)) * SEED_PERIOD
        + FIRST_SEED;
  }

  /** See {@link Simulation#run}. */
  static Simulation.Result run(long seed) {
    LeadershipRun run = new LeadershipRun(seed);
    long number = seed / SEED_PERIOD;
    try {
      return run.play(
          Trial.values()[Math.floorMod(number, Trial.values().length)],
          number / Trial.values().length);
    } catch (RuntimeException | AssertionError broken) {
      throw new SafetyViolation(seed, broken, run.cluster.trace());
    }
  }

  private Simulation.Result play(Trial trial, long variant) {
    writeFor(12);
    switch (trial) {
      case EQUAL_FAULT -> hitAllEqually(variant);
      case ANY_FAULTS -> hitAtRandom();
      case SLOW_DISKS -> slowAllDisks(variant % 2 == 0);
      case NARROW_LEADER -> narrowLeader(variant % 2 == 0);
      case NARROW_FOLLOWER -> narrowFollower();
      case CUT_FOLLOWER -> {
        links(List.of(leader()), followers().subList(0, 1), cluster.network::cut);
        expectElections(1, 1, 20);
        expectWrites(all);
      }
      case FAR_LEADER -> moveLeaderAway();
      case LEADING_IS_FAR -> {
        makeOnlyFar(leader());
        expectElections(1, 1, 15);
        makeOnlyFar(leader());
        expectElections(0, 0, 90);
      }
      case DISTANT_READS -> readAcrossDistance();
      case STALLING_CENTRE -> stallBestConnected();
      case HUNG_CENTRE -> hangOnlyConnected();
      case FULL_LEADER -> fillLeaderAndSuccessor();
    }
    return new Simulation.Result(
        events, cluster.checker.lastApplied(), cluster.checker.digest(), cluster.tally);
  }

  private void hitAllEqually(long variant) {
    List<Runnable> faults =
        List.of(
            () -> all.forEach(host -> host.quality.slowSyncMicros = 7 * SECOND / 2),
            () -> all.forEach(host -> host.quality.journalHangs = true),
            () -> all.forEach(SimHost::fillDisk),
            () -> all.forEach(this::starve),
            () -> links(all, all, this::lengthen),
            () -> links(all, all, cluster.network::narrow),
            () -> {
              cluster.network.showsNarrowLinks = false;
              links(all, all, cluster.network::narrow);
            });
    faults.get(Math.floorMod(variant, faults.size())).run();
    expectElections(0, 1, 60);
    long attempts = cluster.tally.of(CountedEvent.SLOW_LEADER_YIELDED);
    SafetyChecker.check(
        attempts <= 1, "%d attempts to leave have interrupted the writes", attempts);
    SafetyChecker.check(all.stream().anyMatch(SimHost::leads), "no leader is left for the reads");
  }

  /** Leaves one quorum whose members store and reach each other, although they may be slow. */
  private void hitAtRandom() {
    List<SimHost> hosts = new ArrayList<>(all);
    Collections.shuffle(hosts, random);
    List<SimHost> able = hosts.subList(0, random.nextInt(4) == 0 ? 0 : hosts.size() / 2 + 1);
    for (SimHost host : hosts) {
      switch (random.nextInt(able.contains(host) ? 2 : 0, 8)) {
        case 0 -> host.quality.journalHangs = true;
        case 1 -> host.fillDisk();
        case 2 -> host.quality.slowSyncMicros = random.nextLong(SECOND / 2);
        case 3 -> starve(host);
        default -> {}
      }
      for (SimHost earlier : hosts.subList(0, hosts.indexOf(host))) {
        switch (random.nextInt(able.contains(host) ? 2 : 0, 5)) {
          case 0 -> links(List.of(host), List.of(earlier), cluster.network::cut);
          case 1 -> links(List.of(host), List.of(earlier), cluster.network::narrow);
          case 2 -> links(List.of(host), List.of(earlier), this::lengthen);
          default -> {}
        }
      }
    }
    // A delay near a threshold becomes evidence by chance, so the first change may come at any
    // time.
    if (electionsDuring(120) > 0 || expectElections(0, 1, 60) > 0) {
      expectElections(0, 0, 60);
    }
    SafetyChecker.check(
        able.isEmpty() || all.stream().anyMatch(this::hasJustWritten),
        "no write commits, although %s could",
        able);
  }

  private void slowAllDisks(boolean sparesOne) {
    long micros = random.nextLong(3 * SECOND / 5, 2 * SECOND);
    all.forEach(host -> host.quality.slowSyncMicros = micros);
    expectElections(0, 0, 30);
    List<SimHost> survivors = followers();
    survivors.getFirst().quality.slowSyncMicros = sparesOne ? 0 : micros;
    leader().crash(false);
    expectElections(1, 1, 30);
    expectWrites(survivors);
  }

  private void narrowLeader(boolean isShown) {
    List<SimHost> others = followers().subList(0, all.size() / 2 + 1);
    cluster.network.showsNarrowLinks = isShown;
    links(
        all.stream().filter(host -> !others.contains(host)).toList(),
        others,
        cluster.network::narrow);
    expectElections(1, 1, 14);
    expectWrites(others);
    expectElections(0, 0, 30);
  }

  private void narrowFollower() {
    SimHost victim = followers().getFirst();
    links(List.of(victim), all, cluster.network::narrow);
    expectElections(0, 0, 15);
    for (SimHost host : all) {
      FitnessTable table = host.member().fitness();
      SafetyChecker.check(
          table.stuck().equals(Set.of(victim.id)) && table.isLeftBehind() == host.equals(victim),
          "%s misjudges %s: %s",
          host,
          victim,
          table);
    }
    cluster.network.healAll();
    expectWrites(all);
    SafetyChecker.check(
        all.stream().allMatch(host -> host.member().fitness().stuck().isEmpty()),
        "%s stays stuck",
        victim);
    muteFollower();
  }

  /** A follower that receives entries, but reaches nobody, knows that it cannot serve. */
  private void muteFollower() {
    SimHost victim = followers().getFirst();
    all.forEach(other -> cluster.network.cut(victim.address(), other.address()));
    writeFor(9);
    for (int i = 0; i < 20; i++) {
      write(leader());
      pass(SECOND / 4);
      SafetyChecker.check(victim.member().fitness().isLeftBehind(), "%s keeps its clients", victim);
    }
    cluster.network.healAll();
    expectWrites(all);
    SafetyChecker.check(!victim.member().fitness().isLeftBehind(), "%s stays behind", victim);
  }

  private void moveLeaderAway() {
    SimHost far = leader();
    makeOnlyFar(far);
    expectElections(1, 1, 15);
    requestTransfer(MemberId.NONE);
    SafetyChecker.check(!far.leads(), "a stopping leader chooses the far member");
    requestTransfer(far.id);
    expectElections(0, 0, 90);
    SafetyChecker.check(far.leads(), "distance overrules the operator");
  }

  /** The first successor refuses, because its disk fills up just then. */
  private void fillLeaderAndSuccessor() {
    List<SimHost> others = followers();
    leader().fillDisk();
    cluster.clock.after(random.nextLong(SECOND / 10), others.getFirst()::fillDisk);
    writeFor(10);
    SafetyChecker.check(leader().diskHasSpace(), "%s leads with a full disk", leader());
    expectElections(0, 0, 20);
  }

  private void stallBestConnected() {
    SimHost centre = leader();
    List<SimHost> others = followers();
    if (all.size() > 3) {
      links(others, others, this::lengthen);
    } else {
      links(others, others, cluster.network::cut);
    }
    for (int round = 0; round < 3; round++) {
      centre.fillDisk();
      writeFor(5);
      centre.freeDisk();
      expectElections(0, 0, 25);
    }
  }

  /** The followers cannot elect one of themselves, and the leader cannot store a vote. */
  private void hangOnlyConnected() {
    SimHost centre = leader();
    links(followers(), followers(), cluster.network::cut);
    writeFor(10);
    centre.quality.journalHangs = true;
    writeFor(20);
    SafetyChecker.check(centre.leads(), "%s leaves, although no other can be elected", centre);
    cluster.network.healAll();
    expectElections(1, 1, 10);
  }

  private void readAcrossDistance() {
    links(all, all, this::lengthen);
    pass(3 * SECOND);
    for (int reads = 0; reads < 100; reads++) {
      long due = cluster.clock.nowMicros() + 2 * FAR + 10_000;
      leader()
          .member()
          .submit(
              new Request.Read(
                  due * 1000,
                  new Request.Reader() {
                    @Override
                    public void applied(KeySpace tree, LogPosition position) {
                      SafetyChecker.check(
                          cluster.clock.nowMicros() <= due, "a read takes more than a round trip");
                    }

                    @Override
                    public void failed(ProposalTracker.Failure why) {
                      throw new SafetyViolation("a read fails within a round trip: " + why);
                    }
                  }));
      pass(random.nextLong(FAR));
    }
    pass(SECOND);
  }

  private void requestTransfer(MemberId target) {
    leader()
        .member()
        .submit(
            new Request.HandOver(
                target, (cluster.clock.nowMicros() + 3 * SECOND) * 1000, () -> {}));
    expectElections(1, 1, 3);
  }

  private void makeOnlyFar(SimHost host) {
    cluster.network.healAll();
    links(List.of(host), all, this::lengthen);
  }

  private void lengthen(String from, String to) {
    cluster.network.lengthen(from, to, FAR);
  }

  private void starve(SimHost host) {
    cluster.faults.starve(host, SECOND / 4, () -> true);
  }

  private static void links(
      List<SimHost> some, List<SimHost> others, BiConsumer<String, String> fault) {
    for (SimHost one : some) {
      for (SimHost other : others) {
        fault.accept(one.address(), other.address());
        fault.accept(other.address(), one.address());
      }
    }
  }

  private long electionsDuring(int seconds) {
    long before = cluster.tally.of(CountedEvent.LEADER_ELECTED);
    writeFor(seconds);
    return cluster.tally.of(CountedEvent.LEADER_ELECTED) - before;
  }

  private long expectElections(int least, int most, int seconds) {
    long elected = electionsDuring(seconds);
    SafetyChecker.check(
        least <= elected && elected <= most,
        "%d leaders in %d s, instead of %d to %d",
        elected,
        seconds,
        least,
        most);
    return elected;
  }

  private void expectWrites(List<SimHost> hosts) {
    writeFor(10);
    hosts.forEach(host -> SafetyChecker.check(hasJustWritten(host), "writes fail at %s", host));
  }

  private boolean hasJustWritten(SimHost host) {
    return cluster.clock.nowMicros() - acknowledgedAt.getOrDefault(host, 0L) < 10 * SECOND;
  }

  /** Writes at all members at once, and pauses in between. */
  private void writeFor(int seconds) {
    long end = cluster.clock.nowMicros() + seconds * SECOND;
    while (cluster.clock.nowMicros() < end) {
      cluster.up().forEach(this::write);
      pass(Math.min(random.nextLong(SECOND / 2, 3 * SECOND), end - cluster.clock.nowMicros()));
    }
  }

  private void write(SimHost host) {
    Bytes command =
        CommandCodec.encode(
            new Command.Set(
                KeyPath.of("/load"), Bytes.utf8("v" + writes++), false, Ttl.PERMANENT, false));
    Proposer proposer =
        new Proposer() {
          @Override
          public void applied(Outcome outcome, LogPosition position) {
            cluster.checker.acknowledges(command, position);
            acknowledgedAt.put(host, cluster.clock.nowMicros());
          }

          @Override
          public void failed(ProposalTracker.Failure why) {
            host.trace("a write fails: " + why);
          }
        };
    host.member()
        .submit(
            new Request.Propose(
                command, (cluster.clock.nowMicros() + 7 * SECOND) * 1000, proposer));
  }

  private void pass(long micros) {
    events += cluster.clock.runUntil(cluster.clock.nowMicros() + micros);
  }

  private SimHost leader() {
    return all.stream()
        .filter(SimHost::leads)
        .findFirst()
        .orElseThrow(() -> new SafetyViolation("no member leads"));
  }

  private List<SimHost> followers() {
    return cluster.up().stream().filter(host -> !host.leads()).toList();
  }
}
