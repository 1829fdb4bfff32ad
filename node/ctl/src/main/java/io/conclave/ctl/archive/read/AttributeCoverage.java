package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Query;
import io.conclave.net.grpc.Change;
import java.io.IOException;

/**
 * Finds how far a timeline has every change of users, roles, v2 directories and v2 TTLs. Each entry
 * says from which revision the member has sent all of them, and these runs must join up.
 */
public final class AttributeCoverage {
  private long complete;

  private AttributeCoverage(long base) {
    this.complete = base;
  }

  /** Returns the last revision from {@code base} to {@code target} up to which none is missing. */
  public static long completeUntil(Timeline timeline, long base, long target) throws IOException {
    var search = new AttributeCoverage(base);
    if (timeline.read(query(base + 1, target), search::extend) && search.complete < target) {
      try {
        // The next entry vouches for the revisions without an entry that precede it.
        timeline.read(
            query(target + 1, timeline.last()),
            entry -> search.extend(entry) && search.complete < target);
      } catch (IOException later) {
        // An unreadable file after the target must not prevent the restore.
      }
    }
    return Math.min(search.complete, target);
  }

  private static Query query(long first, long last) {
    return new Query(first, last, key -> true, false, false).withAttributes();
  }

  private boolean extend(Entry entry) {
    Change change = entry.change();
    boolean joins = change.completeFrom() > 0 && change.completeFrom() <= complete + 1;
    complete = joins ? change.revision() : Math.min(complete, change.revision() - 1);
    return joins;
  }
}
