package io.conclave.cluster;

/** The reason why no complete and current status of a running member is known. */
public enum StatusGap {
  /** The member that was asked runs with {@code conclave.cluster = off}. */
  CLUSTER_OFF,
  /** The two members are not, or not yet, in the same Pekko Cluster. */
  NOT_RECEIVED
}
