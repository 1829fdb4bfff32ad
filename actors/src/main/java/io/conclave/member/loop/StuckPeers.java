package io.conclave.member.loop;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/**
 * Decides at the leader which members take no part in commits. Heartbeats have their own connection
 * and are small, so they may pass where entries do not.
 *
 * <p>Time is counted in ticks, so that a pause of this process counts against no peer.
 */
final class StuckPeers {
  private final long patienceTicks;
  private Map<MemberId, Standstill> standstills = Map.of();

  private record Standstill(PeerProgress progress, long deliveries, long ticks) {}

  StuckPeers(long patienceTicks) {
    this.patienceTicks = patienceTicks;
  }

  /**
   * Counts a tick, and returns the stuck peers, including those that are down.
   *
   * @param deliveries a count that grows while entries or a snapshot move to a peer, so that a long
   *     transfer is progress
   */
  Set<MemberId> tick(
      List<PeerProgress> peers, long lastIndex, ToLongFunction<MemberId> deliveries) {
    Map<MemberId, Standstill> next = new HashMap<>();
    Set<MemberId> stuck = new TreeSet<>();
    for (PeerProgress peer : peers) {
      if (!peer.active() || peer.matchIndex() < lastIndex) {
        long delivered = peer.active() ? deliveries.applyAsLong(peer.peer()) : 0;
        long ticks =
            Optional.ofNullable(standstills.get(peer.peer()))
                .filter(old -> old.progress.equals(peer) && old.deliveries == delivered)
                .map(old -> old.ticks + 1)
                .orElse(0L);
        next.put(peer.peer(), new Standstill(peer, delivered, ticks));
        if (ticks >= patienceTicks) {
          stuck.add(peer.peer());
        }
      }
    }
    standstills = next;
    return stuck;
  }
}
