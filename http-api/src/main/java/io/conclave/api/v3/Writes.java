package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.ResultSize;
import io.conclave.member.MemberAccess;
import io.conclave.member.MemberReply;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.http.ResponseBudget;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Authorizes and proposes the writes of v3 clients, and converts failures to gRPC statuses. */
final class Writes {
  private final KeyGateway keys;
  private final V3Access access;

  Writes(KeyGateway keys, V3Access access) {
    this.keys = keys;
    this.access = access;
  }

  /**
   * Proposes a command if the client has permission. Before denying permission, it checks again
   * after a linearizable read, because this member's users and roles may be stale.
   *
   * @param toReply builds the reply from a successful outcome
   */
  CompletionStage<Reply> write(
      Credentials from, Command command, Function<Outcome, Reply> toReply) {
    KeySpace newest = keys.newest();
    Caller caller = access.caller(from, newest);
    if (access.refusal(caller, newest, command).isPresent()) {
      return writeWithFreshPermissions(from, command, toReply);
    }
    return keys.write(access.shared().withCaller(caller, command), from.hasGone())
        .thenCompose(
            reply ->
                reply instanceof MemberReply.Done(Outcome.Forbidden(), LogPosition entry)
                    ? writeWithFreshPermissions(from, command, toReply)
                    : Reply.now(reply(caller, reply, toReply)));
  }

  /** Returns the heap that the result of a write may take; 0 if it is always small. */
  long resultBytesMax(KeyOperation operation) {
    long copied = ResultSize.copiedBytesMax(operation);
    return copied <= ResponseBudget.SMALL_BYTES && !ResultSize.returnsKeys(operation)
        ? 0
        : copied + ResultSize.sortBytes(keys.newest(), operation);
  }

  private CompletionStage<Reply> writeWithFreshPermissions(
      Credentials from, Command command, Function<Outcome, Reply> toReply) {
    return keys.linearizable()
        .thenCompose(
            reply ->
                switch (reply) {
                  case MemberReply.Done(KeySpace tree, LogPosition applied) -> {
                    Caller now = access.caller(from, tree);
                    yield access
                        .refusal(now, tree, command)
                        .map(why -> Reply.now(new Reply.Failed(why)))
                        .orElseGet(
                            () ->
                                keys.write(access.shared().withCaller(now, command), from.hasGone())
                                    .thenApply(done -> reply(now, done, toReply)));
                  }
                  case MemberReply.Failed(Failure why) ->
                      Reply.now(new Reply.Failed(unavailable(why.cause())));
                });
  }

  private static Reply reply(
      Caller caller, MemberReply<Outcome> reply, Function<Outcome, Reply> toReply) {
    return switch (reply) {
      case MemberReply.Done(Outcome.Rejected why, LogPosition entry) -> KeyCalls.refused(why);
      case MemberReply.Done(Outcome.Forbidden why, LogPosition entry) ->
          new Reply.Failed(V3Access.refusal(caller));
      case MemberReply.Done(Outcome done, LogPosition entry) -> toReply.apply(done);
      case MemberReply.Failed(Failure why) when isFull(why) ->
          Reply.failed(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded");
      case MemberReply.Failed(Failure why) -> new Reply.Failed(unavailable(why.cause()));
    };
  }

  private static boolean isFull(Failure why) {
    return why instanceof Failure.NoRoom || why.equals(new Failure.Refused(Refusal.NO_SPACE));
  }

  /**
   * Returns the status for a request that this member cannot serve now. Clients then retry at
   * another member.
   */
  static Status unavailable(String cause) {
    return cause.equals(MemberAccess.TOO_MANY_REQUESTS)
        ? Status.TOO_MANY_REQUESTS
        : new Status(Code.UNAVAILABLE, cause);
  }
}
