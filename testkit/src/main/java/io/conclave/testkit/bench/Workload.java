package io.conclave.testkit.bench;

import java.util.Locale;

/** What the clients do. */
enum Workload {
  /** Reads of random keys that exist. */
  GET,
  /** The same reads, while somebody at another address tries one password after another. */
  GET_BESIDE_GUESSING,
  /** The same reads with {@code quorum=true}. */
  QUORUM_GET,
  /** Writes to random keys that exist. */
  PUT,
  /** The same writes, while all keys are deleted at once in the middle of each round. */
  PUT_BESIDE_DELETE,
  /** Reads with a share of writes. */
  MIXED,
  /** Streams on a directory, and a writer below it. */
  WATCH,
  /** Long polls for one key, asked again after each event, and a writer of it. */
  WATCH_POLL,
  /** Streams on a key each, and a writer of one after the other. */
  WATCH_KEYS,
  /** The same with long polls. */
  WATCH_POLL_KEYS,
  /** Serializable reads of single keys over gRPC. */
  V3_RANGE("/etcdserverpb.KV/Range"),
  /** The same reads, linearizable. */
  V3_LINEAR_RANGE("/etcdserverpb.KV/Range"),
  /** Writes over gRPC. */
  V3_PUT(CallBook.PUT),
  /** Transactions of one compare, which holds, and one put. */
  V3_TXN("/etcdserverpb.KV/Txn"),
  /** Renewals of leases, on a stream that stays open. */
  V3_KEEP_ALIVE("/etcdserverpb.Lease/LeaseKeepAlive"),
  /** Watches of one key over gRPC, and a writer of it. */
  V3_WATCH(CallBook.WATCH),
  /** Watches of a key each, and a writer of one after the other. */
  V3_WATCH_KEYS(CallBook.WATCH);

  private final String grpcPath;

  Workload() {
    this("");
  }

  Workload(String grpcPath) {
    this.grpcPath = grpcPath;
  }

  /** The method that it calls; empty for requests of v2. */
  String grpcPath() {
    return grpcPath;
  }

  boolean isV3() {
    return !grpcPath.isEmpty();
  }

  /** How options and reports name it. */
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
    throw new IllegalArgumentException("unknown workload: " + label);
  }
}
