package io.conclave.testkit.bench.page;

import java.util.List;

/** A row of the table of faults that is measured in several rounds. */
public record FaultHeadline(String row, String label) {
  static final String SECTION = "fault-rounds";

  /** The closed port comes first, because etcd copes with it much worse after the other faults. */
  public static final List<FaultHeadline> ALL =
      List.of(
          new FaultHeadline("closed-port", "peer port closed in one direction"),
          new FaultHeadline(
              "cut-leader-and-follower", "cut link between the leader and a follower"),
          new FaultHeadline("hung-disk-follower", "hung disk at a follower"),
          new FaultHeadline("slow-disk-follower", "syncs of 300 ms at a follower"),
          new FaultHeadline("slow-disk-leader", "syncs of 300 ms at the leader"),
          new FaultHeadline("slow-disk-all", "syncs of 900 ms at all members"));

  /** Returns the name of the figure that counts the failed calls. */
  public String failedCalls() {
    return "`" + row + "`: failed calls";
  }

  /** Returns the name of the figure with the latency of puts at the members that the fault hits. */
  public String latency() {
    return "`" + row + "`: put at the fault, ms";
  }
}
