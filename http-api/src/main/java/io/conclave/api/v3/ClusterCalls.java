package io.conclave.api.v3;

import io.conclave.api.MemberChanges;
import io.conclave.api.MemberChanges.Result;
import io.conclave.api.MemberGateways;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.member.StrictReconfiguration;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Member;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberAddResponse;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.MemberDemoteResponse;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.MemberListResponse;
import io.conclave.net.grpc.MemberPromoteRequest;
import io.conclave.net.grpc.MemberPromoteResponse;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.MemberRemoveResponse;
import io.conclave.net.grpc.MemberUpdateRequest;
import io.conclave.net.grpc.MemberUpdateResponse;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.http.MemberUrl;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements the v3 service {@code Cluster}, which lists and changes the members. */
public final class ClusterCalls implements Calls {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterCalls.class);

  private final MemberGateways gateways;
  private final V3Access access;
  private final ReplyHeader header;
  private final MemberChanges changes;

  public ClusterCalls(
      MemberGateways gateways, V3Access access, ReplyHeader header, MemberChanges changes) {
    this.gateways = gateways;
    this.access = access;
    this.header = header;
    this.changes = changes;
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    return switch ((ClusterService.Request) request) {
      case MemberListRequest list ->
          list.linearizable()
              ? afterLinearizableRead(from, tree -> list(from, tree))
              : list(from, gateways.published().tree().get());
      case MemberAddRequest add ->
          withUrls(add.peerUrls(), urls -> change(adding(add, urls), from));
      case MemberUpdateRequest update ->
          withUrls(
              update.peerUrls(),
              urls -> change(new Change.UpdatePeerUrls(new MemberId(update.id()), urls), from));
      case MemberRemoveRequest remove -> change(new Change.Remove(new MemberId(remove.id())), from);
      case MemberPromoteRequest promote ->
          change(new Change.Promote(new MemberId(promote.id())), from);
    };
  }

  CompletionStage<Reply> demote(MemberDemoteRequest request, Credentials from) {
    var change = new Change.Demote(new MemberId(request.id()));
    return asRoot(
        from,
        tree -> {
          if (!tree.supports(CommandVersion.DEMOTION)) {
            return Reply.now(
                EtcdError.REFUSED_PLAIN.reply(
                    tree.unsupportedVersionMessage(CommandVersion.DEMOTION.number)));
          }
          return request.checkOnly()
              ? Reply.now(Reply.of(changed(change)))
              : changes.make(change, from.requester()).thenApply(result -> reply(change, result));
        });
  }

  private CompletionStage<Reply> list(Credentials from, KeySpace tree) {
    return Reply.now(
        access
            .userRefusal(from, tree)
            .<Reply>map(Reply.Failed::new)
            .orElseGet(() ->
                Reply.of(
                    new MemberListResponse().header(header.withoutRevision()).members(members()))));
  }

  private static Change adding(MemberAddRequest request, List<String> urls) {
    return request.isLearner() ? MemberChanges.addingStandby(urls) : MemberChanges.adding(urls);
  }

  private List<Member> members() {
    KeySpace tree = gateways.published().tree().get();
    return tree.members().stream().map(member -> message(member, tree.membership())).toList();
  }

  private static Member message(ClusterMember member, Membership membership) {
    return new Member()
        .id(member.id().value())
        .name(member.name())
        .peerUrls(member.peerUrls())
        .clientUrls(member.clientUrls())
        .isLearner(!membership.voters().contains(member.id()));
  }

  private interface WithUrls {
    CompletionStage<Reply> apply(List<String> urls);
  }

  private static CompletionStage<Reply> withUrls(List<String> given, WithUrls use) {
    return given.isEmpty() || MemberUrl.problemOf(given).isPresent()
        ? Reply.now(EtcdError.BAD_MEMBER_URLS.reply())
        : use.apply(MemberUrl.parse(given).stream().map(MemberUrl::toString).toList());
  }

  private CompletionStage<Reply> change(Change change, Credentials from) {
    return asRoot(
        from,
        tree -> changes.make(change, from.requester()).thenApply(result -> reply(change, result)));
  }

  /**
   * Continues if the caller is root. A membership change is not authorized again when it is
   * applied, so the check needs the current permissions.
   */
  private CompletionStage<Reply> asRoot(
      Credentials from, Function<KeySpace, CompletionStage<Reply>> then) {
    return afterLinearizableRead(
        from,
        tree ->
            access
                .rootRefusal(from, tree)
                .map(why -> Reply.now(new Reply.Failed(why)))
                .orElseGet(() -> then.apply(tree)));
  }

  /** Continues with a tree that contains everything that was committed before this call. */
  private CompletionStage<Reply> afterLinearizableRead(
      Credentials from, Function<KeySpace, CompletionStage<Reply>> then) {
    return gateways
        .member()
        .read(gateways.deadlineNanos(), from.requester())
        .thenCompose(reply ->
            switch (reply) {
              case MemberReply.Done(KeySpace tree, LogPosition applied) -> then.apply(tree);
              case MemberReply.Failed(Failure why) ->
                  Reply.now(EtcdError.UNAVAILABLE_PLAIN.reply(why.cause()));
            });
  }

  private Reply reply(Change change, Result result) {
    return switch (result) {
      case Result.Done() -> Reply.of(changed(change));
      case Result.Unreachable(String problem) -> EtcdError.REFUSED.reply(problem);
      case Result.TooFew(String problem) ->
          logged(change, problem, EtcdError.REFUSED.reply(StrictReconfiguration.NOT_ENOUGH));
      case Result.Unhealthy(String problem) -> logged(change, problem, EtcdError.UNHEALTHY.reply());
      case Result.Refused(Refusal why) -> refused(why);
      case Result.NotMade(Failure why) -> EtcdError.UNAVAILABLE_PLAIN.reply(why.cause());
      case Result.Unknown unknown -> EtcdError.UNAVAILABLE_PLAIN.reply(unknown.text());
    };
  }

  /** Clients recognize a refusal by its exact text, so the counts go to the log. */
  private static Reply logged(Change change, String problem, Reply refusal) {
    LOG.atWarn()
        .addKeyValue("cause", problem)
        .log(
            change instanceof Change.Add
                ? "refused to add a member"
                : change instanceof Change.Demote
                    ? "refused to demote a member"
                    : "refused to remove a member");
    return refusal;
  }

  private Message changed(Change change) {
    List<Member> all = members();
    ResponseHeader head = header.withoutRevision();
    return switch (change) {
      case Change.Add add -> {
        Optional<Member> added =
            all.stream().filter(each -> each.id() == add.id().value()).findFirst();
        // Clients take a learner for a member that they have to promote.
        added.ifPresent(member -> member.isLearner(add.member().standby()));
        yield new MemberAddResponse().header(head).members(all).member(added);
      }
      case Change.UpdatePeerUrls update -> new MemberUpdateResponse().header(head).members(all);
      case Change.Remove remove -> new MemberRemoveResponse().header(head).members(all);
      case Change.Demote demote -> new MemberDemoteResponse().header(head);
      case Change.Promote promote -> new MemberPromoteResponse().header(head).members(all);
    };
  }

  private static Reply refused(Refusal why) {
    return switch (why) {
      case MEMBER_EXISTS -> EtcdError.MEMBER_EXISTS.reply();
      case PEER_URL_EXISTS -> EtcdError.PEER_URL_EXISTS.reply();
      case MEMBER_UNKNOWN, MEMBER_REMOVED -> EtcdError.MEMBER_NOT_FOUND.reply();
      case NOT_A_LEARNER, LEARNER_NOT_READY, TOO_MANY_LEARNERS ->
          EtcdError.REFUSED_PLAIN.reply(why.cause());
      case TOO_MANY_MEMBERS -> EtcdError.TOO_MANY_MEMBERS.reply(Membership.MEMBERS_MAX);
      case NOT_LEADER,
          TRANSFERRING,
          OVERLOADED,
          NO_SPACE,
          CHANGE_IN_PROGRESS,
          LAST_VOTER,
          QUORUM_LOST,
          LOG_FULL ->
          EtcdError.UNAVAILABLE.reply(why);
    };
  }
}
