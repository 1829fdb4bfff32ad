package io.conclave.ctl.archive.prune;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.ArchiveLog;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.store.DirectoryStore;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.go.TypedDuration;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Applies a {@link Retention} to an archive or its copy, and saves it between runs. */
public final class Pruner {
  /** The retention of an archive that records none. */
  private static final Duration DEFAULT_KEEP = Duration.ofDays(7);

  private static final Duration PERIOD_MAX = Duration.ofDays(36_500);

  private final Path stateFile;
  private final LongSupplier nanos;
  private final ArchiveLog log;
  private final Set<FileName> damaged = new HashSet<>();
  private Retention retention;
  private long agedNanos;
  private long askedNanos;
  private boolean hasAnnounced;

  /** Continues with the running times that {@code stateFile} has counted. */
  public Pruner(Path stateFile, LongSupplier nanos, ArchiveLog log) {
    this.stateFile = stateFile;
    this.nanos = nanos;
    this.log = log;
    this.retention = load(stateFile);
    this.agedNanos = nanos.getAsLong();
    this.askedNanos = agedNanos;
  }

  /** Returns the pruner of the archiver's own directory. */
  public static Pruner of(Path directory, ArchiveLog log) {
    return new Pruner(directory.resolve("ages"), System::nanoTime, log);
  }

  /** Returns the retention in force. */
  public Duration keep() {
    return retention.keep();
  }

  /** Returns the retention that protects an archive's files, or zero if it has none. */
  public Duration recorded(StoredArchive archive) throws IOException {
    return archive.inventory.timelines().isEmpty() ? Duration.ZERO : lastInForce(archive);
  }

  private Duration lastInForce(StoredArchive archive) throws IOException {
    return archive.keep().orElse(keep().isZero() ? DEFAULT_KEEP : keep());
  }

  /** Returns the retention that the last run asked for, which may not be in force yet. */
  public Duration lastWanted(StoredArchive archive) throws IOException {
    Duration recorded = lastInForce(archive);
    return recorded.equals(keep())
        ? retention.wanted()
        : Collections.max(List.of(recorded, retention.wanted()));
  }

  /** Deletes what has expired in the archiver's own directory. */
  public void prune(TimelineId current, Predicate<FileName> isCopied) throws IOException {
    Path directory = stateFile.resolveSibling("");
    var archive = new StoredArchive(new DirectoryStore(directory), directory);
    ask(archive, retention.wanted());
    apply(archive, plan(archive.inventory, current, isCopied, this::isIntact));
  }

  /** Checks a base in the archiver's own directory, and reports a damaged one once. */
  boolean isIntact(FileName base) {
    try {
      if (!damaged.contains(base)) {
        SnapshotRecords.verify(stateFile.resolveSibling(base.text()));
      }
    } catch (IOException failed) {
      damaged.add(base);
      log.problem("keeping older files, because a snapshot is unusable: " + failed.getMessage());
    }
    return !damaged.contains(base);
  }

  /** Counts the running time since the last call, and returns what has expired. */
  public List<Cut> plan(
      Inventory files,
      TimelineId current,
      Predicate<FileName> isCopied,
      Predicate<FileName> isUsable) {
    long now = nanos.getAsLong();
    retention = retention.aged(files, current, Duration.ofNanos(now - agedNanos));
    agedNanos = now;
    save();
    return Cut.plan(files, moment -> retention.hasExpired(moment, isCopied.test(moment)), isUsable);
  }

  /** Deletes what a freshly listed archive has of the cuts. */
  public void apply(StoredArchive archive, List<Cut> cuts) throws IOException {
    for (Cut cut : cuts) {
      if (archive.inventory.of(cut.timeline().id).outline().anyMatch(cut::deletes)) {
        archive.apply(cut);
        log.accept("pruned " + cut.describe() + " from " + archive.store.location());
      }
    }
  }

  /** Requests a retention, and records in the archive the one that is in force. */
  public void ask(StoredArchive archive, Duration wanted) throws IOException {
    long now = nanos.getAsLong();
    Duration before = keep();
    retention = retention.asking(wanted, recorded(archive), Duration.ofNanos(now - askedNanos));
    askedNanos = now;
    save();
    if (!hasAnnounced || !before.equals(keep())) {
      announce(archive.store.location());
    }
    List<String> former = archive.record(keep());
    try {
      archive.store.delete(former);
    } catch (IOException refused) {
      // The longest recorded retention counts.
    }
  }

  private void announce(String location) {
    hasAnnounced = true;
    String text = location + " keeps every moment for " + inWords(keep());
    if (retention.delay().isPositive()) {
      text +=
          ("; the shorter retention of %s applies when the archiver has run for another %s,"
                  + " or after 'conclavectl archive prune'")
              .formatted(inWords(retention.wanted()), inWords(retention.delay()));
    }
    log.accept(text);
  }

  /** Parses a time such as 30d into whole seconds; empty if it is malformed or out of range. */
  public static Optional<Duration> period(String text) {
    try {
      return Optional.of(TypedDuration.parse(text))
          .filter(time -> time.toSeconds() >= 1 && time.compareTo(PERIOD_MAX) <= 0)
          .map(time -> Duration.ofSeconds(time.toSeconds()));
    } catch (IllegalArgumentException | ArithmeticException malformed) {
      return Optional.empty();
    }
  }

  /** Returns a text such as "1 day 12 hours". */
  public static String inWords(Duration time) {
    long[] counts = {time.toDays(), time.toHoursPart(), time.toMinutesPart(), time.toSecondsPart()};
    List<String> units = List.of("day", "hour", "minute", "second");
    var words = new StringJoiner(" ").setEmptyValue("1 second");
    for (int i = 0; i < counts.length; i++) {
      if (counts[i] > 0) {
        words.add(counts[i] + " " + units.get(i) + (counts[i] > 1 ? "s" : ""));
      }
    }
    return words.toString();
  }

  /** The loss of this file only postpones the pruning. */
  private static Retention load(Path file) {
    try {
      List<String> lines = Files.readAllLines(file);
      Map<String, Duration> ages = new HashMap<>();
      for (String line : lines.stream().skip(3).toList()) {
        String[] fields = line.split(" ", 2);
        ages.put(fields[0], Duration.parse(fields[1]));
      }
      return new Retention(
          Duration.parse(lines.get(0)),
          Duration.parse(lines.get(1)),
          Duration.parse(lines.get(2)),
          ages);
    } catch (IOException | DateTimeException | IndexOutOfBoundsException lost) {
      return Retention.UNKNOWN;
    }
  }

  private void save() {
    var text = new StringJoiner("\n", "", "\n");
    List.of(keep(), retention.wanted(), retention.waited())
        .forEach(time -> text.add(time.toString()));
    retention.ages().forEach((name, age) -> text.add(name + " " + age));
    try {
      DurableFiles.write(stateFile, Bytes.utf8(text.toString()));
    } catch (IOException full) {
      // Pruning must work on a full disk.
    }
  }
}
