package io.conclave.testkit.bench;

/** The servers that the performance page compares. */
enum Side {
  CONCLAVE("Conclave"),
  PREVIOUS("the previous release"),
  ETCD("etcd");

  final String label;

  Side(String label) {
    this.label = label;
  }
}
