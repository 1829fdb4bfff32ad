package io.conclave.testkit.recovery;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.PeerAddress;
import io.conclave.member.peer.PeerLink;
import io.conclave.member.recovery.Admissions;
import io.conclave.member.recovery.Admissions.Candidate;
import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinReport.Verdict;
import io.conclave.member.recovery.RejoinRules;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.Role;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Runs the real {@link Admissions} beside one {@link MemberRun}, as {@code AdmissionService} does.
 */
final class AdmissionRun implements Admissions.Port {
  private static final long SILENCE_MILLIS = 5_000;
  private static final int JOIN_CHECK_ROUNDS = 20;

  private final JoiningMachines cluster;
  private final MemberRun member;
  private final long recoveredCommit;
  private final boolean joins;
  private final Map<MemberId, Long> counts = new HashMap<>();
  private final Map<MemberId, Long> heardMillis = new HashMap<>();
  private Optional<Admissions> admissions = Optional.empty();
  private List<Verdict> verdicts = List.of();
  private boolean sawLeader;
  private int waitingRounds;

  AdmissionRun(JoiningMachines cluster, MemberRun member) {
    this.cluster = cluster;
    this.member = member;
    this.recoveredCommit = member.loop.core().commitIndex();
    this.joins = member.loop.core().membership().member(member.volume.member).isEmpty();
  }

  void round() {
    Set<MemberId> reachable = reachable();
    if (admissions.isPresent()) {
      KeySpace tree = member.tree();
      verdicts =
          admissions
              .get()
              .round(
                  new Admissions.Facts(
                      member.volume.member,
                      leads(),
                      tree.membership(),
                      tree.members(),
                      reachable,
                      true,
                      cluster.millis()));
    } else if (hasRecovered() && !isUnused()) {
      admissions =
          Optional.of(new Admissions(cluster.initialCluster(member.place), this, cluster.millis()));
    } else if (++waitingRounds % JOIN_CHECK_ROUNDS == 0
        && RejoinRules.isAbandoned(
            member.volume.clusterId, member.volume.member, cluster.survey(member.place).values())) {
      member.soon(loop -> loop.take(new Request.Abandoned()));
    }
  }

  JoinReport report() {
    KeySpace tree = member.tree();
    return hasRecovered()
        ? new Running(
            member.volume.clusterId,
            member.volume.member,
            leads(),
            isUnused() ? JoiningMachines.PLAN : "",
            tree.members(),
            tree.membership().removed(),
            verdicts,
            admissions.map(Admissions::declared).orElse(List.of()),
            member.loop.core().leader().isNone()
                && member.loop.waits().stream().anyMatch(Wait::isOfRefusal),
            member.loop.conflicts().all(),
            member.loop.core().leader().isNone()
                && tree.membership().isStandby(member.volume.member),
            member.loop.core().commitIndex(),
            member.loop.unwrittenSinceMillis())
        : new JoinReport.Unknown("it is recovering");
  }

  private boolean leads() {
    return member.loop.core().role() == Role.LEADER && member.loop.isReady();
  }

  private boolean hasRecovered() {
    return !member.tree().members().isEmpty()
        && (joins
            ? member.loop.isReady()
            : member.loop.applied().position().index() >= recoveredCommit);
  }

  private boolean isUnused() {
    sawLeader |= !member.loop.core().leader().isNone();
    return !sawLeader
        && member.tree().keyCount() == 0
        && member.tree().members().stream().allMatch(entry -> entry.clientUrls().isEmpty());
  }

  private Set<MemberId> reachable() {
    Set<MemberId> reachable = new HashSet<>(Set.of(member.volume.member));
    for (MemberId peer : member.loop.core().membership().members().keySet()) {
      long count = member.directory.peer(peer).map(PeerLink::receivedCount).orElse(-1L);
      if (count != counts.getOrDefault(peer, -1L)) {
        counts.put(peer, count);
        heardMillis.put(peer, cluster.millis());
      }
      if (heardMillis.containsKey(peer)
          && cluster.millis() - heardMillis.get(peer) < SILENCE_MILLIS) {
        reachable.add(peer);
      }
    }
    return reachable;
  }

  @Override
  public List<Candidate> challenge(List<List<String>> peerUrls) {
    for (List<String> urls : peerUrls) {
      JoinReport report = cluster.ask(member.place, urls).from(urls);
      if (report instanceof JoinReport.Refused waiting) {
        member.soon(loop -> loop.take(new Request.FoundConflict(waiting.writes())));
      } else if (report instanceof Running peer
          && peer.hasRemoved(member.volume.clusterId, member.volume.member)) {
        String address = PeerAddress.ofUrl(urls.getFirst()).orElseThrow();
        member.soon(loop -> loop.take(new Request.FoundRival(address)));
      }
    }
    return peerUrls.stream()
        .flatMap(urls -> cluster.challenge(member.place, urls).stream())
        .toList();
  }

  @Override
  public JoinReport ask(ClusterMember peer) {
    return cluster.ask(member.place, peer.peerUrls());
  }

  @Override
  public void propose(Change change) {
    member.propose(new Proposal.Change(change, change instanceof Change.Remove));
  }

  @Override
  public void admitted(String name, ClusterMember entry, MemberId replaced, int lately) {}
}
