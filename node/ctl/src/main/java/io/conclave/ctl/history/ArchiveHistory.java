package io.conclave.ctl.history;

import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.TimeLookup;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.time.Neighbours;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.ChangeListRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The changes in an archive, followed by the newer ones that only the cluster has.
 *
 * <p>A gap is a run of revisions that neither has. A listing names it. An undo passes it by
 * comparing the last state before it with the cluster's current keys.
 */
public final class ArchiveHistory implements History {
  private final Store store;
  private final String sourceFlags;
  private final Scope scope;
  private final Consumer<String> remarks;
  private final Lineage lineage;
  private final boolean isListing;

  /** All revisions from the start of the lineage on, in ascending order. */
  private final List<Span> spans = new ArrayList<>();

  private boolean hasCluster;

  /** The revisions above {@code after}, up to {@code last}. There may be none. */
  private sealed interface Span {
    long after();

    long last();
  }

  private record Archived(long after, long last, Timeline timeline) implements Span {}

  private record Gap(long after, long last) implements Span {
    @Override
    public String toString() {
      return "the archive has a gap from revision %d to %d".formatted(after + 1, last);
    }
  }

  private record Live(long after, long last) implements Span {}

  private ArchiveHistory(
      Store store,
      Archive archive,
      String sourceFlags,
      Scope scope,
      Instant at,
      boolean isListing,
      Consumer<String> remarks)
      throws StoreFailure {
    this.store = store;
    this.sourceFlags = sourceFlags;
    this.scope = scope;
    this.remarks = remarks;
    this.lineage = new Lineage(archive, at, remarks);
    this.isListing = isListing;
    for (Timeline timeline : lineage.timelines) {
      append(new Archived(timeline.first(), timeline.last(), timeline));
    }
  }

  /** Opens an archive for a listing, which does without the cluster if it must. */
  public static ArchiveHistory toList(
      Store store,
      Archive archive,
      String sourceFlags,
      Scope scope,
      ChangeFilter filter,
      Consumer<String> remarks)
      throws StoreFailure {
    Instant at =
        filter.until().orElse(null) instanceof Moment.Time(Instant time) ? time : Instant.MAX;
    var history = new ArchiveHistory(store, archive, sourceFlags, scope, at, true, remarks);
    Optional<String> obstacle;
    try {
      obstacle =
          store.client().reachesMember()
              ? history.appendCluster()
              : Optional.of("no endpoint responds");
    } catch (StoreFailure failure) {
      obstacle = Optional.of(String.valueOf(failure.getMessage()));
    }
    obstacle.ifPresent(why ->
        remarks.accept("Only the archive is listed, up to %s: %s.".formatted(history.end(), why)));
    history
        .lineage
        .predecessor()
        .ifPresent(earlier ->
            remarks.accept(
                "The archive also has changes from before a restore, or of another cluster. To"
                    + " list them, add --until "
                    + LocalZone.format(earlier.end())));
    return history;
  }

  public static ArchiveHistory toUndo(
      Store store, Archive archive, String sourceFlags, Scope scope, Consumer<String> remarks)
      throws StoreFailure {
    var history =
        new ArchiveHistory(store, archive, sourceFlags, scope, Instant.MAX, false, remarks);
    Optional<String> mismatch = history.appendCluster();
    if (mismatch.isPresent()) {
      throw foreign(mismatch.get());
    }
    return history;
  }

  private static StoreFailure ofOtherArchiver(String moment) {
    return new StoreFailure(
        moment
            + " is before the newest archiver began; choose an earlier timeline with --timeline");
  }

  private static StoreFailure foreign(String reason) {
    return new StoreFailure(
        reason
            + "; to take keys from that history anyway, write a snapshot with"
            + " archive restore --to TIME, and use undo --snapshot");
  }

  /** Continues with the cluster's own history, or returns why that is another one. */
  private Optional<String> appendCluster() throws StoreFailure {
    store.requireAllReadable("--archive");
    Optional<String> mismatch = lineage.mismatchWith(store.client());
    if (mismatch.isEmpty()) {
      long last = lineage.newest().last();
      Extent live = store.live().extent(scope.keys());
      append(new Live(liveStart(last, live), live.current()));
      hasCluster = true;
    }
    return mismatch;
  }

  private void append(Span next) {
    if (!spans.isEmpty() && spans.getLast().last() < next.after()) {
      spans.add(new Gap(/* after= */ spans.getLast().last(), /* last= */ next.after()));
    }
    spans.add(next);
  }

  @Override
  public Extent extent(KeyRange keys) {
    return new Extent(spans.getFirst().after() + 1, spans.getLast().last());
  }

  @Override
  public long revisionAt(Instant time) throws StoreFailure {
    if (time.isAfter(lineage.newest().end())) {
      return revisionAfterEnd(time);
    }
    Optional<Timeline> begun =
        lineage.timelines.reversed().stream()
            .filter(each -> !each.start().isAfter(time))
            .findFirst();
    if (isListing && begun.filter(each -> !time.isAfter(each.end())).isEmpty()) {
      return begun.map(Timeline::last).orElse(lineage.oldest().first());
    }
    Archive.Position position = StoreFailure.reading(() -> lineage.archive.at(time));
    if (!lineage.timelines.contains(position.timeline())) {
      throw lineage.beginsAnArchive()
          ? ofOtherArchiver(LocalZone.format(time))
          : foreign(LocalZone.format(time) + " is before the cluster was restored or replaced");
    }
    position.caveat().ifPresent(caveat -> remarks.accept("Warning: " + caveat + "."));
    return position.revision();
  }

  @Override
  public Neighbours around(long revision) throws StoreFailure {
    Optional<Timeline> having = lineage.having(revision);
    return having.isPresent()
        ? StoreFailure.reading(() -> TimeLookup.neighbours(having.get(), revision))
        : store.live().around(revision);
  }

  private long revisionAfterEnd(Instant time) throws StoreFailure {
    long last = lineage.newest().last();
    if (!hasCluster || spans.getLast().last() == last) {
      return last;
    }
    try {
      if (!store.isEtcd()) {
        return store.live().revisionAt(time);
      }
    } catch (StoreFailure failure) {
      if (!failure.isUnknownTime()) {
        throw failure;
      }
    }
    if (time.isAfter(Instant.now())) {
      return spans.getLast().last(); // The typed unit has not ended yet.
    }
    String unknown =
        "the archive ends at %s, and the cluster does not know its revision at %s"
            .formatted(end(), LocalZone.format(time));
    if (!isListing) {
      throw new StoreFailure(
          unknown + "; name a revision that history --archive lists, or use --to " + last);
    }
    remarks.accept("Warning: " + unknown + ". All newer changes count as later than that.");
    return last;
  }

  @Override
  public Extent changes(ChangeListRequest request, Visitor visitor)
      throws StoreFailure, IOException {
    KeyRange keys = new KeyRange(request.key(), request.rangeEnd());
    for (Span span : request.newestFirst() ? spans.reversed() : spans) {
      long first = Math.max(request.minRevision(), span.after() + 1);
      long last = Store.lastRevision(request, span.last());
      var query =
          new Query(
              first,
              last,
              key -> keys.contains(key) && scope.contains(key),
              request.newestFirst(),
              request.values());
      if (first <= last && !read(span, keys, query, visitor)) {
        break;
      }
    }
    return extent(scope.keys());
  }

  /** Returns whether the visitor wants more. */
  private boolean read(Span span, KeyRange keys, Query query, Visitor visitor)
      throws StoreFailure, IOException {
    if (span instanceof Archived archived) {
      return lineage.read(archived.timeline(), query, visitor);
    }
    boolean[] wantsMore = {true};
    if (span instanceof Live) {
      ChangeListRequest request =
          Store.changesOf(keys)
              .minRevision(query.first())
              .maxRevision(query.last())
              .newestFirst(query.newestFirst())
              .values(query.values());
      store
          .live()
          .changes(
              request,
              change -> {
                wantsMore[0] = visitor.visit(change);
                return wantsMore[0];
              });
    } else if (isListing) {
      remarks.accept("Warning: " + span + ", whose changes are not listed.");
    }
    return wantsMore[0];
  }

  @Override
  public Extent changesSince(Mistake mistake, Scope scope, Visitor visitor)
      throws StoreFailure, IOException {
    Extent live = store.live().extent(scope.keys());
    long target = mistake.target();
    warnIfRepeated(mistake);
    Optional<Timeline> having = lineage.having(target);
    Optional<Span> gap =
        spans.stream().filter(span -> span instanceof Gap && span.last() > target).findFirst();
    if (having.isEmpty()) {
      if (mistake.first() >= live.first()) {
        return store.live().changesSince(mistake, scope, visitor);
      }
      throw lacking(target, gap);
    }
    if (gap.isPresent() && needsChangesAfter(gap.get().after(), mistake)) {
      throw new StoreFailure(
          ("%s, in which single changes cannot be selected; end the selection at revision %d,"
                  + " or use --to without a filter")
              .formatted(gap.get(), gap.get().after()));
    }
    Timeline timeline = having.get();
    long last = readUpToDamage(timeline, mistake, visitor);
    for (Timeline next : lineage.after(timeline)) {
      // No revision need be missing between two timelines, as after a move from etcd.
      if (next.first() == last) {
        timeline = next;
        last = readUpToDamage(timeline, mistake, visitor);
      }
    }
    boolean isDamaged = last < timeline.last();
    if (isDamaged
        ? clusterHasChangesAfter(last)
        : gap.isEmpty() && timeline.equals(lineage.newest())) {
      return changesAfter(last, visitor);
    }
    Optional<Span> skipped =
        isDamaged ? Optional.of(new Gap(/* after= */ last, /* last= */ timeline.last())) : gap;
    skipped.ifPresent(found ->
        remarks.accept(
            ("Warning: %s, so the plan compares the keys before it with the current ones."
                    + " A delete since then counts as made at the current revision.")
                .formatted(found)));
    Path base = StoreFailure.reading(timeline.baseAt(last)::fetch);
    try (SavedKeys saved = SavedKeys.read(base, scope, remarks)) {
      lineage.read(
          timeline,
          new Query(saved.revision() + 1, last, scope::contains, true, true),
          saved::apply);
      return saved.compareWith(store, last, change -> true, visitor);
    }
  }

  /**
   * Visits the changes from the mistake on, and returns the last revision that was read. It stops
   * at damage if the cluster's history or current keys can replace the rest, and otherwise fails.
   */
  private long readUpToDamage(Timeline timeline, Mistake mistake, Visitor visitor)
      throws StoreFailure, IOException {
    long[] visited = {0};
    try {
      lineage.read(
          timeline,
          new Query(mistake.first(), timeline.last(), scope::contains, false, true),
          change -> {
            visited[0] = change.revision();
            return visitor.visit(change);
          });
      return timeline.last();
    } catch (StoreFailure failure) {
      if (!(failure.getCause() instanceof DamagedArchive damaged)) {
        throw failure;
      }
      long last = Math.max(mistake.target(), damaged.revisionBefore().orElseThrow(() -> failure));
      // The visitor may already have a part of a large revision whose rest is damaged.
      if (visited[0] > last
          || (needsChangesAfter(last, mistake) && !clusterHasChangesAfter(last))) {
        throw failure;
      }
      remarks.accept(
          "Warning: %s. The archive is used only up to revision %d."
              .formatted(failure.getMessage(), last));
      return last;
    }
  }

  /** A filter selects single changes, which a comparison of two states does not show. */
  private static boolean needsChangesAfter(long revision, Mistake mistake) {
    return !mistake.filter().selectsAllFromStart() && mistake.last() > revision;
  }

  private boolean clusterHasChangesAfter(long revision) throws StoreFailure {
    return liveStart(revision, store.live().extent(scope.keys())) == revision;
  }

  /** Returns the lowest revision, from {@code last} on, after which the cluster has all changes. */
  private long liveStart(long last, Extent live) throws StoreFailure {
    // Conclave keeps the change at a compacted revision, but not always with its old values.
    return Math.max(live.first() - 1, last > 0 && store.isCompacted(last) ? last + 1 : last);
  }

  private void warnIfRepeated(Mistake mistake) {
    ChangeFilter filter = mistake.filter();
    boolean isNumbered = filter.after().or(filter::since).orElse(null) instanceof Moment.Revision;
    if (isNumbered
        && mistake.first() > (lineage.beginsAnArchive() ? lineage.oldest().first() : 0)
        && lineage.archive.timelines().stream()
            .anyMatch(other ->
                !lineage.timelines.contains(other)
                    && other.first() < mistake.first()
                    && mistake.first() <= other.last())) {
      remarks.accept(
          ("Warning: there was another revision %d before the cluster was restored or replaced."
                  + " This plan is about the cluster's present history.")
              .formatted(mistake.first()));
    }
  }

  private Extent changesAfter(long revision, Visitor visitor) throws StoreFailure, IOException {
    ChangeListRequest newer = Store.changesOf(scope.keys()).minRevision(revision + 1);
    try {
      return store.live().changes(newer.values(true), visitor);
    } catch (StoreFailure failure) {
      throw failure.isCompacted()
          ? new StoreFailure(
              "the cluster compacted its history while the archive was read; run the command again")
          : failure;
    }
  }

  private StoreFailure lacking(long target, Optional<Span> nextGap) {
    long oldest = lineage.oldest().first();
    if (target >= oldest) {
      return nextGap
          .map(gap ->
              new StoreFailure(
                  "%s; the nearest possible targets are --to %d and --to %d"
                      .formatted(gap, gap.after(), gap.last())))
          .orElseGet(StoreFailure::compacted);
    }
    if (lineage.predecessor().isPresent() && lineage.beginsAnArchive()) {
      return ofOtherArchiver("revision " + target);
    }
    return lineage.predecessor().isPresent()
        ? foreign(
            "the oldest possible target is --to %d, because the cluster was restored or replaced then"
                .formatted(oldest))
        : new StoreFailure(
            "the archive does not reach back to revision %d; the oldest possible target is --to %d"
                .formatted(target, oldest));
  }

  @Override
  public void requireSupported(ChangeFilter filter) throws StoreFailure {
    if (!lineage.newest().origin().isConclave()) {
      EtcdHistory.requireRecorded(filter);
    }
  }

  @Override
  public String describeStart(long first) {
    return "The archive begins after revision %d (%s)."
        .formatted(first - 1, LocalZone.format(lineage.oldest().start()));
  }

  @Override
  public String withSource(String flags) {
    return sourceFlags + " " + flags;
  }

  private String end() {
    return "revision %d (%s)"
        .formatted(lineage.newest().last(), LocalZone.format(lineage.newest().end()));
  }
}
