package io.conclave.diagnosis;

import io.conclave.member.peer.Fitness.Link;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Counts the voters on which a cluster can rely. The verdict, the alerts, and the checks before a
 * restart or a removal all use this count.
 */
public final class Margin {
  private Margin() {}

  /** Returns how many more voters may fail, whichever they are. It may be negative. */
  public static int mayFail(List<MemberReport> members) {
    return reliable(members).size()
        - Diagnosis.quorum(members.stream().filter(MemberReport::votes).toList());
  }

  /**
   * Returns voters that store the leader's entries and all reach each other, so that they can elect
   * the next leader. Of the two ends of an unreliable link, it leaves out the first name.
   * Kubernetes restarts that pod last, so the chart does not take its restart for a repair.
   */
  public static List<MemberReport> reliable(List<MemberReport> members) {
    List<MemberReport> left = new ArrayList<>(members);
    left.removeIf(
        one -> !one.votes() || MemberFault.of(one).filter(MemberFault::costsVote).isPresent());
    ToLongFunction<MemberReport> faults =
        one ->
            left.stream()
                .filter(
                    other -> NetworkFindings.linksBetween(one, other).anyMatch(Link::isUnreliable))
                .count();
    while (left.stream().anyMatch(one -> faults.applyAsLong(one) > 0)) {
      left.remove(
          Collections.max(
              left,
              Comparator.comparingLong(faults)
                  .thenComparing(MemberReport::title, Comparator.reverseOrder())));
    }
    return left;
  }

  /** Returns the running voters that are not {@link #reliable}. */
  public static List<MemberReport> impaired(List<MemberReport> members) {
    List<MemberReport> reliable = reliable(members);
    return members.stream()
        .filter(one -> one.votes() && one.runs() && !reliable.contains(one))
        .toList();
  }
}
