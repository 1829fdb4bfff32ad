package io.conclave.ctl.archive.replay;

import static io.conclave.ctl.history.TerminalText.count;

import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.base.UnreadableValue;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.AttributeCoverage;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.time.LocalZone;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.etcd.v3.SnapshotReplay;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.Progress;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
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
  private final Instant time;
  private final List<String> notes = new ArrayList<>();
  private final Set<Long> unknownLeases = new HashSet<>();
  private final Set<Bytes> keysWithUnknownTtl = new TreeSet<>();
  private boolean hasRewrittenV2Key;
  private boolean ignoresEnd;

  /**
   * A description of the file.
   *
   * @param revision the revision at which a restored cluster continues
   * @param notes sentences for the operator about what may differ from the source
   */
  public record Summary(int keys, int leases, long revision, List<String> notes) {}

  /**
   * Prepares a restore.
   *
   * @param time excludes later snapshots. In etcd they can have the same revision, but other users
   * @param unknownTtl stands in for each TTL whose length the archive lacks
   */
  public Restoration(
      Archive.Position position, Instant time, Duration unknownTtl, Consumer<String> progress)
      throws IOException {
    Timeline timeline = position.timeline();
    timeline.readInfo(); // An outage must not leave the origin unknown.
    Base base = readableBase(position, time);
    long target = position.revision();
    long complete =
        timeline.origin().isConclave()
            ? AttributeCoverage.completeUntil(timeline, base.revision(), target)
            : 0;
    this.replay = new Replay(timeline, base, target, complete, progress);
    this.time = time;
    this.unknownTtl = unknownTtl;
    position.caveat().ifPresent(caveat -> notes.add(caveat + "."));
  }

  /** Returns the newest readable snapshot from which the changes lead to the position. */
  private Base readableBase(Archive.Position position, Instant latest) throws IOException {
    List<Base> bases = position.timeline().basesFor(position.revision(), latest);
    for (Base base : bases.subList(1, bases.size()).reversed()) {
      try {
        SnapshotRecords.verify(base.fetch());
        return base;
      } catch (IOException failed) {
        if (failed instanceof DamagedArchive damaged && damaged.isOutage()) {
          throw failed; // An outage must not change the result.
        }
        notes.add(
            "Warning: an older snapshot is used, because "
                + base.source().withLocation(failed.getMessage() + "."));
      }
    }
    return bases.getFirst();
  }

  /**
   * Keeps v2 TTLs from running on after the newest revision, so that a later run gives the same
   * file.
   */
  public void ignoreEndOfArchive() {
    ignoresEnd = true;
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
      long lastChange = replay.run(store, (key, entry) -> put(store, leases, key, entry));
      store.runTtlsUntil(moment(lastChange));
      unknownLeases.removeAll(leases.keySet());
      unknownLeases.forEach(id -> leases.put(id, unknownTtl.toSeconds()));
      SnapshotReplay.Result result =
          store.finish(leases, warning -> notes.add("Warning: " + warning));
      KeySpace tree = result.tree();
      try (var export = EtcdExport.of(tree, LogPosition.ORIGIN, result.origin(), scratch)) {
        var written = new Progress("writing the snapshot", export.sizeBytes(), replay.progress());
        export.writeTo(written.counting(out));
      }
      describeAttributes(tree.auth());
      if (!tree.quotas().isEmpty()) {
        notes.add(
            "The file has %s as of revision %d, which etcd ignores."
                .formatted(
                    count(tree.quotas().list().size(), "prefix quota"),
                    Math.max(replay.base().revision(), replay.attributesUntil())));
      }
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
    boolean hasTtl = !replay.isExact() && entry.change().hasTtl() && key.lease() == 0;
    store.put(key, hasTtl ? Optional.of(unknownTtl) : Optional.empty());
    if (hasTtl) {
      keysWithUnknownTtl.add(key.key());
    } else {
      keysWithUnknownTtl.remove(key.key());
    }
    hasRewrittenV2Key |= entry.change().api().equals("v2") && key.version() > 1;
    if (entry.leaseSeconds() > 0) {
      leases.put(key.lease(), entry.leaseSeconds());
    } else if (key.lease() != 0) {
      unknownLeases.add(key.lease());
    }
  }

  /** Returns the time that the file stands for. A revision stands for the time when it was made. */
  private long moment(long lastChange) {
    Instant end = replay.timeline().end();
    if (!time.isAfter(end)) {
      return time.toEpochMilli();
    }
    return !ignoresEnd && replay.target() == replay.timeline().last()
        ? end.toEpochMilli()
        : lastChange;
  }

  private void describeAttributes(AuthState auth) {
    notes.add(
        "Authentication will be %s. The file has %s and %s."
            .formatted(
                auth.isEnabled() ? "on" : "off",
                count(auth.users().size(), "user"),
                count(auth.v3RoleNames().size(), "role")));
    String snapshot =
        "only as new as the snapshot of %s (revision %d)"
            .formatted(LocalZone.format(replay.base().time()), replay.base().revision());
    String users = "Users, roles and the authentication switch are ";
    if (replay.isExact()) {
      notes.add("Users, roles, v2 directories and v2 TTLs are those of that moment.");
    } else if (replay.timeline().origin().isConclave()) {
      notes.add(
          "Warning: the archive lacks changes other than those of keys after revision %d, because a member or the archiver ran release 1.1.0 or older, or the archiver was too far behind."
              .formatted(replay.attributesUntil()));
      notes.add(
          users
              + (replay.attributesUntil() > replay.base().revision()
                  ? "those of that revision"
                  : snapshot)
              + ".");
      notes.add(
          "The v2 directories are "
              + snapshot
              + ". One that got a TTL later is permanent, and one whose TTL was removed or extended"
              + " later expires with its keys.");
    } else {
      notes.add(users + snapshot + ", because etcd does not report their changes.");
      notes.add("The archive does not hold etcd's v2 store.");
    }
    if (hasRewrittenV2Key) {
      notes.add("A v2 key that was set again after the snapshot has its first createdIndex.");
    }
    notes.add(
        "Leases start again with their whole TTL. Those without keys are from the snapshot of revision %d."
            .formatted(replay.base().revision()));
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
    long expiring = result.tree().storedNodes().count(StoredNode::expires);
    if (expiring > 0) {
      notes.add(
          "The file has %s, which only Conclave restores. In etcd, such keys are permanent."
              .formatted(count(expiring, "v2 TTL")));
    }
  }
}
