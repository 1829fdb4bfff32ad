package io.conclave.watch.range;

import io.conclave.keyspace.history.ChangeHistory;
import java.util.regex.Pattern;

/**
 * The revision at which etcd's Go client would create one watch again if its stream ended. It
 * decides whether that client would then get exactly what it gets by staying.
 *
 * <p>The client resumes after its last event, or at its last progress notification, or else at its
 * start revision. Without any of these, it resumes at the revision of the watch's creation, whose
 * change precedes the watch.
 *
 * @see "docs/adr/0022-handing-calls-back.md"
 */
public final class ResumePoint {
  /**
   * A watch has just had an event if the member's newest entry is at most this much cluster time
   * later. An older point may be compacted by the other members without this one knowing it.
   */
  static final long RECENT_MILLIS = 5_000;

  private long revision;
  private Source source;

  /** The cluster time until which the last event is recent. */
  private long recentUntil = Long.MIN_VALUE;

  /** The response or request from which the client has taken its revision. */
  private enum Source {
    CREATION,
    START_OR_EVENT,
    NOTIFICATION
  }

  /**
   * The properties of a stream's client that matter for resuming.
   *
   * @param requiresLeader whether it prefers an error to silence, as Kubernetes does
   * @param resumesAfterNotification whether it resumes after a notification's revision. Go's client
   *     does so from 3.4.24 and 3.5.8 on, and earlier ones resume at that revision
   */
  public record Client(boolean requiresLeader, boolean resumesAfterNotification) {
    /** Matches gRPC for Go from 1.58 on, which etcd's client requires from 3.5.10 on. */
    private static final Pattern LATER_GRPC =
        Pattern.compile("grpc-go/1\\.(5[89]|[6-9]\\d|\\d{3})\\.");

    /**
     * Describes a client by its headers. The API version has no patch number, so a client 3.5
     * counts as corrected only if its gRPC is as recent, and silence would be worse for it.
     */
    public static Client of(String apiVersion, CharSequence userAgent, boolean requiresLeader) {
      return new Client(
          requiresLeader,
          switch (apiVersion) {
            case "3.4" -> false;
            case "3.5" -> requiresLeader && LATER_GRPC.matcher(userAgent).find();
            default -> true;
          });
    }
  }

  /**
   * Creates the point of a new watch.
   *
   * @param start the start revision in the request, or 0
   */
  ResumePoint(long start, long newest) {
    this.revision = start > 0 ? start : newest;
    this.source = start > 0 ? Source.START_OR_EVENT : Source.CREATION;
  }

  long revision() {
    return revision;
  }

  void sentEvents(long lastRevision, long clusterTime) {
    revision = lastRevision + 1;
    source = Source.START_OR_EVENT;
    recentUntil = clusterTime + RECENT_MILLIS;
  }

  void sentNotification(long notified) {
    revision = notified;
    source = Source.NOTIFICATION;
  }

  /** Whether the watch has asked for notifications, and one would advance this point. */
  boolean needsNotification(WatchSpec spec, long newest) {
    return spec.progressNotify() && (revision < newest || source == Source.CREATION);
  }

  /**
   * Whether a watch that is up to date resumes exactly, after the notification that it {@linkplain
   * #needsNotification needs}.
   */
  boolean isExact(WatchSpec spec, Client client, RangeWatches all) {
    ChangeHistory changes = all.changes();
    if (needsNotification(spec, all.newest())) {
      return client.resumesAfterNotification() || !mayMatch(all.newest(), spec, changes);
    }
    boolean isRecent = client.requiresLeader() || all.clusterTime() <= recentUntil;
    boolean outlastsCompaction =
        revision >= all.newest() || (isRecent && revision >= changes.first());
    boolean readsRevisionAgain =
        source == Source.CREATION
            || (source == Source.NOTIFICATION && !client.resumesAfterNotification());
    return revision > 0
        && outlastsCompaction
        && !(readsRevisionAgain && mayMatch(revision, spec, changes));
  }

  /** A revision whose changes have left the heap is assumed to have one that matches. */
  private static boolean mayMatch(long revision, WatchSpec spec, ChangeHistory changes) {
    return !changes.isRecent(revision)
        || changes
            .retainedFrom(revision)
            .filter(found -> found.revision() == revision && spec.select(found).hasNext())
            .isPresent();
  }
}
