package io.conclave.testkit.sim;

import java.util.List;
import java.util.random.RandomGenerator;

/** Chooses the next fault at random, reproducibly from the seed, and ends all faults on request. */
final class FaultPlan {
  private final SimCluster cluster;
  private final SimFaults faults;
  private final IdentityFaults identities;
  private final RandomGenerator random;
  private final long electionMicros;

  FaultPlan(SimCluster cluster, SimFaults faults, RandomGenerator random) {
    this.cluster = cluster;
    this.faults = faults;
    this.random = random;
    this.identities = new IdentityFaults(cluster, random);
    this.electionMicros = cluster.plan.electionMicros();
    faults.randomizeConditions();
  }

  /** Injects one random fault now. */
  void inject() {
    List<SimHost> up = cluster.up();
    if (up.isEmpty()) {
      return;
    }
    SimHost host = up.get(random.nextInt(up.size()));
    if (cluster.plan.kind() == RunPlan.Kind.IDENTITY && random.nextInt(4) == 0) {
      identities.inject();
      return;
    }
    if (cluster.plan.kind() == RunPlan.Kind.VALUES && random.nextInt(4) == 0) {
      faults.fillDisk(host, randomMicros(4));
      return;
    }
    switch (random.nextInt(15)) {
      case 0, 1, 2 -> crash(host);
      case 3 -> faults.crashAll();
      case 4 -> faults.isolate(host, randomMicros(3));
      case 5, 6 -> faults.split(randomMicros(4));
      case 7 -> faults.pause(host, randomMicros(4));
      case 8 -> faults.randomizeConditions();
      case 9, 10 -> faults.transfer();
      case 11 -> faults.suspect(host);
      case 12 -> faults.fillDisk(host, randomMicros(2));
      case 13 -> starve(host);
      default -> cluster.network.healAll();
    }
  }

  /** Draws a duration of up to {@code timeouts} election timeouts, in microseconds. */
  private long randomMicros(int timeouts) {
    return random.nextLong(timeouts * electionMicros);
  }

  private void starve(SimHost host) {
    long end =
        Math.min(cluster.clock.nowMicros() + randomMicros(20), cluster.plan.pace().faultsMicros());
    faults.starve(host, electionMicros / 2, () -> cluster.clock.nowMicros() < end);
  }

  private void crash(SimHost host) {
    faults.crash(host, random.nextBoolean(), randomMicros(4));
    if (random.nextInt(4) == 0) {
      faults.damageSnapshot(host);
    }
  }

  /** Ends all faults: repairs the network and the disks, and starts every host that can run. */
  void heal() {
    cluster.targetedFaults.end();
    cluster.network.healAll();
    cluster.network.dropRate = 0;
    cluster.network.reorders = false;
    cluster.network.delayMicrosMax = 1000;
    cluster.network.speedUpAll();
    for (SimHost host : cluster.memberHosts()) {
      host.pause(0);
      host.freeDisk();
      host.applying.delayMicrosMax = 300;
      host.quality.delayMicrosMax = 2000;
      host.quality.syncFailureRate = 0;
      host.quality.saveFailureRate = 0;
      host.quality.stepCrashRate = 0;
      host.start();
    }
  }
}
