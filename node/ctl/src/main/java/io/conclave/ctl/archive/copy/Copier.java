package io.conclave.ctl.archive.copy;

import io.conclave.ctl.archive.format.ArchiveLog;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.prune.Cut;
import io.conclave.ctl.archive.prune.Pruner;
import io.conclave.ctl.archive.prune.StoredArchive;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.store.Recipients;
import io.conclave.ctl.archive.store.StoreOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares what a target should have with what it has, and sends the difference. The target should
 * have every local file that its own retention covers, whatever the reason for an absence.
 */
public final class Copier implements Closeable {
  /** The time between rounds. With one upload in each, a day has 10,800 of them. */
  public static final Duration INTERVAL = Duration.ofSeconds(8);

  /** A bucket is listed again after this time for each page, which is 2,880 requests a day. */
  private static final Duration PAGE_INTERVAL = Duration.ofSeconds(30);

  private static final Duration DIRECTORY_PAGE_INTERVAL = Duration.ofSeconds(4);
  private static final Duration MARK_INTERVAL = Duration.ofMinutes(1);
  private static final Duration PRUNE_INTERVAL = Duration.ofHours(1);

  /** Reads files that the operator may replace at any time. */
  @FunctionalInterface
  public interface Loader<T> {
    T load() throws IOException;
  }

  /**
   * The flags {@code --copy-to}, {@code --keep} and {@code --copy-keep}, and the target's access.
   */
  public record Settings(
      String target,
      Duration keep,
      Optional<Duration> copyKeep,
      Loader<Optional<Recipients>> recipients,
      Loader<ObjectStore> store) {}

  private final Path directory;
  private final Settings settings;
  private final LongSupplier nanos;
  private final ArchiveLog log;
  private final Pruner pruner;
  private final Uploads uploads;
  private volatile CopyState state;
  private CopyState.Keys keys;
  private String inode;
  private @Nullable ObjectStore store;
  private @Nullable StoredArchive listed;
  private Optional<FileName> copied = Optional.empty();
  private long listingDue;
  private long pruningDue;
  private long markDue;
  private boolean mayDelete = true;
  private boolean hasLeftBase;

  /** Continues from the saved state, without touching the target. */
  public Copier(
      Path directory, Settings settings, Executor background, LongSupplier nanos, ArchiveLog log) {
    this.directory = directory;
    this.settings = settings;
    this.nanos = nanos;
    this.log = log;
    this.pruner = new Pruner(directory.resolve("copy-ages"), nanos, log);
    this.uploads = new Uploads(directory, background, nanos);
    this.state = CopyState.of(directory, settings.target);
    this.keys = state.keys();
    this.markDue = nanos.getAsLong();
    this.pruningDue = markDue;
    this.inode = state.inode();
    try {
      CopyState.keepFormer(directory, settings.target);
    } catch (IOException failed) {
      log.problem("cannot keep the state of the former copy: " + reason(failed));
    }
    save(state.error());
  }

  /** Returns the result of the last round. Any thread may call it. */
  public CopyState state() {
    return state;
  }

  /** Whether the last round has left a base on its way. */
  boolean hasLeftBase() {
    return hasLeftBase;
  }

  /** Whether that base has arrived or failed, so that the next round need not wait. */
  boolean hasNews() {
    return hasLeftBase && uploads.hasOutcome();
  }

  /** Runs one round and saves its result. Returns false while a base is awaited. */
  public boolean round() throws IOException {
    hasLeftBase = false;
    try {
      List<Listing> local =
          Listing.of(directory).stream()
              .filter(files -> !files.all(FileName.Kind.DB).isEmpty())
              .toList();
      String former = keys.fingerprints();
      ObjectStore opened =
          open(local.isEmpty() ? Instant.EPOCH : local.getLast().holdings().end().time());
      if (!former.equals(keys.fingerprints())) {
        save(state.error());
        if (state.hasWorked()) {
          return false; // The snapshot for the new recipients gets a head start on the changes.
        }
      }
      if (!local.isEmpty()) {
        save(reconcile(opened, local));
      }
      return uploads.isIdle();
    } catch (IOException | RuntimeException failed) {
      save(reason(failed));
      throw failed;
    }
  }

  /** Returns a store that encrypts to the keys that are in the files now. */
  private ObjectStore open(Instant archiveEnd) throws IOException {
    Optional<Recipients> recipients = settings.recipients.load();
    String now = String.join(",", recipients.map(Recipients::fingerprints).orElse(List.of()));
    // The archive ends before the last change of keys only if the clock was set back.
    Instant since = Collections.min(List.of(keys.since(), archiveEnd));
    keys = new CopyState.Keys(keys.fingerprints(), since, recipients.flatMap(Recipients::expiry));
    boolean isNew = !now.equals(keys.fingerprints());
    if (store == null || (isNew && uploads.isIdle())) {
      close();
      store = settings.store.load();
      keys = new CopyState.Keys(now, isNew ? archiveEnd : since, keys.expiry());
    }
    return store;
  }

  /** Returns what the target still needs to restore the moments of its retention, if anything. */
  private String reconcile(ObjectStore opened, List<Listing> local) throws IOException {
    boolean prunes = isDue(pruningDue);
    StoredArchive target =
        listed == null || prunes || isDue(listingDue) ? list(opened, local, prunes) : listed;
    TimelineId current = local.getLast().timeline();
    var both = new Inventory();
    target.inventory.timelines().stream().flatMap(Holdings::outline).forEach(both::add);
    local.forEach(files -> files.names().forEach(both::add));
    // One plan decides both what is deleted and what is not sent, so the two cannot disagree.
    List<Cut> expired = pruner.plan(both, current, moment -> true, target.inventory::hasWhole);
    if (prunes) {
      prune(target, expired, current);
      target = list(opened, local, false);
    }
    List<FileName> wanted =
        local.stream()
            .flatMap(files ->
                Stream.concat(files.all(FileName.Kind.DB).stream(), files.segments().stream()))
            .filter(name -> expired.stream().noneMatch(cut -> cut.deletes(name)))
            .toList();
    do {
      uploads.settle(target);
      for (Listing files : local) {
        sendChanges(files, wanted, target, files.timeline().equals(current));
      }
      uploads.startBase(Uploads.lacking(wanted, target.inventory), target);
    } while (uploads.hasOutcome());
    hasLeftBase = !uploads.isIdle();
    Inventory held = target.inventory;
    List<FileName> lacking = Uploads.lacking(wanted, held);
    Optional<String> failure = uploads.failure(lacking, wanted);
    if (failure.isPresent()) {
      throw new IOException(failure.get());
    }
    return lacking.stream()
        .filter(name -> name.kind() == FileName.Kind.DB)
        .filter(base -> held.of(base.timeline()).bases.floor(base) == null)
        .map(base -> base.text() + " has not arrived yet")
        .findFirst()
        .orElse("");
  }

  private StoredArchive list(ObjectStore opened, List<Listing> local, boolean asks)
      throws IOException {
    listed = null;
    var target = StoredArchive.copyOf(directory, opened);
    boolean isBucket = StoreOptions.isUrl(settings.target);
    String found = isBucket ? "" : inodeOf(Path.of(settings.target));
    // A mount may hide the files of a run that began without it.
    boolean isOtherDirectory =
        !inode.isEmpty() && !inode.equals(found) && !state.isReachedBy(target.inventory);
    boolean isEmpty = !target.recordsKeep() && target.inventory.baseTimes().findAny().isEmpty();
    if (!isBucket && state.hasWorked() && (isEmpty || isOtherDirectory)) {
      state = state.checked(target.inventory);
      throw new IOException(
          "its files have vanished: mount it again; to fill it anew, stop the archiver and delete "
              + directory.resolve(CopyState.FILE));
    }
    for (Listing files : local) {
      requireSameArchive(files, target.inventory.of(files.timeline()));
    }
    if (asks || !target.recordsKeep()) {
      Duration atLeast = Collections.max(List.of(settings.keep, pruner.recorded(target)));
      pruner.ask(target, settings.copyKeep.orElse(atLeast));
    }
    listingDue =
        after((isBucket ? PAGE_INTERVAL : DIRECTORY_PAGE_INTERVAL).multipliedBy(target.pages()));
    listed = target;
    inode = found;
    return target;
  }

  /** Leaves out the device, whose number may change with each mount. */
  private static String inodeOf(Path target) throws IOException {
    return Files.isDirectory(target) ? String.valueOf(Files.getAttribute(target, "unix:ino")) : "";
  }

  /** A timeline without an id is recognized by a shared base, or by an earlier copy to there. */
  private void requireSameArchive(Listing files, Holdings held) throws IOException {
    if (files.timeline().unique().isEmpty()
        && !held.bases.isEmpty()
        && files.all(FileName.Kind.DB).stream().noneMatch(held::has)
        && !state.hasWorked()) {
      throw new IOException(
          ("its timeline %s of release 1.1.0 shares no snapshot with the local one, so the copy"
                  + " could mix two archives; give --copy-to another directory or prefix")
              .formatted(files.timeline()));
    }
  }

  private void sendChanges(
      Listing files, List<FileName> wanted, StoredArchive target, boolean isCurrent)
      throws IOException {
    Holdings held = target.inventory.of(files.timeline());
    if (held.bases.stream().noneMatch(base -> held.has(base.as(FileName.Kind.INFO)))) {
      return;
    }
    List<FileName> segments =
        wanted.stream()
            .filter(name ->
                name.timeline().equals(held.id) && name.kind().isSegment() && !held.has(name))
            .toList();
    uploads.sendChanges(segments, target);
    long reach = held.reach(held.bases.last().revision());
    FileName reached =
        files.all(FileName.Kind.MARK).reversed().stream()
            .filter(mark -> mark.revision() <= reach && !mark.precedes(held.bases.last()))
            .findFirst()
            .orElse(held.bases.last());
    // A segment has its own time, so a busy archive saves most of the requests for marks.
    if (!held.has(reached) && (segments.isEmpty() || isDue(markDue))) {
      uploads.put(reached, files.path(reached), target);
      markDue = after(MARK_INTERVAL);
    }
    if (isCurrent) {
      copied = Optional.of(reached);
      Optional<FileName> base = firstUnderKeys(held);
      if (mayDelete && base.isPresent()) {
        uploads.sendReplacement(files.all(FileName.Kind.MERGED), base.get(), target);
      }
    }
  }

  /** Only files after this base are replaced, because earlier moments must keep their keys. */
  private Optional<FileName> firstUnderKeys(Holdings held) {
    return held.bases.stream().filter(base -> base.time().isAfter(keys.since())).findFirst();
  }

  private void prune(StoredArchive target, List<Cut> expired, TimelineId current) {
    Duration pause = Collections.min(List.of(pruner.keep(), PRUNE_INTERVAL));
    try {
      pruner.apply(target, expired);
      Holdings held = target.inventory.of(current);
      Optional<FileName> base = firstUnderKeys(held);
      // The small files may be the only intact form of a merged one.
      if (base.isPresent()
          && target.inventory.truncated().noneMatch(name -> name.kind() == FileName.Kind.MERGED)) {
        target.delete(name -> held.isReplaced(name, base.get()));
      }
      mayDelete = true;
    } catch (IOException refused) {
      if (mayDelete) {
        log.problem(
            "%s refuses deletions, so it grows until 'conclavectl archive prune' can delete there: %s"
                .formatted(settings.target, reason(refused)));
      }
      mayDelete = false;
      // A pruning takes three listings, whose cost grows with such a target.
      pause = pause.plus(PAGE_INTERVAL.multipliedBy(3 * target.pages()));
    }
    pruningDue = after(pause);
  }

  private void save(String error) {
    var next =
        new CopyState(
            CopyState.normal(settings.target),
            copied.map(FileName::revision).orElse(state.revision()),
            copied.map(FileName::time).orElse(state.time()),
            error,
            state.oldest(),
            pruner.keep(),
            keys,
            inode);
    state = listed == null ? next : next.checked(listed.inventory);
    try {
      if (!Thread.currentThread().isInterrupted()) {
        state.write(directory);
      }
    } catch (IOException full) {
      // The archiver reports a full disk, and the copy goes on.
    }
  }

  /** The message of a failed file operation may be only a path. */
  static String reason(Throwable failed) {
    return failed instanceof FileSystemException file && file.getReason() == null
        ? failed.toString()
        : Objects.requireNonNullElse(failed.getMessage(), failed.toString());
  }

  private boolean isDue(long due) {
    return nanos.getAsLong() - due >= 0;
  }

  private long after(Duration delay) {
    return nanos.getAsLong() + delay.toNanos();
  }

  @Override
  public void close() throws IOException {
    ObjectStore opened = store;
    store = null;
    listed = null;
    if (opened != null) {
      opened.close();
    }
  }
}
