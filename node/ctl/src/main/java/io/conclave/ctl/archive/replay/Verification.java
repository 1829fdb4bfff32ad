package io.conclave.ctl.archive.replay;

import io.conclave.base.MalformedData;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.time.LocalZone;
import io.conclave.etcd.v3.SnapshotReplay;
import io.conclave.etcd.v3.SnapshotReplay.KeySummary;
import io.conclave.keyspace.key.Revisions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Replays each snapshot of an archive up to the next one, and compares the keys. */
public final class Verification {
  private final ArchiveFiles files;
  private final Consumer<String> report;
  private final Consumer<String> progress;
  private final List<String> problems = new ArrayList<>();

  private Verification(ArchiveFiles files, Consumer<String> report, Consumer<String> progress) {
    this.files = files;
    this.report = report;
    this.progress = progress;
  }

  /**
   * Returns what is wrong with an archive. A damaged file does not stop the replay of the others.
   *
   * @param report receives a line for each timeline, and for each replay that succeeds
   */
  public static List<String> problems(
      ArchiveFiles files,
      Optional<String> choice,
      Consumer<String> report,
      Consumer<String> progress)
      throws IOException {
    var verification = new Verification(files, report, progress);
    verification.problems.addAll(ArchiveCheck.problems(files, choice, progress));
    try {
      for (Timeline timeline : Archive.open(files, choice).timelines()) {
        verification.verify(timeline);
      }
    } catch (IOException unreadable) {
      if (verification.problems.isEmpty()) {
        throw unreadable;
      }
    }
    return verification.problems.stream().map(files::withLocation).toList();
  }

  private void verify(Timeline timeline) throws IOException {

    report.accept(
        "Timeline %s has the revisions %d to %d, from %s to %s."
            .formatted(
                timeline.id(),
                timeline.first(),
                timeline.last(),
                LocalZone.format(timeline.start()),
                LocalZone.format(timeline.end())));
    if (timeline.origin().cause() != Origin.Cause.FIRST) {
      report.accept(
          "  It follows a %s: %s"
              .formatted(
                  timeline.origin().cause() == Origin.Cause.GAP ? "gap" : "change of the source",
                  timeline.origin().reason()));
    }
    List<Base> bases = timeline.bases();
    for (int i = 0; i < bases.size(); i++) {
      try {
        verify(
            timeline,
            bases.get(i),
            i + 1 < bases.size() ? Optional.of(bases.get(i + 1)) : Optional.empty());
      } catch (IOException | MalformedData failed) {
        if (isPruned(timeline, bases.get(i))) {
          report.accept(
              "  The archiver has pruned %s meanwhile."
                  .formatted(bases.get(i).file().getFileName()));
        } else {
          problems.add(
              "The replay from %s failed: %s. Moments from there up to the next snapshot need an intact copy."
                  .formatted(bases.get(i).file(), failed.getMessage()));
        }
      }
    }
  }

  private void verify(Timeline timeline, Base base, Optional<Base> next) throws IOException {
    long target = next.map(Base::revision).orElse(timeline.last());
    String replay = "The replay from revision %d to %d".formatted(base.revision(), target);
    try (var replayed = SnapshotReplay.forComparison(base.fetch(), progress)) {
      new Replay(timeline, base, target, progress)
          .run(replayed, (key, entry) -> replayed.put(key, Optional.empty()));
      if (next.isEmpty()) {
        report.accept("  " + replay + " works. There is no later snapshot to compare it with.");
        return;
      }
      Path file = next.get().fetch();
      try (var saved = SnapshotReplay.forComparison(file, progress)) {
        firstDifference(replayed.keys(), saved.keys())
            .ifPresentOrElse(
                difference ->
                    problems.add(
                        "%s differs from %s: %s. Do not rely on the revisions between the two."
                            .formatted(replay, file, difference)),
                () -> report.accept("  " + replay + " equals the next snapshot."));
      }
    }
  }

  /** Returns whether the timeline is gone, or now begins after this snapshot. */
  private boolean isPruned(Timeline timeline, Base base) throws IOException {
    return Archive.open(files).timelines().stream()
        .noneMatch(now -> now.id().equals(timeline.id()) && !now.start().isAfter(base.time()));
  }

  private static Optional<String> firstDifference(
      Iterator<KeySummary> replayed, Iterator<KeySummary> saved) {
    while (replayed.hasNext() && saved.hasNext()) {
      KeySummary ours = replayed.next();
      KeySummary theirs = saved.next();
      int order = ours.key().compareTo(theirs.key());
      if (order != 0) {
        return order < 0 ? onlyIn("replay", ours) : onlyIn("snapshot", theirs);
      }
      if (!ours.equals(theirs)) {
        return Optional.of(
            "the key %s has %s in the replay, but %s in the snapshot"
                .formatted(TerminalText.shellWord(ours.key()), describe(ours), describe(theirs)));
      }
    }
    if (replayed.hasNext()) {
      return onlyIn("replay", replayed.next());
    }
    return saved.hasNext() ? onlyIn("snapshot", saved.next()) : Optional.empty();
  }

  private static Optional<String> onlyIn(String side, KeySummary key) {
    return Optional.of(
        "only the %s has the key %s".formatted(side, TerminalText.shellWord(key.key())));
  }

  private static String describe(KeySummary key) {
    Revisions revisions = key.revisions();
    return "create revision %d, mod revision %d, version %d, lease %x and value checksum %08x"
        .formatted(
            revisions.created(),
            revisions.modified(),
            revisions.version(),
            key.lease(),
            key.checksum());
  }
}
