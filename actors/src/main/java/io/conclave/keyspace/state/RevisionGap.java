package io.conclave.keyspace.state;

/**
 * The revisions that a forced start has skipped, between two that exist. A client that names one of
 * them may have seen writes that this cluster lacks.
 */
public record RevisionGap(long before, long after) {
  boolean contains(long revision) {
    return revision > before && revision < after;
  }
}
