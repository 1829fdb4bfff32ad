package io.conclave.ctl.archive.feed;

import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Completes the changes of a feed, and commits them every second at the end of a revision. */
final class Recorder {
  private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
  private static final int LEASES_MAX = 10_000;
  private static final int HELD_CHANGES_MAX = 10_000;
  private static final long HELD_BYTES_MAX = 16 << 20;

  private final Client client;
  private final ArchiveWriter writer;
  private final Origin origin;
  private final LinkedHashMap<Long, Long> leaseSeconds = new LinkedHashMap<>();

  /** The entries since one that lacks its previous state. One search serves them all. */
  private final List<Entry> held = new ArrayList<>();

  private final Timer commitTimer = new Timer();
  private final Timer probeTimer = new Timer();
  private long heldBytes;
  private long cursor;

  /** The revision of the last change. If it is above the cursor, it may have more changes. */
  private long begun;

  /** Stays set if a write fails, so that nothing incomplete is committed afterwards. */
  private boolean isWriting;

  private Instant completeUntil;
  private Source.@Nullable Probe unreached;

  /** Waits for the next probe, so that the rest of a received response is still archived. */
  private @Nullable CallFailure leaseFailure;

  Recorder(Client client, ArchiveWriter writer, Origin origin) {
    this.client = client;
    this.writer = writer;
    this.origin = origin;
    this.cursor = writer.last();
    this.completeUntil = writer.end();
  }

  /** Returns the revision up to which all changes have been received. */
  long cursor() {
    return cursor;
  }

  /** Whether the cluster is known to have revisions that have not arrived. */
  boolean isBehind() {
    return unreached != null;
  }

  /** Returns the current time in milliseconds, but none before that of an earlier change. */
  long arrivalTime() {
    return Math.max(System.currentTimeMillis(), writer.newestTime());
  }

  /** Checks that the cluster behind a new connection has the history that has been archived. */
  void checkSource() throws IOException, CallFailure, TimelineEnded {
    commit();
    Continuity.check(Source.probe(client), origin, cursor);
    Continuity.compare(client, writer.timeline());
  }

  /** Asks for the cluster's revision if that is due. Only this proves the archive to be current. */
  Optional<Source.Probe> probeIfDue() throws CallFailure, TimelineEnded {
    if (leaseFailure != null) {
      throw leaseFailure;
    }
    if (!probeTimer.restartIfDue(PROBE_INTERVAL)) {
      return Optional.empty();
    }
    Source.Probe probe = Source.probe(client);
    Continuity.check(probe, origin, cursor);
    return Optional.of(probe);
  }

  /** Counts the archive as complete until the probe's time once its revision has arrived. */
  void expect(Source.Probe probe) {
    unreached = unreached == null ? probe : unreached;
  }

  void add(Change change) throws IOException {
    if (change.revision() > begun && begun > cursor) {
      completeUpTo(begun);
    }
    var entry = new Entry(change, leaseSeconds(change));
    begun = change.revision();
    held.add(entry);
    heldBytes += change.key().length() + change.valueSize() + change.prevValueSize();
    if (!PreviousStates.isMissingIn(held.getFirst().change())
        || held.size() >= HELD_CHANGES_MAX
        || heldBytes >= HELD_BYTES_MAX) {
      writeHeld();
    }
  }

  /** Notes that all changes up to a revision have been added. */
  void completeUpTo(long revision) throws IOException {
    cursor = Math.max(cursor, revision);
    if (unreached != null && unreached.revision() <= cursor) {
      completeUntil = unreached.time();
      unreached = null;
    }
    if (begun <= cursor && commitTimer.restartIfDue(COMMIT_INTERVAL)) {
      commit();
    }
  }

  /** Makes the received changes durable, unless they end within a revision. */
  void commit() throws IOException {
    if (begun <= cursor && !isWriting) {
      writeHeld();
      isWriting = true;
      writer.commit(cursor, completeUntil);
      isWriting = false;
    }
  }

  private void writeHeld() throws IOException {
    isWriting = true;
    if (!held.isEmpty() && PreviousStates.isMissingIn(held.getFirst().change())) {
      PreviousStates.addCompleted(held, writer);
    } else {
      for (Entry entry : held) {
        writer.add(entry);
      }
    }
    held.clear();
    heldBytes = 0;
    isWriting = false;
  }

  /**
   * Leases have no events. The granted TTL is 0 only if the lease is gone, not if it is overdue.
   */
  private long leaseSeconds(Change change) {
    long lease = change.kvOrEmpty().lease();
    if (change.prevKvOrEmpty().lease() != lease) {
      leaseSeconds.remove(change.prevKvOrEmpty().lease()); // A client may grant the id again.
    }
    if (lease == 0) {
      return 0;
    }
    Long seconds = leaseSeconds.get(lease);
    if (seconds == null) {
      if (leaseFailure != null) {
        return 0;
      }
      try {
        seconds =
            client
                .call(LeaseService.LEASE_TIME_TO_LIVE, new LeaseTimeToLiveRequest().id(lease))
                .grantedTtl();
      } catch (CallFailure failure) {
        leaseFailure = failure;
        return 0;
      }
    }
    leaseSeconds.putLast(lease, seconds);
    if (leaseSeconds.size() > LEASES_MAX) {
      leaseSeconds.pollFirstEntry();
    }
    return seconds;
  }
}
