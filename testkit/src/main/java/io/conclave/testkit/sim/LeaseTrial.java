package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.member.loop.Request;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Drives the {@link LeaseHolder}s of a run, which renew through all faults. When the faults have
 * ended, three more phases check that leases outlive a frozen cluster, that elections do not keep
 * an abandoned lease alive, and that renewals get responses while disks are full.
 */
final class LeaseTrial {
  private static final int HOLDERS = 3;
  private static final long TTL_MICROS = LeaseHolder.SECONDS * 1_000_000;
  private static final long STEP_MICROS = 100_000;

  /** Allowance for the duration of elections, and for the end of each term, which the log omits. */
  private static final int LIFE_FACTOR = 3;

  private final SimCluster cluster;
  private final LeaseRules rules;
  private final RandomGenerator random;
  private final LongConsumer run;
  private final List<LeaseHolder> holders;

  /**
   * @param run advances the simulation by the given number of microseconds
   */
  LeaseTrial(SimCluster cluster, LeaseRules rules, RandomGenerator random, LongConsumer run) {
    this.cluster = cluster;
    this.rules = rules;
    this.random = random;
    this.run = run;
    this.holders =
        IntStream.rangeClosed(1, HOLDERS)
            .mapToObj(number -> new LeaseHolder(number, cluster, rules, random))
            .toList();
  }

  /** One holder leaves its lease to expire. The others never do. */
  void abandonOne() {
    holders.getFirst().abandon();
  }

  /** Runs the three phases in a healthy cluster; then all holders stop. */
  void finish() {
    awaitLeases();
    freezeAll();
    expectExpiryDespiteElections();
    awaitLeases();
    expectResponsesWithFullDisks();
    holders.forEach(LeaseHolder::stop);
  }

  private void awaitLeases() {
    BooleanSupplier allGranted = () -> holders.stream().allMatch(LeaseHolder::hasLease);
    long deadline = cluster.clock.nowMicros() + cluster.plan.pace().recoveryMicros();
    while (!allGranted.getAsBoolean()) {
      SafetyChecker.check(cluster.clock.nowMicros() < deadline, "no lease is granted");
      run.accept(STEP_MICROS);
    }
    run.accept(TTL_MICROS);
  }

  /** Pauses all members at once, so that none detects it and the leader stays the same. */
  private void freezeAll() {
    long micros = random.nextLong(2 * TTL_MICROS);
    cluster.up().forEach(host -> cluster.faults.pause(host, micros));
    run.accept(micros + TTL_MICROS / 2);
  }

  private void expectExpiryDespiteElections() {
    long lease = holders.getFirst().abandon();
    long lifeMillis = LIFE_FACTOR * rules.lifeMillisMax(TTL_MICROS / 1000);
    long deadline = cluster.clock.nowMillis() + lifeMillis;
    while (rules.exists(lease)) {
      SafetyChecker.check(
          cluster.clock.nowMillis() < deadline, "elections keep the abandoned lease %d", lease);
      cluster.faults.transfer();
      run.accept(TTL_MICROS / 2 + random.nextLong(TTL_MICROS / 4));
    }
  }

  /**
   * Some or all disks fall below their reserve while clients write, and then lose the reserve too.
   * A leader that has to hand over keeps its reserve, since an election needs it.
   */
  private void expectResponsesWithFullDisks() {
    holders.forEach(LeaseHolder::stayConnected);
    boolean all = random.nextInt(3) == 0;
    List<SimHost> full =
        cluster.up().stream().filter(unused -> all || random.nextBoolean()).toList();
    boolean needsElection = !all && full.stream().anyMatch(SimHost::leads);
    full.forEach(SimHost::fillDisk);
    writeFor(TTL_MICROS);
    if (!needsElection) {
      full.forEach(SimHost::fillDiskCompletely);
    }
    writeFor(TTL_MICROS);
    full.forEach(SimHost::freeDisk);
    run.accept(TTL_MICROS);
  }

  private void writeFor(long micros) {
    for (long passed = 0; passed < micros; passed += STEP_MICROS) {
      Bytes value = Bytes.utf8("at " + cluster.clock.nowMicros());
      Command set = new Command.Set(KeyPath.of("/load"), value, false, Ttl.PERMANENT, false);
      long deadlineNanos = (cluster.clock.nowMicros() + STEP_MICROS) * 1000;
      Request write =
          new Request.Propose(CommandCodec.encode(set), deadlineNanos, Operator.IGNORED);
      cluster.up().stream().filter(SimHost::leads).forEach(host -> host.member().submit(write));
      run.accept(STEP_MICROS);
    }
  }
}
