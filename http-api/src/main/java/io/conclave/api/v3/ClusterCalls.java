package io.conclave.api.v3;

import io.conclave.api.MemberChanges;
import io.conclave.api.MemberChanges.Result;
import io.conclave.api.MemberGateways;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.http.MemberUrl;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Implements the v3 service {@code Cluster}, which lists and changes the members. */
public final class ClusterCalls implements Calls {
  private static final String NOT_FOUND = "etcdserver: member not found";

  private final MemberGateways gateways;
  private final V3Access access;
  private final ReplyHeader header;
  private final MemberChanges changes;

  public ClusterCalls(MemberGateways gateways, V3Access access, ReplyHeader header) {
    this.gateways = gateways;
    this.access = access;
    this.header = header;
    this.changes = new MemberChanges(gateways);
  }

  @Override
  public CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    return switch (call.name()) {
      case "MemberList" ->
          request.flag("linearizable")
              ? afterLinearizableRead(_ -> Reply.now(Reply.of(members(call))))
              : Reply.now(Reply.of(members(call)));
      case "MemberAdd" -> withUrls(request, urls -> change(call, MemberChanges.adding(urls), from));
      case "MemberUpdate" ->
          withUrls(
              request, urls -> change(call, new Change.UpdatePeerUrls(id(request), urls), from));
      case "MemberRemove" -> change(call, new Change.Remove(id(request)), from);
      default -> asRoot(from, tree -> Reply.now(promote(call, id(request), tree.membership())));
    };
  }

  private static MemberId id(Message request) {
    return new MemberId(request.number("ID"));
  }

  private Message members(EtcdApi.Call call) {
    KeySpace tree = gateways.published().tree().get();
    return Message.of(call.response().name())
        .set("header", header.withoutRevision())
        .setAll(
            "members",
            tree.members().stream().map(member -> message(member, tree.membership())).toList());
  }

  private static Message message(ClusterMember member, Membership membership) {
    return Message.of("Member")
        .set("ID", member.id().value())
        .set("name", member.name())
        .setTexts("peerURLs", member.peerUrls())
        .setTexts("clientURLs", member.clientUrls())
        .set("isLearner", !membership.voters().contains(member.id()));
  }

  private interface WithUrls {
    CompletionStage<Reply> apply(List<String> urls);
  }

  private static CompletionStage<Reply> withUrls(Message request, WithUrls use) {
    List<String> given = request.texts("peerURLs");
    return given.isEmpty() || MemberUrl.problemOf(given).isPresent()
        ? Reply.now(
            Reply.failed(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"))
        : use.apply(MemberUrl.parse(given).stream().map(MemberUrl::toString).toList());
  }

  private CompletionStage<Reply> change(EtcdApi.Call call, Change change, Credentials from) {
    return asRoot(from, _ -> changes.make(change).thenApply(result -> reply(call, change, result)));
  }

  /**
   * Continues if the caller is root. A membership change is not authorized again when it is
   * applied, so the check needs the current permissions.
   */
  private CompletionStage<Reply> asRoot(
      Credentials from, Function<KeySpace, CompletionStage<Reply>> then) {
    return afterLinearizableRead(
        tree ->
            access
                .rootRefusal(from, tree)
                .map(why -> Reply.now(new Reply.Failed(why)))
                .orElseGet(() -> then.apply(tree)));
  }

  /** Continues with a tree that contains everything that was committed before this call. */
  private CompletionStage<Reply> afterLinearizableRead(
      Function<KeySpace, CompletionStage<Reply>> then) {
    return gateways
        .member()
        .read(gateways.deadlineNanos())
        .thenCompose(
            reply ->
                switch (reply) {
                  case MemberReply.Done(KeySpace tree, LogPosition applied) -> then.apply(tree);
                  case MemberReply.Failed(Failure why) ->
                      Reply.now(Reply.failed(Code.UNAVAILABLE, why.cause()));
                });
  }

  private Reply reply(EtcdApi.Call call, Change change, Result result) {
    return switch (result) {
      case Result.Done() -> Reply.of(changed(call, change));
      case Result.TooFew(String problem) ->
          Reply.failed(Code.FAILED_PRECONDITION, "etcdserver: " + problem);
      case Result.Refused(Refusal why) -> refused(why);
      case Result.Undecided(String cause) -> Reply.failed(Code.UNAVAILABLE, cause);
    };
  }

  private Message changed(EtcdApi.Call call, Change change) {
    Message all = members(call);
    if (change instanceof Change.Add) {
      Optional<Message> added =
          all.messages("members").stream()
              .filter(member -> member.number("ID") == change.id().value())
              .findFirst();
      all.set("member", added);
    }
    return all;
  }

  private static Reply refused(Refusal why) {
    return switch (why) {
      case MEMBER_EXISTS ->
          Reply.failed(Code.FAILED_PRECONDITION, "etcdserver: member ID already exist");
      case PEER_URL_EXISTS ->
          Reply.failed(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists");
      case MEMBER_UNKNOWN, MEMBER_REMOVED -> Reply.failed(Code.NOT_FOUND, NOT_FOUND);
      case TOO_MANY_MEMBERS ->
          Reply.failed(
              Code.FAILED_PRECONDITION,
              "etcdserver: a cluster has at most %d members".formatted(Membership.MEMBERS_MAX));
      default -> Reply.failed(Code.UNAVAILABLE, "etcdserver: " + why);
    };
  }

  /**
   * The leader promotes a learner by itself as soon as it has caught up. Clients such as kubeadm
   * repeat this call until it succeeds, so it succeeds for a voter that may have been a learner.
   */
  private Reply promote(EtcdApi.Call call, MemberId id, Membership membership) {
    if (membership.member(id).isEmpty()) {
      return Reply.failed(Code.NOT_FOUND, NOT_FOUND);
    }
    if (!membership.isVoter(id)) {
      return Reply.failed(
          Code.FAILED_PRECONDITION,
          "etcdserver: can only promote a learner member which is in sync with leader");
    }
    // The cluster id is a hash of the ids of the founders, which never were learners.
    boolean allAreFounders =
        MemberIds.ofCluster(membership.voters()) == gateways.published().view().get().clusterId();
    return allAreFounders
        ? Reply.failed(Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member")
        : Reply.of(members(call));
  }
}
