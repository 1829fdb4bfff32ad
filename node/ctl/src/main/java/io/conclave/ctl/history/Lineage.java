package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.feed.Continuity;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.time.LocalZone;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The timelines of an archive that belong to one life of a cluster, with gaps between them. Their
 * revisions ascend. A restore or another cluster begins a new lineage, whose revisions may repeat.
 */
final class Lineage {

  final Archive archive;

  /** At least one timeline, oldest first. */
  final List<Timeline> timelines;

  private final Consumer<String> remarks;

  /** Selects the lineage that was current at a time, or else the oldest. */
  Lineage(Archive archive, Instant time, Consumer<String> remarks) {
    this.archive = archive;
    this.remarks = remarks;
    List<List<Timeline>> all = new ArrayList<>();
    for (Timeline next : archive.timelines()) {
      // The timelines of several archivers may alternate.
      List<Timeline> lineage =
          all.stream()
              .filter(each -> Continuity.continues(each.getLast(), next))
              .findAny()
              .orElseGet(ArrayList::new);
      all.remove(lineage);
      lineage.add(next);
      all.add(lineage);
    }
    Optional<List<Timeline>> begun =
        all.reversed().stream().filter(each -> !each.getFirst().start().isAfter(time)).findFirst();
    this.timelines = List.copyOf(begun.orElse(all.getFirst()));
    if (all.size() > 1) {
      String newest =
          time.equals(Instant.MAX) ? "it is the newest" : "it is the newest that --until reaches";
      archive
          .explain(newest(), begun.isPresent() ? newest : "it is the oldest", LocalZone::format)
          .forEach(remarks);
    }
  }

  /** Returns the newest timeline that has the state at a revision. */
  Optional<Timeline> having(long revision) {
    return timelines.reversed().stream()
        .filter(each -> each.first() <= revision && revision <= each.last())
        .findFirst();
  }

  List<Timeline> after(Timeline timeline) {
    return timelines.subList(timelines.indexOf(timeline) + 1, timelines.size());
  }

  /** Whether an archiver began this lineage in an empty directory, as after the loss of a disk. */
  boolean beginsAnArchive() {
    return oldest().origin().cause() == Origin.Cause.FIRST;
  }

  Timeline oldest() {
    return timelines.getFirst();
  }

  Timeline newest() {
    return timelines.getLast();
  }

  /** Returns the last timeline of the lineage before this one. */
  Optional<Timeline> predecessor() {
    int index = archive.timelines().indexOf(oldest());
    return index == 0 ? Optional.empty() : Optional.of(archive.timelines().get(index - 1));
  }

  /** Returns why the cluster's history does not continue this lineage, if it does not. */
  Optional<String> mismatchWith(Client client) throws StoreFailure {
    if (!newest().equals(archive.newest())) {
      return Optional.of(
          "the cluster was restored or replaced then, so undo cannot use these revisions");
    }
    try {
      return Continuity.departure(client, newest())
          .map("the archive does not match these endpoints, because "::concat);
    } catch (CallFailure failure) {
      throw new StoreFailure(failure);
    } catch (IOException failure) {
      throw new StoreFailure(failure);
    }
  }

  /** Reads a timeline with reports of the progress, and returns whether the visitor wants more. */
  boolean read(Timeline timeline, Query query, History.Visitor visitor)
      throws StoreFailure, IOException {
    var progress =
        new Progress(count -> remarks.accept("searching the archive: " + count + " changes"));
    Predicate<Bytes> counted =
        key -> {
          progress.add(1);
          return query.keys().test(key);
        };
    try {
      return timeline.read(
          new Query(query.first(), query.last(), counted, query.newestFirst(), query.values()),
          entry -> {
            try {
              return visitor.visit(entry.change());
            } catch (StoreFailure failure) {
              throw new IOException(failure);
            } catch (IOException notOfArchive) {
              throw new UncheckedIOException(notOfArchive);
            }
          });
    } catch (UncheckedIOException notOfArchive) {
      throw notOfArchive.getCause();
    } catch (IOException failure) {
      throw failure.getCause() instanceof StoreFailure own ? own : new StoreFailure(failure);
    }
  }
}
