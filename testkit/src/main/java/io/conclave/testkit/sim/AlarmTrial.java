package io.conclave.testkit.sim;

import io.conclave.member.peer.PeerMessage.AlarmReport;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Ends a run by raising and clearing alarms. Each member must learn those of every other, also
 * after lost messages and a restart, and must forget those of a member that is cut off.
 */
final class AlarmTrial {
  /** The greeting intervals within which a change must be known; too few for a report to expire. */
  private static final int SPREAD_ROUNDS = 5;

  /** The greeting intervals within which a report expires, or a member has restarted. */
  private static final int SETTLE_ROUNDS = 40;

  private final SimCluster cluster;
  private final List<SimHost> members;
  private final RandomGenerator random;

  AlarmTrial(SimCluster cluster, List<SimHost> members, RandomGenerator random) {
    this.cluster = cluster;
    this.members = members;
    this.random = random;
  }

  void run() {
    drawAlarms();
    expect(SETTLE_ROUNDS, this::allAreKnown, "members do not learn the alarms of others");
    drawAlarms();
    expect(SPREAD_ROUNDS, this::allAreKnown, "members keep outdated alarms");

    SimHost victim = members.get(random.nextInt(members.size()));
    members.forEach(host -> cluster.network.cut(victim.address(), host.address()));
    drawAlarms();
    expect(
        SETTLE_ROUNDS,
        () -> members.stream().allMatch(host -> known(host, victim).isEmpty()),
        "the alarms of a silent member never end");
    cluster.network.healAll();
    expect(SPREAD_ROUNDS, this::allAreKnown, "lost alarms are not repeated");

    cluster.faults.crash(victim, false, cluster.plan.electionMicros());
    drawAlarms();
    expect(SETTLE_ROUNDS, this::allAreKnown, "alarms are not exchanged after a restart");
  }

  private void drawAlarms() {
    for (SimHost host : members) {
      host.alarms =
          Optional.of(
              new AlarmReport(random.nextBoolean(), random.nextBoolean(), random.nextBoolean()));
    }
  }

  private boolean allAreKnown() {
    return members.stream().allMatch(this::isKnownToOthers);
  }

  private boolean isKnownToOthers(SimHost sender) {
    return members.stream()
        .filter(host -> !host.id.equals(sender.id))
        .allMatch(host -> known(host, sender).equals(sender.alarms));
  }

  private static Optional<AlarmReport> known(SimHost host, SimHost sender) {
    return host.isUp()
        ? Optional.ofNullable(host.member().knownAlarms().get(sender.id))
        : Optional.empty();
  }

  private void expect(int rounds, BooleanSupplier reached, String violation) {
    for (int round = 0; round < rounds && !reached.getAsBoolean(); round++) {
      cluster.clock.runUntil(cluster.clock.nowMicros() + cluster.plan.pace().greetingMicros());
    }
    // A removal that was proposed earlier may still be committed.
    SafetyChecker.check(
        reached.getAsBoolean() || members.stream().anyMatch(SimHost::isRemoved), "%s", violation);
  }
}
