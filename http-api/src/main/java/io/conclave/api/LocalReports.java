package io.conclave.api;

import io.conclave.auth.AnonymousAccess;
import io.conclave.cluster.KnownStatus;
import io.conclave.diagnosis.MemberReport;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.Publications;
import io.conclave.member.loop.FitnessTable;
import io.conclave.member.peer.Fitness;
import io.conclave.raft.core.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Describes all members from what this one knows, without a request to any other. */
public final class LocalReports {
  private LocalReports() {}

  public static List<MemberReport> of(MemberGateways gateways) {
    return of(gateways, gateways.published().tree().get(), gateways.statuses()::of);
  }

  /** Returns the reports in the order of the tree's members. */
  public static List<MemberReport> of(
      MemberGateways gateways, KeySpace tree, Function<MemberId, Optional<KnownStatus>> statusOf) {
    Publications published = gateways.published();
    FitnessTable fitness = published.fitness().get();
    Optional<String> anonymousAccess = AnonymousAccess.warning(tree.auth());
    List<MemberReport> reports = new ArrayList<>();
    for (ClusterMember member : tree.members()) {
      MemberId id = member.id();
      boolean isSelf = id.equals(published.view().get().self());
      Optional<KnownStatus> status = statusOf.apply(id);
      Map<String, Fitness.Link> links = new TreeMap<>();
      fitness.linksOf(id).forEach((peer, link) -> links.put(peer.toString(), link));
      reports.add(
          new MemberReport(
              id.toString(),
              isSelf ? gateways.name() : member.name(),
              tree.membership().isLearner(id),
              isSelf || published.reachable().get().contains(id),
              status,
              status.filter(KnownStatus::isCurrent).isPresent()
                  ? Optional.empty()
                  : Optional.of(gateways.statuses().gap()),
              MemberReport.Contact.NONE,
              anonymousAccess,
              fitness.stuck().contains(id),
              links,
              Stream.ofNullable(fitness.behindMillis().get(id))
                  .mapToLong(millis -> millis / 1000)
                  .findAny()));
    }
    return reports;
  }
}
