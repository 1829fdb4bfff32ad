package io.conclave.testkit.bench;

/**
 * One measurement of the plan: the workload, the number of connections (for watches: of watchers),
 * and whether connections are kept alive.
 */
record Row(Workload workload, int connections, boolean keepAlive) {

  /** Returns the connections as shown in reports, such as {@code 64 kept} or {@code 16 new}. */
  String connectionsLabel() {
    if (workload.isWatch()) {
      return connections + " watchers";
    }
    return connections + (keepAlive ? " kept" : " new");
  }
}
