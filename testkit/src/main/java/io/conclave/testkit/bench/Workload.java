package io.conclave.testkit.bench;

import java.util.Locale;

/** The kinds of load that the benchmark can generate. */
enum Workload {
  /** Reads of random keys that exist. */
  GET,
  /** Reads like {@link #GET}, while a client at another address guesses passwords. */
  GET_BESIDE_GUESSING,
  /** Reads of random keys with {@code quorum=true}. */
  QUORUM_GET,
  /** Writes to random keys that exist. */
  PUT,
  /** Writes like {@link #PUT}, while all keys are deleted at once in the middle of each round. */
  PUT_BESIDE_DELETE,
  /** Reads with a share of writes. */
  MIXED,
  /** Streaming watches on a directory, and a writer of keys below it. */
  WATCH,
  /** Long polls for one key, renewed after each event, and a writer of that key. */
  WATCH_POLL,
  /** Streaming watches on one key each, and a writer that cycles through the keys. */
  WATCH_KEYS,
  /** Like {@link #WATCH_KEYS}, with long polls. */
  WATCH_POLL_KEYS,
  /** Serializable reads of single keys over gRPC. */
  V3_RANGE("/etcdserverpb.KV/Range"),
  /** Linearizable reads of single keys over gRPC. */
  V3_LINEAR_RANGE("/etcdserverpb.KV/Range"),
  /** Writes over gRPC. */
  V3_PUT(V3Messages.PUT),
  /** Transactions of one compare, which holds, and one put. */
  V3_TXN("/etcdserverpb.KV/Txn"),
  /** Renewals of leases, on a stream that stays open. */
  V3_KEEP_ALIVE("/etcdserverpb.Lease/LeaseKeepAlive"),
  /** Watches of one key over gRPC, and a writer of it. */
  V3_WATCH(V3Messages.WATCH),
  /** gRPC watches on one key each, and a writer that cycles through the keys. */
  V3_WATCH_KEYS(V3Messages.WATCH);

  private final String grpcPath;

  Workload() {
    this("");
  }

  Workload(String grpcPath) {
    this.grpcPath = grpcPath;
  }

  /** Returns the gRPC method that the workload calls; empty for v2 workloads. */
  String grpcPath() {
    return grpcPath;
  }

  boolean isV3() {
    return !grpcPath.isEmpty();
  }

  /** Returns the name used in options and reports. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  boolean isWatch() {
    return this == WATCH || this == V3_WATCH || polls() || hasKeyEach();
  }

  boolean polls() {
    return this == WATCH_POLL || this == WATCH_POLL_KEYS;
  }

  /** Whether each write concerns one watcher. */
  boolean hasKeyEach() {
    return this == WATCH_KEYS || this == WATCH_POLL_KEYS || this == V3_WATCH_KEYS;
  }

  /**
   * Finds a workload by its label.
   *
   * @throws IllegalArgumentException when there is none
   */
  static Workload of(String label) {
    for (Workload workload : values()) {
      if (workload.label().equals(label)) {
        return workload;
      }
    }
    throw new IllegalArgumentException(
        label.equals(KubernetesBench.NAME)
            ? "this workload starts its own servers; see 'conclave-bench kubernetes --help'"
            : "unknown workload: " + label);
  }
}
