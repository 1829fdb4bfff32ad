package io.conclave.watch.range;

import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.Selection;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.RevisionGap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * The v3 watches on one client stream, and the source of that stream's responses. The transport
 * pulls responses with {@link #next} when it can send. A slow client therefore continues from the
 * history, and loses its watch only if the history has dropped the changes that it needs. No
 * changes are buffered, except for the remaining fragments of a partly sent response.
 */
public final class WatchStream {
  /** The {@linkplain Selection#steps work} after which {@link #next} yields to other work. */
  private static final int STEPS_MAX = 2_000;

  /** Limit on one fragment, unless it holds a single change. */
  private static final long FRAGMENT_BYTES_MAX = 1 << 20;

  /** Cluster time after which a client that takes no fragment counts as stalled. */
  private static final long STALLED_MILLIS = 10_000;

  private final RangeWatches all;
  private final Runnable wakeUp;
  private final Map<Long, RangeWatch> watches = new HashMap<>();
  private final Deque<WatchResponse> responses = new ArrayDeque<>();

  /** The watches that are behind, in round-robin order. */
  private final Deque<RangeWatch> behind = new ArrayDeque<>();

  /** The remaining fragments of a long response; null if there are none. */
  private Fragments fragmentsOrNull;

  /** The cluster time at which the last fragment was made. */
  private long fragmentMillis;

  /** A fragment that could not be sent, and comes before the remaining ones. */
  private final Deque<WatchResponse> unsent = new ArrayDeque<>(1);

  /** Undoes the last {@link #next}, so that its response is produced again. */
  private Runnable undoNext = () -> {};

  /** Whether the first watch in {@link #behind} waits for a page. The others wait with it. */
  private boolean awaitsPage;

  private HistoryPage.Request pageRequestOrNull;

  /** The page that was loaded for the next read, or null. */
  private HistoryPage loadedOrNull;

  /** The work of the present call of {@link #next}. */
  private int steps;

  private long nextId;
  private boolean progressRequested;
  private long bytes;

  /**
   * @param wakeUp runs when the stream may have new responses to send
   */
  public WatchStream(RangeWatches all, Runnable wakeUp) {
    this.all = all;
    this.wakeUp = wakeUp;
  }

  /**
   * Creates a watch, or queues a refusal. The newest tree must have been passed to {@link
   * RangeWatches#advance} first.
   *
   * @param spec the keys and options of the watch, with the id that the client chose, or 0 to
   *     assign a free one
   * @param from the first revision that the client wants to receive; 0 for the next one
   */
  public void create(WatchSpec spec, long from) {
    long newest = all.newest();
    KeyRange keys = spec.keys();
    if (keys.hasEnd() && !keys.isOneKey() && keys.key().compareTo(keys.end()) >= 0) {
      refuse("mvcc: watcher range is empty");
      return;
    }
    if (spec.id() != 0 && watches.containsKey(spec.id())) {
      refuse("mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    WatchSpec known = spec.id() != 0 ? spec : spec.withId(freeId());
    boolean isCompacted = from > 0 && from < all.changes().first();
    OptionalLong returned = isCompacted ? all.handedBack().next(spec, from) : OptionalLong.empty();
    long next = returned.orElse(from > 0 ? from : newest + 1);
    RangeWatch watch = new RangeWatch(known, this, next, new ResumePoint(from, newest));
    watches.put(known.id(), watch);
    all.add(watch);
    bytes += known.bytes();
    responses.add(new WatchResponse.Created(known.id(), newest));
    Optional<RevisionGap> gap = all.gapAt(from);
    if (isCompacted && returned.isEmpty()) {
      endAsCompacted(known.id());
    } else if (gap.isPresent()) {
      endAsSkipped(known.id(), gap.get());
    } else if (next <= newest && watch.fallBehind(next, newest)) {
      behind.add(watch);
    }
  }

  void endAsSkipped(long id, RevisionGap gap) {
    end(id, Math.max(gap.after(), all.changes().compacted()), "");
  }

  private void endAsCompacted(long id) {
    end(id, Math.max(1, Math.max(all.changes().first(), all.changes().compacted())), "");
  }

  /** Whether the watch that was just created has ended at once, at a compacted revision. */
  public boolean isLatestCompacted() {
    return responses.peekLast() instanceof WatchResponse.Canceled ended && ended.compacted() > 0;
  }

  private long freeId() {
    while (watches.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  /** Cancels a watch; unknown ids are ignored. */
  public void cancel(long id) {
    if (watches.containsKey(id)) {
      end(id, 0, "");
    }
  }

  private void end(long id, long compacted, String reason) {
    RangeWatch watch = watches.remove(id);
    all.remove(watch);
    behind.remove(watch);
    bytes -= watch.spec().bytes();
    responses.add(new WatchResponse.Canceled(id, all.newest(), compacted, reason));
  }

  /**
   * Cancels each watch for which {@code reason} returns a reason.
   *
   * @param reason maps the keys of a watch to the reason for canceling it, or to empty to keep it
   */
  public void cancelIf(Function<KeyRange, Optional<String>> reason) {
    for (RangeWatch watch : List.copyOf(watches.values())) {
      reason.apply(watch.spec().keys()).ifPresent(why -> end(watch.spec().id(), 0, why));
    }
  }

  /** Queues the response that a requested watch was not created. */
  public void refuse(String reason) {
    responses.add(new WatchResponse.Refused(WatchResponse.ALL, all.newest(), reason));
  }

  /** Returns the reason, if the newest queued response refuses a watch. */
  public Optional<String> latestRefusal() {
    return responses.peekLast() instanceof WatchResponse.Refused refused
        ? Optional.of(refused.reason())
        : Optional.empty();
  }

  /**
   * Records a progress request. The response is sent after all changes that the client has not
   * received yet.
   */
  public void requestProgress() {
    progressRequested = true;
  }

  /** Queues progress notifications for idle watches that requested them. Called periodically. */
  public void notifyOfProgress() {
    if (!responses.isEmpty()) {
      return; // the client is not reading its responses
    }
    for (RangeWatch watch : watches.values()) {
      if (watch.pollProgressDue(all.newest())) {
        notifyOfProgress(watch);
      }
    }
    if (!responses.isEmpty()) {
      wake();
    }
  }

  private void notifyOfProgress(RangeWatch watch) {
    watch.resumePoint().sentNotification(all.newest());
    responses.add(new WatchResponse.Progress(watch.spec().id(), all.newest()));
  }

  /**
   * Ends all watches, if the client would resume each of them {@linkplain ResumePoint exactly}. The
   * stream may then end, once the responses that {@link #next} still returns have been sent.
   *
   * @return false if nothing has changed, and the stream must stay open
   */
  public boolean handBack(ResumePoint.Client client) {
    boolean isExact =
        behind.isEmpty()
            && fragmentsOrNull == null
            && unsent.isEmpty()
            && watches.values().stream()
                .allMatch(watch -> watch.resumePoint().isExact(watch.spec(), client, all));
    if (isExact) {
      for (RangeWatch watch : watches.values()) {
        if (watch.resumePoint().needsNotification(watch.spec(), all.newest())) {
          notifyOfProgress(watch);
        }
        all.handedBack().add(watch.spec(), watch.resumePoint().revision(), all.newest() + 1);
      }
      removeWatches();
    }
    return isExact;
  }

  /** Records that {@code watch} has changes to send. */
  void markBehind(RangeWatch watch) {
    behind.add(watch);
  }

  void wake() {
    wakeUp.run();
  }

  /** Returns the estimated heap size of this stream's watches. */
  public long bytes() {
    return bytes;
  }

  /** Returns the number of open watches. */
  public int size() {
    return watches.size();
  }

  /** Returns the number of watches that have not read the changes up to {@code revision} yet. */
  public int watchesBehind(long revision) {
    return behind.isEmpty()
        ? 0
        : (int) behind.stream().filter(watch -> watch.next() <= revision).count();
  }

  /** Returns the number of queued responses, which grows if a client sends without reading. */
  public int responses() {
    return responses.size();
  }

  /** Whether {@link #next} should be called again even though it returned nothing. */
  public boolean isBehind() {
    return !behind.isEmpty() && !awaitsPage;
  }

  /**
   * Returns, once, the page that {@link #next} has found missing. The stream sends no changes until
   * the caller has loaded it and called {@link #pageLoaded}.
   */
  public Optional<HistoryPage.Request> takePageRequest() {
    Optional<HistoryPage.Request> request = Optional.ofNullable(pageRequestOrNull);
    pageRequestOrNull = null;
    return request;
  }

  /** Continues with the page that {@link #takePageRequest} has named. */
  public void pageLoaded(HistoryPage page) {
    awaitsPage = false;
    loadedOrNull = behind.isEmpty() ? null : page;
    wake();
  }

  /**
   * Continues after the page of {@code request} was found to be released. The waiting watch tries
   * again with a newer history, which may have a page of its own, or else is canceled as compacted.
   */
  public void pageReleased(HistoryPage.Request request) {
    awaitsPage = false;
    RangeWatch waiting = behind.peek();
    if (waiting != null
        && waiting.next() == request.revision()
        && request.history() == all.changes()) {
      endAsCompacted(waiting.spec().id());
    }
    wake();
  }

  /** Cancels a watch as compacted, because the last response of {@link #next} can't be sent. */
  public void cancelAsCompacted(long id) {
    setFragments(null);
    if (watches.containsKey(id)) {
      endAsCompacted(id);
    }
  }

  /** Undoes {@link #next} when its response could not be sent. Call it before any other method. */
  public void takeBack() {
    undoNext.run();
  }

  /** Returns the next response to send, or empty if none is ready; see {@link #isBehind()}. */
  public Optional<WatchResponse> next() {
    undoNext = () -> {};
    if (unsent.isEmpty() && fragmentsOrNull != null) {
      unsent.add(nextFragment());
    }
    if (!unsent.isEmpty()) {
      return first(unsent);
    }
    if (!responses.isEmpty()) {
      return first(responses);
    }
    steps = 0;
    for (int turns = behind.size(); turns > 0 && !awaitsPage; turns--) {
      if (steps >= STEPS_MAX) {
        return Optional.empty();
      }
      Optional<WatchResponse> response = next(behind.remove());
      if (response.isPresent()) {
        return response;
      }
    }
    if (progressRequested && behind.isEmpty()) {
      if (watches.values().stream().allMatch(watch -> watch.isAtMost(all.newest()))) {
        progressRequested = false;
        watches.values().forEach(watch -> watch.resumePoint().sentNotification(all.newest()));
        responses.add(new WatchResponse.Progress(WatchResponse.ALL, all.newest()));
        return first(responses);
      }
      all.wakeWithNext(this);
    }
    return Optional.empty();
  }

  private Optional<WatchResponse> first(Deque<WatchResponse> queue) {
    WatchResponse response = queue.remove();
    undoNext = () -> queue.addFirst(response);
    return Optional.of(response);
  }

  private Optional<WatchResponse> next(RangeWatch watch) {
    ChangeHistory changes = all.changes();
    WatchSpec spec = watch.spec();
    HistoryPage loaded = loadedOrNull;
    loadedOrNull = null;
    if (watch.isCompacted(changes)) {
      endAsCompacted(spec.id());
      return first(responses);
    }
    boolean isLoaded = loaded != null && loaded.continues(watch);
    Selection selection =
        isLoaded
            ? loaded.selection()
            : changes.select(watch.next(), spec.keys(), all.index(), false);
    steps += selection.steps();
    List<KeyChange> found = watch.read(selection, all.clusterTime());
    // A loaded selection may stem from an older tree, so its end says nothing.
    Selection.End end =
        isLoaded || watch.next() < selection.next() ? Selection.End.LIMIT : selection.end();
    if (end == Selection.End.HISTORY) {
      watch.catchUp(all.newest());
    } else if (end == Selection.End.PAGE && found.isEmpty()) {
      behind.addFirst(watch);
      awaitsPage = true;
      pageRequestOrNull = new HistoryPage.Request(changes, watch.next(), spec.keys(), all.index());
    } else {
      behind.add(watch);
    }
    if (found.isEmpty()) {
      return Optional.empty();
    }
    long revision = watch.next() - 1;
    long from = found.getFirst().revision();
    undoNext = () -> rewind(watch, from);
    if (!spec.fragments()) {
      return Optional.of(
          new WatchResponse.Changes(spec.id(), revision, found, spec.previous(), false));
    }
    setFragments(new Fragments(spec, revision, found.iterator()));
    return Optional.of(nextFragment());
  }

  private WatchResponse nextFragment() {
    WatchResponse fragment = fragmentsOrNull.next();
    fragmentMillis = all.clusterTime();
    if (!fragmentsOrNull.hasNext()) {
      setFragments(null); // it may hold a large revision
    }
    return fragment;
  }

  private void setFragments(Fragments remainingOrNull) {
    fragmentsOrNull = remainingOrNull;
    all.setFragmenting(this, remainingOrNull != null);
  }

  /**
   * Cancels a watch whose client has stopped reading in the middle of a revision that the history
   * has released. Its fragments would keep all keys of that revision in memory.
   */
  void dropStalledFragments() {
    if (fragmentsOrNull.revision < all.changes().firstRetained()
        && all.clusterTime() - fragmentMillis > STALLED_MILLIS) {
      WatchSpec spec = fragmentsOrNull.spec;
      setFragments(null);
      unsent.clear();
      if (watches.containsKey(spec.id())) {
        endAsCompacted(spec.id());
      }
      wake();
    }
  }

  private void rewind(RangeWatch watch, long revision) {
    setFragments(null);
    if (!watch.isBehind()) {
      behind.add(watch);
    }
    watch.rewindTo(revision);
  }

  /** Cuts a response into fragments as the client reads them. */
  private static final class Fragments implements Iterator<WatchResponse> {
    private final WatchSpec spec;
    private final long revision;
    private final Iterator<KeyChange> rest;
    private KeyChange nextOrNull;

    private Fragments(WatchSpec spec, long revision, Iterator<KeyChange> changes) {
      this.spec = spec;
      this.revision = revision;
      this.rest = changes;
      this.nextOrNull = changes.next();
    }

    @Override
    public boolean hasNext() {
      return nextOrNull != null;
    }

    @Override
    public WatchResponse next() {
      List<KeyChange> fragment = new ArrayList<>();
      long bytes = 0;
      do {
        fragment.add(nextOrNull);
        bytes += bytesOf(nextOrNull);
        nextOrNull = rest.hasNext() ? rest.next() : null;
      } while (hasNext() && bytes + bytesOf(nextOrNull) <= FRAGMENT_BYTES_MAX);
      return new WatchResponse.Changes(spec.id(), revision, fragment, spec.previous(), hasNext());
    }
  }

  private static long bytesOf(KeyChange change) {
    return HistoryLimits.EVENT_BYTES
        + 2L * change.key().length()
        + change.now().map(now -> now.content().length()).orElse(0)
        + change.previous().map(before -> before.content().length()).orElse(0);
  }

  /** Removes all watches and pending responses, after the client has disconnected. */
  public void close() {
    removeWatches();
    responses.clear();
    unsent.clear();
    loadedOrNull = null;
    setFragments(null);
    undoNext = () -> {};
  }

  private void removeWatches() {
    progressRequested = false;
    watches.values().forEach(all::remove);
    all.forget(this);
    watches.clear();
    behind.clear();
    bytes = 0;
  }
}
