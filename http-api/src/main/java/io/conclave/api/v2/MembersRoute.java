package io.conclave.api.v2;

import io.conclave.api.EtcdHeaders;
import io.conclave.api.MemberChanges;
import io.conclave.api.MemberChanges.Result;
import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.AccessControl.Access;
import io.conclave.api.auth.AccessControl.Verdict;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.MemberAccess;
import io.conclave.member.Requester;
import io.conclave.member.StrictReconfiguration;
import io.conclave.net.http.ClientGone;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.RequestBody;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * Serves {@code /v2/members} and all paths below it, which list and change the members (spec
 * v2-cluster §3).
 */
public final class MembersRoute {
  private static final MemberRequest OVERLOADED =
      new MemberRequest.Invalid(503, MemberAccess.TOO_MANY_REQUESTS);
  private static final String PREFIX = "/v2/members/";

  private final MemberGateways gateways;
  private final AccessControl access;
  private final EtcdHeaders headers;
  private final RequestBodies bodies;
  private final MemberChanges changes;

  public MembersRoute(
      MemberGateways gateways,
      AccessControl access,
      EtcdHeaders headers,
      RequestBodies bodies,
      MemberChanges changes) {
    this.gateways = gateways;
    this.changes = changes;
    this.access = access;
    this.headers = headers;
    this.bodies = bodies;
  }

  public HttpResponse list() {
    return ok(MembersJson.list(members()));
  }

  /** Returns the list in the form of {@code /members} at the peer URLs. */
  public HttpResponse listForPeers() {
    return ok(MembersJson.forPeers(members()));
  }

  public HttpResponse leader() {
    MemberId leader = gateways.published().view().get().leader();
    return members().stream()
        .filter(member -> member.id().equals(leader))
        .findFirst()
        .map(member -> ok(MembersJson.one(member)))
        .orElseGet(() -> error(503, "During election"));
  }

  /** Responds to a GET of one member by its id, which etcd does not support. */
  public HttpResponse notFound() {
    return error(404, "Not found");
  }

  /** Refuses a PUT or DELETE of the whole collection. etcd lists no allowed methods here. */
  public HttpResponse missingId() {
    return Responses.methodNotAllowed("").addHeaders(headers.cluster());
  }

  public CompletionStage<HttpResponse> add(
      HttpRequest request, RequestTarget target, Access allowed) {
    return withBody(
        request, allowed, body -> MemberRequest.add(RequestBodies.contentType(request), body));
  }

  /** Changes the peer URLs of the member that the path names. */
  public CompletionStage<HttpResponse> update(
      HttpRequest request, RequestTarget target, Access allowed) {
    return withBody(
        request,
        allowed,
        body -> MemberRequest.update(id(target), RequestBodies.contentType(request), body));
  }

  public CompletionStage<HttpResponse> remove(
      HttpRequest request, RequestTarget target, Access allowed) {
    return change(MemberRequest.remove(id(target)), request, allowed);
  }

  private static String id(RequestTarget target) {
    return target.pathText().substring(PREFIX.length());
  }

  private CompletionStage<HttpResponse> withBody(
      HttpRequest request, Access allowed, Function<RequestBody, MemberRequest> parser) {
    return bodies
        .read(request, MemberRequest.BODY_BYTES_MAX)
        .thenCompose(body -> change(body.map(parser).orElse(OVERLOADED), request, allowed));
  }

  /**
   * Makes a change. It is not authorized again when it is applied, so the current permissions are
   * confirmed first. That also keeps it from a leader that has lost its quorum unnoticed.
   */
  private CompletionStage<HttpResponse> change(
      MemberRequest parsed, HttpRequest request, Access allowed) {
    return switch (parsed) {
      case MemberRequest.Invalid(int status, String message) ->
          access.recheck(request, allowed, () -> Responses.now(error(status, message)));
      case MemberRequest.Valid(Change change) ->
          access
              .confirm(request, allowed)
              .thenCompose(verdict ->
                  switch (verdict) {
                    case Verdict.Allowed let ->
                        propose(change, Requester.of(ClientGone.of(request)));
                    case Verdict.Denied() -> Responses.now(error(401, AccessControl.DENIED_TEXT));
                    case Verdict.Unknown(Failure why) -> Responses.now(notMade(why));
                  });
    };
  }

  private CompletionStage<HttpResponse> propose(Change change, Requester from) {
    return changes
        .make(change, from)
        .thenApply(result ->
            switch (result) {
              case Result.Done() -> done(change);
              case Result.Unreachable(String problem) -> error(409, problem);
              case Result.TooFew(String problem) -> error(500, problem);
              case Result.Unhealthy(String problem) ->
                  error(500, StrictReconfiguration.errorText(problem));
              case Result.Refused(Refusal why) -> refused(change, why);
              case Result.NotMade(Failure why) -> notMade(why);
              case Result.Unknown unknown -> error(500, unknown.text());
            });
  }

  private HttpResponse done(Change change) {
    if (change instanceof Change.Add(Membership.Member member)) {
      var added = new ClusterMember(member.id(), "", member.peerUrls(), List.of());
      return Responses.of(201, Responses.JSON, MembersJson.one(added), headers.cluster());
    }
    return Responses.empty(204).addHeaders(headers.cluster());
  }

  private HttpResponse notMade(Failure why) {
    return error(500, why.cause() + "; the change was not made");
  }

  private HttpResponse refused(Change change, Refusal why) {
    return switch (why) {
      case MEMBER_EXISTS -> error(409, "etcdserver: ID exists");
      case PEER_URL_EXISTS -> error(409, "etcdserver: peerURL exists");
      case MEMBER_UNKNOWN -> error(404, "No such member: " + change.id());
      case MEMBER_REMOVED ->
          change instanceof Change.Remove
              ? error(410, "Member permanently removed: " + change.id())
              : failed();
      case TOO_MANY_MEMBERS ->
          error(500, "a cluster has at most %d members".formatted(Membership.MEMBERS_MAX));
      default -> failed();
    };
  }

  private List<ClusterMember> members() {
    return gateways.published().tree().get().members();
  }

  private HttpResponse ok(ByteString body) {
    return Responses.of(200, Responses.JSON, body, headers.cluster());
  }

  private HttpResponse error(int status, String message) {
    return MessageErrors.of(status, message, headers.cluster());
  }

  /** Returns the response for failures that have no specific message in etcd. */
  private HttpResponse failed() {
    return error(500, "Internal Server Error");
  }
}
