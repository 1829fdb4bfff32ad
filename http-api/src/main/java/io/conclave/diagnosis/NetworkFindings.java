package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus.Role;
import io.conclave.member.peer.Fitness.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the faults between members that run. */
public final class NetworkFindings {
  private final List<MemberReport> running;
  private final Transfers transfers;

  public NetworkFindings(List<MemberReport> members) {
    this.running = members.stream().filter(one -> one.isStarted() && one.runs()).toList();
    this.transfers = new Transfers(members);
  }

  static boolean isBroken(MemberReport one, MemberReport other) {
    return linksBetween(one, other).anyMatch(Link::isBroken);
  }

  /** Returns what each of the two members reports about its link to the other. */
  static Stream<Link> linksBetween(MemberReport one, MemberReport other) {
    return Stream.concat(link(one, other).stream(), link(other, one).stream());
  }

  private static Optional<Link> link(MemberReport from, MemberReport to) {
    return Optional.ofNullable(from.links().get(to.id()));
  }

  public List<String> findings() {
    List<String> findings = new ArrayList<>();
    for (MemberReport to : running) {
      running.forEach(from -> fault(from, to).ifPresent(findings::add));
      if (MemberFault.CUT_OFF.isOf(to)
          && !MemberFault.lacksLeader(to)
          && !transfers.reaches(to)
          && running.stream().noneMatch(other -> isLeader(other) && isBroken(to, other))) {
        findings.add(
            ("%s runs, but receives no entries from the leader%s: check the link between them. If"
                    + " small packets pass, check its MTU.%s")
                .formatted(
                    to.title(),
                    running.stream()
                        .filter(NetworkFindings::isLeader)
                        .map(one -> " " + one.title())
                        .findFirst()
                        .orElse(""),
                    to.current().isPresent() ? "" : " Its disk may also hang or be full."));
      }
    }
    return findings;
  }

  private static boolean isLeader(MemberReport member) {
    return member.current().filter(status -> status.role() == Role.LEADER).isPresent();
  }

  private static Optional<String> fault(MemberReport from, MemberReport to) {
    return link(from, to)
        .filter(Link::isFaulty)
        .map(link -> describe(from.title(), to.title(), link));
  }

  private static String describe(String from, String to, Link link) {
    if (!link.error().isEmpty()) {
      return ("%s cannot connect to %s (%s): check the peer URL, the network and the firewall. The"
              + " peer port must be open in both directions.")
          .formatted(from, to, link.error());
    }
    if (link.isInterrupted() && !link.isBroken()) {
      return ("the link from %s to %s loses packets for seconds at a time: check whether it is"
              + " faulty or overloaded.")
          .formatted(from, to);
    }
    return switch (link.quality()) {
      case LOSSY ->
          "the link from %s to %s loses packets: check whether it is faulty or overloaded."
              .formatted(from, to);
      case DROPS_LARGE_PACKETS ->
          "the link from %s to %s drops large packets: correct its MTU.".formatted(from, to);
      default ->
          "%s receives nothing from %s: check the network between them, its MTU, and their logs."
              .formatted(from, to);
    };
  }

  /** Returns a note with the round trip of each pair of members whose link works. */
  public Optional<String> roundTrips() {
    List<String> pairs = new ArrayList<>();
    for (MemberReport one : running) {
      for (MemberReport other : running) {
        if (one.title().compareTo(other.title()) < 0 && !isBroken(one, other)) {
          linksBetween(one, other)
              .mapToLong(Link::roundTripMicros)
              .filter(micros -> micros > 0)
              .min()
              .ifPresent(micros ->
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
