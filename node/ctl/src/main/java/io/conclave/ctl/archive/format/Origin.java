package io.conclave.ctl.archive.format;

/**
 * The cluster that a timeline comes from, and why the timeline began.
 *
 * @param reason the cause in words, such as {@code the cluster has another id}
 */
public record Origin(boolean isConclave, long clusterId, Cause cause, String reason) {
  /** How a timeline relates to the one before it. The files store these names. */
  public enum Cause {
    FIRST,
    /** The revisions between the two timelines are unknown. */
    GAP,
    /** The cluster was restored or replaced, so revisions may repeat with other changes. */
    NEW_SOURCE
  }
}
