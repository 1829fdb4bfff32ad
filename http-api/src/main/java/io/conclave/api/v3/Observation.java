package io.conclave.api.v3;

import io.conclave.api.v3.Reads.Permission;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.state.ReadView;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.watch.range.WatchResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The call {@code Observe}: sends the leader of an election, and then each later leader and each of
 * its values. The values are the events of a watch, so a slow client continues from the history. If
 * that is compacted, it continues with the current leader.
 */
final class Observation implements StreamedCall {
  /** The size of the unsent responses at which further changes are left in the history. */
  private static final long UNSENT_BYTES_MAX = 32 << 10;

  /** The heap that a response takes besides its key and value. */
  private static final long RESPONSE_BYTES = 256;

  /** The heap for reconstructing the candidates of an older revision. */
  private static final long OLD_KEYS_BYTES_MAX = 2 << 20;

  private final Reads reads;
  private final Caller caller;
  private final WatchCall watch;
  private final ReadThreads threads;
  private final ReplyHeader header;
  private final Runnable wakeUp;
  private final Deque<Message> unsent = new ArrayDeque<>();
  private Optional<Bytes> name = Optional.empty();
  private Optional<Status> refusal = Optional.empty();

  /** The leader at {@link #revision}. */
  private Optional<KeyValue> leader = Optional.empty();

  /** The changes up to this revision have been turned into responses. */
  private long revision;

  /** The work that runs outside the event loop. The watch is not read meanwhile. */
  private Optional<CompletableFuture<Step>> running = Optional.empty();

  /** Whether the connection has the first of {@link #unsent}, which it may still take back. */
  private boolean isTaken;

  private sealed interface Step {}

  /**
   * The leader at a revision.
   *
   * @param isNews whether the client gets a response for it
   */
  private record Found(long revision, Optional<KeyValue> leader, boolean isNews) implements Step {}

  private record Failed(Status why) implements Step {}

  /**
   * @param wakeUp may be run on any thread
   */
  Observation(
      Reads reads,
      Caller caller,
      WatchCall watch,
      ReadThreads threads,
      ReplyHeader header,
      Runnable wakeUp) {
    this.reads = reads;
    this.caller = caller;
    this.watch = watch;
    this.threads = threads;
    this.header = header;
    this.wakeUp = wakeUp;
  }

  /** The call has one request, so further ones are ignored. */
  @Override
  public void receive(Message request) {
    if (name.isEmpty()) {
      name = Optional.of(((LeaderRequest) request).name());
      createWatch();
    }
  }

  private void createWatch() {
    watch.watch(LockQueue.all(name.orElseThrow()), 0);
  }

  @Override
  public Optional<Message> next() {
    if (isTaken) {
      unsent.remove();
    }
    boolean continues = name.isPresent();
    while (continues && unsent.isEmpty() && refusal.isEmpty()) {
      continues = running.isPresent() ? finish(running.get()) : readWatch();
    }
    isTaken = !unsent.isEmpty();
    return Optional.ofNullable(unsent.peek());
  }

  /** Returns whether the watch had a response. */
  private boolean readWatch() {
    Optional<WatchResponse> next = watch.nextResponse();
    next.ifPresent(this::handle);
    return next.isPresent();
  }

  private void handle(WatchResponse response) {
    switch (response) {
      case WatchResponse.Created created -> findLeader(0);
      case WatchResponse.Changes changes -> {
        if (!follow(changes.changes())) {
          watch.takeBack();
        }
      }
      case WatchResponse.Canceled canceled when canceled.compacted() > 0 -> createWatch();
      case WatchResponse.Canceled canceled -> refusal = Optional.of(V3Access.refusal(caller));
      case WatchResponse.Refused refused -> refusal = Optional.of(V3Access.refusal(caller));
      case WatchResponse.Progress progress -> {}
    }
  }

  /** Turns changes into responses. Returns false if the watch must deliver them once more. */
  private boolean follow(List<KeyChange> changes) {
    long known = revision;
    long bytes = 0;
    for (KeyChange change : changes) {
      long at = change.revision();
      if (at <= known || (leader.isPresent() && !leader.get().key().equals(change.key()))) {
        continue;
      }
      if (bytes >= UNSENT_BYTES_MAX && at > revision) {
        return false;
      }
      if (leader.isEmpty() || change.now().isEmpty()) {
        findLeader(at);
        return false;
      }
      KeyValue now = change.now().get();
      if (mayBeAdoption(leader.get(), now)) {
        Optional<KeyValue> before = leader;
        start(Pool.VALUES, () -> compared(at, before, Optional.of(now)));
        return false;
      }
      accept(new Found(at, change.now(), true));
      bytes += RESPONSE_BYTES + now.key().length() + now.content().length();
    }
    return true;
  }

  private void accept(Found found) {
    revision = found.revision();
    leader = found.leader();
    if (found.isNews()) {
      unsent.add(ElectionCalls.response(leader.orElseThrow(), revision, header));
    }
  }

  private void start(Pool pool, Supplier<Step> work) {
    CompletableFuture<Step> step = CompletableFuture.supplyAsync(work, threads.pool(pool));
    running = Optional.of(step);
    var unused =
        step.whenComplete((done, failure) -> {
          if (!step.isCancelled()) {
            wakeUp.run();
          }
        });
  }

  /** Returns whether the step was done. */
  private boolean finish(CompletableFuture<Step> step) {
    if (!step.isDone()) {
      return false;
    }
    running = Optional.empty();
    switch (step.join()) {
      case Found found -> accept(found);
      case Failed failed -> refusal = Optional.of(failed.why());
    }
    return true;
  }

  /**
   * Starts to look for the leader, which visits all candidates and may read the disk.
   *
   * @param at the revision, or 0 for the newest
   */
  private void findLeader(long at) {
    Bytes election = name.orElseThrow();
    Optional<KeyValue> before = leader;
    boolean mayReadDisk = at > 0 || before.isPresent();
    start(mayReadDisk ? Pool.OLD : Pool.KEYS, () -> leaderAt(election, at, before));
  }

  private Step leaderAt(Bytes election, long at, Optional<KeyValue> before) {
    try {
      ReadView tree = reads.newest(caller, Permission.toRead(LockQueue.all(election)));
      return candidatesAt(tree, election, at)
          .map(old -> compared(at, before, LockQueue.first(old, at, election)))
          .orElseGet(() -> compared(tree.revision(), before, LockQueue.first(tree, election)));
    } catch (Refused refused) {
      return new Failed(refused.status());
    }
  }

  /** Returns empty if the newest keys are wanted, or must do because the older ones are lost. */
  private static Optional<OldKeys> candidatesAt(ReadView tree, Bytes election, long at) {
    if (at == 0 || at >= tree.revision() || !tree.canReadAt(at)) {
      return Optional.empty();
    }
    try {
      return tree.keysAt(at, List.of(LockQueue.all(election)), OLD_KEYS_BYTES_MAX);
    } catch (UnreadableValue lost) {
      return Optional.empty();
    }
  }

  /** Decides whether the client must hear of the leader {@code now}. It may read the disk. */
  private static Found compared(long at, Optional<KeyValue> before, Optional<KeyValue> now) {
    boolean isNews = now.isPresent() && (before.isEmpty() || !repeats(before.get(), now.get()));
    return new Found(at, now, isNews);
  }

  private static boolean repeats(KeyValue before, KeyValue now) {
    try {
      return before.key().equals(now.key())
          && (before.revisions().equals(now.revisions())
              || (mayBeAdoption(before, now) && before.value().equals(now.value())));
    } catch (UnreadableValue lost) {
      return false;
    }
  }

  /**
   * A repeated {@code Campaign} rewrites the leader's key with the same value only as version 2;
   * see {@link LockQueue}. A first {@code Proclaim} of that value looks the same.
   */
  private static boolean mayBeAdoption(KeyValue before, KeyValue now) {
    return now.revisions().version() == 2
        && now.revisions().created() == before.revisions().created()
        && now.content().length() == before.content().length();
  }

  @Override
  public void takeBack() {
    isTaken = false;
  }

  @Override
  public boolean discardAsCompacted(Message response) {
    running.ifPresent(step -> step.cancel(false));
    unsent.clear();
    isTaken = false;
    leader = Optional.empty();
    findLeader(0);
    return true;
  }

  @Override
  public Optional<Status> end() {
    return refusal.or(watch::end);
  }

  @Override
  public void close() {
    running.ifPresent(step -> step.cancel(false));
    watch.close();
  }
}
