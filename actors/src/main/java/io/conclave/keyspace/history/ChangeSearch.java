package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.KeyCount;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Lists the changes of a range of keys, a part at a time. It loads pages, and so may block, but it
 * reads no large value.
 *
 * <p>A search for many keys visits every page. A search for one key, newest first, follows the mod
 * revisions of its previous states, and finds its deletions in the summaries of the pages.
 */
public final class ChangeSearch {

  /** One call loads at most this many pages, some 30 MiB, even if it has found nothing. */
  static final int PAGES_MAX = 500;

  private final PagedHistory history;
  private final Query query;
  private final boolean seesAll;
  private final List<Change> found = new ArrayList<>();
  private long foundBytes;

  /**
   * Selects the changes of a search, and limits the size of one result.
   *
   * @param visible the keys that the caller may see
   * @param first the lowest revision
   * @param last the highest revision
   * @param newestFirst the order of the revisions; the changes of one revision keep their order
   * @param skip the number of visible changes to omit in the revision at which the search begins
   * @param withValues whether the values count toward {@code bytesMax}
   */
  public record Query(
      KeyRange keys,
      KeyRanges visible,
      long first,
      long last,
      boolean newestFirst,
      long skip,
      int changesMax,
      long bytesMax,
      boolean withValues) {}

  /** A change of one key. A state is empty if the key did not exist then. */
  public record Change(
      long revision, Origin origin, Bytes key, Optional<State> after, Optional<State> before) {}

  /** A key at one revision, and whether it had a v2 TTL. */
  public record State(KeyValue key, boolean hasTtl) {
    private static Optional<State> of(Bytes key, FileNode fileOrNull) {
      return Optional.ofNullable(fileOrNull)
          .map(file -> new State(file.toKeyValue(key), file.expires()));
    }
  }

  /** The place at which a search continues, as a revision and its {@link Query#skip}. */
  public record Position(long revision, long skip) {}

  /**
   * A part of the changes.
   *
   * @param bytes the size of their keys and users, and of their values if these were requested
   * @param next present if there may be more changes
   */
  public record Result(List<Change> changes, long bytes, Optional<Position> next) {}

  private ChangeSearch(PagedHistory history, Query query) {
    this.history = history;
    this.query = query;
    this.seesAll = query.visible.encloses(query.keys);
  }

  /**
   * @param live the current keys
   */
  public static Result run(PagedHistory history, Directory live, Query query) {
    ChangeSearch search = new ChangeSearch(history, query);
    Optional<Position> next =
        query.newestFirst ? search.backward(live) : search.forward(history.first());
    return new Result(search.found, search.foundBytes, next);
  }

  /** Searches oldest first, also in the compacted changes that are retained for running watches. */
  public static Result runWithRetained(PagedHistory history, Query query) {
    ChangeSearch search = new ChangeSearch(history, query);
    Optional<Position> next = search.forward(history.firstRetained());
    return new Result(search.found, search.foundBytes, next);
  }

  private Optional<Position> forward(long lowest) {
    long revision = Math.max(query.first, lowest);
    for (int pages = 0; pages < PAGES_MAX; pages++) {
      long page = history.pageOf(revision);
      for (RevisionChanges changes : history.changesOf(page)) {
        if (changes.revision() > query.last) {
          return Optional.empty();
        }
        Optional<Position> full = changes.revision() < revision ? Optional.empty() : add(changes);
        if (full.isPresent()) {
          return full;
        }
      }
      if (page == history.openPage()) {
        return Optional.empty();
      }
      revision = history.page(page).last() + 1;
    }
    return Optional.of(new Position(revision, 0));
  }

  private Optional<Position> backward(Directory live) {
    long lowest = Math.max(query.first, history.first());
    long revision = query.last;
    // For one key: its state after the revision, if that is known.
    boolean follows = query.keys.isOneKey() && revision >= history.newestRevision();
    Bytes key = query.keys.key();
    Optional<State> state = State.of(key, follows ? live.keyOrNull(key) : null);
    for (int pages = 0; pages < PAGES_MAX; pages++) {
      revision = follows ? Math.min(revision, lastChange(state, revision)) : revision;
      if (revision < lowest) {
        return Optional.empty();
      }
      long page = history.pageOf(revision);
      for (RevisionChanges changes : history.changesOf(page).reversed()) {
        if (changes.revision() >= lowest && changes.revision() <= revision) {
          int count = found.size();
          Optional<Position> full = add(changes);
          if (full.isPresent()) {
            return full;
          }
          if (query.keys.isOneKey() && found.size() > count) {
            follows = true;
            state = found.get(count).before;
          }
        }
      }
      if (page <= history.oldestKeptPage()) {
        return Optional.empty();
      }
      revision = history.page(page - 1).last();
    }
    return Optional.of(new Position(revision, 0));
  }

  /** Returns a revision that is not below the last change of the one key up to {@code revision}. */
  private long lastChange(Optional<State> state, long revision) {
    if (state.isPresent()) {
      return state.get().key.revisions().modified();
    }
    long page = history.pageOf(revision);
    while (page >= history.oldestKeptPage()
        && page < history.openPage()
        && !deletesKey(history.page(page))) {
      page--;
    }
    if (page == history.openPage()) {
      return revision;
    }
    return page < history.oldestKeptPage() ? -1 : history.page(page).last();
  }

  private boolean deletesKey(Page page) {
    List<Bytes> deleted = new ArrayList<>(1);
    page.deleted().forEachCreatedUpTo(Long.MAX_VALUE, query.keys, deleted::add);
    return !deleted.isEmpty()
        || page.removals().stream().anyMatch(removal -> removal.part().count(query.keys) > 0);
  }

  /** Adds the changes of one revision, and returns where to continue if the result is full. */
  private Optional<Position> add(RevisionChanges changes) {
    long begin = query.newestFirst ? query.last : query.first;
    Adder adder = new Adder(changes, changes.revision() == begin ? query.skip : 0);
    for (RevisionChanges.Part part : changes.parts()) {
      if (!adder.add(part)) {
        return Optional.of(new Position(changes.revision(), adder.passed));
      }
    }
    return Optional.empty();
  }

  /** Counts the visible changes of one revision. Its methods return false if the result is full. */
  private final class Adder {
    private final RevisionChanges changes;
    private final long skip;
    private long passed;

    Adder(RevisionChanges changes, long skip) {
      this.changes = changes;
      this.skip = skip;
    }

    boolean add(RevisionChanges.Part part) {
      switch (part) {
        case RevisionChanges.Changed one -> {
          return !query.keys.contains(one.key())
              || add(one.key(), one.afterOrNull(), () -> State.of(one.key(), one.beforeOrNull()));
        }
        case RevisionChanges.Removed removed -> {
          for (RemovalWalk walk = walkAfterSkipped(removed); walk.next(); ) {
            RemovedKey key = walk.current();
            boolean hadTtl = walk.hadTtl();
            if (!add(key.key(), null, () -> key.last().map(last -> new State(last, hadTtl)))) {
              return false;
            }
          }
          return true;
        }
      }
    }

    /**
     * Passes skipped keys by counting, so the parts of a large delete do not all begin at its
     * start.
     */
    private RemovalWalk walkAfterSkipped(RevisionChanges.Removed removed) {
      if (!seesAll || passed >= skip) {
        return new RemovalWalk(removed, query.keys);
      }
      List<PackedKeys> packed = removed.packed();
      Directory root = removed.root();
      for (int i = 0; i < packed.size(); i++) {
        int count = packed.get(i).count(query.keys);
        if (passed + count > skip) {
          var rest = new RevisionChanges.Removed(packed.subList(i, packed.size()), root);
          return new RemovalWalk(rest, query.keys);
        }
        passed += count;
      }
      KeyRange rest = KeyCount.skip(root, query.keys, skip - passed);
      passed += KeyCount.of(root, query.keys) - KeyCount.of(root, rest);
      return new RemovalWalk(new RevisionChanges.Removed(root), rest);
    }

    private boolean add(Bytes key, FileNode afterOrNull, Supplier<Optional<State>> before) {
      if (!seesAll && !query.visible.encloses(KeyRange.of(key))) {
        return true;
      }
      if (passed >= skip) {
        if (found.size() >= query.changesMax || foundBytes >= query.bytesMax) {
          return false;
        }
        found.add(
            new Change(
                changes.revision(),
                changes.origin(),
                key,
                State.of(key, afterOrNull),
                before.get()));
        foundBytes += key.length() + changes.origin().user().length();
        foundBytes += valueBytes(found.getLast().after) + valueBytes(found.getLast().before);
      }
      passed++;
      return true;
    }

    private long valueBytes(Optional<State> state) {
      return query.withValues && state.isPresent() ? state.get().key.content().length() : 0;
    }
  }
}
