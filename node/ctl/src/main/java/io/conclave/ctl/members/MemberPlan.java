package io.conclave.ctl.members;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Decides which changes turn the current members into the wanted ones, and in which order. */
final class MemberPlan {
  private MemberPlan() {}

  /** Whether the diagnosis counts a member for those that may fail. */
  enum Standing {
    RELIABLE,
    UNRELIABLE,
    /** It is unreliable because of an interrupted link, with which it can still become ready. */
    INTERRUPTED
  }

  /** A current member. Its name is empty if it has never started. */
  record Entry(
      long id,
      String name,
      Set<String> peerUrls,
      boolean votes,
      boolean responds,
      boolean leads,
      Standing standing) {
    Entry(
        long id,
        String name,
        Set<String> peerUrls,
        boolean votes,
        boolean responds,
        boolean leads) {
      this(
          id,
          name,
          peerUrls,
          votes,
          responds,
          leads,
          responds ? Standing.RELIABLE : Standing.UNRELIABLE);
    }

    String title() {
      return name.isEmpty() ? Long.toHexString(id) : name;
    }
  }

  /** One change of the cluster. */
  sealed interface Step {
    default String describe() {
      return switch (this) {
        case MoveLeader(Entry to) -> "transfer the leadership to " + to.title();
        case Remove(Entry member) -> "remove " + member.title();
        case Promote(Entry member) -> "make " + member.title() + " a voter";
        case Demote(Entry member) -> "make " + member.title() + " a learner";
        case Add add -> "add " + add.name();
      };
    }
  }

  record MoveLeader(Entry to) implements Step {}

  record Remove(Entry member) implements Step {}

  record Promote(Entry member) implements Step {}

  record Demote(Entry member) implements Step {}

  record Add(String name, Set<String> peerUrls) implements Step {}

  /**
   * Returns the steps, or none if the members match. Silent members are removed first, so every
   * intermediate cluster has a responding quorum if the last one has.
   *
   * @param wanted the peer URLs by name
   * @throws Failure if the list looks like a mistake, or would cost the quorum
   */
  static List<Step> steps(List<Entry> current, Map<String, Set<String>> wanted) throws Failure {
    var missing = new TreeMap<>(wanted);
    List<Entry> voters = new ArrayList<>();
    List<Entry> surplus = new ArrayList<>();
    for (Entry member : current) {
      refuseMismatch(member, wanted);
      if (!missing.values().remove(member.peerUrls())) {
        surplus.add(member);
      } else if (member.votes()) {
        voters.add(member);
      }
    }
    if (missing.isEmpty() && surplus.isEmpty()) {
      return List.of();
    }
    List<Entry> responding = respondingQuorum(voters);
    List<Step> steps = new ArrayList<>();
    if (surplus.stream().anyMatch(Entry::leads)) {
      steps.add(new MoveLeader(responding.getFirst()));
    }
    surplus.sort(Comparator.comparing(Entry::responds).thenComparing(Entry::votes));
    surplus.forEach(member -> steps.add(new Remove(member)));
    missing.forEach((name, urls) -> steps.add(new Add(name, urls)));
    return List.copyOf(steps);
  }

  private static List<Entry> respondingQuorum(List<Entry> voters) throws Failure {
    if (voters.isEmpty()) {
      throw Exit.ERROR.because(
          "the list keeps no voter of this cluster: check the list and the endpoints");
    }
    List<Entry> responding = voters.stream().filter(Entry::responds).toList();
    int quorum = Membership.quorumOf(voters.size());
    if (responding.size() < quorum) {
      List<String> silent =
          voters.stream().filter(voter -> !voter.responds()).map(Entry::title).toList();
      throw Exit.ERROR.because(
          "the remaining voters need a quorum of %d, but %d would respond: start %s first"
              .formatted(quorum, responding.size(), String.join(", ", silent)));
    }
    return responding;
  }

  private static void refuseMismatch(Entry member, Map<String, Set<String>> wanted) throws Failure {
    for (Map.Entry<String, Set<String>> listed : wanted.entrySet()) {
      boolean sameName = listed.getKey().equals(member.name());
      boolean sharesUrl = !Collections.disjoint(listed.getValue(), member.peerUrls());
      boolean matches =
          listed.getValue().equals(member.peerUrls()) && (sameName || member.name().isEmpty());
      if ((sameName || sharesUrl) && !matches) {
        throw Exit.ERROR.because(
            "the list has %s, but the cluster has %s=%s: correct the list, or run 'member update' or 'member remove' first"
                .formatted(listed, member.title(), member.peerUrls()));
      }
    }
  }
}
