package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.history.RevisionChanges.Changed;
import io.conclave.keyspace.history.RevisionChanges.Part;
import io.conclave.keyspace.history.RevisionChanges.Removed;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueName;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Names the large values of a {@link ChangeHistory}, and finds them by their names. It uses only
 * the summaries of the pages, so it works while their blobs are damaged, and never blocks.
 */
public final class HistoryValues {
  private HistoryValues() {}

  /** Passes on each use of a {@code wanted} large value that a snapshot would contain. */
  public static void forEach(
      ChangeHistory history, Predicate<Value> wanted, BiConsumer<ValueName, Value> action) {
    List<RevisionChanges> unpacked;
    if (history instanceof PagedHistory paged) {
      for (long number = paged.oldestKeptPage(); number < paged.openPage(); number++) {
        forEach(paged.page(number), wanted, action);
      }
      unpacked = paged.changesOf(paged.openPage());
    } else {
      unpacked = history.revisionsFrom(history.first()).toList();
    }
    for (RevisionChanges changes : unpacked) {
      changes.parts().forEach(part -> forEach(part, changes.revision(), wanted, action));
    }
  }

  private static void forEach(
      Page page, Predicate<Value> wanted, BiConsumer<ValueName, Value> action) {
    List<Value> values = page.values();
    for (int ordinal = 0; ordinal < values.size(); ordinal++) {
      if (wanted.test(values.get(ordinal))) {
        action.accept(
            new ValueName.OfPage(page.first(), page.last(), ordinal), values.get(ordinal));
      }
    }
    page.removals().forEach(removal -> forEach(removal.part(), removal.revision(), wanted, action));
  }

  private static void forEach(
      Part part, long revision, Predicate<Value> wanted, BiConsumer<ValueName, Value> action) {
    BiConsumer<Bytes, FileNode> named =
        (key, file) ->
            action.accept(
                new ValueName.OfChange(key, file.modifiedIndex(), revision), file.content());
    switch (part) {
      case Changed one ->
          files(one)
              .filter(file -> file.largeValueBytes() > 0 && wanted.test(file.content()))
              .forEach(file -> named.accept(one.key(), file));
      case Removed removed -> forEachFile(removed.root(), wanted, named);
    }
  }

  /** Passes on each key below {@code root} that has a {@code wanted} large value. */
  public static void forEachFile(
      Directory root, Predicate<Value> wanted, BiConsumer<Bytes, FileNode> action) {
    for (FlatWalk walk = new FlatWalk(root, KeyRange.ALL); walk.next(); ) {
      if (walk.file().largeValueBytes() > 0 && wanted.test(walk.file().content())) {
        action.accept(walk.key(), walk.file());
      }
    }
  }

  private static Stream<FileNode> files(Changed one) {
    return Stream.of(one.afterOrNull(), one.beforeOrNull()).filter(Objects::nonNull);
  }

  public static Optional<Value> find(PagedHistory history, ValueName.OfPage name) {
    return closedPage(history, name.first())
        .filter(page -> page.first() == name.first() && page.last() == name.last())
        .flatMap(page -> page.values().stream().skip(name.ordinal()).findFirst());
  }

  public static Optional<Value> find(PagedHistory history, ValueName.OfChange name) {
    return partsAt(history, name.revision())
        .flatMap(part ->
            switch (part) {
              case Changed one -> one.key().equals(name.key()) ? files(one) : Stream.empty();
              case Removed removed -> Stream.ofNullable(removed.root().keyOrNull(name.key()));
            })
        .filter(file -> file.modifiedIndex() == name.modifiedIndex())
        .findFirst()
        .map(FileNode::content);
  }

  /** Returns those parts of a revision that are in the heap. */
  private static Stream<Part> partsAt(PagedHistory history, long revision) {
    long number = history.pageOf(revision);
    if (history.hasObjects(number)) {
      return history.changesOf(number).stream()
          .filter(changes -> changes.revision() == revision)
          .flatMap(changes -> changes.parts().stream());
    }
    return history.page(number).removals().stream()
        .filter(removal -> removal.revision() == revision)
        .map(Page.Removal::part);
  }

  private static Optional<Page> closedPage(PagedHistory history, long revision) {
    long number = history.pageOf(revision);
    return number < history.openPage() ? Optional.of(history.page(number)) : Optional.empty();
  }
}
