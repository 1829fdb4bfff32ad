package io.conclave.testkit.sim;

import io.conclave.raft.core.Effect;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Injects faults at chosen moments: between a write and its sync, right after an election, or while
 * a snapshot is installed. Raft's critical windows last milliseconds, so the randomly timed faults
 * of {@link FaultPlan} seldom hit them.
 */
final class TargetedFaults {
  private final SimCluster cluster;
  private final SimFaults faults;
  private final RandomGenerator random;
  private boolean off;

  TargetedFaults(SimCluster cluster, SimFaults faults, RandomGenerator random) {
    this.cluster = cluster;
    this.faults = faults;
    this.random = random;
  }

  /** Stops injecting faults. */
  void end() {
    off = true;
  }

  /** May schedule a fault after {@code host} has carried out {@code effect}. */
  void onEffect(SimHost host, Effect effect) {
    if (!shouldInject(likelihood(host, effect))) {
      return;
    }
    boolean changed =
        effect instanceof Effect.RoleChanged || effect instanceof Effect.MembershipChanged;
    if (changed && random.nextInt(4) > 0) {
      cutOffFromMostPeers(host);
    }
    long election = cluster.plan.electionMicros();
    if (effect instanceof Effect.OfferSnapshot offer) {
      SimHost victim = receiver(host, offer);
      cluster.clock.after(
          randomDelayMicros(), () -> inject(victim, election / 2)); // while the offer is valid
    } else {
      cluster.clock.after(randomDelayMicros(), () -> inject(host, 2 * election));
    }
  }

  /** May schedule a fault when {@code host} begins to overwrite possibly unsynced entries. */
  void overwrites(SimHost host) {
    if (shouldInject(0.3)) {
      cluster.clock.after(
          randomDelayMicros(), () -> inject(host, 2 * cluster.plan.electionMicros()));
    }
  }

  /** May cut the power of a host whose tree is ahead of its journal. */
  void appliedAhead(SimHost host) {
    if (shouldInject(0.005)) {
      cluster.clock.after(
          0, () -> faults.crash(host, true, random.nextLong(cluster.plan.electionMicros())));
    }
  }

  private boolean shouldInject(double likelihood) {
    if (off || random.nextDouble() >= likelihood * cluster.plan.targetedFaultRate()) {
      return false;
    }
    cluster.tally.count(CountedEvent.AMBUSHED);
    return true;
  }

  /** Picks the host to fail during a snapshot transfer: usually the receiver, else the sender. */
  private SimHost receiver(SimHost sender, Effect.OfferSnapshot offer) {
    SimHost receiver = cluster.memberHost(offer.peer());
    return receiver == null || random.nextInt(4) == 0 ? sender : receiver;
  }

  private double likelihood(SimHost host, Effect effect) {
    boolean shortReigns = cluster.plan.kind() == RunPlan.Kind.SHORT_REIGNS;
    boolean snapshots = cluster.plan.kind() == RunPlan.Kind.SNAPSHOTS;
    boolean bulk = cluster.plan.kind() == RunPlan.Kind.BULK;
    boolean reconfiguration = cluster.plan.kind() == RunPlan.Kind.RECONFIGURATION;
    boolean leads = host.isUp() && host.member().core().role() == Role.LEADER;
    return switch (effect) {
      case Effect.RoleChanged change when change.role() == Role.LEADER -> shortReigns ? 0.6 : 0.1;
      case Effect.Persist(JournalEvent.HardStateSaved vote) -> 0.03;
      case Effect.Persist(JournalEvent.Restored restored) -> 0.3;
      case Effect.Persist ignored -> 0.003;
      case Effect.MembershipChanged ignored -> reconfiguration && leads ? 0.4 : 0.1;
      case Effect.InstallSnapshot ignored -> 0.1;
      case Effect.OfferSnapshot ignored -> bulk ? 0.5 : 0.05;
      case Effect.TakeSnapshot ignored -> snapshots ? 0.1 : 0.02;
      case Effect.Apply ignored -> shortReigns && leads ? 0.05 : 0.001;
      case Effect.RoleChanged ignored -> 0.005;
      case Effect.ReadConfirmed ignored -> 0.001;
      case Effect.Send ignored -> 0;
      case Effect.ProposalRefused ignored -> 0;
      case Effect.DropSnapshot ignored -> 0;
      case Effect.OnBacklog ignored -> 0;
    };
  }

  /**
   * Draws the delay of a fault in microseconds: usually within one sync or message, sometimes
   * within a few.
   */
  private long randomDelayMicros() {
    return random.nextInt(3) == 0 ? random.nextLong(100_000) : random.nextLong(15_000);
  }

  /**
   * Temporarily cuts the links from a host to all but at most two peers, after its role or its
   * membership has changed.
   */
  private void cutOffFromMostPeers(SimHost leader) {
    List<SimHost> peers = new ArrayList<>(cluster.memberHosts());
    peers.remove(leader);
    Collections.shuffle(peers, random);
    int reached = Math.min(random.nextInt(3), peers.size());
    long election = cluster.plan.electionMicros();
    for (SimHost peer : peers.subList(reached, peers.size())) {
      faults.cutFor(election / 4 + random.nextLong(2 * election), leader, peer);
    }
  }

  private void inject(SimHost host, long durationMicrosMax) {
    if (off || !host.isUp()) {
      return;
    }
    switch (random.nextInt(10)) {
      case 0, 1, 2, 3, 4, 5 ->
          faults.crash(host, random.nextBoolean(), random.nextLong(durationMicrosMax));
      case 6, 7 -> faults.isolate(host, random.nextLong(durationMicrosMax));
      case 8 -> faults.pause(host, random.nextLong(durationMicrosMax));
      default ->
          cluster
              .up()
              .forEach(each -> faults.crash(each, true, random.nextLong(durationMicrosMax)));
    }
  }
}
