package io.conclave.member.recovery;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The state of the process at a peer URL, as {@code --auto-join} sees it. The component names of
 * {@link Empty}, {@link Running}, {@link Refused} and their parts are a format between members, and
 * may only grow.
 */
public sealed interface JoinReport {
  /**
   * Returns this report as the response of the member at {@code peerUrls}. A cached address may
   * lead to another process, whose lack of data says nothing about that member.
   */
  default JoinReport from(List<String> peerUrls) {
    boolean isOfOther =
        switch (this) {
          case Empty process -> !process.peerUrls().equals(peerUrls);
          case Refused process -> !process.peerUrls().equals(peerUrls);
          case Running member ->
              !member.plan().isEmpty()
                  && member.members().stream()
                      .noneMatch(entry ->
                          entry.id().equals(member.self()) && entry.peerUrls().equals(peerUrls));
          default -> false;
        };
    return isOfOther ? new Unknown("its address leads to a member with other peer URLs") : this;
  }

  /**
   * A process that waits on an empty data directory.
   *
   * @param ticket the random id under which this process, and no later one, would join
   * @param plan a digest of the flags with which it would found a cluster
   * @param founds whether it has decided to found a cluster
   */
  record Empty(String name, List<String> peerUrls, MemberId ticket, String plan, boolean founds)
      implements JoinReport {}

  /**
   * A member that has {@code --auto-join} and has read its data.
   *
   * @param plan as for {@link Empty} while its cluster has never had a leader, and otherwise ""
   * @param members the committed configuration
   * @param verdicts its decisions on the empty processes that it has found
   * @param declared the peer URLs without an entry at which it expects a member
   * @param isBlocked whether it has no leader, and refuses a peer or is refused by one
   * @param conflicts its open and settled conflicts
   * @param isOrphanedStandby whether it is a standby without a leader
   * @param commitIndex its commit index
   * @param unwrittenSinceMillis the time of its side's forced start while no client has written
   *     since, and otherwise 0
   */
  record Running(
      long clusterId,
      MemberId self,
      boolean leads,
      String plan,
      List<ClusterMember> members,
      Set<MemberId> removed,
      List<Verdict> verdicts,
      List<List<String>> declared,
      boolean isBlocked,
      List<Conflict> conflicts,
      boolean isOrphanedStandby,
      long commitIndex,
      long unwrittenSinceMillis)
      implements JoinReport {
    /** Whether this is a member of that cluster, and has removed {@code member}. */
    public boolean hasRemoved(long cluster, MemberId member) {
      return clusterId == cluster && removed.contains(member);
    }

    boolean declares(List<String> peerUrls) {
      return declared.contains(peerUrls)
          || members.stream().anyMatch(entry -> entry.peerUrls().equals(peerUrls));
    }

    boolean has(MemberId id) {
      return members.stream().anyMatch(entry -> entry.id().equals(id));
    }

    Optional<Verdict> verdictOn(MemberId ticket) {
      return verdicts.stream().filter(verdict -> verdict.ticket().equals(ticket)).findFirst();
    }
  }

  /** A process that waits with a refused directory, which has these writes. */
  record Refused(List<String> peerUrls, Conflict writes) implements JoinReport {}

  /** A member without {@code --auto-join}. */
  record Manual(List<ClusterMember> members) implements JoinReport {}

  /** There is no usable response, so the directory behind the URL may have data. */
  record Unknown(String reason) implements JoinReport {}

  /**
   * One member's decision on an empty process.
   *
   * @param replaces the entry to remove first, or {@link MemberId#NONE}
   * @param standby whether the earlier entry was a learner that is promoted only on request
   * @param objection the cause and remedy of a refusal, or "" if the member consents
   */
  record Verdict(MemberId ticket, MemberId replaces, boolean standby, String objection) {
    public boolean consents() {
      return objection.isEmpty();
    }
  }
}
