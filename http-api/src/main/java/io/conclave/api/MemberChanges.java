package io.conclave.api;

import io.conclave.diagnosis.Margin;
import io.conclave.diagnosis.MemberReport;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.member.Requester;
import io.conclave.member.StrictReconfiguration;
import io.conclave.net.http.MemberUrl;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Proposes the changes of members, for both v2 and v3. A change is proposed only while its client
 * waits, so one that has failed can take effect later only if it was already sent to a leader.
 */
public final class MemberChanges {
  private final MemberGateways gateways;
  private final boolean strictRemoval;

  /**
   * @param strictRemoval whether to refuse a removal that would cost the quorum
   */
  public MemberChanges(MemberGateways gateways, boolean strictRemoval) {
    this.gateways = gateways;
    this.strictRemoval = strictRemoval;
  }

  /** The result of a membership change. */
  public sealed interface Result {
    /** The change was applied, and the published tree shows it. */
    record Done() implements Result {}

    /**
     * The change was refused because too few members would be left.
     *
     * @param problem a message with the quorum arithmetic (divergences 8 and 26)
     */
    record TooFew(String problem) implements Result {}

    /**
     * The removal was refused because too few of the remaining voters respond.
     *
     * @param problem the quorum arithmetic, without etcd's error text (divergence 8)
     */
    record Unhealthy(String problem) implements Result {}

    /** No member can be added, because it could not reach an existing one. */
    record Unreachable(String problem) implements Result {}

    record Refused(Refusal why) implements Result {}

    /** The change was not made, and will not be. */
    record NotMade(Failure why) implements Result {}

    /** The change was sent to a leader, so it may have been made, or may still be. */
    record Unknown(Failure why) implements Result {
      public String text() {
        return why.cause() + "; " + Failure.CHANGE_UNKNOWN;
      }
    }
  }

  /**
   * Returns the change that adds a member. It is a learner until it runs and has caught up; only
   * then does it count for quorums.
   */
  public static Change.Add adding(List<String> peerUrls) {
    var id = MemberIds.ofAdded(peerUrls, System.currentTimeMillis() / 1000);
    return new Change.Add(new Membership.Member(id, "", peerUrls, true));
  }

  /** Returns the change that adds a learner which stays one until its promotion is requested. */
  public static Change.Add addingStandby(List<String> peerUrls) {
    return new Change.Add(Membership.Member.standby(adding(peerUrls).id(), peerUrls));
  }

  /**
   * Makes a change. A strict removal is refused if too few of the remaining voters respond to the
   * leader.
   */
  public CompletionStage<Result> make(Change change, Requester from) {
    boolean isStrict = strictRemoval && change instanceof Change.Remove;
    return make(new Proposal.Change(change, isStrict), from);
  }

  /** Adds the successor of a standby that was just removed, whatever the limit on learners is. */
  public CompletionStage<Result> replaceStandby(Change.Add addition) {
    return make(new Proposal.Change(addition, true), Requester.PATIENT);
  }

  private CompletionStage<Result> make(Proposal.Change proposal, Requester from) {
    if (from.hasGone().getAsBoolean()) {
      return CompletableFuture.completedFuture(
          new Result.NotMade(new Failure.NotYet("the client has closed its connection")));
    }
    Change change = proposal.change();
    if (change instanceof Change.Add
        && gateways.published().tree().get().members().stream()
            .anyMatch(MemberChanges::hasOnlyUnixPeerUrls)) {
      return CompletableFuture.completedFuture(
          new Result.Unreachable(
              MemberUrl.PEERS_NEED_TCP
                  + ", in 'member update' and the peer flags of the existing member"));
    }
    Optional<String> problem = gateways.strictReconfigCheck() ? problem(change) : Optional.empty();
    Optional<Result> refusal =
        problem.<Result>map(Result.TooFew::new).or(() -> unhealthy(proposal));
    return refusal.isPresent()
        ? CompletableFuture.completedFuture(refusal.get())
        : gateways
            .member()
            .change(proposal, gateways.deadlineNanos(), from)
            .thenApply(reply -> result(change, reply));
  }

  /**
   * Refuses a strict removal without asking the leader if too many voters are known to be down or
   * impaired. The leader checks only which voters respond. A cluster that has too few reliable
   * voters already may need to remove one of the others.
   */
  private Optional<Result> unhealthy(Proposal.Change proposal) {
    if (!(proposal.change() instanceof Change.Remove removal)
        || !(proposal.strict() || gateways.strictReconfigCheck())) {
      return Optional.empty();
    }
    Membership membership = gateways.published().tree().get().membership();
    Set<MemberId> absent = new HashSet<>();
    List<MemberReport> members = LocalReports.of(gateways);
    String id = removal.id().toString();
    boolean mayRepair =
        Margin.mayFail(members) < 0
            && Margin.reliable(members).stream().noneMatch(one -> one.id().equals(id));
    if (gateways.published().view().get().hasLeader() && !mayRepair) {
      Margin.impaired(members.stream().filter(one -> !one.id().equals(id)).toList())
          .forEach(one -> absent.add(MemberId.parse(one.id())));
    }
    if (proposal.strict() || !absent.isEmpty()) {
      absent.addAll(gateways.published().silent().get());
      absent.addAll(gateways.published().fitness().get().stuck());
    }
    return StrictReconfiguration.problemOfSilence(membership, removal.id(), absent)
        .map(Result.Unhealthy::new);
  }

  private Optional<String> problem(Change change) {
    KeySpace tree = gateways.published().tree().get();
    Membership membership = tree.membership();
    // Standbys are no part of any quorum.
    List<ClusterMember> members =
        tree.members().stream().filter(member -> !membership.isStandby(member.id())).toList();
    return switch (change) {
      case Change.Add add when add.member().standby() -> Optional.empty();
      case Change.Remove remove when membership.isStandby(remove.id()) -> Optional.empty();
      case Change.Add add -> StrictReconfiguration.problemOfAdding(members);
      case Change.Remove remove -> StrictReconfiguration.problemOfRemoving(members, remove.id());
      case Change.UpdatePeerUrls update -> Optional.empty();
      case Change.Promote promote -> Optional.empty();
      case Change.Demote demote -> Optional.empty();
    };
  }

  private Result result(Change change, MemberReply<Outcome> reply) {
    return switch (reply) {
      case MemberReply.Done<Outcome> applied -> new Result.Done();
      case MemberReply.Failed(Failure.Refused(Refusal why)) -> {
        Membership membership = gateways.published().tree().get().membership();
        Optional<String> tooFew = StrictReconfiguration.explain(why, membership, change.id());
        if (tooFew.isEmpty()) {
          yield new Result.Refused(why);
        }
        yield why == Refusal.QUORUM_LOST
            ? new Result.Unhealthy(tooFew.get())
            : new Result.TooFew(tooFew.get());
      }
      case MemberReply.Failed(Failure why) ->
          why instanceof Failure.Unknown || why instanceof Failure.Stopped
              ? new Result.Unknown(why)
              : new Result.NotMade(why);
    };
  }

  private static boolean hasOnlyUnixPeerUrls(ClusterMember member) {
    return !member.peerUrls().isEmpty()
        && member.peerUrls().stream().allMatch(url -> url.startsWith("unix"));
  }
}
