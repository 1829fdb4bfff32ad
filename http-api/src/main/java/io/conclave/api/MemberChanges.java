package io.conclave.api;

import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.MemberReply;
import io.conclave.member.StrictReconfiguration;
import io.conclave.raft.core.MemberIds;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Proposes adding, updating and removing members, for both v2 and v3. */
public final class MemberChanges {
  private final MemberGateways gateways;

  public MemberChanges(MemberGateways gateways) {
    this.gateways = gateways;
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

    record Refused(Refusal why) implements Result {}

    /** The outcome is unknown, or the change cannot be made now. */
    record Undecided(String cause) implements Result {}
  }

  /**
   * Returns the change that adds a member. It is a learner until it runs and has caught up; only
   * then does it count for quorums.
   */
  public static Change.Add adding(List<String> peerUrls) {
    var id = MemberIds.ofAdded(peerUrls, System.currentTimeMillis() / 1000);
    return new Change.Add(new Membership.Member(id, "", peerUrls, true));
  }

  public CompletionStage<Result> make(Change change) {
    Optional<String> problem = gateways.strictReconfigCheck() ? problem(change) : Optional.empty();
    return problem.isPresent()
        ? CompletableFuture.completedFuture(new Result.TooFew(problem.get()))
        : gateways
            .member()
            .change(change, gateways.deadlineNanos())
            .thenApply(reply -> result(change, reply));
  }

  private Optional<String> problem(Change change) {
    List<ClusterMember> members = gateways.published().tree().get().members();
    return switch (change) {
      case Change.Add add -> StrictReconfiguration.problemOfAdding(members);
      case Change.Remove remove -> StrictReconfiguration.problemOfRemoving(members, remove.id());
      case Change.UpdatePeerUrls update -> Optional.empty();
      case Change.Promote promote -> Optional.empty();
    };
  }

  private Result result(Change change, MemberReply<Outcome> reply) {
    return switch (reply) {
      case MemberReply.Done<Outcome> applied -> new Result.Done();
      case MemberReply.Failed(Failure.Refused(Refusal why)) -> {
        Membership membership = gateways.published().tree().get().membership();
        Optional<String> tooFew = StrictReconfiguration.explain(why, membership, change.id());
        yield tooFew.isPresent() ? new Result.TooFew(tooFew.get()) : new Result.Refused(why);
      }
      case MemberReply.Failed(Failure why) -> new Result.Undecided(why.cause());
    };
  }
}
