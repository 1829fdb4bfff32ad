package io.conclave.member.recovery;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinReport.Verdict;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides, on one running member, which empty processes may join (ADR 18). Nobody can request that.
 * The member itself looks at the declared URLs from which it hears nothing, and the leader acts
 * when all responding voters have come to the same verdict.
 *
 * <p>The caller runs {@link #round} periodically. Not thread-safe.
 */
public final class Admissions {
  /** A member that has just started has not heard from its peers yet. */
  private static final long SETTLING_MILLIS = 5_000;

  private static final long FIRST_DELAY_MILLIS = 10_000;
  private static final int DOUBLINGS_MAX = 6;
  private static final long HISTORY_MILLIS = 3_600_000;
  private static final long CONSENT_MILLIS = 600_000;
  private static final String NO_PROOF =
      "a joining member must prove itself: give all members the same --auto-join-secret-file, or"
          + " instead peer certificates of a CA; or admit it with member add, after member"
          + " remove if it has an entry";

  private final Map<String, List<String>> initialCluster;
  private final Port port;
  private final long startedMillis;

  /** Consents by peer URLs. They keep a member declared between its removal and its addition. */
  private final Map<List<String>, Consent> consents = new LinkedHashMap<>();

  /** The replacements of the last hour, the oldest first. */
  private final List<Replacement> history = new ArrayList<>();

  /** The peer URLs that have had an entry while this process had a quorum. */
  private final Set<List<String>> hadEntry = new HashSet<>();

  private boolean delays;

  private record Consent(String name, Verdict verdict, long atMillis) {}

  private record Replacement(List<String> peerUrls, long atMillis) {}

  /**
   * The member's state at the beginning of a round.
   *
   * @param membership the committed configuration
   * @param members the same members with their published names
   * @param reachable the members that have sent a message in the last seconds, and this one
   * @param needsProof whether an empty process must prove that it belongs to the cluster
   */
  public record Facts(
      MemberId self,
      boolean leads,
      Membership membership,
      List<ClusterMember> members,
      Set<MemberId> reachable,
      boolean needsProof,
      long nowMillis) {
    private Optional<ClusterMember> entryAt(List<String> peerUrls) {
      return members.stream().filter(entry -> entry.peerUrls().equals(peerUrls)).findFirst();
    }
  }

  /** An empty process, and whether it has shown the shared secret or a peer certificate. */
  public record Candidate(Empty process, boolean proven) {}

  /** The I/O that a round needs. */
  public interface Port {
    /**
     * Returns the empty processes that respond at these lists of peer URLs, and claim them. It
     * passes the writes of each {@link JoinReport.Refused} there to the member, and the address of
     * each member there that has removed this one.
     */
    List<Candidate> challenge(List<List<String>> peerUrls);

    /** Returns the report of another member. */
    JoinReport ask(ClusterMember member);

    /** Proposes a change under the strict check. A later round repeats it if it fails. */
    void propose(Change change);

    /**
     * Reports that a member has joined with this member's consent.
     *
     * @param replaced its earlier id, or {@link MemberId#NONE}
     * @param lately the number of its replacements in the last hour
     */
    void admitted(String name, ClusterMember entry, MemberId replaced, int lately);
  }

  /**
   * Creates the state for a member whose {@code --initial-cluster} has these sorted URLs by name.
   */
  public Admissions(Map<String, List<String>> initialCluster, Port port, long nowMillis) {
    this.initialCluster = new TreeMap<>(initialCluster);
    this.port = port;
    this.startedMillis = nowMillis;
  }

  /** Looks for empty processes, proposes at most one change, and returns the verdicts to report. */
  public List<Verdict> round(Facts facts) {
    settleConsents(facts);
    if (facts.reachable().stream().filter(facts.membership()::isVoter).count()
        >= facts.membership().quorum()) {
      facts.members().forEach(entry -> hadEntry.add(entry.peerUrls()));
    }
    delays = false;
    List<Verdict> verdicts = new ArrayList<>();
    Optional<Change> change = Optional.empty();
    for (Candidate candidate : port.challenge(vacantUrls(facts))) {
      Empty process = candidate.process();
      if (process.founds()
          || facts.members().stream().anyMatch(entry -> entry.id().equals(process.ticket()))) {
        continue; // it is about to start
      }
      if (facts.members().stream()
          .anyMatch(entry -> JoinRules.isUnusedAt(entry, process.peerUrls()))) {
        continue; // an operator has made its entry, so it needs no verdict
      }
      Verdict verdict = judge(facts, candidate);
      verdicts.add(verdict);
      if (verdict.consents()) {
        consents.putIfAbsent(
            process.peerUrls(), new Consent(process.name(), verdict, facts.nowMillis()));
        if (facts.leads() && change.isEmpty()) {
          change = agreedChange(facts, process, verdict);
        }
      }
    }
    change.ifPresent(port::propose);
    return List.copyOf(verdicts);
  }

  /**
   * Returns the peer URLs without an entry at which a refused member may join again. Of {@code
   * --initial-cluster} and an operator's removal, the later one counts.
   */
  public List<List<String>> declared() {
    return Stream.concat(
            initialCluster.values().stream().filter(urls -> !hadEntry.contains(urls)),
            consents.keySet().stream())
        .toList();
  }

  /** Whether the last round has put off a repeated replacement. */
  public boolean delays() {
    return delays;
  }

  private void settleConsents(Facts facts) {
    history.removeIf(old -> facts.nowMillis() - old.atMillis() > HISTORY_MILLIS);
    for (ClusterMember entry : facts.members()) {
      Consent consent = consents.get(entry.peerUrls());
      if (consent != null && !entry.id().equals(consent.verdict().replaces())) {
        MemberId replaced = consent.verdict().replaces();
        consents.remove(entry.peerUrls());
        if (!replaced.isNone()) {
          history.add(new Replacement(entry.peerUrls(), facts.nowMillis()));
        }
        port.admitted(consent.name(), entry, replaced, replacementsAt(entry.peerUrls()).size());
      }
    }
    consents
        .values()
        .removeIf(consent ->
            facts.nowMillis() - consent.atMillis() > CONSENT_MILLIS
                || facts.reachable().contains(consent.verdict().replaces()));
  }

  /** Returns the declared URLs that no responding member has. */
  private List<List<String>> vacantUrls(Facts facts) {
    List<String> taken =
        facts.members().stream()
            .filter(entry -> facts.reachable().contains(entry.id()))
            .flatMap(entry -> entry.peerUrls().stream())
            .toList();
    List<List<String>> declared = new ArrayList<>(initialCluster.values());
    facts.members().forEach(entry -> declared.add(entry.peerUrls()));
    declared.addAll(consents.keySet());
    return declared.stream().distinct().filter(urls -> Collections.disjoint(urls, taken)).toList();
  }

  private Verdict judge(Facts facts, Candidate candidate) {
    List<String> urls = candidate.process().peerUrls();
    MemberId earlier = facts.entryAt(urls).map(ClusterMember::id).orElse(MemberId.NONE);
    Consent consent = consents.get(urls);
    boolean standby =
        facts.membership().isStandby(earlier) || (consent != null && consent.verdict().standby());
    return new Verdict(candidate.process().ticket(), earlier, standby, objection(facts, candidate));
  }

  private String objection(Facts facts, Candidate candidate) {
    Empty process = candidate.process();
    if (!isDeclared(facts, process)) {
      return "this peer URL is declared for a member with another --name";
    }
    if (facts.needsProof() && !candidate.proven()) {
      return NO_PROOF;
    }
    if (facts.entryAt(process.peerUrls()).isEmpty()) {
      for (ClusterMember entry : facts.members()) {
        if (entry.name().equals(process.name())
            || !Collections.disjoint(entry.peerUrls(), process.peerUrls())) {
          return "member %s has this name or a part of these URLs: update its peer URLs, or remove it"
              .formatted(entry.id());
        }
      }
    }
    if (facts.nowMillis() - startedMillis < SETTLING_MILLIS) {
      return "this voter has only just started";
    }
    List<Replacement> earlier = replacementsAt(process.peerUrls());
    if (!earlier.isEmpty()) {
      long delay = FIRST_DELAY_MILLIS << Math.min(earlier.size() - 1, DOUBLINGS_MAX);
      if (facts.nowMillis() - earlier.getLast().atMillis() < delay) {
        delays = true;
        return "replacement %s of this member within an hour must follow the last one by %s s: check that its volume keeps data"
            .formatted(earlier.size() + 1, delay / 1000);
      }
    }
    return "";
  }

  private boolean isDeclared(Facts facts, Empty process) {
    Consent consent = consents.get(process.peerUrls());
    return process.peerUrls().equals(initialCluster.get(process.name()))
        || facts
            .entryAt(process.peerUrls())
            .filter(entry -> entry.name().equals(process.name()))
            .isPresent()
        || (consent != null && consent.name().equals(process.name()));
  }

  private List<Replacement> replacementsAt(List<String> peerUrls) {
    return history.stream().filter(one -> one.peerUrls().equals(peerUrls)).toList();
  }

  /** Returns the next change if all responding voters share the verdict, and are a quorum. */
  private Optional<Change> agreedChange(Facts facts, Empty process, Verdict own) {
    Consent first = consents.get(process.peerUrls());
    boolean followsRemoval =
        own.replaces().isNone() && first != null && !first.verdict().replaces().isNone();
    List<Verdict> agreeing = new ArrayList<>(List.of(own));
    for (ClusterMember voter : facts.members()) {
      MemberId id = voter.id();
      if (id.equals(facts.self())
          || !facts.membership().isVoter(id)
          || !facts.reachable().contains(id)) {
        continue;
      }
      if (!(port.ask(voter) instanceof Running peer) || !peer.self().equals(id)) {
        return Optional.empty();
      }
      Optional<Verdict> theirs = peer.verdictOn(own.ticket());
      if (theirs.isEmpty() && followsRemoval) {
        // A voter that has started since then may not know the URL. It may be needed for the
        // quorum, so the consent to the removal counts for it if the process is still the same.
        if (Objects.requireNonNull(first).verdict().ticket().equals(own.ticket())) {
          agreeing.add(own);
        }
        continue;
      }
      if (theirs.isEmpty()
          || !theirs.get().consents()
          || !theirs.get().replaces().equals(own.replaces())) {
        return Optional.empty();
      }
      agreeing.add(theirs.get());
    }
    if (agreeing.size() < facts.membership().quorum()) {
      return Optional.empty();
    }
    if (!own.replaces().isNone()) {
      return Optional.of(new Change.Remove(own.replaces()));
    }
    // The name keeps a later process from taking this entry for one of 'member add'.
    return Optional.of(
        new Change.Add(
            agreeing.stream().anyMatch(Verdict::standby)
                ? Membership.Member.standby(own.ticket(), process.peerUrls())
                : Membership.Member.named(own.ticket(), process.name(), process.peerUrls())));
  }
}
