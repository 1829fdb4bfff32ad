package io.conclave.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * An assessment of a cluster's health for operators: a one-sentence summary, and one sentence of
 * advice for each problem. Both {@code conclavectl doctor} and {@code /ui} display it.
 *
 * @param state the state of the cluster as a whole
 * @param headline a sentence on how many members are reachable, and how many more may fail
 * @param findings the problems with their remedies, the most urgent first
 */
public record Diagnosis(State state, String headline, List<String> findings) {
  private static final Duration CLOCK_OFF_MAX = Duration.ofSeconds(3);
  private static final Duration CERTIFICATE_LEFT_MIN = Duration.ofDays(30);
  private static final double SYNC_SECONDS_MAX = 0.05;

  /** Minimum number of syncs for judging a disk. The first after a start are slow on any disk. */
  private static final double SYNCS_MIN = 200;

  private static final double FULL = 0.8;
  private static final double LAG_MAX = 1000;

  /** The overall health of a cluster. */
  public enum State {
    /** The cluster tolerates the failure of another member, or consists of a single running one. */
    HEALTHY,
    /** The cluster works, but one more failure loses the quorum. */
    AT_RISK,
    /** The cluster has no quorum or no leader, so writes fail. */
    DOWN
  }

  /**
   * Diagnoses a cluster.
   *
   * @param members a report for every member of the cluster
   * @param reachable the ids of the members known to be running, even if they do not respond here
   */
  public static Diagnosis of(List<MemberReport> members, Set<String> reachable) {
    var findings = new ArrayList<String>();
    List<MemberReport> voters = members.stream().filter(MemberReport::isStarted).toList();
    long running = voters.stream().filter(member -> reachable.contains(member.id())).count();
    long mayFail = running - (voters.size() / 2 + 1);
    boolean hasLeader =
        members.stream().noneMatch(MemberReport::responded)
            || members.stream().anyMatch(MemberReport::knowsLeader);
    for (MemberReport member : voters) {
      if (!reachable.contains(member.id())) {
        findings.add(
            "%s is down%s: start it, or mend its machine or network."
                .formatted(member.title(), because(member)));
      }
    }
    members.forEach(member -> checkMember(member, reachable.contains(member.id()), findings));
    compare(members, findings);
    if (voters.size() % 2 == 0 && running == voters.size() && voters.size() == members.size()) {
      int fewer = voters.size() - 1;
      findings.add(
          "%d members tolerate %s, as %d would: an odd number is better."
              .formatted(voters.size(), failures((voters.size() - 1) / 2), fewer));
    }
    String count = "%d of %d members reachable".formatted(running, voters.size());
    if (mayFail < 0) {
      String text = "No quorum: %s, %d needed. Writes fail.".formatted(count, running - mayFail);
      return new Diagnosis(State.DOWN, text, findings);
    }
    if (!hasLeader) {
      return new Diagnosis(State.DOWN, "No leader: %s. Writes fail.".formatted(count), findings);
    }
    if (mayFail == 0 && voters.size() > 1) {
      String text = "At risk: %s. No further member may fail.".formatted(count);
      return new Diagnosis(State.AT_RISK, text, findings);
    }
    String text =
        voters.size() == 1
            ? "Healthy: a single member, which may not fail."
            : "Healthy: %s, %d may fail.".formatted(count, mayFail);
    return new Diagnosis(State.HEALTHY, text, findings);
  }

  private static String failures(int count) {
    return count == 0 ? "no failure" : count == 1 ? "1 failure" : count + " failures";
  }

  private static void checkMember(MemberReport member, boolean runs, List<String> findings) {
    String name = member.title();
    if (!member.isStarted()) {
      findings.add(
          ("%s was added but never started: start it with --initial-cluster-state existing, or take"
                  + " it back with 'member remove %s'.")
              .formatted(name, member.id()));
      return;
    }
    if (runs && !member.problems().isEmpty()) {
      findings.add(
          ("%s runs, but can't be asked from here%s: it is slow, or its --advertise-client-urls or"
                  + " the network are wrong. Starting it again does not help.")
              .formatted(name, because(member)));
    }
    if (member.responded()) {
      checkMetrics(member, findings);
    }
  }

  private static String because(MemberReport member) {
    return member.problems().isEmpty() ? "" : " (" + String.join("; ", member.problems()) + ")";
  }

  private static void checkMetrics(MemberReport member, List<String> findings) {
    String name = member.title();
    if (!member.knowsLeader()) {
      findings.add(
          "%s knows no leader: see that it reaches a quorum of the members at their peer URLs."
              .formatted(name));
    }
    member
        .clockAhead()
        .filter(ahead -> ahead.abs().compareTo(CLOCK_OFF_MAX) > 0)
        .ifPresent(
            ahead ->
                findings.add(
                    "the clock of %s is %d s %s this machine's: let both follow NTP."
                        .formatted(
                            name,
                            ahead.abs().toSeconds(),
                            ahead.isNegative() ? "behind" : "ahead of")));
    double syncs = member.metric("etcd_wal_fsync_durations_seconds_count").orElse(0);
    double seconds = member.metric("etcd_wal_fsync_durations_seconds_sum").orElse(0) / syncs;
    if (syncs >= SYNCS_MIN && seconds > SYNC_SECONDS_MAX) {
      findings.add(
          ("the disk of %s takes %.0f ms for a write on average: give the data directory a faster"
                  + " disk, or one of its own.")
              .formatted(name, 1000 * seconds));
    }
    double limit = member.metric("etcd_store_tree_limit_bytes").orElse(0);
    double keys = member.metric("etcd_store_tree_bytes").orElse(0);
    if (limit > 0 && keys > FULL * limit) {
      findings.add(
          "the keys fill %.0f %% of what %s can hold: remove some, or give it a larger heap."
              .formatted(100 * keys / limit, name));
    }
    if (member.metric("etcd_disk_free_bytes").orElse(1)
        < member.metric("etcd_disk_reserve_bytes").orElse(0)) {
      findings.add(
          "the disk of %s is full, and it refuses writes: make room, it goes on by itself."
              .formatted(name));
    }
    member
        .certificateLeft()
        .filter(left -> left.compareTo(CERTIFICATE_LEFT_MIN) < 0)
        .ifPresent(
            left ->
                findings.add(
                    left.isNegative()
                        ? "a certificate of %s has expired: put a new one in its place."
                            .formatted(name)
                        : "a certificate of %s ends in %d days: put a new one in its place."
                            .formatted(name, left.toDays())));
  }

  private static void compare(List<MemberReport> members, List<String> findings) {
    Set<String> versions =
        members.stream()
            .map(MemberReport::version)
            .filter(version -> !version.isEmpty())
            .collect(Collectors.toCollection(TreeSet::new));
    if (versions.size() > 1) {
      findings.add(
          "the members run different versions (%s): upgrade the older ones, one after the other."
              .formatted(String.join(", ", versions)));
    }
    for (MemberReport member : members) {
      double lag = lag(member, members);
      if (lag > LAG_MAX) {
        findings.add(
            "%s is %.0f changes behind: see whether its processor, disk or network is too slow."
                .formatted(member.title(), lag));
      }
    }
  }

  /** Returns how many entries {@code member} is behind the most advanced member; 0 if unknown. */
  public static double lag(MemberReport member, List<MemberReport> members) {
    double newest = members.stream().mapToDouble(one -> one.applied().orElse(0)).max().orElse(0);
    return newest - member.applied().orElse(newest);
  }

  /** Returns the state as it is written in JSON, such as {@code at risk}. */
  public String stateName() {
    return state.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
