package io.conclave.keyspace.state;

/**
 * The revisions that a {@link Jump} has skipped, between two that exist. A client that names one of
 * them may have seen writes that this cluster lacks.
 */
public record RevisionGap(long before, long after) {
  /** An empty gap marks the place of a restore, which is followed by a jump of the first leader. */
  static RevisionGap emptyAt(long index) {
    return new RevisionGap(index - 1, index);
  }

  boolean isEmpty() {
    return after == before + 1;
  }

  boolean contains(long revision) {
    return revision > before && revision < after;
  }
}
