package io.conclave.ctl.archive.replay;

import static io.conclave.ctl.history.TerminalText.count;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.base.UnreadableValue;
import io.conclave.ctl.archive.Archive;
import io.conclave.ctl.archive.Base;
import io.conclave.ctl.archive.Entry;
import io.conclave.ctl.archive.Timeline;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.TerminalText;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.SnapshotReplay;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.Progress;
import io.conclave.raft.core.LogPosition;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Writes the store at one position of an archive as a snapshot file. An instance is used once. */
public final class Restoration {
  private static final int KEYS_SHOWN = 10;

  private final Replay replay;
  private final Duration unknownTtl;
  private final List<String> notes = new ArrayList<>();
  private final Set<Long> unknownLeases = new HashSet<>();
  private final Set<Bytes> keysWithUnknownTtl = new TreeSet<>();

  /**
   * A description of the file.
   *
   * @param revision the revision at which a restored cluster continues
   * @param notes sentences for the operator about what may differ from the source
   */
  public record Summary(int keys, int leases, long revision, List<String> notes) {}

  /**
   * Prepares a restore without reading a file.
   *
   * @param time excludes later snapshots. In etcd they can have the same revision, but other users
   * @param unknownTtl stands in for each TTL whose length the archive lacks
   */
  public Restoration(
      Archive.Position position, Instant time, Duration unknownTtl, Consumer<String> progress) {
    Timeline timeline = position.timeline();
    Base base =
        timeline.bases().reversed().stream()
            .filter(each -> each.revision() <= position.revision() && !each.time().isAfter(time))
            .findFirst()
            .orElse(timeline.bases().getFirst());
    this.replay = new Replay(timeline, base, position.revision(), progress);
    this.unknownTtl = unknownTtl;
    position.caveat().ifPresent(caveat -> notes.add(caveat + "."));
  }

  /**
   * Replays the changes and writes the file.
   *
   * @param revision the revision of the file; at least that of the position
   * @param scratch an existing directory for unlinked temporary files
   */
  public Summary writeTo(OutputStream out, long revision, Path scratch) throws IOException {
    try (var store =
        SnapshotReplay.forExport(replay.base().fetch(), revision, scratch, replay.progress())) {
      Map<Long, Long> leases = store.leases();
      replay.run(store, (key, entry) -> put(store, leases, key, entry));
      unknownLeases.removeAll(leases.keySet());
      unknownLeases.forEach(id -> leases.put(id, unknownTtl.toSeconds()));
      SnapshotReplay.Result result =
          store.finish(leases, warning -> notes.add("Warning: " + warning));
      KeySpace tree = result.tree();
      try (var export = EtcdExport.of(tree, LogPosition.ORIGIN, result.origin(), scratch)) {
        export.writeTo(
            counting(
                out, new Progress("writing the snapshot", export.sizeBytes(), replay.progress())));
      }
      describeBase();
      describeTtls(result);
      return new Summary(tree.keyCount(), tree.leaseCount(), tree.revision(), List.copyOf(notes));
    } catch (UncheckedIOException unwritten) {
      throw unwritten.getCause();
    } catch (UnreadableValue | MalformedData unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    }
  }

  private void put(SnapshotReplay store, Map<Long, Long> leases, KeyValue key, Entry entry)
      throws IOException {
    boolean hasTtl = entry.change().hasTtl() && key.lease() == 0;
    store.put(key, hasTtl ? Optional.of(unknownTtl) : Optional.empty());
    if (hasTtl) {
      keysWithUnknownTtl.add(key.key());
    } else {
      keysWithUnknownTtl.remove(key.key());
    }
    if (entry.leaseSeconds() > 0) {
      leases.put(key.lease(), entry.leaseSeconds());
    } else if (key.lease() != 0) {
      unknownLeases.add(key.lease());
    }
  }

  private void describeBase() {
    boolean isConclave = replay.timeline().origin().isConclave();
    notes.add(
        "%s are only as new as the snapshot of %s (revision %d)."
            .formatted(
                isConclave
                    ? "Users, roles, leases without keys, and v2 directories with their TTLs"
                    : "Users, roles and leases without keys",
                Moment.format(replay.base().time(), ZoneId.systemDefault()),
                replay.base().revision()));
    if (!isConclave) {
      notes.add("The archive does not hold etcd's v2 store.");
    } else if (replay.target() > replay.base().revision()) {
      notes.add(
          "A v2 directory that got a TTL after that snapshot is permanent, and so are its keys.");
    }
  }

  private void describeTtls(SnapshotReplay.Result result) {
    String instead = "so %d seconds are used (--unknown-ttl)".formatted(unknownTtl.toSeconds());
    if (!unknownLeases.isEmpty()) {
      notes.add(
          "The archive lacks the TTL of %s, %s."
              .formatted(count(unknownLeases.size(), "lease"), instead));
    }
    keysWithUnknownTtl.removeIf(key -> !result.has(key));
    if (!keysWithUnknownTtl.isEmpty()) {
      notes.add(
          "The archive lacks the length of the v2 TTL of %s, %s: %s%s"
              .formatted(
                  count(keysWithUnknownTtl.size(), "key"),
                  instead,
                  keysWithUnknownTtl.stream()
                      .limit(KEYS_SHOWN)
                      .map(TerminalText::shellWord)
                      .collect(Collectors.joining(" ")),
                  keysWithUnknownTtl.size() > KEYS_SHOWN ? " ..." : ""));
    }
    if (result.droppedTtls() > 0) {
      notes.add(
          "The file omits %s of v2 directories with keys that are newer than the snapshot. These directories are permanent until you run 'updatedir --ttl'."
              .formatted(count(result.droppedTtls(), "TTL")));
    }
    long expiring = 0;
    for (Iterator<StoredNode> nodes = result.tree().storedNodes(); nodes.hasNext(); ) {
      expiring += nodes.next().expires() ? 1 : 0;
    }
    if (expiring > 0) {
      notes.add(
          "The file has %s, which only Conclave restores. In etcd, such keys are permanent."
              .formatted(count(expiring, "v2 TTL")));
    }
  }

  private static OutputStream counting(OutputStream target, Progress progress) {
    return new FilterOutputStream(target) {
      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        out.write(bytes, from, length);
        progress.add(length);
      }
    };
  }
}
