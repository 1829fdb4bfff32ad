package io.conclave.testkit.bench;

import java.util.List;

/** The servers that the performance page compares. */
enum Side {
  CONCLAVE("Conclave"),
  PREVIOUS("the previous release"),
  ETCD("etcd");

  static final List<Side> ALL = List.of(values());

  final String label;

  Side(String label) {
    this.label = label;
  }
}
