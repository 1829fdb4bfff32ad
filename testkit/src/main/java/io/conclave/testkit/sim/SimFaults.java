package io.conclave.testkit.sim;

import io.conclave.member.loop.Request;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Injects single faults into a simulated cluster, one method per fault. {@link FaultPlan} and
 * {@link TargetedFaults} decide when.
 */
final class SimFaults {
  private static final long HOLD_OFF_MICROS = 20_000_000;

  private final SimCluster cluster;
  private final RandomGenerator random;
  private Optional<SimHost> awaited = Optional.empty();
  private long heldOffUntilMicros;
  private int pendingTransfers;

  SimFaults(SimCluster cluster, RandomGenerator random) {
    this.cluster = cluster;
    this.random = random;
  }

  /** Suspends crashes until the peers refuse {@code host}, or until a timeout. */
  void holdOffUntilRefused(SimHost host) {
    awaited = Optional.of(host);
    heldOffUntilMicros = cluster.clock.nowMicros() + HOLD_OFF_MICROS;
    cluster.memberHosts().forEach(each -> each.quality.syncFailureRate = 0);
  }

  private boolean isHeldOff() {
    return cluster.clock.nowMicros() < heldOffUntilMicros
        && awaited.filter(host -> host.standing() == SimHost.Standing.GOOD).isPresent();
  }

  /** Draws new delays, failure rates and skews for the network, the disks and the clocks. */
  void randomizeConditions() {
    if (isHeldOff()) {
      return;
    }
    SimNetwork network = cluster.network;
    network.dropRate = random.nextInt(3) == 0 ? 0 : random.nextDouble() * 0.15;
    network.reorders = random.nextInt(3) == 0;
    long slow = cluster.plan.electionMicros() / 10;
    boolean slowDisks = cluster.plan.kind() == RunPlan.Kind.SHORT_REIGNS && random.nextBoolean();
    network.delayMicrosMax = 100 + random.nextLong(random.nextInt(4) == 0 ? slow : 4000);
    network.speedUpAll();
    for (SimHost host : cluster.memberHosts()) {
      if (cluster.plan.kind() == RunPlan.Kind.BULK && random.nextInt(3) == 0) {
        network.slowDown(host.address(), 400_000 + random.nextLong(4_000_000));
      }
      host.quality.delayMicrosMax = syncMicrosMax(slowDisks || random.nextInt(8) == 0);
      host.applying.delayMicrosMax = applyMicrosMax();
      host.quality.syncFailureRate = random.nextInt(10) == 0 ? 0.01 : 0;
      host.quality.saveFailureRate = random.nextInt(4) == 0 ? 0.3 : 0;
      if (cluster.plan.kind() == RunPlan.Kind.VALUES) {
        host.quality.stepCrashRate = random.nextBoolean() ? 0 : random.nextDouble() * 0.02;
      }
      host.tickDrift = 0.9 + random.nextDouble() * 0.2;
    }
    cluster.tally.count(CountedEvent.CLOCK_SET);
    cluster.memberHosts().forEach(host -> host.skewWallClock(random.nextLong(10_000) - 5000));
  }

  private long syncMicrosMax(boolean slow) {
    long election = cluster.plan.electionMicros();
    if (random.nextInt(20) == 0) {
      cluster.tally.count(CountedEvent.DISK_STALLED);
      return 2 * election;
    }
    long usual = random.nextBoolean() ? election / 10 : 3000;
    return slow ? 3 * election / 10 : 200 + random.nextLong(usual);
  }

  private long applyMicrosMax() {
    if (random.nextInt(6) > 0) {
      return 300;
    }
    cluster.tally.count(CountedEvent.KEY_SPACE_SLOW);
    return cluster.plan.electionMicros() / 5;
  }

  /** Crashes the process and restarts it after {@code downMicros}. */
  void crash(SimHost host, boolean powerLost, long downMicros) {
    if (host.isUp() && !isHeldOff()) {
      cluster.tally.count(powerLost ? CountedEvent.POWER_LOST : CountedEvent.PROCESS_KILLED);
      host.crash(powerLost);
      cluster.clock.after(downMicros, host::start);
    }
  }

  void crashAll() {
    cluster.tally.count(CountedEvent.ALL_DOWN);
    boolean powerLost = random.nextBoolean();
    cluster
        .up()
        .forEach(
            host -> crash(host, powerLost, random.nextLong(4 * cluster.plan.electionMicros())));
  }

  void pause(SimHost host, long micros) {
    cluster.tally.count(CountedEvent.PAUSED);
    host.pause(micros);
  }

  /** Stops a process for four fifths of each period, for as long as {@code lasts} holds. */
  void starve(SimHost host, long periodMicros, BooleanSupplier lasts) {
    if (lasts.getAsBoolean()) {
      cluster.tally.count(CountedEvent.STARVED);
      host.pause(periodMicros * 4 / 5);
      cluster.clock.after(periodMicros, () -> starve(host, periodMicros, lasts));
    }
  }

  /** Cuts a host off from all others, in one direction or in both. */
  void isolate(SimHost host, long micros) {
    cluster.tally.count(CountedEvent.ISOLATED);
    boolean cutInbound = random.nextInt(3) > 0;
    boolean cutOutbound = !cutInbound || random.nextInt(3) > 0;
    for (SimHost other : cluster.memberHosts()) {
      if (cutInbound && other != host) {
        cutFor(micros, other, host);
      }
      if (cutOutbound && other != host) {
        cutFor(micros, host, other);
      }
    }
  }

  void cutFor(long micros, SimHost from, SimHost to) {
    cluster.network.cut(from.address(), to.address());
    cluster.clock.after(micros, () -> cluster.network.join(from.address(), to.address()));
  }

  /** Partitions the hosts into two sides. Sometimes only one direction is cut. */
  void split(long micros) {
    cluster.tally.count(CountedEvent.PARTITIONED);
    long sides = random.nextLong();
    boolean oneWay = random.nextInt(3) == 0;
    List<SimHost> hosts = cluster.memberHosts();
    for (int i = 0; i < hosts.size(); i++) {
      for (int j = 0; j < hosts.size(); j++) {
        boolean left = (sides >>> i & 1) == 0;
        boolean right = (sides >>> j & 1) == 0;
        if (left != right && (left || !oneWay)) {
          cutFor(micros, hosts.get(i), hosts.get(j));
        }
      }
    }
  }

  /** Requests a leadership transfer at every running member, to a random or unspecified target. */
  void transfer() {
    cluster.tally.count(CountedEvent.TRANSFER_ORDERED);
    List<SimHost> hosts = cluster.memberHosts();
    MemberId target =
        random.nextBoolean() ? MemberId.NONE : hosts.get(random.nextInt(hosts.size())).id;
    long deadline = (cluster.clock.nowMicros() + cluster.plan.electionMicros()) * 1000;
    for (SimHost host : cluster.up()) {
      pendingTransfers++;
      host.member().submit(new Request.HandOver(target, deadline, () -> pendingTransfers--));
    }
  }

  /** Whether every leadership transfer request has completed. */
  boolean areTransfersDone() {
    return pendingTransfers == 0;
  }

  void suspect(SimHost host) {
    cluster.tally.count(CountedEvent.LEADER_SUSPECTED);
    host.member().submit(new Request.ConnectionLost());
  }

  /** Fills a disk for {@code micros}. If that number is even, the reserve is filled too. */
  void fillDisk(SimHost host, long micros) {
    cluster.tally.count(CountedEvent.DISK_FULL);
    if (micros % 2 == 0) {
      host.fillDiskCompletely();
    } else {
      host.fillDisk();
    }
    cluster.clock.after(micros, host::freeDisk);
  }

  /** Corrupts the newest snapshot file of a stopped host, unless there is no fallback for it. */
  void damageSnapshot(SimHost host) {
    if (!host.isUp() && host.disk().snapshots.damageNewest()) {
      cluster.tally.count(CountedEvent.SNAPSHOT_DAMAGED);
    }
  }
}
