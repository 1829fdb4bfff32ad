package io.conclave.testkit.sim;

import static java.util.Objects.requireNonNull;

import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * A simulation of one lasting fault on volumes of finite size. The random faults of other runs are
 * short and may hit a majority, so those runs can demand progress only at their end. Here the fault
 * occurs twice, and the {@link ProgressChecker} demands progress throughout.
 */
final class ProgressRun {
  private static final int SEED_PERIOD = 80;
  private static final int FIRST_SEED = 30;

  /**
   * Slow syncs have a seed of their own in each period, because the ordinary seeds span only four.
   */
  private static final int SLOW_SYNCS_SEED = 71;

  private static final int ROUNDS = 2;

  /** The time in which the load writes every key, and more than the log holds. */
  private static final int REFILL_ELECTIONS = 13;

  /** A follower needs the values of its tree and of the next snapshot; files add some waste. */
  private static final int STORE_COPIES_MAX = 4;

  /** Is deleted last, because a compaction keeps up to 4 MiB that its own revision has deleted. */
  private static final String LAST_KEY = "/last";

  /** The fault of a run. */
  enum Trial {
    HANGING_DATA_DISK,
    SLOW_LINK,
    /** The leader keeps no backlog, so a slow follower needs one snapshot after another. */
    REPEATED_SNAPSHOTS,
    FULL_VOLUMES,
    DAMAGED_VALUES,
    HANGING_JOURNAL_DISK,
    SLOW_SYNCS;

    boolean isHang() {
      return this == HANGING_DATA_DISK || this == HANGING_JOURNAL_DISK;
    }

    long volumeBytes() {
      return (this == FULL_VOLUMES ? 4 : 12) * SteadyLoad.STORE_BYTES;
    }
  }

  private final Trial trial;
  private final SplittableRandom random;
  private final SimCluster cluster;
  private final SteadyLoad load;
  private final ProgressChecker progress;

  private ProgressRun(long seed) {
    this.trial =
        Math.floorMod(seed, SEED_PERIOD) == SLOW_SYNCS_SEED
            ? Trial.SLOW_SYNCS
            : Trial.values()[Math.floorMod(seed / SEED_PERIOD, Trial.values().length)];
    this.random = new SplittableRandom(seed);
    this.cluster =
        new SimCluster(
            RunPlan.draw(trial, random), SimCompaction.NONE, random.split(), random.split());
    this.load = new SteadyLoad(cluster);
    this.progress = new ProgressChecker(cluster, load);
  }

  /**
   * Whether this seed stands for such a run. It takes no draw, which would alter the other runs.
   */
  static boolean takes(long seed) {
    int place = Math.floorMod(seed, SEED_PERIOD);
    return place == FIRST_SEED || place == SLOW_SYNCS_SEED;
  }

  /** See {@link Simulation#run}. */
  static Simulation.Result run(long seed) {
    ProgressRun run = new ProgressRun(seed);
    try {
      return run.run();
    } catch (RuntimeException | AssertionError broken) {
      throw new SafetyViolation(seed, broken, run.cluster.trace());
    }
  }

  private Simulation.Result run() {
    progress.expectAllServe();
    for (int round = 0; round < ROUNDS; round++) {
      switch (trial) {
        case HANGING_DATA_DISK, HANGING_JOURNAL_DISK -> hangDisks();
        case SLOW_SYNCS ->
            slowSyncs(round == 0 ? leaderFirst().getLast() : leaderFirst().getFirst());
        case SLOW_LINK -> catchUpSlowly();
        case REPEATED_SNAPSHOTS -> repeatSnapshots();
        case FULL_VOLUMES -> fillAndEmpty();
        case DAMAGED_VALUES -> damageValues();
      }
      progress.expectAllServe();
      progress.expect(
          cluster.memberHosts().stream()
              .allMatch(host -> treeOf(host).equals(treeOf(cluster.up().getFirst()))),
          "the members have different trees");
    }
    return new Simulation.Result(
        progress.events(), cluster.checker.lastApplied(), cluster.checker.digest(), cluster.tally);
  }

  /** Hangs one disk of each member of the largest minority, which usually includes the leader. */
  private void hangDisks() {
    List<SimHost> hosts = random.nextInt(4) > 0 ? leaderFirst() : leaderFirst().reversed();
    List<SimHost> victims = hosts.subList(0, hosts.size() / 2);
    int elections = REFILL_ELECTIONS + ProgressChecker.PAUSE_ELECTIONS_MAX;
    for (SimHost host : victims) {
      if (trial == Trial.HANGING_DATA_DISK) {
        host.count(CountedEvent.DATA_DISK_HUNG);
        host.hangDataDisk(elections * cluster.plan.electionMicros() + 1);
      } else {
        host.count(CountedEvent.JOURNAL_DISK_HUNG);
        host.quality.journalHangs = true;
      }
    }
    progress.writeFor(elections, victims);
    for (SimHost host : victims) {
      host.quality.journalHangs = false;
      mayRestart(host);
    }
    progress.expectCatchUp(victims);
  }

  /** Each sync outlasts the interval of the writes, so the member's tree is always ahead. */
  private void slowSyncs(SimHost host) {
    host.count(CountedEvent.SYNCS_SLOW);
    host.quality.slowSyncMicros = 3 * SteadyLoad.INTERVAL_MICROS / 2;
    progress.expectQuickWrites(host, 3 * REFILL_ELECTIONS);
    (random.nextBoolean() ? List.of(host) : cluster.memberHosts())
        .forEach(each -> restart(each, true));
    progress.expectAllServe();
    host.quality.slowSyncMicros = 0;
  }

  private void catchUpSlowly() {
    SimHost follower = returnOverSlowLink();
    progress.writeFor(random.nextInt(8), List.of(follower));
    mayRestart(follower);
    progress.expectCatchUp(List.of(follower));
    cluster.network.speedUpAll();
  }

  private void repeatSnapshots() {
    SimHost follower = returnOverSlowLink();
    BooleanSupplier isOver = progress.after(3 * REFILL_ELECTIONS);
    BooleanSupplier keepsCopies =
        () -> follower.valueDisk.bytes() > STORE_COPIES_MAX * SteadyLoad.STORE_BYTES;
    progress.writeUntil(
        "time passes",
        () -> isOver.getAsBoolean() || keepsCopies.getAsBoolean(),
        List.of(follower));
    progress.expect(
        !keepsCopies.getAsBoolean(), follower + " keeps the values of earlier snapshots");
    mayRestart(follower);
    cluster.network.speedUpAll();
  }

  /**
   * Starts a follower that needs a snapshot, behind a link of two to three times the write rate.
   */
  private SimHost returnOverSlowLink() {
    SimHost follower = leaderFirst().getLast();
    follower.crash(random.nextBoolean());
    progress.writeFor(REFILL_ELECTIONS, List.of(follower));
    long rate = SteadyLoad.BYTES_PER_SECOND;
    cluster.network.slowDown(follower.address(), random.nextLong(2 * rate, 3 * rate));
    follower.start();
    return follower;
  }

  private void fillAndEmpty() {
    SimHost host = cluster.memberHosts().get(random.nextInt(cluster.plan.voters()));
    progress.expectSuccess("a put succeeds", done -> load.put(host, LAST_KEY, done));
    var isFull = new AtomicReference<>(progress.after(ProgressChecker.PAUSE_ELECTIONS_MAX));
    progress.repeatUntil(
        "the volumes fill up",
        () -> requireNonNull(isFull.get()).getAsBoolean(),
        () ->
            load.add(host, () -> isFull.set(progress.after(ProgressChecker.PAUSE_ELECTIONS_MAX))));
    progress.expect(treeOf(host).keyCount() >= SteadyLoad.KEYS, "puts are refused too early");
    host.count(CountedEvent.VOLUME_FILLED);
    cluster.memberHosts().forEach(this::mayRestart);
    progress.expect(cluster.up().size() == cluster.plan.voters(), "a full member does not start");
    for (String prefix : List.of(SteadyLoad.PREFIX, LAST_KEY)) {
      progress.expectSuccess(
          "a full store accepts a delete", done -> load.deletePrefix(host, prefix, done));
    }
    progress.expectSuccess("a full store accepts a compaction", done -> load.compact(host, done));
    progress.await(
        "the space of the deleted keys returns",
        () ->
            cluster.memberHosts().stream()
                .allMatch(each -> each.volume.orElseThrow().usedBytes() < trial.volumeBytes() / 2));
  }

  /** Damages value files of all members but one. Their repair must survive a power loss. */
  private void damageValues() {
    progress.writeFor(REFILL_ELECTIONS, List.of());
    progress.awaitApplied();
    List<SimHost> victims = new ArrayList<>(cluster.memberHosts());
    victims.remove(random.nextInt(victims.size()));
    for (SimHost host : victims) {
      host.crash(false);
      for (int files = random.nextInt(1, 12); files > 0; files--) {
        host.valueDisk.damageOne(random);
      }
      host.start();
    }
    cluster.network.dropRate = 0.2;
    progress.writeFor(random.nextInt(4), victims);
    progress.await("time passes", progress.after(random.nextInt(10)));
    victims.forEach(this::mayRestart);
    cluster.network.dropRate = 0;
    progress.await(
        "the damaged values are repaired durably",
        () -> victims.stream().allMatch(ValueChecks::isNewestSnapshotComplete));
    victims.forEach(host -> restart(host, true));
  }

  private List<SimHost> leaderFirst() {
    progress.await("a member leads", () -> cluster.up().stream().anyMatch(SimHost::leads));
    List<SimHost> hosts = new ArrayList<>(cluster.memberHosts());
    Collections.shuffle(hosts, random);
    hosts.sort(Comparator.comparing(host -> !host.leads()));
    return hosts;
  }

  private void mayRestart(SimHost host) {
    if (random.nextInt(3) == 0) {
      restart(host, random.nextBoolean());
    }
  }

  private static void restart(SimHost host, boolean powerLost) {
    host.crash(powerLost);
    host.start();
  }

  private static KeySpace treeOf(SimHost host) {
    return host.member().keySpace().tree();
  }
}
