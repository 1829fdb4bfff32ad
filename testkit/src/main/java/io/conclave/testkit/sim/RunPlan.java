package io.conclave.testkit.sim;

import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.RaftOptions.Batching;
import io.conclave.raft.core.RaftOptions.Compaction;
import io.conclave.raft.core.RaftOptions.Timing;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The parameters of a run, drawn from its seed. Each {@link Kind} favors different faults, because
 * with uniform probabilities the same fault hardly ever happens three times in a row.
 *
 * @param voters initial number of voters
 * @param lateFounders number of initial members that first start when the others already run
 * @param votersMin number of voters below which the operator removes none
 * @param historyMax number of events that the key space retains
 * @param targetedFaultRate factor on the probabilities of {@link TargetedFaults}; 1 is the normal
 *     rate
 * @param trial the lasting fault of a {@link ProgressRun}; empty in a run with random faults
 */
record RunPlan(
    Kind kind,
    int voters,
    int lateFounders,
    int votersMin,
    RaftOptions options,
    Pace pace,
    int historyMax,
    double targetedFaultRate,
    Optional<ProgressRun.Trial> trial) {
  enum Kind {
    /** A mix of all ordinary faults and operations. */
    MIXED,
    /** Leaders crash after replicating a few entries (figure 8 of the paper). */
    SHORT_REIGNS,
    /** Members are frequently added and removed. */
    RECONFIGURATION,
    /** The log is short, so followers fall behind it and need snapshots. */
    SNAPSHOTS,
    /** Large values are sent in pieces, and snapshots have several chunks. */
    BULK,
    /** Disks are wiped, copied and damaged. */
    IDENTITY,
    /** Clients keep renewing leases that are hardly longer than an election takes. */
    LEASES,
    /** Members keep large values in value files, and crash between the steps on these. */
    VALUES
  }

  /**
   * The intervals and durations of a run.
   *
   * @param tickMicros interval between ticks of a core
   * @param faultsMicros duration of the phase with faults
   * @param faultEveryMicros mean interval between faults
   * @param recoveryMicros time that the cluster may take to recover
   * @param changeEveryMicros mean interval between membership changes
   * @param greetingMicros interval between checks for silent peers
   * @param noteMicros interval between witness notes
   */
  record Pace(
      long tickMicros,
      long faultsMicros,
      long faultEveryMicros,
      long recoveryMicros,
      long changeEveryMicros,
      long greetingMicros,
      long noteMicros) {}

  /** One seed in twenty has value files. This takes no draw, which would alter the other runs. */
  static boolean hasValueFiles(long seed) {
    return Math.floorMod(seed, 40) == 26 || Math.floorMod(seed, 40) == 27;
  }

  static RunPlan draw(long seed, RandomGenerator random) {
    Kind kind = hasValueFiles(seed) ? Kind.VALUES : kind(random);
    int voters = voters(kind, random);
    int votersMin = kind == Kind.IDENTITY ? 3 : Math.min(voters, 1 + random.nextInt(3));
    RaftOptions options =
        new RaftOptions(
            timing(kind, random), batching(kind, random), compaction(kind, random), true, 1);
    return new RunPlan(
        kind,
        voters,
        kind == Kind.MIXED && random.nextInt(4) == 0 ? (voters - 1) / 2 : 0,
        votersMin,
        options,
        pace(kind, options.timing(), random),
        5 + random.nextInt(kind == Kind.BULK ? 3 : 50),
        random.nextInt(3) == 0 ? 0 : random.nextDouble() * 2,
        Optional.empty());
  }

  /** Draws the plan of a {@link ProgressRun}. Its log holds about a second of the writes. */
  static RunPlan draw(ProgressRun.Trial trial, RandomGenerator random) {
    int voters = trial.isHang() && random.nextInt(4) == 0 ? 5 : 3;
    Timing timing = new Timing(10, 2);
    long logBytes = random.nextLong(96 << 10, 160 << 10);
    long backlogBytes = trial == ProgressRun.Trial.REPEATED_SNAPSHOTS ? 0 : 1 << 20;
    Compaction compaction = new Compaction(1000, 0, 10, logBytes, logBytes, backlogBytes);
    // Windows of a few entries would make a member wait for its slow disk.
    Batching batching =
        trial == ProgressRun.Trial.SLOW_SYNCS ? Batching.DEFAULT : batching(Kind.VALUES, random);
    return new RunPlan(
        Kind.VALUES,
        voters,
        0,
        voters,
        new RaftOptions(timing, batching, compaction, true, 1),
        pace(Kind.VALUES, timing, random),
        5,
        0,
        Optional.of(trial));
  }

  private static Kind kind(RandomGenerator random) {
    int draw = random.nextInt(21);
    if (draw == 20) {
      return Kind.LEASES;
    } else if (draw < 4) {
      return Kind.MIXED;
    } else if (draw < 9) {
      return Kind.SHORT_REIGNS;
    } else if (draw < 13) {
      return Kind.RECONFIGURATION;
    } else if (draw < 17) {
      return Kind.SNAPSHOTS;
    }
    return draw < 18 ? Kind.BULK : Kind.IDENTITY;
  }

  /**
   * Draws the number of voters, including even numbers, where the majorities of consecutive
   * configurations barely overlap.
   */
  private static int voters(Kind kind, RandomGenerator random) {
    return switch (kind) {
      case SHORT_REIGNS -> random.nextInt(4) == 0 ? 3 : 5;
      case RECONFIGURATION -> 2 + random.nextInt(4);
      case VALUES -> random.nextInt(4) == 0 ? 1 : 3;
      case IDENTITY -> 3 + 2 * random.nextInt(2);
      case MIXED, SNAPSHOTS, BULK, LEASES ->
          random.nextInt(6) == 0 ? 1 + random.nextInt(2) : 3 + random.nextInt(3);
    };
  }

  private static Timing timing(Kind kind, RandomGenerator random) {
    int electionTicks =
        switch (kind) {
          case SHORT_REIGNS -> 10;
          case BULK -> 15;
          case LEASES -> 30;
          case MIXED, RECONFIGURATION, SNAPSHOTS, IDENTITY, VALUES ->
              random.nextInt(8) == 0 ? 30 : 10;
        };
    return new Timing(electionTicks, electionTicks / 5 + random.nextInt(2));
  }

  private static Batching batching(Kind kind, RandomGenerator random) {
    boolean single = kind == Kind.SHORT_REIGNS && random.nextInt(4) > 0;
    return new Batching(
        single ? 1 : 1 + random.nextInt(20),
        1 << 20,
        single ? 1 : 1 + random.nextInt(10),
        128 << 10,
        1 + random.nextInt(50),
        kind == Kind.BULK ? (300 << 10) + random.nextInt(500 << 10) : 2 << 20,
        20 + random.nextInt(100),
        64 << 20,
        1 + random.nextInt(kind == Kind.SNAPSHOTS ? 4 : 50));
  }

  private static Compaction compaction(Kind kind, RandomGenerator random) {
    return switch (kind) {
      case SNAPSHOTS ->
          new Compaction(3 + random.nextInt(15), 0, random.nextInt(5), 64L << 20, 16L << 10, 0);
      case VALUES ->
          new Compaction(10 + random.nextInt(40), 0, random.nextInt(5), 64L << 20, 96L << 20, 0);
      case SHORT_REIGNS -> new Compaction(200, 0, 100, 64L << 20, 96L << 20, 0);
      case BULK ->
          new Compaction(20 + random.nextInt(40), 0, random.nextInt(4), 64L << 20, 96L << 20, 0);
      case MIXED, RECONFIGURATION, IDENTITY, LEASES ->
          new Compaction(10 + random.nextInt(100), 0, random.nextInt(30), 64L << 20, 96L << 20, 0);
    };
  }

  private static Pace pace(Kind kind, Timing timing, RandomGenerator random) {
    long tick = kind == Kind.SHORT_REIGNS ? 10_000 : 20_000;
    long election = timing.electionTicks() * tick;
    long faults =
        switch (kind) {
          case SHORT_REIGNS -> 30 * election;
          case BULK -> 16 * election;
          case MIXED, RECONFIGURATION, SNAPSHOTS, LEASES -> 14 * election;
          case IDENTITY, VALUES -> 20 * election;
        };
    return new Pace(
        tick,
        faults,
        (kind == Kind.SHORT_REIGNS ? 3 : 1) * election + random.nextLong(2 * election),
        12 * election + 6_000_000,
        changeEvery(kind, election, random),
        election / 2 + random.nextLong(election),
        50_000 + random.nextLong(2 * election));
  }

  private static long changeEvery(Kind kind, long election, RandomGenerator random) {
    return switch (kind) {
      case RECONFIGURATION -> election;
      case SHORT_REIGNS -> 5 * election + random.nextLong(20 * election);
      case IDENTITY, LEASES, VALUES -> 6 * election + random.nextLong(8 * election);
      case MIXED, SNAPSHOTS, BULK -> 2 * election + random.nextLong(5 * election);
    };
  }

  HistoryLimits history() {
    return new HistoryLimits(historyMax, (kind == Kind.BULK ? 100_000L : 1_000L) * historyMax);
  }

  /** Returns the election timeout without its random part. */
  long electionMicros() {
    return options.timing().electionTicks() * pace.tickMicros();
  }
}
