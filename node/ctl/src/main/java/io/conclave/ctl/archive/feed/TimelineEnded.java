package io.conclave.ctl.archive.feed;

import io.conclave.ctl.archive.format.Origin;

/** The cluster cannot supply the revision that follows the archive's newest one. */
final class TimelineEnded extends Exception {
  private static final long serialVersionUID = 1L;

  final Origin.Cause kind;
  final String reason;

  TimelineEnded(Origin.Cause kind, String reason) {
    super(reason);
    this.kind = kind;
    this.reason = reason;
  }

  static TimelineEnded compacted(long last) {
    return new TimelineEnded(
        Origin.Cause.GAP,
        "the cluster compacted the revisions after " + last + " before they were archived");
  }

  static TimelineEnded replaced(String finding) {
    return new TimelineEnded(
        Origin.Cause.NEW_SOURCE, "the cluster was restored or replaced: " + finding);
  }
}
