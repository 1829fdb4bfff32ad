package io.conclave.ctl.members;

import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Standing;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides whether a StatefulSet may change after {@code member set}.
 *
 * @param installed the peer URLs of its pods by name before the change, or none if that is unknown
 * @param wanted those after the change
 * @param allowsOutage whether its restarts may interrupt the quorum
 */
record Rollout(
    Map<String, Set<String>> installed, Map<String, Set<String>> wanted, boolean allowsOutage) {
  private static final String CONSENT =
      "If this upgrade is the repair, set allowOutage=true for it";

  /**
   * Reads the variables of the chart's Job. They are not flags, because the chart also runs images
   * of earlier releases, which would refuse those.
   */
  static Optional<Rollout> of(Map<String, String> variables, Map<String, Set<String>> wanted)
      throws Failure {
    String mode = variables.getOrDefault("CONCLAVE_ROLLOUT", "");
    if (mode.isEmpty()) {
      return Optional.empty();
    }
    if (!Set.of("keep-quorum", "allow-outage").contains(mode)) {
      throw Exit.BAD_ARGUMENTS.because("CONCLAVE_ROLLOUT must be keep-quorum or allow-outage");
    }
    String list = variables.getOrDefault("CONCLAVE_INSTALLED_MEMBERS", "");
    Map<String, Set<String>> installed = list.isEmpty() ? Map.of() : MemberSet.parse(list);
    for (var pod : installed.entrySet()) {
      if (!pod.getValue().equals(wanted.getOrDefault(pod.getKey(), pod.getValue()))) {
        throw Exit.ERROR.because(
            "the peer URL of %s cannot change: keep tls.peer.enabled and the values under headless"
                .formatted(pod));
      }
    }
    return Optional.of(new Rollout(installed, wanted, mode.equals("allow-outage")));
  }

  boolean keepsMembers() {
    return installed.equals(wanted);
  }

  boolean shrinks() {
    return !wanted.keySet().containsAll(installed.keySet());
  }

  /**
   * Refuses restarts that would interrupt a working quorum. Kubernetes restarts the pods from the
   * last to the first and waits for each, but ignores the state of those that it has not reached.
   */
  void checkRestarts(List<Entry> current) throws Failure {
    Set<String> voters = new TreeSet<>();
    Set<String> responding = new TreeSet<>();
    Set<String> serving = new TreeSet<>();
    Set<String> interrupted = new TreeSet<>();
    for (var pod : wanted.entrySet()) {
      for (Entry member : current) {
        if (member.votes() && member.peerUrls().equals(pod.getValue())) {
          voters.add(pod.getKey());
          if (member.responds()) {
            responding.add(pod.getKey());
          }
          if (member.standing() == Standing.RELIABLE) {
            serving.add(pod.getKey());
          } else if (member.standing() == Standing.INTERRUPTED) {
            interrupted.add(pod.getKey());
          }
        }
      }
    }
    if (acceptsOutage() || !hasQuorum(responding, voters)) {
      return;
    }
    var pods = new TreeSet<>(wanted.keySet());
    for (String pod : pods.descendingSet()) {
      serving.remove(pod);
      if (!hasQuorum(serving, voters)) {
        List<String> absent =
            pods.stream()
                .filter(other -> !other.equals(pod) && !serving.contains(other))
                .map(other -> interrupted.contains(other) ? "the links of " + other : other)
                .toList();
        throw Exit.ERROR.because(
            "a restart of %s would cost the quorum: bring back %s first. %s"
                .formatted(pod, String.join(", ", absent), CONSENT));
      }
      voters.add(pod);
      if (!interrupted.contains(pod)) {
        serving.add(pod);
      }
    }
  }

  /**
   * Refuses restarts if no voter may fail and the pods that are not ready do not explain that. The
   * counts do not tell which of the ready pods is impaired.
   */
  void checkMargin(int readyPods, int spareVoters) throws Failure {
    int quorum = Membership.quorumOf(wanted.size());
    boolean hasImpairedPod = readyPods > quorum + spareVoters;
    if (!acceptsOutage() && readyPods >= quorum && spareVoters <= 0 && hasImpairedPod) {
      throw Exit.ERROR.because(
          "a restart could cost the quorum, because a ready pod or one of its links is impaired:"
              + " repair what conclavectl doctor reports first. "
              + CONSENT);
    }
  }

  /** A single member has no way to restart without an outage. */
  private boolean acceptsOutage() {
    return allowsOutage || wanted.size() == 1;
  }

  private static boolean hasQuorum(Set<String> serving, Set<String> voters) {
    return !voters.isEmpty() && serving.size() >= Membership.quorumOf(voters.size());
  }
}
