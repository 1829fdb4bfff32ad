package io.conclave.member;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The part of {@code --strict-reconfig-check} that runs before a change is proposed, on the member
 * that received the request: a quorum of the members after the change must have started. A member
 * counts as started once it has a name, whether or not it is running now (spec v2-cluster §5).
 *
 * <p>Only the leader knows which voters are running, and it refuses a change that would leave too
 * few of them. {@link #explain} describes such a refusal.
 */
public final class StrictReconfiguration {
  /** The words of etcd, with which each refusal for too few members begins. */
  public static final String NOT_ENOUGH =
      "re-configuration failed due to not enough started members";

  private StrictReconfiguration() {}

  /**
   * Returns why no member can be added to {@code members}, with the counts; empty if one can. A
   * second member can always be added, because that is how a cluster of one is restored.
   */
  public static Optional<String> problemOfAdding(List<ClusterMember> members) {
    long started = started(members);
    int after = members.size() + 1;
    if (started == 1 && after == 2) {
      return Optional.empty();
    }
    return problem("with the new member", after, started);
  }

  /**
   * Returns why {@code id} can't be removed from {@code members}, with the counts; empty if it can.
   * For an unknown id, the unchanged members are checked.
   */
  public static Optional<String> problemOfRemoving(List<ClusterMember> members, MemberId id) {
    List<ClusterMember> left = members.stream().filter(member -> !member.id().equals(id)).toList();
    return problem("without " + id, left.size(), started(left));
  }

  /**
   * Returns why removing {@code id} would cost the quorum, if the {@code silent} members alone show
   * that. The leader holds such a removal for an election timeout, which can be longer than clients
   * wait. Empty if the leader has to decide.
   */
  public static Optional<String> problemOfSilence(
      Membership membership, MemberId id, Set<MemberId> silent) {
    List<MemberId> left = membership.voters().stream().filter(voter -> !voter.equals(id)).toList();
    List<MemberId> down = left.stream().filter(silent::contains).toList();
    boolean losesQuorum =
        !down.isEmpty() && left.size() - down.size() < Membership.quorumOf(left.size());
    return membership.voters().contains(id) && losesQuorum
        ? Optional.of(unreachable(membership, id) + "; silent: " + down)
        : Optional.empty();
  }

  /** Puts etcd's error text before {@code cause}. It is the same for members that are down. */
  public static String errorText(String cause) {
    return NOT_ENOUGH + ": " + cause;
  }

  /**
   * Describes the refusal to remove {@code id} from {@code membership}, with the counts; empty if
   * {@code why} is not about the number of voters.
   */
  public static Optional<String> explain(Refusal why, Membership membership, MemberId id) {
    return switch (why) {
      case LAST_VOTER -> Optional.of(errorText("without " + id + " there is no voter left"));
      case QUORUM_LOST -> Optional.of(unreachable(membership, id));
      default -> Optional.empty();
    };
  }

  private static long started(List<ClusterMember> members) {
    return members.stream().filter(member -> !member.name().isEmpty()).count();
  }

  private static Optional<String> problem(String change, int members, long started) {
    int quorum = Membership.quorumOf(members);
    return started >= quorum
        ? Optional.empty()
        : Optional.of(
            "%s: %s the cluster has %s, whose quorum is %d, and %d started"
                .formatted(NOT_ENOUGH, change, counted(members, "member"), quorum, started));
  }

  private static String unreachable(Membership membership, MemberId id) {
    int left = (int) membership.voters().stream().filter(voter -> !voter.equals(id)).count();
    int quorum = Membership.quorumOf(left);
    return "without %s the cluster has %s, whose quorum is %d, and fewer than %d can be reached"
        .formatted(id, counted(left, "voter"), quorum, quorum);
  }

  private static String counted(long count, String what) {
    return count + " " + what + (count == 1 ? "" : "s");
  }
}
