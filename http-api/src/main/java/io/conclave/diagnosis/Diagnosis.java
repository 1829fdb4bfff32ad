package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.cluster.StatusGap;
import io.conclave.member.peer.Release;
import io.conclave.member.recovery.Wait;
import io.conclave.net.tls.TlsMaterial;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An assessment of a cluster's health for operators: a one-sentence summary, and advice for each
 * problem. {@code conclavectl doctor}, {@code top} and {@code /ui} display it.
 *
 * @param verdict the judgement of the cluster as a whole, which is never healthy if there are
 *     findings
 * @param summary a sentence on how many members are reachable, and how many more may fail
 * @param findings the problems with their remedies, the most urgent first
 * @param notes remarks that do not make the cluster unhealthy: learners, repairs, members that
 *     could not be checked fully, and settings that protect less than they seem to
 */
public record Diagnosis(
    Verdict verdict, String summary, List<String> findings, List<String> notes) {
  /** The path at which a member serves its diagnosis, also with v2 off. */
  public static final String PATH = "/v2/stats/cluster";

  /** The path at which root gets the same with all names, and with the table of clients. */
  public static final String ROOT_PATH = "/admin/cluster";

  /** The JSON field with the findings about prefixes, which no member's status contains. */
  public static final String PREFIX_FINDINGS = "prefixFindings";

  /** The reason why a member that was added as a voter serves no client yet. */
  public static final String AWAITS_PROMOTION =
      "starting: the member gets its vote when it keeps up with the leader";

  /** The words with which members of all releases refuse a connection beyond their limit. */
  public static final String NO_CONNECTIONS = "too many connections";

  /** The remedy for {@link #NO_CONNECTIONS}. */
  public static final String FREE_CONNECTIONS =
      "look in the member's log for the client that holds them, or raise its limit on open files.";

  private static final Duration CLOCK_OFF_MAX = Duration.ofSeconds(3);

  static final long LAG_MAX = 1000;

  /** The alert {@code ConclaveLearnerBehind} has the same limit. */
  private static final long BEHIND_SECONDS_MAX = 30;

  /** The overall health of a cluster. */
  public enum State {
    /** The cluster tolerates the failure of another member, or consists of a single running one. */
    HEALTHY,
    /** The quorum is not at risk, but there are findings. */
    NEEDS_ATTENTION,
    /** The cluster works, but one more failure loses the quorum, or its members differ. */
    AT_RISK,
    /** The cluster has no quorum or no leader, so writes fail. */
    DOWN
  }

  public Diagnosis {
    findings = List.copyOf(findings);
    if (verdict.state == State.HEALTHY && !findings.isEmpty()) {
      verdict = verdict == Verdict.OPEN ? Verdict.OPEN_WITH_FINDINGS : Verdict.NEEDS_ATTENTION;
    }
  }

  /** Diagnoses a cluster from a report for each of its members. */
  public static Diagnosis of(List<MemberReport> members) {
    var findings = new ArrayList<String>();
    List<MemberReport> started = members.stream().filter(MemberReport::isStarted).toList();
    List<MemberReport> voters = members.stream().filter(MemberReport::votes).toList();
    long running = voters.stream().filter(MemberReport::runs).count();
    long hung = voters.stream().filter(MemberFault.HUNG_DISK::isOf).count();
    int quorum = quorum(voters);
    long full = voters.stream().filter(MemberFault.FULL_DISK::isOf).count();
    long cutOff = voters.stream().filter(MemberFault.CUT_OFF::isOf).count();
    long mayFail = Margin.mayFail(members);
    // These findings come first, because they may explain why a member is down.
    for (MemberReport member : members) {
      for (Wait wait : Wait.fromBits(member.current(Figure.WAITS).orElse(0))) {
        findings.add(member.title() + " " + wait.advice() + ".");
      }
    }
    var transfers = new Transfers(members);
    findings.addAll(transfers.findings());
    voters.stream().filter(member -> !member.runs()).map(Diagnosis::down).forEach(findings::add);
    if (running < quorum) {
      findings.addAll(Survivors.findings(members));
    }
    started.stream()
        .filter(member -> member.isLearner() && !member.runs())
        .forEach(member -> findings.add("the learner " + down(member)));
    for (MemberReport member : started) {
      long seconds = member.behindSeconds().orElse(0);
      if (seconds > BEHIND_SECONDS_MAX && !transfers.reaches(member)) {
        findings.add(
            ("the learner %s is %d s behind, so a takeover by it would lose the writes of that"
                    + " time: check its link to the leader, its disk and its processor.")
                .formatted(member.title(), seconds));
      }
    }
    findings.addAll(new NetworkFindings(members).findings());
    members.forEach(member -> checkMember(member, transfers.reaches(member), findings));
    findings.addAll(Rollback.findings(members));
    var disks = new SpareDisks(members);
    disks.finding().ifPresent(findings::add);
    compare(members, transfers, findings);
    if (voters.size() % 2 == 0 && running == voters.size() && voters.size() == members.size()) {
      int fewer = voters.size() - 1;
      findings.add(
          "%d members tolerate %s, as %d would: an odd number is better."
              .formatted(voters.size(), failures((voters.size() - 1) / 2), fewer));
    }
    Optional<String> anonymousAccess =
        members.stream().flatMap(member -> member.anonymousAccess().stream()).findFirst();
    List<String> notes =
        Stream.concat(
                anonymousAccess.stream(),
                started.stream()
                    .filter(MemberReport::runs)
                    .flatMap(member -> notes(member).stream()))
            .distinct()
            .toList();
    String count =
        "%d of %d members reachable%s"
            .formatted(running, voters.size(), hung == 0 ? "" : " (" + hung + " with a hung disk)");
    if (running < quorum) {
      String text = "%s, %d needed. Writes fail.".formatted(count, quorum);
      return new Diagnosis(Verdict.NO_QUORUM, text, findings, notes);
    }
    if (running - hung < quorum) {
      String text = "%s. Writes wait or fail.".formatted(count);
      return new Diagnosis(Verdict.NO_QUORUM, text, findings, notes);
    }
    if (lacksLeader(members)) {
      String text = "%s. Writes fail.".formatted(count);
      return new Diagnosis(Verdict.NO_LEADER, text, findings, notes);
    }
    count += cutOff == 0 ? "" : " (" + cutOff + " cut off from the leader)";
    if (running - hung - cutOff < quorum) {
      return new Diagnosis(Verdict.NO_QUORUM, count + ". Writes fail.", findings, notes);
    }
    if (writesWait(members)) {
      String text = count + ", but no quorum has the leader's entries. Writes wait or fail.";
      return new Diagnosis(Verdict.NO_QUORUM, text, findings, notes);
    }
    if (members.stream().anyMatch(Diagnosis::hasOtherData)) {
      String text = "%s, but their data differs.".formatted(count);
      return new Diagnosis(Verdict.AT_RISK, text, findings, notes);
    }
    if (mayFail <= 0 && voters.size() > 1) {
      count += full == 0 ? "" : " (" + full + " with a full disk)";
      String text =
          count
              + (running - hung - cutOff - full < quorum
                  ? ". Puts fail."
                  : ". No further member may fail.");
      return new Diagnosis(Verdict.AT_RISK, text, findings, notes);
    }
    Verdict verdict = anonymousAccess.isPresent() ? Verdict.OPEN : Verdict.HEALTHY;
    String text =
        voters.size() == 1
            ? "a single member, so no failure is tolerated."
            : "%s, %s.".formatted(count, margin(mayFail, disks));
    return new Diagnosis(verdict, text, findings, notes);
  }

  /** The summary must not promise more than the finding about spare disks does. */
  private static String margin(long mayFail, SpareDisks disks) {
    long spare = disks.finding().isPresent() ? Math.min(disks.count(), mayFail) : mayFail;
    return spare > 0 ? spare + " may fail" : "but no healthy disk to spare";
  }

  static int quorum(List<MemberReport> voters) {
    return Membership.quorumOf(voters.size());
  }

  static boolean hasOtherData(MemberReport member) {
    return member.current(Figure.DIFFERS).orElse(0) > 0
        || member.current(Figure.NO_MAJORITY).orElse(0) > 0;
  }

  /**
   * Returns whether the leader's entries wait in vain. The status of a member that is cut off can
   * be many seconds old, so a later commit at another member disproves it.
   */
  private static boolean writesWait(List<MemberReport> members) {
    long newest =
        members.stream()
            .flatMapToLong(one -> one.current(Figure.COMMIT_INDEX).stream())
            .max()
            .orElse(0);
    return members.stream()
        .filter(one -> one.current(Figure.COMMIT_INDEX).orElse(0) == newest)
        .anyMatch(one -> one.current(Figure.WRITES_WAIT).isPresent());
  }

  private static boolean lacksLeader(List<MemberReport> members) {
    List<Role> roles =
        members.stream().flatMap(one -> one.current().stream()).map(MemberStatus::role).toList();
    return !roles.isEmpty() && roles.stream().allMatch(Role.NO_LEADER::equals);
  }

  private static String failures(int count) {
    return count == 0 ? "no failure" : count == 1 ? "1 failure" : count + " failures";
  }

  private static String down(MemberReport member) {
    if (Stream.of(Wait.JOIN_PREFIX, Wait.REJOIN_PREFIX).anyMatch(because(member)::contains)) {
      return "%s runs, but has not joined%s.".formatted(member.title(), because(member));
    }
    if (lacksConnections(member)) {
      return connectionsUsedUp(member);
    }
    return "%s is down%s: start it, or repair its machine or network.%s"
        .formatted(member.title(), because(member), lastStatus(member));
  }

  private static boolean lacksConnections(MemberReport member) {
    return because(member).contains(NO_CONNECTIONS);
  }

  private static String connectionsUsedUp(MemberReport member) {
    return "%s refuses clients%s: %s".formatted(member.title(), because(member), FREE_CONNECTIONS);
  }

  private static String lastStatus(MemberReport member) {
    return member
        .status()
        .map(known -> " Its last status is %d s old.".formatted(known.age().toSeconds()))
        .orElse("");
  }

  private static List<String> notes(MemberReport member) {
    List<String> notes = new ArrayList<>();
    if (member.isLearner()) {
      notes.add(
          "%s is a learner: it has no vote and is not counted for the quorum."
                  .formatted(member.title())
              + (member.behindSeconds().isPresent()
                  ? " It is %d s behind.".formatted(member.behindSeconds().getAsLong())
                  : ""));
    }
    notes.addAll(RepairFindings.notes(member));
    member.gap().ifPresent(gap -> notes.add(note(member, gap)));
    if (member.current(Figure.FORCE_FLAG).isPresent()) {
      notes.add(
          ("%s still has --force-new-cluster, which acts only once: restart it without the flag,"
                  + " or it exits whenever it starts long before its peers.")
              .formatted(member.title()));
    }
    if (member.current(Figure.RESTORE_FLAG).isPresent()) {
      notes.add(
          ("%s still has --restore-from: remove the flag, or a start without its volume may restore"
                  + " the old backup again.")
              .formatted(member.title()));
    }
    if (member.current(Figure.CLIENT_CA_UNENFORCED).orElse(0) > 0) {
      notes.add(
          ("%s has a trusted CA, but accepts clients without a certificate: to require one, use"
                  + " https client URLs and --client-cert-auth.")
              .formatted(member.title()));
    }
    if (member.current(Figure.PEER_CA_UNENFORCED).orElse(0) > 0) {
      notes.add(
          ("%s has a trusted CA, but accepts peers without a certificate: to require one, use"
                  + " https peer URLs and --peer-client-cert-auth.")
              .formatted(member.title()));
    }
    return notes;
  }

  private static String note(MemberReport member, StatusGap gap) {
    return switch (gap) {
      case CLUSTER_OFF ->
          "conclave.cluster is off, so this member receives no status from the others."
              + " 'conclavectl doctor' asks them directly.";
      case NOT_RECEIVED ->
          ("%s runs, but no current status of it has arrived through Pekko Cluster. That is normal"
                  + " shortly after a start, or if it has conclave.cluster = off.%s")
              .formatted(member.title(), lastStatus(member));
    };
  }

  private static void checkMember(
      MemberReport member, boolean receivesSnapshot, List<String> findings) {
    String name = member.title();
    if (!member.isStarted() && receivesSnapshot) {
      return;
    }
    if (!member.isStarted()) {
      findings.add(
          ("%s was added but never started: start it with --auto-join if the other members have"
                  + " that flag, and otherwise with --initial-cluster-state existing. Or remove"
                  + " it with 'member remove %s'.")
              .formatted(name, member.id()));
      return;
    }
    member.contact().tlsAdvice().forEach(advice -> findings.add(name + " at " + advice));
    if (member.runs() && lacksConnections(member)) {
      findings.add(connectionsUsedUp(member));
    } else if (member.runs() && member.contact().hasSilentUrl() && !receivesSnapshot) {
      findings.add(
          ("%s does not respond at a client URL%s, but it was running a moment ago: check its"
                  + " process and load, its --advertise-client-urls, and the network.%s")
              .formatted(
                  name,
                  because(member),
                  member.isLearner()
                      ? " A new learner responds only once it has fetched the data."
                      : ""));
    }
    member
        .contact()
        .clockAhead()
        .filter(ahead -> ahead.abs().compareTo(CLOCK_OFF_MAX) > 0)
        .ifPresent(ahead ->
            findings.add(
                "the clock of %s is %d s %s this machine's: synchronize both with NTP."
                    .formatted(
                        name,
                        ahead.abs().toSeconds(),
                        ahead.isNegative() ? "behind" : "ahead of")));
    member.current().ifPresent(status -> checkStatus(name, status, findings));
    findings.addAll(RepairFindings.findings(member));
  }

  private static String because(MemberReport member) {
    List<String> problems = member.contact().problems();
    return problems.isEmpty() ? "" : " (" + String.join("; ", problems) + ")";
  }

  private static void checkStatus(String name, MemberStatus status, List<String> findings) {
    if (status.role() == Role.NO_LEADER) {
      findings.add(
          "%s knows no leader: check that it can reach a quorum of the members at their peer URLs."
              .formatted(name));
    }
    if (status.get(Figure.STARVED).isPresent()) {
      findings.add(
          "%s is paused or busy for most of the time: check its processor limit, load and memory."
              .formatted(name));
    }
    status
        .get(Figure.IGNORED_FLAGS)
        .ifPresent(count ->
            findings.add(
                "%s ignores the invalid value of %s, and uses the default: correct what the first warnings in its log name, and restart it."
                    .formatted(name, count == 1 ? "a flag" : count + " flags")));
    findings.addAll(StorageFindings.of(name, status));
    status.clients().stream()
        .flatMap(clients -> clients.nearLimits().stream())
        .forEach(near -> findings.add(ClientFindings.finding(name, near)));
    checkData(name, status, findings);
    long seconds = status.get(Figure.CERTIFICATE_SECONDS).orElse(Long.MAX_VALUE);
    certificateEnd(Duration.ofSeconds(seconds))
        .ifPresent(end -> findings.add("a certificate of %s %s: replace it.".formatted(name, end)));
  }

  /** Returns a phrase such as "expires in 3 days" if a certificate is due for renewal. */
  public static Optional<String> certificateEnd(Duration left) {
    if (left.compareTo(TlsMaterial.RENEW_BEFORE) >= 0) {
      return Optional.empty();
    }
    return Optional.of(
        left.isNegative() ? "has expired" : "expires in %d days".formatted(left.toDays()));
  }

  private static void checkData(String name, MemberStatus status, List<String> findings) {
    if (status.get(Figure.DIFFERS).orElse(0) > 0) {
      findings.add(
          ("the data of %s differs from the majority's (alarm CORRUPT), so it serves no keys until"
                  + " it has fetched their data: keep the other members running, and check its"
                  + " hardware.")
              .formatted(name));
    }
    if (status.get(Figure.NO_MAJORITY).orElse(0) > 0) {
      findings.add(
          ("%s has other data than another member, and no majority agrees (alarm CORRUPT): follow"
                  + " \"No majority agrees\" in docs/recovery.md.")
              .formatted(name));
    }
    if (status.get(Figure.AWAITS_PROMOTION).orElse(0) > 0) {
      findings.add(
          ("%s has no vote and serves no clients until it keeps up with the leader: stop no"
                  + " other member meanwhile. If this lasts, check its disk and network.")
              .formatted(name));
    }
    long damaged = status.get(Figure.DAMAGED_VALUES).orElse(0);
    if (damaged > 0) {
      findings.add(
          "The disk of %s has damaged values (%d, alarm CORRUPT): check that disk. Unless a peer repairs them, write or delete the keys in its file member/damaged-keys and then compact to the current revision, or restore a backup."
              .formatted(name, damaged));
    }
  }

  /** Returns the used share of a limit, or 0 if the member has no such limit. */
  public static double share(MemberStatus status, Figure used, Figure limit) {
    long max = status.get(limit).orElse(0);
    return max > 0 ? (double) status.get(used).orElse(0) / max : 0;
  }

  private static List<String> tooOld(List<MemberReport> members) {
    // Members of 1.7.0 lack this figure, and support older peers.
    if (members.stream().allMatch(member -> member.current(Figure.LATEST_FORMAT).isEmpty())) {
      return List.of();
    }
    return members.stream()
        .filter(member -> member.runs() && new Release(member.version()).isTooOldForPeer())
        .map(member -> new Release(member.version()).reportTooOld(member.title()) + ".")
        .toList();
  }

  private static void compare(
      List<MemberReport> members, Transfers transfers, List<String> findings) {
    Set<String> versions =
        members.stream()
            .flatMap(member -> member.current().stream())
            .map(MemberStatus::version)
            .collect(Collectors.toCollection(TreeSet::new));
    List<String> tooOld = tooOld(members);
    findings.addAll(tooOld);
    if (versions.size() > 1 && tooOld.isEmpty()) {
      findings.add(
          "the members run different versions (%s): upgrade the older ones, one after the other."
              .formatted(String.join(", ", versions)));
    }
    for (MemberReport member : members) {
      long lag = lag(member, members).orElse(0);
      boolean isExplained =
          member.isStuck()
              || members.stream()
                  .anyMatch(other -> other.runs() && NetworkFindings.isBroken(member, other));
      boolean lags = lag > LAG_MAX || (member.current(Figure.LAGS).isPresent() && !isExplained);
      if (lags && !transfers.reaches(member)) {
        findings.add(
            "%s is %d changes behind: check whether its processor, disk or network is too slow."
                .formatted(member.title(), lag));
      }
    }
  }

  /**
   * Returns how many entries a member is behind: those that the leader has not replicated to it,
   * plus those that it has not applied. The indexes of different members are compared only while
   * there is no leader, because their statuses were measured at different times.
   */
  public static OptionalLong lag(MemberReport member, List<MemberReport> members) {
    OptionalLong applied = member.current(Figure.APPLIED_INDEX);
    if (applied.isEmpty()) {
      return applied;
    }
    if (lacksLeader(members)) {
      long newest =
          members.stream()
              .flatMapToLong(one -> one.current(Figure.APPLIED_INDEX).stream())
              .max()
              .orElseThrow();
      return OptionalLong.of(newest - applied.getAsLong());
    }
    Optional<MemberStatus> leader =
        members.stream()
            .flatMap(one -> one.current().stream())
            .filter(status -> status.role() == Role.LEADER)
            .max(Comparator.comparingLong(status -> status.get(Figure.TERM).orElse(0)));
    if (leader.isEmpty()) {
      return OptionalLong.empty();
    }
    long unapplied = member.current(Figure.COMMIT_INDEX).orElse(0) - applied.getAsLong();
    long unreplicated = leader.get().peerLag().getOrDefault(MemberId.parse(member.id()), 0L);
    return OptionalLong.of(Math.max(0, unapplied) + unreplicated);
  }

  /** Returns this diagnosis with findings that only the caller can make, such as a bad endpoint. */
  public Diagnosis with(List<String> first, List<String> last) {
    return new Diagnosis(
        verdict, summary, Stream.of(first, findings, last).flatMap(List::stream).toList(), notes);
  }

  public State state() {
    return verdict.state;
  }

  /** Returns the line that all views begin with. */
  public String headline() {
    return verdict.text + ": " + summary;
  }

  /** Returns the state as it is written in JSON, such as {@code at risk}. */
  public String stateName() {
    return state().name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
