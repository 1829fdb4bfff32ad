package io.conclave.member.loop;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;

/**
 * The one rule for "a quorum has room on its disks". Both sending clients away and refusing their
 * puts need evidence, so a peer without a report counts for neither.
 */
public enum QuorumRoom {
  /** A quorum reports room, so a member without room sends its clients to the others. */
  ENOUGH,
  /**
   * Every quorum of running voters includes a peer without room, so puts are refused. A minority
   * may fill up and fall behind. Members that the quorum needs must not, because no delete could be
   * committed then.
   */
  LACKING,
  /** Neither is known, or there is no other voter. Only this member's own disk decides. */
  UNDECIDED;

  /**
   * Judges the disks of the voters.
   *
   * @param alarms the latest report of each peer that has sent one lately
   */
  static QuorumRoom of(
      Membership membership,
      MemberId self,
      DiskState own,
      Map<MemberId, AlarmReport> alarms,
      FitnessTable fitness) {
    List<DiskState> peers =
        membership.voters().stream()
            .filter(voter -> !voter.equals(self) && !fitness.findsSilent(self, voter))
            .map(peer -> diskOf(peer, alarms, fitness))
            .toList();
    int ownVote = membership.isVoter(self) ? 1 : 0;
    long withRoom =
        peers.stream().filter(DiskState.HEALTHY::equals).count() + (own.lacksRoom() ? 0 : ownVote);
    if (!peers.isEmpty() && withRoom >= membership.quorum()) {
      return ENOUGH;
    }
    // This member's room is checked at each put, so puts resume as soon as it has room again.
    long full = peers.stream().filter(DiskState::lacksRoom).count();
    return full > 0 && ownVote + peers.size() - full < membership.quorum() ? LACKING : UNDECIDED;
  }

  /** An alarm outlives its sender by many seconds, so room also needs a current fitness report. */
  private static DiskState diskOf(
      MemberId peer, Map<MemberId, AlarmReport> alarms, FitnessTable fitness) {
    if (fitness.conditionOf(peer) == Fitness.Condition.FULL) {
      return DiskState.FULL;
    }
    if (alarms.getOrDefault(peer, AlarmReport.NONE).diskFull()) {
      return DiskState.NEARLY_FULL;
    }
    return alarms.containsKey(peer) && fitness.of(peer).isPresent()
        ? DiskState.HEALTHY
        : DiskState.UNKNOWN;
  }
}
