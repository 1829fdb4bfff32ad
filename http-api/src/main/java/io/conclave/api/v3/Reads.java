package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyGateway.Latest;
import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.ClientView;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The only source of trees for the v3 services. It hands a tree out only after checking the
 * client's permission against the users and roles of that same tree, so a service cannot forget the
 * check. {@code ModuleRulesTest} fails if a service gets a tree in another way.
 */
final class Reads {
  private final KeyGateway keys;
  private final V3Access access;

  /** The permission that a read needs. */
  @FunctionalInterface
  interface Permission {
    Permission ANY_USER = V3Access::isUser;

    boolean isGranted(ClientView tree, Caller caller);

    static Permission toRun(KeyOperation operation) {
      return (tree, caller) -> tree.allows(caller, new Command.Operate(operation));
    }

    static Permission toRead(KeyRange keys) {
      return toRun(KeyOperation.Range.of(keys));
    }
  }

  /** A read whose response leaves out the keys that are not {@code readable} for its client. */
  @FunctionalInterface
  interface FilteredRead<T> {
    T apply(ClientView tree, Caller caller, KeyRanges readable);
  }

  Reads(KeyGateway keys, V3Access access) {
    this.keys = keys;
    this.access = access;
  }

  /** Identifies the client of a long call, which stays the same user when its token expires. */
  Caller caller(Credentials from) {
    return access.caller(from, keys.newest());
  }

  /** Reads from a tree that holds every write acknowledged before now. */
  CompletionStage<Reply> linearizable(
      Credentials from, Permission needed, Function<ClientView, CompletionStage<Reply>> read) {
    return withLinearizableTree(
        from, tree -> checked(from, tree, needed, caller -> read.apply(tree)));
  }

  /** Reads with the keys that the client may read according to the same tree. */
  CompletionStage<Reply> filtered(
      Credentials from,
      boolean isSerializable,
      Permission needed,
      FilteredRead<CompletionStage<Reply>> read) {
    Function<KeySpace, CompletionStage<Reply>> check =
        tree ->
            checked(
                from,
                tree,
                needed,
                caller -> {
                  KeyRanges readable = readable(tree, caller);
                  from.onFiltered().accept(readable);
                  return read.apply(tree, caller, readable);
                });
    return isSerializable ? check.apply(keys.newest()) : withLinearizableTree(from, check);
  }

  /** Runs a {@linkplain #filtered filtered} read on a thread of {@code pool}. */
  CompletionStage<Reply> scan(
      Credentials from,
      boolean isSerializable,
      Permission needed,
      Pool pool,
      FilteredRead<Reply> read) {
    return filtered(
        from,
        isSerializable,
        needed,
        (tree, caller, readable) ->
            keys.readOn(
                scanThreads(keys.threads().of(from.sender().id()), pool, caller, readable),
                () -> read.apply(tree, caller, readable),
                why -> new Reply.Failed(EtcdError.of(why))));
  }

  /**
   * A scan passes over the keys that its caller may not read, so it is expensive even for a user
   * without any permission. A user who may not read all keys therefore has only one scan in the
   * pool at a time.
   */
  static Executor scanThreads(ReadThreads threads, Pool pool, Caller caller, KeyRanges readable) {
    return readable.encloses(KeyRange.ALL) ? threads.pool(pool) : threads.serialPool(pool, caller);
  }

  private static KeyRanges readable(KeySpace tree, Caller caller) {
    if (Permission.toRead(KeyRange.ALL).isGranted(tree, caller)) {
      return KeyRanges.ALL;
    }
    return KeyRanges.of(
        AccessRule.readScopes(tree.auth(), caller).stream()
            .map(scope -> new KeyRange(scope.key(), scope.end()))
            .toList());
  }

  private CompletionStage<Reply> withLinearizableTree(
      Credentials from, Function<KeySpace, CompletionStage<Reply>> read) {
    return keys.linearizable(from.requester())
        .thenCompose(reply ->
            switch (reply) {
              case MemberReply.Done(KeySpace tree, LogPosition applied) -> read.apply(tree);
              case MemberReply.Failed(Failure why) ->
                  Reply.now(new Reply.Failed(EtcdError.of(why)));
            });
  }

  /**
   * Starts a read from the {@linkplain KeyGateway#latest latest} tree, if the client is root in it.
   *
   * @param start starts the read, or returns why it cannot
   * @return why the read was refused, or empty if it has started
   */
  CompletionStage<Optional<Status>> latestForRoot(
      Credentials from, Function<Latest, Optional<Status>> start) {
    return keys.latest()
        .thenApply(reply ->
            switch (reply) {
              case MemberReply.Done(Latest latest, LogPosition position) ->
                  access.rootRefusal(from, latest.tree()).or(() -> start.apply(latest));
              case MemberReply.Failed(Failure.DiskFull full) ->
                  Optional.of(EtcdError.SNAPSHOT_AT_FULL_DISK.status());
              case MemberReply.Failed(Failure why) -> Optional.of(EtcdError.of(why));
            });
  }

  /** Reads from the newest tree of this member, which may be stale. */
  CompletionStage<Reply> serializable(
      Credentials from, Permission needed, Function<ClientView, CompletionStage<Reply>> read) {
    KeySpace tree = keys.newest();
    return checked(from, tree, needed, caller -> read.apply(tree));
  }

  private CompletionStage<Reply> checked(
      Credentials from,
      KeySpace tree,
      Permission needed,
      Function<Caller, CompletionStage<Reply>> read) {
    Caller caller = access.caller(from, tree);
    Optional<Status> refusal = keysRefusal(caller, tree, needed);
    return refusal.isPresent() ? Reply.now(new Reply.Failed(refusal.get())) : read.apply(caller);
  }

  /** Returns the newest tree of this member to a call that reads repeatedly. */
  ClientView newest(Caller caller, Permission needed) throws Refused {
    KeySpace tree = keys.newest();
    Optional<Status> refusal = keysRefusal(caller, tree, needed);
    if (refusal.isPresent()) {
      throw new Refused(refusal.get());
    }
    return tree;
  }

  /**
   * Whether {@code caller} may renew a lease, which takes the same permissions as revoking it. The
   * last known permissions count however old they are, so that leases outlive a full disk.
   */
  boolean mayRenew(Caller caller, long lease) {
    KeySpace tree = keys.newest();
    return tree.isPlaceholder()
        ? !tree.auth().isEnabled()
        : !V3Access.isDefaultGuest(tree, caller) && tree.allows(caller, new Command.Revoke(lease));
  }

  private Optional<Status> keysRefusal(Caller caller, KeySpace tree, Permission needed) {
    return tree.isPlaceholder()
        ? Optional.of(EtcdError.NOT_STARTED.status())
        : refusal(caller, tree, needed);
  }

  /** The check itself. Watches call it with the tree that their event loop shares among them. */
  Optional<Status> refusal(Caller caller, KeySpace tree, Permission needed) {
    return access.refusal(caller, tree, needed.isGranted(tree, caller));
  }
}
