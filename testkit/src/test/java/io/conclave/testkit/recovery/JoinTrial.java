package io.conclave.testkit.recovery;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Proposal;
import io.conclave.testkit.recovery.Combination.Kind;
import io.conclave.testkit.recovery.JoinPlan.Mishap;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Carries out one {@link JoinPlan} under writes, and judges it as clients and an operator would.
 */
final class JoinTrial {
  private static final int PAUSE_SECONDS = 8;
  private static final int TARGET_SECONDS = 15;
  private static final int LIMIT_SECONDS = 60;
  private static final int WRITE_EVERY_SECONDS = 4;

  private final JoinPlan plan;
  private final Machines machines;
  private final JoiningMachines cluster;
  private final List<String> acknowledged = new ArrayList<>();
  private List<Volume> originals = List.of();
  private long nextId = 0x100;
  private int firstStep;
  private boolean hasStruck;

  /** Whether a founder was wiped before a quorum of the others had become voters. */
  private boolean isWipedEarly;

  private long returnMillis = Long.MAX_VALUE;

  /** The result of a trial, and the number of its steps before the final reads and writes. */
  record Result(int steps, Optional<String> violation) {}

  private JoinTrial(JoinPlan plan) {
    this.plan = plan;
    Trial.Past past = Trial.Past.of(plan.size(), false);
    // The seed ignores the mishap, so the steps before it are those of the undisturbed run. It also
    // ignores the directories, so one of the wiped places is the leader's.
    this.machines =
        new Machines(
            past.current().stream().map(Volume::copy).toList(),
            past.nanos(),
            plan.start().name().hashCode());
    this.cluster = new JoiningMachines(machines);
  }

  static Result run(JoinPlan plan) {
    try {
      var trial = new JoinTrial(plan);
      trial.start();
      trial.proceed();
      int steps = trial.cluster.steps() - trial.firstStep;
      trial.judge();
      return new Result(steps, Optional.empty());
    } catch (IllegalStateException | IllegalArgumentException broken) {
      return new Result(0, Optional.of(broken.getMessage() + ": " + plan));
    }
  }

  private void start() {
    places()
        .filter(place -> plan.admission() == JoinPlan.Admission.UNLISTED && is(place, Kind.EMPTY))
        .forEach(cluster.unlisted::add);
    boolean isRunning = plan.start() == JoinPlan.Start.RUNNING;
    if (isRunning) {
      places().forEach(cluster::start);
      machines.run(PAUSE_SECONDS);
    }
    originals = List.copyOf(machines.volumes);
    if (!plan.founds()) {
      acknowledged.add(Oracle.LAST_WRITE);
    }
    for (int place = 0; place < plan.size(); place++) {
      if (plan.start() == JoinPlan.Start.ONE_BY_ONE) {
        machines.run(PAUSE_SECONDS);
      }
      if (is(place, Kind.EMPTY)) {
        cluster.empty.add(place);
      } else if (is(place, Kind.OLD_COPY)) {
        machines.volumes.set(place, Trial.Past.of(plan.size(), false).copies().get(place).copy());
      }
      if (!isRunning || !is(place, Kind.CURRENT)) {
        cluster.start(place);
      }
    }
    if (plan.admission() == JoinPlan.Admission.BY_OPERATOR) {
      int place = plan.directories().indexOf(Kind.EMPTY);
      cluster.unproven.add(place);
      machines.run(TARGET_SECONDS);
      require(cluster.joined.isEmpty(), "a process has joined without the secret");
      replaceEntry(place);
    }
    firstStep = cluster.steps();
    machines.afterTask = this::disturb;
    disturb();
  }

  private void proceed() {
    boolean isCalm = plan.mishap() == Mishap.NONE;
    // The leader replaces one member at a time.
    int replacements =
        keepsQuorum() ? (int) places().filter(place -> !plan.isIntact(place)).count() : 0;
    int limit =
        isCalm
            ? Math.max(1, replacements) * TARGET_SECONDS
            : keepsQuorum() ? LIMIT_SECONDS : 2 * TARGET_SECONDS;
    for (int second = 1; second <= limit; second++) {
      machines.run(1);
      if (second % WRITE_EVERY_SECONDS == 0) {
        String key = "/later" + second;
        if (machines.write(key).isPresent()) {
          acknowledged.add(key);
        } else {
          require(!isCalm || !keepsQuorum() || plan.founds(), "a write fails");
        }
      }
      if (hasStruck && returnMillis == Long.MAX_VALUE && places().allMatch(this::isSettled)) {
        return;
      }
    }
  }

  private void disturb() {
    int victim = plan.victim();
    if (cluster.millis() >= returnMillis) {
      returnMillis = Long.MAX_VALUE;
      machines.misdirected.clear();
      if (!machines.cutOff.remove(victim)) {
        cluster.start(victim);
      }
    }
    if (hasStruck || cluster.steps() - firstStep < plan.step()) {
      return;
    }
    hasStruck = true;
    switch (plan.mishap()) {
      case NONE -> {}
      case CRASH -> cluster.start(victim);
      case POWER_CUT -> places().forEach(cluster::start);
      case OUTAGE, WRONG_ADDRESS -> {
        if (plan.mishap() == Mishap.WRONG_ADDRESS) {
          machines.misdirected.put(victim, (victim + 1) % plan.size());
        }
        cluster.kill(victim);
        returnMillis = cluster.millis() + PAUSE_SECONDS * 1000L;
      }
      case PARTITION -> {
        machines.cutOff.add(victim);
        returnMillis = cluster.millis() + PAUSE_SECONDS * 1000L;
      }
      case WIPE -> {
        long otherVoters =
            machines.running.values().stream()
                .filter(other ->
                    other.place != victim
                        && other.loop.core().membership().isVoter(other.volume.member))
                .count();
        isWipedEarly = plan.founds() && otherVoters <= plan.size() / 2;
        cluster.empty.add(victim);
        cluster.start(victim);
      }
      case OLD_VOLUME -> {
        cluster.empty.remove(victim);
        machines.volumes.set(victim, originals.get(victim));
        cluster.start(victim);
      }
    }
  }

  private void judge() {
    require(hasStruck, "the run has not reached its step");
    if (places().noneMatch(plan::isIntact)) {
      require(
          cluster.foundings == 0 || plan.mishap() == Mishap.WIPE,
          "a cluster was founded beside an old copy");
      return;
    }
    require(Set.copyOf(cluster.joined).size() == cluster.joined.size(), "an id was used twice");
    if (!plan.founds()) {
      require(cluster.foundings == 0, "a cluster was founded beside data");
      places()
          .filter(plan::isIntact)
          .forEach(place -> {
            require(machines.running.containsKey(place), "an intact member was stopped");
            require(machines.volumes.get(place).holds(Oracle.LAST_WRITE), "a write was destroyed");
          });
    }
    if (keepsQuorum()) {
      addForgottenMembers();
      repeatOperatorsSteps();
      require(
          places().allMatch(this::isSettled), "a member does not vote, exits " + machines.exits);
    }
    machines.run(WRITE_EVERY_SECONDS);
    for (MemberRun member : List.copyOf(machines.running.values())) {
      if (member.writes("/probe")) {
        require(
            acknowledged.stream().allMatch(key -> Volume.has(member.tree(), key)),
            "a member serves without an acknowledged write");
      } else {
        require(!keepsQuorum() || !plan.isIntact(member.place), "an intact member does not serve");
      }
    }
  }

  /** A voter that restarts after the removal no longer knows an unlisted member (ADR 18). */
  private void addForgottenMembers() {
    boolean hasVoterFailed =
        plan.mishap() == Mishap.POWER_CUT
            || (plan.mishap() != Mishap.NONE && !cluster.unlisted.equals(Set.of(plan.victim())));
    for (int place : cluster.unlisted) {
      if (hasVoterFailed && cluster.empty.contains(place)) {
        addEntry(place);
        machines.run(PAUSE_SECONDS);
      }
    }
  }

  /** The operator starts over if the addition was lost, or the new member's directory. */
  private void repeatOperatorsSteps() {
    for (int place : cluster.unproven) {
      // A returning volume is set aside, which leaves the process as empty as a wipe does.
      boolean lostDirectory =
          plan.hits(Mishap.WIPE, place)
              || (plan.hits(Mishap.OLD_VOLUME, place) && cluster.empty.contains(place));
      if (entryAt(place).isEmpty()
          ? cluster.empty.contains(place)
          : lostDirectory && !machines.running.containsKey(place)) {
        cluster.empty.add(place);
        cluster.start(place);
        replaceEntry(place);
        machines.run(PAUSE_SECONDS);
      }
    }
  }

  private void replaceEntry(int place) {
    entryAt(place)
        .ifPresent(id -> anyMember().propose(new Proposal.Change(new Change.Remove(id), false)));
    machines.run(1);
    addEntry(place);
  }

  private void addEntry(int place) {
    var entry =
        new Membership.Member(new MemberId(nextId++), "", JoiningMachines.urls(place), true);
    anyMember().propose(new Proposal.Change(new Change.Add(entry), false));
  }

  private Optional<MemberId> entryAt(int place) {
    return anyMember().tree().membership().members().values().stream()
        .filter(entry -> entry.peerUrls().equals(JoiningMachines.urls(place)))
        .map(Membership.Member::id)
        .findFirst();
  }

  private MemberRun anyMember() {
    return machines.running.values().iterator().next();
  }

  /** Whether the member votes, or has stopped because its directory is outdated. */
  private boolean isSettled(int place) {
    MemberRun member = machines.running.get(place);
    if (member == null) {
      return !cluster.empty.contains(place)
          && machines.exits.containsKey(place)
          && (is(place, Kind.OLD_COPY) || plan.hits(Mishap.OLD_VOLUME, place));
    }
    return member.loop.isReady()
        && !member.loop.core().leader().isNone()
        && member.tree().membership().isVoter(member.volume.member);
  }

  private boolean keepsQuorum() {
    return !isWipedEarly && places().filter(plan::isIntact).count() > plan.size() / 2;
  }

  private boolean is(int place, Kind kind) {
    return plan.directories().get(place) == kind;
  }

  private IntStream places() {
    return IntStream.range(0, plan.size());
  }

  private static void require(boolean holds, String violation) {
    if (!holds) {
      throw new IllegalStateException(violation);
    }
  }
}
