package io.conclave.ctl.archive;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.store.DirectoryStore;
import io.conclave.ctl.time.TypedTime;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Applies a {@link Retention} to an archive or its copy, and saves it between runs. */
public final class Pruner {
  /** The retention of an archive that records none. */
  public static final Duration DEFAULT_KEEP = Duration.ofDays(7);

  /** The file with the last {@code --keep}, which is the only record of release 1.1.0. */
  public static final String KEEP_FILE = "keep";

  private static final Duration PERIOD_MAX = Duration.ofDays(36_500);

  private final StoredArchive archive;
  private final Path stateFile;
  private final Predicate<FileName> isUsable;
  private final LongSupplier nanos;
  private final Consumer<String> log;
  private Retention retention;
  private long agedNanos;
  private long askedNanos;
  private boolean hasAnnounced;

  Pruner(
      StoredArchive archive,
      Path stateFile,
      Predicate<FileName> isUsable,
      LongSupplier nanos,
      Consumer<String> log) {
    this.archive = archive;
    this.stateFile = stateFile;
    this.isUsable = isUsable;
    this.nanos = nanos;
    this.log = log;
    this.retention = load(stateFile);
    this.agedNanos = nanos.getAsLong();
    this.askedNanos = agedNanos;
  }

  /**
   * Returns the pruner of the archiver's own directory, and logs its retention.
   *
   * @param previous the {@code --keep} of the last run
   */
  public static Pruner of(Path directory, Duration keep, Duration previous, Consumer<String> log)
      throws IOException {
    var archive = new StoredArchive(new DirectoryStore(directory), directory);
    var pruner =
        new Pruner(
            archive,
            directory.resolve("ages"),
            StoredArchive.intactIn(directory, log),
            System::nanoTime,
            log);
    pruner.ask(archive.inventory(), keep, previous);
    return pruner;
  }

  /** Returns the retention in force. */
  public Duration keep() {
    return retention.keep();
  }

  /** Deletes what has expired in the archiver's own directory. */
  public void prune(TimelineId current, boolean waitsForCopy) throws IOException {
    Inventory inventory = archive.inventory();
    ask(inventory, retention.wanted(), retention.keep());
    prune(inventory, current, waitsForCopy ? copyState() : Optional.empty());
  }

  private Optional<CopyState> copyState() {
    try {
      return CopyState.read(archive.scratch());
    } catch (IOException damaged) {
      return Optional.empty(); // A running copier would have replaced the file.
    }
  }

  /** Deletes what has expired, and returns whether there was anything. */
  boolean prune(Inventory inventory, TimelineId current, Optional<CopyState> copy)
      throws IOException {
    age(inventory, current);
    List<Cut> cuts =
        Cut.plan(
            inventory,
            moment ->
                copy.isPresent()
                    ? retention.hasExpired(moment, current, copy.get())
                    : retention.hasExpired(moment),
            isUsable);
    for (Cut cut : cuts) {
      archive.apply(cut);
      log.accept("pruned " + cut.describe() + " from " + archive.store().location());
    }
    return !cuts.isEmpty();
  }

  /** Counts the running time since the last call. */
  void age(Inventory inventory, TimelineId current) {
    long now = nanos.getAsLong();
    retention = retention.aged(inventory, current, Duration.ofNanos(now - agedNanos));
    agedNanos = now;
    save();
  }

  /** Requests a retention, and records in the archive the one that is in force. */
  void ask(Inventory inventory, Duration wanted, Duration unrecorded) throws IOException {
    long now = nanos.getAsLong();
    Duration before = retention.keep();
    retention =
        retention.asking(wanted, inventory.keep(unrecorded), Duration.ofNanos(now - askedNanos));
    askedNanos = now;
    if (!hasAnnounced || !before.equals(keep())) {
      announce();
    }
    archive.recordKeep(inventory, keep());
  }

  private void announce() {
    hasAnnounced = true;
    String text = archive.store().location() + " keeps every moment for " + inWords(keep());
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
      return Optional.of(TypedTime.duration(text))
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
