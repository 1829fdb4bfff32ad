package io.conclave.ctl.archive;

import io.conclave.ctl.archive.Inventory.Holdings;
import io.conclave.ctl.archive.store.ObjectStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Brings a target up to date with the archive, one round at a time. It learns the target's state
 * only from listings, and no local file or its absence makes it delete a moment there.
 */
public final class Copier {
  private static final Duration MARK_INTERVAL = Duration.ofMinutes(1);
  private static final Duration LISTING_INTERVAL = Duration.ofHours(1);

  /** A target that refuses deletions grows without end, and so does the cost of listing it. */
  private static final Duration REFUSED_INTERVAL = Duration.ofHours(12);

  /** The flags {@code --keep} and {@code --copy-keep}. */
  public record Settings(Duration keep, Optional<Duration> copyKeep) {}

  private final Path directory;
  private final StoredArchive target;
  private final Settings settings;
  private final LongSupplier nanos;
  private final Consumer<String> log;
  private final Pruner pruner;
  private final Uploads uploads;
  private @Nullable Inventory inventory;
  private Optional<FileName> copied = Optional.empty();
  private long listingDue;
  private long markDue;
  private boolean mayDelete = true;

  Copier(
      Path directory,
      ObjectStore store,
      Settings settings,
      Executor background,
      LongSupplier nanos,
      Consumer<String> log) {
    this.directory = directory;
    this.target = new StoredArchive(store, directory);
    this.settings = settings;
    this.nanos = nanos;
    this.log = log;
    // Each base was verified before its upload.
    this.pruner = new Pruner(target, directory.resolve("copy-ages"), base -> true, nanos, log);
    this.uploads = new Uploads(directory, target, background, nanos, log);
    this.markDue = nanos.getAsLong();
  }

  /** Returns a name with the newest revision and time that the target is known to restore. */
  Optional<FileName> copied() {
    return copied;
  }

  /** Makes the next round list the target again. */
  void forget() {
    inventory = null;
  }

  /** Sends what is new, and prunes if that is due. Returns false while a base is on its way. */
  boolean round() throws IOException {
    boolean isListing = inventory == null || nanos.getAsLong() - listingDue >= 0;
    Inventory known = inventory == null || isListing ? list() : inventory;
    List<Listing> timelines =
        Listing.of(directory).stream()
            .filter(files -> !files.all(FileName.Kind.DB).isEmpty())
            .toList();
    if (timelines.isEmpty()) {
      return true;
    }
    for (Listing files : timelines) {
      requireSameArchive(files, known.of(files.timeline()));
    }
    boolean isComplete;
    try {
      for (Listing files : timelines) {
        Holdings held = known.of(files.timeline());
        if (!wasPruned(files, timelines, known) && uploads.sendFirstBase(files, held)) {
          send(files, held, files.equals(timelines.getLast()));
        }
      }
      isComplete = uploads.finishLaterBases(known);
    } finally {
      pruner.age(known, timelines.getLast().timeline());
    }
    if (isListing) {
      prune(known, timelines);
    }
    return isComplete;
  }

  /** A timeline without an id is recognized by a shared base, or by an earlier copy to there. */
  private void requireSameArchive(Listing files, Holdings held) throws IOException {
    if (files.timeline().unique().isEmpty()
        && !held.bases.isEmpty()
        && files.all(FileName.Kind.DB).stream().noneMatch(held.bases::contains)
        && CopyState.read(directory)
            .filter(last -> last.revision() > 0 && last.target().equals(target.store().location()))
            .isEmpty()) {
      throw new IOException(
          ("its timeline %s of release 1.1.0 shares no snapshot with the local one, so the copy"
                  + " could mix two archives; give --copy-to another directory or prefix")
              .formatted(files.timeline()));
    }
  }

  /** Timelines are sent in order, so one that precedes another in the target has been there. */
  private static boolean wasPruned(Listing files, List<Listing> timelines, Inventory known) {
    return known.of(files.timeline()).bases.isEmpty()
        && timelines.stream()
            .dropWhile(other -> !other.equals(files))
            .anyMatch(later -> !known.of(later.timeline()).bases.isEmpty());
  }

  private Inventory list() throws IOException {
    Inventory listed = target.inventory();
    Duration recorded = target.recordedKeep(listed);
    Duration wanted = settings.copyKeep.orElse(Collections.max(List.of(settings.keep, recorded)));
    try {
      pruner.ask(listed, wanted, recorded);
      if (listed.dependsOnKeepFile()) {
        // The new record replaces this file, which would mislead 'archive prune' once it is stale.
        target.store().delete(List.of(Pruner.KEEP_FILE));
      }
    } catch (AccessDeniedException denied) {
      // The longest recorded retention counts, and an upload reports a refusal to write.
    }
    inventory = listed;
    listAfter(Collections.min(List.of(pruner.keep(), LISTING_INTERVAL)));
    return listed;
  }

  private void listAfter(Duration delay) {
    listingDue = nanos.getAsLong() + delay.toNanos();
  }

  private void send(Listing files, Holdings held, boolean isCurrent) throws IOException {
    boolean hadChanges = uploads.sendChanges(files, held);
    uploads.startLaterBases(files, held);
    FileName reached =
        files.all(FileName.Kind.MARK).reversed().stream()
            .filter(mark -> mark.revision() <= held.reach())
            .findFirst()
            .orElse(held.bases.last());
    // A segment has its own time, so a busy archive saves most of the requests for marks.
    if (reached.kind() == FileName.Kind.MARK
        && !held.has(reached)
        && (!hadChanges || nanos.getAsLong() - markDue >= 0)) {
      target.putEmpty(reached.text());
      held.add(reached);
      markDue = nanos.getAsLong() + MARK_INTERVAL.toNanos();
    }
    if (isCurrent) {
      copied = Optional.of(reached);
    }
    if (mayDelete) {
      uploads.sendReplacement(files, held);
    }
  }

  private void prune(Inventory known, List<Listing> timelines) throws IOException {
    List<TimelineId> own = timelines.stream().map(Listing::timeline).toList();
    try {
      Inventory left =
          pruner.prune(known, own.getLast(), Optional.empty()) ? target.inventory() : known;
      inventory = left;
      target.delete(
          name -> own.contains(name.timeline()) && left.of(name.timeline()).isReplaced(name));
      mayDelete = true;
    } catch (AccessDeniedException denied) {
      if (mayDelete) {
        log.accept(
            target.store().location()
                + " refuses deletions, so it keeps all files; run 'conclavectl archive prune' on it"
                + " with other credentials");
      }
      mayDelete = false;
      listAfter(REFUSED_INTERVAL);
    }
  }
}
