package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus;
import io.conclave.raft.core.DiskState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Compares the voters' healthy disks with the quorum. A write waits only for the fastest quorum, so
 * clients do not notice that slow disks have used up the cluster's margin.
 */
public final class SpareDisks {
  private final List<MemberReport> voters;

  public SpareDisks(List<MemberReport> members) {
    this.voters = members.stream().filter(MemberReport::votes).toList();
  }

  /**
   * Returns the number of running voters without a known fault of the disk, minus the quorum. It is
   * negative if they form no quorum.
   */
  public long count() {
    return voters.stream().filter(voter -> fault(voter).isEmpty()).count()
        - Diagnosis.quorum(voters);
  }

  /** Returns what slow or hung disks mean for the cluster; empty if no voter has one. */
  Optional<String> finding() {
    if (voters.stream()
        .flatMap(one -> one.current().stream())
        .noneMatch(MemberStatus::isDiskSlow)) {
      return Optional.empty();
    }
    String faults =
        voters.stream()
            .flatMap(voter -> fault(voter).stream())
            .sorted()
            .collect(Collectors.joining(", "));
    return Optional.of(
        "the cluster has %s to spare (%s): %s.".formatted(amount(), faults, advice()));
  }

  private String amount() {
    long spare = count();
    if (spare <= 0) {
      return "no healthy disk";
    }
    boolean isUncertain =
        voters.stream().anyMatch(voter -> voter.runs() && voter.disk() == DiskState.UNKNOWN);
    return (isUncertain ? "at most " : "")
        + spare
        + (spare == 1 ? " healthy disk" : " healthy disks");
  }

  private String advice() {
    if (count() < 0) {
      return "every write is slow or fails until a majority of the voters runs on healthy disks";
    }
    return count() == 0
        ? "keep the other voters running until that is repaired, because every write depends on"
            + " them"
        : "repair that before more voters fail or slow down";
  }

  private static Optional<String> fault(MemberReport voter) {
    if (!voter.runs()) {
      return Optional.of(voter.title() + " is down");
    }
    return Optional.of(voter.disk())
        .filter(DiskState::isFaulty)
        .map(disk -> "%s has a %s disk".formatted(voter.title(), disk.text()));
  }
}
