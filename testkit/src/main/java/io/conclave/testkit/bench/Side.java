package io.conclave.testkit.bench;

import java.util.List;

/** The servers that the performance page compares. */
enum Side {
  CONCLAVE,
  PREVIOUS,
  ETCD;

  static final List<Side> ALL = List.of(values());
}
