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
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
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
  private final boolean strictRemoval;

  /**
   * @param strictRemoval whether to refuse a removal that would cost the quorum
   */
  public ClusterCalls(
      MemberGateways gateways, V3Access access, ReplyHeader header, boolean strictRemoval) {
    this.strictRemoval = strictRemoval;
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
              ? afterLinearizableRead(tree -> list(call, from, tree))
              : list(call, from, gateways.published().tree().get());
      case "MemberAdd" -> withUrls(request, urls -> change(call, adding(request, urls), from));
      case "MemberUpdate" ->
          withUrls(
              request, urls -> change(call, new Change.UpdatePeerUrls(id(request), urls), from));
      case "MemberRemove" -> change(call, new Change.Remove(id(request)), from);
      default -> change(call, new Change.Promote(id(request)), from);
    };
  }

  private CompletionStage<Reply> list(EtcdApi.Call call, Credentials from, KeySpace tree) {
    return Reply.now(
        access
            .userRefusal(from, tree)
            .<Reply>map(Reply.Failed::new)
            .orElseGet(() -> Reply.of(members(call))));
  }

  private static Change adding(Message request, List<String> urls) {
    return request.flag("isLearner")
        ? MemberChanges.addingStandby(urls)
        : MemberChanges.adding(urls);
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
        ? Reply.now(EtcdError.BAD_MEMBER_URLS.reply())
        : use.apply(MemberUrl.parse(given).stream().map(MemberUrl::toString).toList());
  }

  private CompletionStage<Reply> change(EtcdApi.Call call, Change change, Credentials from) {
    return asRoot(from, tree -> make(change).thenApply(result -> reply(call, change, result)));
  }

  private CompletionStage<Result> make(Change change) {
    return strictRemoval && change instanceof Change.Remove removal
        ? changes.removeStrictly(removal)
        : changes.make(change);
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
                      Reply.now(EtcdError.UNAVAILABLE_PLAIN.reply(why.cause()));
                });
  }

  private Reply reply(EtcdApi.Call call, Change change, Result result) {
    return switch (result) {
      case Result.Done() -> Reply.of(changed(call, change));
      case Result.TooFew(String problem) -> EtcdError.REFUSED.reply(problem);
      case Result.Unhealthy(String problem) -> {
        // Clients recognize this error by its exact text, so the numbers go to the log.
        LOG.atWarn().addKeyValue("cause", problem).log("refused to remove a member");
        yield EtcdError.UNHEALTHY.reply();
      }
      case Result.Refused(Refusal why) -> refused(why);
      case Result.Undecided(String cause) -> EtcdError.UNAVAILABLE_PLAIN.reply(cause);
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
