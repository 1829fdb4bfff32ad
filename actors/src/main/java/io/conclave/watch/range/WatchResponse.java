package io.conclave.watch.range;

import io.conclave.keyspace.command.KeyChange;
import java.util.List;

/** A response that a {@link WatchStream} sends to its client. */
public sealed interface WatchResponse {
  /** The watch id of a response that applies to the whole stream and not to one watch. */
  long ALL = -1;

  /**
   * Confirms that a watch was created.
   *
   * @param revision the store's newest revision; the watch may start earlier or later
   */
  record Created(long id, long revision) implements WatchResponse {}

  /** Reports that a watch was not created. */
  record Refused(long id, long revision, String reason) implements WatchResponse {}

  /**
   * The matching changes of one or more revisions, or a fragment of them.
   *
   * @param revision the revision up to which the client is up to date once it has all fragments
   * @param previous whether the client requested the previous values
   * @param more whether another fragment follows
   */
  record Changes(long id, long revision, List<KeyChange> changes, boolean previous, boolean more)
      implements WatchResponse {}

  /** Reports that the client has been sent all matching changes up to {@code revision}. */
  record Progress(long id, long revision) implements WatchResponse {}

  /**
   * Reports that a watch has ended.
   *
   * @param compacted if the history no longer had the watch's revision, the oldest revision at
   *     which a new watch can start; otherwise 0
   * @param reason why the server canceled the watch; empty after a cancel request or a compaction
   */
  record Canceled(long id, long revision, long compacted, String reason) implements WatchResponse {}
}
