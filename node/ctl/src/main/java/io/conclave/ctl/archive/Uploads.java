package io.conclave.ctl.archive;

import io.conclave.ctl.archive.Inventory.Holdings;
import io.conclave.etcd.v3.SnapshotRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the files of a timeline that the target lacks, each after those that it depends on. It
 * checks them first, so damage on the local disk does not reach the target.
 */
final class Uploads {
  private static final long BUNDLE_BYTES = 64 << 20;

  /** Larger merged segments are not sent if the target has their changes in smaller files. */
  private static final long REPLACEMENT_BYTES_MAX = 16 << 20;

  /** A base that fails its check may be intact, so it is read again: at first in each round. */
  private static final int PROMPT_ATTEMPTS = 3;

  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(10);

  private record FailedChecks(int count, long lastNanos) {}

  private final Path directory;
  private final StoredArchive target;
  private final Executor background;
  private final LongSupplier nanos;
  private final Consumer<String> log;
  private final Set<FileName> damaged = ConcurrentHashMap.newKeySet();
  private final Map<FileName, FailedChecks> failedBases = new ConcurrentHashMap<>();
  private @Nullable FutureTask<List<FileName>> laterBase;

  Uploads(
      Path directory,
      StoredArchive target,
      Executor background,
      LongSupplier nanos,
      Consumer<String> log) {
    this.directory = directory;
    this.target = target;
    this.background = background;
    this.nanos = nanos;
    this.log = log;
  }

  /** Returns the files of one kind that the target neither has nor has pruned. */
  private List<FileName> lacking(List<FileName> names, Holdings held) {
    return names.stream().filter(name -> !held.has(name) && isWanted(name, held)).toList();
  }

  private boolean isWanted(FileName name, Holdings held) {
    return !damaged.contains(name)
        && !isPostponed(name)
        && (held.bases.isEmpty() || !Cut.precedes(name, held.bases.first()));
  }

  private boolean isPostponed(FileName base) {
    FailedChecks failed = failedBases.get(base);
    return failed != null
        && failed.count() >= PROMPT_ATTEMPTS
        && nanos.getAsLong() - failed.lastNanos() < RETRY_INTERVAL.toNanos();
  }

  /** Returns false if the timeline has no intact base. */
  boolean sendFirstBase(Listing files, Holdings held) throws IOException {
    for (FileName base : lacking(files.all(FileName.Kind.DB), held)) {
      if (held.bases.isEmpty()) {
        sendBase(base).forEach(held::add);
        if (held.bases.isEmpty() && !isPostponed(base)) {
          // Once the target has a later base, this one would count as pruned.
          throw new IOException("the snapshot " + path(base) + " is unreadable or damaged");
        }
      }
    }
    return !held.bases.isEmpty();
  }

  /** Starts to send the further bases. The changes do not wait for them. */
  void startLaterBases(Listing files, Holdings held) {
    List<FileName> bases = lacking(files.all(FileName.Kind.DB), held);
    if (laterBase == null && !bases.isEmpty()) {
      laterBase =
          new FutureTask<>(
              () -> {
                List<FileName> sent = new ArrayList<>();
                for (FileName base : bases) {
                  sent.addAll(sendBase(base));
                }
                return sent;
              });
      background.execute(laterBase);
    }
  }

  /** Notes the outcome of {@link #startLaterBases}, and returns false if there is none yet. */
  boolean finishLaterBases(Inventory inventory) throws IOException {
    FutureTask<List<FileName>> task = laterBase;
    if (task != null && task.isDone()) {
      laterBase = null;
      if (task.state() == Future.State.FAILED) {
        throw task.exceptionNow() instanceof IOException failed
            ? failed
            : new IOException(task.exceptionNow());
      }
      task.resultNow().forEach(name -> inventory.add(name.text()));
    }
    return laterBase == null;
  }

  private List<FileName> sendBase(FileName base) throws IOException {
    FileName info = base.as(FileName.Kind.INFO);
    try {
      SnapshotRecords.verify(path(base));
      BaseInfo.read(path(info));
    } catch (IOException failed) {
      FailedChecks before = failedBases.get(base);
      failedBases.put(
          base, new FailedChecks(before == null ? 1 : before.count() + 1, nanos.getAsLong()));
      if (before == null) {
        log.accept(
            "the copy omits " + base.text() + " while it is unusable: " + failed.getMessage());
      }
      return List.of();
    }
    failedBases.remove(base);
    target.putBase(base, directory);
    return List.of(info, base);
  }

  /** Sends the new changes in as few requests as possible, and returns whether there were any. */
  boolean sendChanges(Listing files, Holdings held) throws IOException {
    List<FileName> segments = lacking(files.segments(), held);
    List<FileName> run = new ArrayList<>();
    long bytes = 0;
    for (FileName name : segments) {
      if (!run.isEmpty() && (bytes >= BUNDLE_BYTES || !mayJoin(run.getLast(), name))) {
        send(run, held);
        run.clear();
        bytes = 0;
      }
      if (isIntact(name)) {
        run.add(name);
        bytes += Files.size(path(name));
      }
    }
    if (!run.isEmpty()) {
      send(run, held);
    }
    return !segments.isEmpty();
  }

  private static boolean mayJoin(FileName before, FileName next) {
    return before.kind() == FileName.Kind.CHANGES
        && next.kind() == FileName.Kind.CHANGES
        && next.revision() == before.last() + 1;
  }

  /** Sends one merged segment, so that readers need not fetch the many files that it replaces. */
  void sendReplacement(Listing files, Holdings held) throws IOException {
    for (FileName name : files.all(FileName.Kind.MERGED)) {
      if (!held.hasMerged(name)
          && isWanted(name, held)
          && Files.size(path(name)) <= REPLACEMENT_BYTES_MAX
          && isIntact(name)) {
        send(List.of(name), held);
        return;
      }
    }
  }

  private void send(List<FileName> run, Holdings held) throws IOException {
    if (run.size() == 1) {
      target.store().put(run.getFirst().text(), path(run.getFirst()));
      held.add(run.getFirst());
      return;
    }
    FileName all = FileName.segment(held.id, run.getFirst().revision(), run.getLast().last());
    Path bundle = directory.resolve("bundle.tmp");
    try (var writer = new SegmentWriter(bundle, Instant.EPOCH)) {
      try {
        writer.join(run.stream().map(this::path).toList(), all);
      } catch (IOException full) {
        for (FileName name : run) {
          send(List.of(name), held); // Single files need no room on the local disk.
        }
        return;
      }
      target.store().put(all.text(), bundle);
      held.add(all);
    }
  }

  private boolean isIntact(FileName name) throws IOException {
    try (Segment segment = Segment.open(path(name))) {
      segment.forEachPart(checked -> {});
      return true;
    } catch (DamagedArchive failed) {
      skip(name, failed);
      return false;
    }
  }

  private void skip(FileName name, IOException failure) {
    damaged.add(name);
    log.accept("the copy omits " + name.text() + ", which is unusable: " + failure.getMessage());
  }

  private Path path(FileName name) {
    return directory.resolve(name.text());
  }
}
