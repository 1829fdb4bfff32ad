package io.conclave.testkit.bench.page;

import java.util.List;

/** A row of the table of faults that is measured in several rounds, and that the README shows. */
public record FaultHeadline(String row, String label) {
  static final String SECTION = "fault-rounds";

  /** The closed port comes first, because etcd copes with it much worse after the other faults. */
  public static final List<FaultHeadline> ALL =
      List.of(
          new FaultHeadline("closed-port", "A peer port is closed in one direction"),
          new FaultHeadline(
              "cut-leader-and-follower", "The link between the leader and a follower is cut"),
          new FaultHeadline("hung-disk-follower", "A follower's disk hangs"),
          new FaultHeadline("slow-disk-follower", "A follower's disk takes 300 ms for each sync"),
          new FaultHeadline("slow-disk-leader", "The leader's disk takes 300 ms for each sync"),
          new FaultHeadline("slow-disk-all", "All disks take 900 ms for each sync"));

  /** Returns the name of the figure that counts the failed calls. */
  public String failedCalls() {
    return "`" + row + "`: failed calls";
  }

  /** Returns the name of the figure with the latency of puts at the members that the fault hits. */
  public String latency() {
    return "`" + row + "`: put at the fault, ms";
  }
}
