package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.ClientView;
import io.conclave.keyspace.state.ComparedValues;
import io.conclave.keyspace.state.ResultSize;
import io.conclave.member.MemberReply;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.net.http.ResponseBudget;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.settings.PlannedHeap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Authorizes and proposes the writes of v3 clients, and converts failures to gRPC statuses. */
final class Writes {
  /** The reply to a command that this member denies without proposing it. */
  private static final MemberReply<Outcome> DENIED =
      new MemberReply.Done<>(new Outcome.Forbidden(), new LogPosition(0, 0));

  /** The rest of the heap is for the log, requests and responses. */
  private static final long DELETE_HEAP_BYTES_MAX = PlannedHeap.maximum() / 4 * 3;

  private final KeyGateway keys;
  private final V3Access access;

  Writes(KeyGateway keys, V3Access access) {
    this.keys = keys;
    this.access = access;
  }

  /**
   * Proposes a command if the client has permission.
   *
   * @param toReply builds the reply from a successful outcome
   */
  CompletionStage<Reply> write(
      Credentials from, Command command, Function<Outcome, Reply> toReply) {
    return write(from, command, toReply, Reply.Failed::new);
  }

  /** Proposes a command if the client has permission, and converts its outcome or its failure. */
  <T> CompletionStage<T> write(
      Credentials from, Command command, Function<Outcome, T> done, Function<Status, T> failed) {
    return run(new Write(from, Optional.empty(), command), done, failed);
  }

  /** Proposes a command for a caller that was authenticated earlier, with its present rights. */
  <T> CompletionStage<T> writeAs(
      Caller caller,
      Credentials from,
      Command command,
      Function<Outcome, T> done,
      Function<Status, T> failed) {
    return run(new Write(from, Optional.of(caller), command), done, failed);
  }

  private <T> CompletionStage<T> run(
      Write write, Function<Outcome, T> done, Function<Status, T> failed) {
    if (keys.handsBack(write.from.requester())) { // The users of this member may be stale too.
      return CompletableFuture.completedFuture(failed.apply(EtcdError.HANDED_BACK.status()));
    }
    return access
        .shared()
        .retryIfForbidden(write.attempt(keys.newest()), write::attempt)
        .thenApply(reply ->
            switch (reply) {
              case MemberReply.Done(Outcome.Rejected why, LogPosition position) ->
                  failed.apply(EtcdError.of(why));
              case MemberReply.Done(Outcome.OverQuota over, LogPosition position) -> {
                write.from.sender().countQuotaRefusal();
                yield failed.apply(EtcdError.OVER_QUOTA.status(over.quota().refusalMessage()));
              }
              case MemberReply.Done(Outcome.Forbidden forbidden, LogPosition position) ->
                  failed.apply(write.denial);
              case MemberReply.Done(Outcome outcome, LogPosition position) -> done.apply(outcome);
              case MemberReply.Failed(Failure why) -> failed.apply(EtcdError.of(why));
            });
  }

  /** One client's command, which is attempted once or twice. */
  private final class Write {
    private final Credentials from;
    private final Optional<Caller> authenticated;
    private final Command command;

    /** The status that the client gets if the latest attempt is not proposed. */
    private Status denial;

    private Write(Credentials from, Optional<Caller> authenticated, Command command) {
      this.from = from;
      this.authenticated = authenticated;
      this.command = command;
    }

    /** Proposes the command if the users and roles in {@code tree} allow it. */
    private CompletionStage<MemberReply<Outcome>> attempt(ClientView tree) {
      Caller caller = authenticated.orElseGet(() -> access.caller(from, tree));
      Optional<Status> refusal = access.refusal(caller, tree, command).or(this::sizeRefusal);
      denial = refusal.orElse(V3Access.refusal(caller));
      return refusal.isPresent()
          ? CompletableFuture.completedFuture(DENIED)
          : keys.write(
              from.sender().id(),
              access.shared().withCaller(caller, from.client(), command),
              from.requester());
    }

    private Optional<Status> sizeRefusal() {
      return command instanceof Command.Operate(KeyOperation operation)
              && ResultSize.deletesExceed(keys.newest(), operation, DELETE_HEAP_BYTES_MAX)
          ? Optional.of(EtcdError.DELETE_TOO_LARGE.status())
          : Optional.empty();
    }
  }

  /** Returns the heap that the result of a write may take; 0 if it is always small. */
  long resultBytesMax(KeyOperation operation) {
    long copied = ResultSize.copiedBytesMax(operation);
    return copied <= ResponseBudget.SMALL_BYTES && !ResultSize.returnsKeys(operation)
        ? 0
        : copied + ResultSize.sortBytes(keys.newest(), operation);
  }

  /** Whether building the result of a write may read the disk to sort by value. */
  boolean maySort(KeyOperation operation) {
    return ComparedValues.maySort(keys.newest(), operation);
  }
}
