package io.conclave.api.keys;

import io.conclave.api.MemberGateways;
import io.conclave.api.ReadCounters;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.OperationCounts;
import io.conclave.keyspace.TreeLimit.Pending;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.state.ComparedValues;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberAccess;
import io.conclave.member.MemberReply;
import io.conclave.member.MemberView;
import io.conclave.member.Requester;
import io.conclave.member.loop.Obstacle;
import io.conclave.member.loop.QuorumRoom;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientId;
import io.conclave.net.http.ReadMemory;
import io.conclave.net.http.ResponseBudget;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Executes reads and writes of keys for all API versions. Reads are served from the published tree,
 * either at once or after the cluster has confirmed that the tree is current. Writes are encoded
 * once, here, and passed to the member, which replicates and applies them.
 */
public final class KeyGateway {
  /**
   * Largest read, in bytes, that runs on the connection's thread: about 100 µs of work. That thread
   * also serves other connections, so larger reads run elsewhere.
   */
  private static final long QUICK_BYTES_MAX = 64 << 10;

  /**
   * Largest result of a linearizable read, in bytes, that is handled on the thread that completes
   * it. That is the member's thread or, after a sync, the journal's, and it completes the requests
   * of many clients at a time.
   */
  private static final long CONFIRMED_QUICK_BYTES_MAX = 4 << 10;

  /**
   * Largest result of a write, in bytes, that is handled on the thread that completes it. It is
   * larger than that of a read, because a v2 response has both the new and the previous value.
   */
  private static final long WRITTEN_QUICK_BYTES_MAX = 12 << 10;

  /** Cost of responding to one lease renewal, as an equivalent number of response bytes. */
  private static final long RENEWAL_BYTES = 64;

  /** The response to a longer command may repeat a long key, and needs memory of the budget. */
  private static final int SHORT_COMMAND_BYTES = 256;

  /** Runs the next check of a write that waits for room on the disk. */
  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  private final MemberGateways gateways;
  private final Metrics metrics;
  private final OperationCounts operations;
  private final ResponseBudget budget;
  private final ReadCounters counters;
  private final ReadThreads threads;
  private final EventValues values;
  private final ProposalQueue proposals;

  /** The sum of {@link Expansion#bytesOf} for the commands that the member has yet to apply. */
  private final AtomicLong pendingExpansionBytes = new AtomicLong();

  /**
   * @param budget the budget in which a listing reserves memory while it is built
   * @param counters the counters of successful and failed reads
   */
  public KeyGateway(
      MemberGateways gateways,
      Metrics metrics,
      ResponseBudget budget,
      ReadCounters counters,
      ReadThreads threads) {
    this.gateways = gateways;
    this.metrics = metrics;
    this.operations = new OperationCounts(metrics.v3);
    this.budget = budget;
    this.counters = counters;
    this.threads = threads;
    this.values = new EventValues(budget, threads);
    this.proposals =
        new ProposalQueue(gateways.member().limits(), gateways.requestTimeout(), System::nanoTime);
  }

  public ReadThreads threads() {
    return threads;
  }

  /** Counts the v3 operations that were run on this member without a log entry. */
  public void countRead(KeyResult result) {
    operations.count(result);
  }

  /** Returns this member's published tree, which may be stale. No actor is involved. */
  public KeySpace newest() {
    return gateways.published().tree().get();
  }

  /** Returns a tree that contains every write that any member acknowledged before this call. */
  public CompletionStage<MemberReply<KeySpace>> linearizable() {
    return linearizable(Requester.PATIENT);
  }

  /** Like {@link #linearizable()}, for a client that may go elsewhere. */
  public CompletionStage<MemberReply<KeySpace>> linearizable(Requester from) {
    return gateways.member().read(gateways.deadlineNanos(), from);
  }

  /** Whether a write of this client is to be handed back before anything else is checked. */
  public boolean handsBack(Requester from) {
    return gateways.published().obstacle().get().filter(Obstacle::stopsReads).isPresent()
        && from.repeatsElsewhere().getAsBoolean();
  }

  /** Whether this member has an obstacle that {@linkplain Obstacle#stopsLog stops its log}. */
  public boolean isLogStopped() {
    return gateways.published().obstacle().get().filter(Obstacle::stopsLog).isPresent();
  }

  /**
   * The newest tree that a member can obtain.
   *
   * @param isConfirmed whether a quorum has confirmed that it has every acknowledged write
   */
  public record Latest(KeySpace tree, LogPosition position, boolean isConfirmed) {}

  /**
   * Like {@link #linearizable()}, but a member that has no leader returns its own tree, for a
   * backup after the quorum is lost. It first waits long enough for an ordinary election. It does
   * not wait for entries that the member's disk has no room for.
   */
  public CompletionStage<MemberReply<Latest>> latest() {
    long electedNanos = System.nanoTime() + 3 * gateways.electionTimeout().toNanos();
    return gateways
        .member()
        .read(electedNanos, Requester.MOVING_READER)
        .thenCompose(reply ->
            reply instanceof MemberReply.Failed && gateways.published().view().get().hasLeader()
                ? linearizable(Requester.MOVING_READER)
                : CompletableFuture.completedFuture(reply))
        .thenApply(this::confirmedOrLocal);
  }

  private MemberReply<Latest> confirmedOrLocal(MemberReply<KeySpace> reply) {
    MemberView view = gateways.published().view().get();
    var applied = new LogPosition(view.term(), view.appliedIndex());
    KeySpace local = newest();
    return switch (reply) {
      case MemberReply.Done(KeySpace tree, LogPosition position) ->
          new MemberReply.Done<>(new Latest(tree, position, true), position);
      case MemberReply.Failed(Failure why) when local.isPlaceholder() || view.hasLeader() ->
          new MemberReply.Failed<>(why);
      case MemberReply.Failed<KeySpace> failed ->
          new MemberReply.Done<>(new Latest(local, applied, false), applied);
    };
  }

  /**
   * Runs a v1 or v2 read and builds its response: at once, or on another thread if there may be
   * much to read. The result has its values in the heap, unless it is a long listing.
   */
  public <A> CompletionStage<A> read(
      ClientId client,
      KeySpace tree,
      KeyRequest.Get get,
      ReadMemory memory,
      Function<Lookup, A> toResponse) {
    if (tree.isPlaceholder()) {
      return values.respond(refused(MemberAccess.STARTING), memory, toResponse);
    }
    long bytes = tree.treeBytes(get.key());
    if (bytes <= ResponseBudget.SMALL_BYTES) {
      return values.respond(lookup(tree, get), memory, toResponse);
    }
    Supplier<CompletionStage<A>> read =
        () -> values.respond(read(tree, get, memory), memory, toResponse);
    return bytes <= quickBytesMax(get.quorum())
        ? read.get()
        : readOn(
                threads.of(client).pool(Pool.KEYS),
                read,
                late -> {
                  throw memory.stale();
                })
            .thenCompose(response -> response);
  }

  /**
   * Returns the size up to which a read runs on the calling thread.
   *
   * @param confirmed whether the read follows a confirmation by the cluster
   */
  public static long quickBytesMax(boolean confirmed) {
    return confirmed ? CONFIRMED_QUICK_BYTES_MAX : QUICK_BYTES_MAX;
  }

  /**
   * Runs a read on {@code pool}.
   *
   * @param tooLate runs instead if no thread was free until the request timeout
   */
  public <A> CompletionStage<A> readOn(
      Executor pool, Supplier<A> read, Function<Failure, A> tooLate) {
    long deadlineNanos = gateways.deadlineNanos();
    return CompletableFuture.supplyAsync(
        () ->
            System.nanoTime() - deadlineNanos < 0
                ? read.get()
                : tooLate.apply(new Failure.NotTaken(false, false)),
        pool);
  }

  private Lookup refused(String cause) {
    counters.fail();
    return new Lookup.Refused(V2Error.of(V2Error.Code.RAFT_INTERNAL, cause, 0));
  }

  /** Reserves memory first, because a listing copies all its nodes before it is written. */
  private Lookup read(KeySpace tree, KeyRequest.Get get, ReadMemory memory) {
    long copied = tree.listedBytes(get.key(), get.recursive(), get.hidden());
    if (copied > ResponseBudget.SMALL_BYTES) {
      memory.require(copied);
    }
    return lookup(tree, get);
  }

  /** Returns the current cluster time, in milliseconds. */
  public long clusterTime() {
    return gateways.published().now().get().at(System.nanoTime()).clusterTime();
  }

  private Lookup lookup(KeySpace tree, KeyRequest.Get get) {
    Lookup found = tree.get(get.key(), get.recursive(), get.hidden(), clusterTime());
    metrics.storeReads.labelValues(get.recursive() ? "getRecursive" : "get").inc();
    switch (found) {
      case Lookup.Found event -> counters.success();
      case Lookup.Refused error -> counters.fail();
    }
    return found;
  }

  /**
   * Returns the current term and commit index, for responses that have no log entry of their own.
   */
  public LogPosition raft() {
    MemberView view = gateways.published().view().get();
    return new LogPosition(view.term(), view.commitIndex());
  }

  /**
   * Proposes a command. The stage completes with a value even if the proposal fails, and such a
   * proposal may still be applied later. The caller may build the response on the completing
   * thread: a large result completes on a virtual thread of its own, because it must not wait
   * behind large reads.
   *
   * <p>A member can't apply a transaction that compares the order of a damaged value. So such
   * values are read first, and the stage fails with {@link io.conclave.base.UnreadableValue} if one
   * is damaged.
   *
   * @param from once it has gone, a proposal that still waits for a leader is dropped
   */
  public CompletionStage<MemberReply<Outcome>> write(
      ClientId client, Command command, Requester from) {
    return ComparedValues.ordersLargeValues(newest(), command)
        ? CompletableFuture.runAsync(
                () -> ComparedValues.readOrdered(newest(), command), threads.pool(Pool.SCAN))
            .thenCompose(read -> propose(client, command, from))
        : propose(client, command, from);
  }

  private CompletionStage<MemberReply<Outcome>> propose(
      ClientId client, Command command, Requester from) {
    return lacksOwnRoom(command)
        ? awaitRoom(client, command, gateways.deadlineNanos(), from)
        : proposeInTurn(client, command, from);
  }

  /** Whether this member's disk is full, while a quorum has room. */
  public boolean isOwnDiskFull() {
    return gateways.published().obstacle().get().equals(Optional.of(Obstacle.DISK_FULL));
  }

  /** Whether this member's disk has no room for a write, which another member would take. */
  public boolean lacksOwnRoom(Command command) {
    var pending = new Pending(gateways.member().proposalBytes(), pendingExpansionBytes.get());
    return gateways.disk().refuses(command, pending.bytes())
        && gateways.published().quorumRoom().get() == QuorumRoom.ENOUGH
        && gateways.space().prefixRefusal(newest(), command, pending).isEmpty();
  }

  private CompletionStage<MemberReply<Outcome>> proposeInTurn(
      ClientId client, Command command, Requester from) {
    Bytes first = CommandCodec.encode(command);
    var encoded = new AtomicReference<>(Optional.of(first));
    long expansionBytes = Expansion.bytesOf(command);
    CompletionStage<MemberReply<Outcome>> reply =
        proposals.inTurn(
            client.tenant(),
            first.length(),
            expansionBytes,
            from.hasGone(),
            deadlineNanos ->
                whilePending(
                    expansionBytes,
                    others ->
                        propose(
                            command,
                            encoded.get().orElseGet(() -> CommandCodec.encode(command)),
                            others,
                            deadlineNanos,
                            from)),
            why -> {
              metrics.proposalsFailed.inc();
              return new MemberReply.Failed<>(why);
            });
    encoded.set(Optional.empty()); // a command that waits must not take its memory twice
    return reply;
  }

  /**
   * Runs a proposal with the size of the others. Its own size counts from before its check, so that
   * simultaneous writes cannot all count on the same room.
   */
  private <T> CompletionStage<T> whilePending(
      long expansionBytes, Function<Pending, CompletionStage<T>> proposal) {
    long bytes = gateways.member().proposalBytes();
    if (expansionBytes == 0) {
      return proposal.apply(new Pending(bytes, pendingExpansionBytes.get()));
    }
    var others = new Pending(bytes, pendingExpansionBytes.getAndAdd(expansionBytes));
    return CompletableFuture.completedFuture(others)
        .thenCompose(proposal)
        .whenComplete((reply, bug) -> pendingExpansionBytes.addAndGet(-expansionBytes));
  }

  private CompletionStage<MemberReply<Outcome>> propose(
      Command command, Bytes encoded, Pending pending, long deadlineNanos, Requester from) {
    Optional<Outcome> overQuota = gateways.space().prefixRefusal(newest(), command, pending);
    if (overQuota.isPresent()) {
      return CompletableFuture.completedFuture(new MemberReply.Done<>(overQuota.get(), raft()));
    }
    boolean lacksRoom = gateways.disk().refuses(command, pending.bytes());
    if (lacksRoom && gateways.published().quorumRoom().get() == QuorumRoom.ENOUGH) {
      return refusedForOwnDisk(from);
    }
    Optional<Failure> refusal =
        lacksRoom
            ? Optional.of(new Failure.Refused(Refusal.NO_SPACE))
            : gateways.space().refusal(newest(), command, pending).map(Failure.NoRoom::new);
    if (refusal.isPresent()) {
      metrics.proposalsFailed.inc();
      return CompletableFuture.completedFuture(new MemberReply.Failed<>(refusal.get()));
    }
    if (encoded.length() > SHORT_COMMAND_BYTES && budget.isOverdrawn()) {
      return CompletableFuture.completedFuture(
          new MemberReply.Failed<>(new Failure.Refused(Refusal.OVERLOADED)));
    }
    long begunNanos = System.nanoTime();
    // Not thenCompose: it stays on the member's thread if the other thread finishes first.
    CompletableFuture<MemberReply<Outcome>> result = new CompletableFuture<>();
    gateways
        .member()
        .propose(encoded, deadlineNanos, from)
        .thenAccept(reply -> {
          count(reply, System.nanoTime() - begunNanos);
          if (bytesOf(reply) <= WRITTEN_QUICK_BYTES_MAX) {
            complete(result, reply);
          } else {
            Thread.startVirtualThread(() -> complete(result, reply));
          }
        })
        .exceptionally(bug -> {
          result.completeExceptionally(bug);
          return null;
        });
    return result;
  }

  /**
   * Treats a write for which only this member's disk has no room as if the member were cut off.
   * Most clients move to another member after a timeout, but not after the error of a full store.
   * The write waits before its turn, so that the deletes which free space can pass it.
   */
  private CompletionStage<MemberReply<Outcome>> awaitRoom(
      ClientId client, Command command, long deadlineNanos, Requester from) {
    if (from.repeatsElsewhere().getAsBoolean() || System.nanoTime() - deadlineNanos >= 0) {
      return refusedForOwnDisk(from);
    }
    return CompletableFuture.supplyAsync(from.hasGone()::getAsBoolean, AFTER_PAUSE)
        .thenCompose(hasGone ->
            hasGone
                ? refusedForOwnDisk(Requester.PATIENT)
                : lacksOwnRoom(command)
                    ? awaitRoom(client, command, deadlineNanos, from)
                    : proposeInTurn(client, command, from));
  }

  private CompletionStage<MemberReply<Outcome>> refusedForOwnDisk(Requester from) {
    metrics.proposalsFailed.inc();
    return CompletableFuture.completedFuture(
        new MemberReply.Failed<>(
            from.repeatsElsewhere().getAsBoolean()
                ? new Failure.HandedBack()
                : new Failure.DiskFull()));
  }

  /** Completes a write, once the values of its v1 or v2 outcome are in the heap. */
  private void complete(
      CompletableFuture<MemberReply<Outcome>> result, MemberReply<Outcome> reply) {
    if (reply instanceof MemberReply.Done(Outcome outcome, LogPosition position)
        && EventValues.storedBytes(outcome) > 0) {
      values
          .deliver(outcome, loaded -> result.complete(new MemberReply.Done<>(loaded, position)))
          .exceptionally(result::completeExceptionally);
    } else {
      result.complete(reply);
    }
  }

  /** Estimates the size of the response to {@code reply}, in bytes. */
  private static long bytesOf(MemberReply<Outcome> reply) {
    return switch (reply) {
      case MemberReply.Done(Outcome.Changed(KeyEvent event), LogPosition position) ->
          HistoryLimits.bytesOf(event);
      case MemberReply.Done(Outcome.Refused(V2Error error), LogPosition position) ->
          error.causeBytes();
      case MemberReply.Done(Outcome.Operated operated, LogPosition position) ->
          operated.result().bytes() - HistoryLimits.EVENT_BYTES;
      case MemberReply.Done(Outcome.Renewed renewed, LogPosition position) ->
          RENEWAL_BYTES * renewed.seconds().size();
      case MemberReply.Done<Outcome> other -> 0;
      case MemberReply.Failed<Outcome> failure -> 0;
    };
  }

  private void count(MemberReply<Outcome> reply, long nanos) {
    switch (reply) {
      case MemberReply.Done<Outcome> applied ->
          metrics.proposals.observe(Unit.nanosToSeconds(nanos));
      case MemberReply.Failed<Outcome> failure -> metrics.proposalsFailed.inc();
    }
  }
}
