package io.conclave.ctl.archive.copy;

import io.conclave.ctl.archive.format.BaseInfo;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.Segment;
import io.conclave.ctl.archive.format.SegmentWriter;
import io.conclave.ctl.archive.prune.StoredArchive;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.etcd.v3.SnapshotRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the files that a target lacks. It checks them first, so damage on the local disk does not
 * spread. One base at a time travels in the background, and the changes do not wait for it.
 */
final class Uploads {
  private static final long BUNDLE_BYTES = 64 << 20;

  /** Larger merged segments are not sent if the target has their changes in smaller files. */
  private static final long REPLACEMENT_BYTES_MAX = 16 << 20;

  private static final int DOUBLINGS_MAX = 6;
  private static final int ATTEMPTS_IN_ORDER = 3;

  /** A file that has failed, and lets the others pass until its next attempt. */
  private record Setback(int count, long dueNanos, String reason) {}

  private record Transfer(FileName base, FutureTask<Boolean> task) {}

  private final Path directory;
  private final Executor background;
  private final LongSupplier nanos;
  private final Map<FileName, Setback> setbacks = new HashMap<>();

  /** The files that may have arrived although their uploads failed. */
  private final Set<FileName> doubtful = new HashSet<>();

  private @Nullable Transfer transfer;

  Uploads(Path directory, Executor background, LongSupplier nanos) {
    this.directory = directory;
    this.background = background;
    this.nanos = nanos;
  }

  boolean isIdle() {
    return transfer == null;
  }

  boolean hasOutcome() {
    return transfer != null && transfer.task.isDone();
  }

  /** Learns what earlier uploads have left in the target, so that no name is written twice. */
  void settle(StoredArchive target) throws IOException {
    if (transfer != null && transfer.task.isDone()) {
      if (transfer.task.state() == Future.State.FAILED) {
        postpone(transfer.base, transfer.task.exceptionNow());
        doubtful.addAll(filesOf(transfer.base));
      } else {
        filesOf(transfer.base).forEach(target.inventory::add);
      }
      transfer = null;
    }
    for (FileName name : doubtful) {
      target.store.list(name.text(), item -> target.add(item.name()));
    }
    doubtful.clear();
  }

  /** A description follows its snapshot, so one without a snapshot always shows a loss. */
  private static List<FileName> filesOf(FileName base) {
    return List.of(base, base.as(FileName.Kind.INFO));
  }

  /** Returns those of the bases and segments that a target lacks. */
  static List<FileName> lacking(List<FileName> wanted, Inventory held) {
    return wanted.stream()
        .filter(name ->
            !held.has(name)
                || (name.kind() == FileName.Kind.DB && !held.has(name.as(FileName.Kind.INFO))))
        .toList();
  }

  /** Returns why one of the lacking files could not be sent, and forgets unwanted files. */
  Optional<String> failure(List<FileName> lacking, List<FileName> wanted) {
    setbacks.keySet().retainAll(new HashSet<>(wanted));
    return lacking.stream()
        .flatMap(name -> Stream.ofNullable(setbacks.get(name)))
        .map(Setback::reason)
        .findFirst();
  }

  /** Starts the next base. Those of timelines that have none yet come first. */
  void startBase(List<FileName> lacking, StoredArchive target) {
    Optional<FileName> next =
        lacking.stream()
            .filter(name -> name.kind() == FileName.Kind.DB && isDue(name))
            .min(
                Comparator.comparingInt(this::failures)
                    .thenComparing(base -> !target.inventory.of(base.timeline()).bases.isEmpty()));
    if (transfer == null && next.isPresent()) {
      FileName base = next.get();
      List<FileName> absent =
          filesOf(base).stream().filter(name -> !target.inventory.has(name)).toList();
      transfer = new Transfer(base, new FutureTask<>(() -> sendBase(base, absent, target.store)));
      background.execute(transfer.task);
    }
  }

  private boolean sendBase(FileName base, List<FileName> absent, ObjectStore store)
      throws IOException {
    try {
      SnapshotRecords.verify(path(base));
      BaseInfo.read(path(base.as(FileName.Kind.INFO)));
    } catch (IOException failed) {
      throw new DamagedArchive(base.text() + " is unusable: " + Copier.reason(failed));
    }
    for (FileName name : absent) {
      store.put(name.text(), path(name));
    }
    return true;
  }

  /** Sends segments of one timeline in as few requests as possible. */
  void sendChanges(List<FileName> segments, StoredArchive target) throws IOException {
    List<FileName> run = new ArrayList<>();
    long bytes = 0;
    for (FileName name : segments) {
      if (!run.isEmpty() && (bytes >= BUNDLE_BYTES || !mayJoin(run.getLast(), name))) {
        sendOrPass(run, target);
        run.clear();
        bytes = 0;
      }
      if (isIntact(name)) {
        run.add(name);
        bytes += Files.size(path(name));
      }
    }
    sendOrPass(run, target);
  }

  private static boolean mayJoin(FileName before, FileName next) {
    return before.kind() == FileName.Kind.CHANGES
        && next.kind() == FileName.Kind.CHANGES
        && next.revision() == before.last() + 1;
  }

  /** Sends one merged segment after a base, so that readers need not fetch its many parts. */
  void sendReplacement(List<FileName> merged, FileName base, StoredArchive target)
      throws IOException {
    for (FileName name : merged) {
      if (name.revision() > base.revision()
          && !target.inventory.of(name.timeline()).isReplaced(name.as(FileName.Kind.CHANGES), base)
          && Files.size(path(name)) <= REPLACEMENT_BYTES_MAX
          && isIntact(name)) {
        if (!doubtful.contains(name)) {
          sendOrPass(List.of(name), target);
        }
        return;
      }
    }
  }

  /** A failure ends the round, which leaves no hole. Only a lasting one lets later files pass. */
  private void sendOrPass(List<FileName> run, StoredArchive target) throws IOException {
    try {
      send(run, target);
    } catch (IOException failed) {
      int count = failures(run.getFirst()) + 1;
      setbacks.put(run.getFirst(), new Setback(count, nanos.getAsLong(), Copier.reason(failed)));
      if (count < ATTEMPTS_IN_ORDER) {
        throw failed;
      }
    }
  }

  private void send(List<FileName> run, StoredArchive target) throws IOException {
    if (run.size() > 1) {
      FileName first = run.getFirst();
      FileName all = FileName.segment(first.timeline(), first.revision(), run.getLast().last());
      Path bundle = directory.resolve("bundle.tmp");
      try (var writer = new SegmentWriter(bundle, Instant.EPOCH)) {
        writer.join(run.stream().map(this::path).toList(), all);
        put(all, bundle, target);
        return;
      } catch (IOException failed) {
        // Unless the target has failed, the local disk is full. Single files need no room there.
        if (doubtful.contains(all)) {
          throw failed;
        }
      }
    }
    for (FileName name : run) {
      put(name, path(name), target);
    }
  }

  void put(FileName name, Path content, StoredArchive target) throws IOException {
    doubtful.add(name);
    if (name.kind() == FileName.Kind.MARK) {
      target.putEmpty(name.text()); // The writer may have replaced the local mark by now.
    } else {
      target.store.put(name.text(), content);
      target.add(name.text());
    }
    doubtful.remove(name);
  }

  private boolean isIntact(FileName name) throws IOException {
    if (!isDue(name)) {
      return false;
    }
    try (Segment segment = Segment.open(path(name))) {
      segment.forEachPart(checked -> {});
      return true;
    } catch (DamagedArchive failed) {
      postpone(name, failed);
      return false;
    }
  }

  /** A file that fails its check may be repaired, so it is read again at growing intervals. */
  private void postpone(FileName name, Throwable cause) {
    int doublings = cause instanceof DamagedArchive ? Math.min(failures(name), DOUBLINGS_MAX) : 0;
    long due = nanos.getAsLong() + (Copier.INTERVAL.dividedBy(2).toNanos() << doublings);
    setbacks.put(name, new Setback(failures(name) + 1, due, Copier.reason(cause)));
  }

  private int failures(FileName name) {
    return setbacks.containsKey(name) ? setbacks.get(name).count : 0;
  }

  private boolean isDue(FileName name) {
    return !setbacks.containsKey(name) || nanos.getAsLong() - setbacks.get(name).dueNanos >= 0;
  }

  private Path path(FileName name) {
    return directory.resolve(name.text());
  }
}
