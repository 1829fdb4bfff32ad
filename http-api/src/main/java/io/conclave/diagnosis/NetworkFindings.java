package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus.Role;
import io.conclave.diagnosis.MemberReport.Link;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the faults between members that run, and what they mean for the quorum. */
public final class NetworkFindings {
  private final List<MemberReport> running;

  public NetworkFindings(List<MemberReport> members) {
    this.running = members.stream().filter(one -> one.isStarted() && one.runs()).toList();
  }

  /** Whether the member runs, but takes no part in the commits of a leader. */
  static boolean isCutOff(MemberReport member) {
    return member.runs() && (member.isStuck() || lacksLeader(member));
  }

  private static boolean lacksLeader(MemberReport member) {
    return member.current().filter(status -> status.role() == Role.NO_LEADER).isPresent();
  }

  /** Returns how many of these voters all reach each other, and so can elect the next leader. */
  static int connected(List<MemberReport> voters) {
    List<MemberReport> left = new ArrayList<>(voters);
    ToLongFunction<MemberReport> faults =
        one -> left.stream().filter(other -> isBroken(one, other)).count();
    while (left.stream().anyMatch(one -> faults.applyAsLong(one) > 0)) {
      left.remove(Collections.max(left, Comparator.comparingLong(faults)));
    }
    return left.size();
  }

  private static boolean isBroken(MemberReport one, MemberReport other) {
    return Stream.concat(link(one, other).stream(), link(other, one).stream())
        .anyMatch(Link::isBroken);
  }

  private static Optional<Link> link(MemberReport from, MemberReport to) {
    return Optional.ofNullable(from.links().get(to.id()));
  }

  public List<String> findings() {
    List<String> findings = new ArrayList<>();
    for (MemberReport to : running) {
      running.forEach(from -> fault(from, to).ifPresent(findings::add));
      if (to.isStuck()
          && !lacksLeader(to)
          && running.stream().noneMatch(other -> isLeader(other) && isBroken(to, other))) {
        findings.add(
            ("%s runs, but receives no entries from the leader%s: check the link between them. If"
                    + " small packets pass, check its MTU.")
                .formatted(
                    to.title(),
                    running.stream()
                        .filter(NetworkFindings::isLeader)
                        .map(one -> " " + one.title())
                        .findFirst()
                        .orElse("")));
      }
    }
    return findings;
  }

  private static boolean isLeader(MemberReport member) {
    return member.current().filter(status -> status.role() == Role.LEADER).isPresent();
  }

  private static Optional<String> fault(MemberReport from, MemberReport to) {
    return link(from, to)
        .filter(Link::isBroken)
        .map(
            link ->
                link.error().isEmpty()
                    ? "%s receives nothing from %s: check the network between them, and their logs."
                        .formatted(from.title(), to.title())
                    : ("%s cannot connect to %s (%s): check the peer URL, the network and the"
                            + " firewall. The peer port must be open in both directions.")
                        .formatted(from.title(), to.title(), link.error()));
  }

  /** Returns a note with the round trip of each pair of members whose link works. */
  public Optional<String> roundTrips() {
    List<String> pairs = new ArrayList<>();
    for (MemberReport one : running) {
      for (MemberReport other : running) {
        if (one.title().compareTo(other.title()) < 0 && !isBroken(one, other)) {
          Stream.concat(link(one, other).stream(), link(other, one).stream())
              .mapToLong(Link::roundTripMicros)
              .filter(micros -> micros > 0)
              .min()
              .ifPresent(
                  micros ->
                      pairs.add(
                          String.format(
                              Locale.ROOT,
                              "%s to %s %.1f ms",
                              one.title(),
                              other.title(),
                              micros / 1000.0)));
        }
      }
    }
    return pairs.isEmpty()
        ? Optional.empty()
        : Optional.of(
            pairs.stream().sorted().collect(Collectors.joining(", ", "round trips: ", ".")));
  }
}
