package io.conclave.testkit.recovery;

import io.conclave.member.recovery.Admissions.Candidate;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinRules;
import io.conclave.member.recovery.JoinRules.Step;
import io.conclave.member.recovery.RejoinRules;
import io.conclave.raft.core.MemberId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Gives {@link Machines} the flag {@code --auto-join}. A process on an empty directory follows the
 * real {@link JoinRules}, as {@code EmptyStart} does.
 */
final class JoiningMachines {
  static final String PLAN = "plan";
  private static final long CHALLENGE_MILLIS = 6_000;

  /** The places without data. Their entries in {@link Machines#volumes} are the lost volumes. */
  final Set<Integer> empty = new TreeSet<>();

  /** The places that only their own {@code --initial-cluster} lists. */
  final Set<Integer> unlisted = new TreeSet<>();

  /** The places whose processes lack the secret. */
  final Set<Integer> unproven = new TreeSet<>();

  /** The ids under which processes have joined, in order. */
  final List<MemberId> joined = new ArrayList<>();

  final List<Volume> setAside = new ArrayList<>();

  int foundings;
  private int decisions;
  private final Machines machines;
  private final Map<Integer, Newcomer> waiting = new TreeMap<>();
  private final Map<Integer, AdmissionRun> services = new TreeMap<>();

  /** The processes that wait with a refused directory, as {@code RefusedStart} does. */
  private final Set<Integer> refused = new TreeSet<>();

  private static final class Newcomer {
    private Empty self;
    private long challengedMillis = -CHALLENGE_MILLIS;

    /** The directory that it creates at its next turn, so that a crash can come in between. */
    private Optional<Volume> decided = Optional.empty();

    private Newcomer(Empty self) {
      this.self = self;
    }
  }

  JoiningMachines(Machines machines) {
    this.machines = machines;
    machines.joinsAutomatically = true;
    machines.afterTick = this::takeTurns;
    machines.running.forEach(
        (place, member) -> services.put(place, new AdmissionRun(this, member)));
  }

  static List<String> urls(int place) {
    return List.of("http://" + Machines.address(place));
  }

  private int placeOf(List<String> urls) {
    return machines.reachedAt(urls.getFirst());
  }

  long millis() {
    return machines.nanos / 1_000_000;
  }

  /** Returns the number of decisions and disk writes so far. */
  int steps() {
    return decisions + machines.diskWrites;
  }

  Map<String, List<String>> initialCluster(int place) {
    Map<String, List<String>> listed = new TreeMap<>();
    IntStream.range(0, machines.volumes.size())
        .filter(other -> other == place || !unlisted.contains(other))
        .forEach(other -> listed.put("m" + other, urls(other)));
    return listed;
  }

  void start(int place) {
    kill(place);
    RejoinRules.Step step =
        empty.contains(place)
                || ForcedStart.acts(
                    machines.forceFlags.contains(place), machines.volumes.get(place).hadForceFlag)
            ? RejoinRules.Step.RUN
            : rejoinStep(place);
    if (step == RejoinRules.Step.JOIN) {
      setAside.add(machines.volumes.get(place));
      machines.exits.remove(place);
      empty.add(place);
    } else if (step.replacesStart()) {
      refused.add(place);
      return;
    }
    if (empty.contains(place)) {
      waiting.put(place, new Newcomer(newReport(place, false)));
    } else {
      machines.start(place);
      if (machines.running.containsKey(place)) {
        services.put(place, new AdmissionRun(this, machines.running.get(place)));
      }
    }
  }

  /**
   * Lets the processes whose members have ended wait to join again. No supervisor restarts them.
   */
  void holdRefused() {
    machines.exits.keySet().stream().filter(place -> !empty.contains(place)).forEach(refused::add);
  }

  private RejoinRules.Step rejoinStep(int place) {
    Volume volume = machines.volumes.get(place);
    var stored =
        new RejoinRules.Stored(
            volume.clusterId,
            volume.member,
            urls(place),
            volume.pins.refusals().keySet(),
            volume.pins.hasYielded(),
            false,
            () -> writes(place),
            () ->
                RejoinRules.Log.of(
                    volume.log().membership(),
                    volume.member,
                    volume.pins.newestWriteMillis(volume.log(), volume.snapshotTree)));
    Collection<JoinReport> reports = survey(place).values();
    RejoinRules.Step step = RejoinRules.next(stored, reports);
    RejoinRules.removerToStore(stored, reports)
        .ifPresent(remover -> volume.pins = volume.pins.removedBy(remover));
    return step;
  }

  private Optional<Conflict> writes(int place) {
    Volume volume = machines.volumes.get(place);
    return volume
        .pins
        .newestWrite(volume.log(), volume.snapshotTree, volume.restoreFlags)
        .map(mark ->
            Conflict.open(volume.member, volume.incarnation.low(), Machines.address(place), mark));
  }

  Map<String, JoinReport> survey(int place) {
    Map<String, JoinReport> peers = new TreeMap<>();
    IntStream.range(0, machines.volumes.size())
        .filter(other -> other != place)
        .forEach(other -> peers.put("m" + other, ask(place, urls(other)).from(urls(other))));
    return peers;
  }

  void kill(int place) {
    machines.kill(place);
    waiting.remove(place);
    refused.remove(place);
  }

  JoinReport ask(int from, List<String> urls) {
    int to = placeOf(urls);
    if (!machines.connects(from, to)) {
      return new JoinReport.Unknown("it is cut off");
    }
    if (waiting.containsKey(to)) {
      Newcomer process = waiting.get(to);
      return process.decided.isPresent() && !process.self.founds()
          ? new JoinReport.Unknown("it is joining a cluster")
          : process.self;
    }
    if (refused.contains(to) && writes(to).isPresent()) {
      return new JoinReport.Refused(urls(to), writes(to).orElseThrow());
    }
    return machines.running.containsKey(to)
        ? services.get(to).report()
        : new JoinReport.Unknown("it is down");
  }

  Optional<Candidate> challenge(int from, List<String> urls) {
    if (!(ask(from, urls) instanceof Empty process)) {
      return Optional.empty();
    }
    waiting.get(placeOf(urls)).challengedMillis = millis();
    if (!process.peerUrls().equals(urls)) {
      return Optional.empty();
    }
    return Optional.of(new Candidate(process, !unproven.contains(placeOf(urls))));
  }

  /** Each process has a turn at every second tick on average, so their order varies. */
  private void takeTurns() {
    for (int place = 0; place < machines.volumes.size(); place++) {
      if (machines.random.nextBoolean()) {
        continue;
      }
      if (waiting.containsKey(place)) {
        advance(place, waiting.get(place));
      } else if (refused.contains(place)) {
        switch (rejoinStep(place)) {
          case RUN, JOIN, LEAVE -> start(place);
          case AWAIT_LEADER, AWAIT_SETTLEMENT -> {}
        }
      } else if (machines.running.containsKey(place)) {
        services.get(place).round();
      }
      machines.afterTask.run();
      machines.settle();
    }
  }

  private void advance(int place, Newcomer process) {
    if (process.decided.isPresent()) {
      process.decided.get().hadForceFlag = machines.forceFlags.contains(place);
      machines.volumes.set(place, process.decided.get());
      empty.remove(place);
      start(place);
      decisions++;
      return;
    }
    boolean wasChallenged = millis() - process.challengedMillis < CHALLENGE_MILLIS;
    switch (JoinRules.next(process.self, true, wasChallenged, survey(place))) {
      case Step.Found() -> {
        foundings++;
        process.self = newReport(place, true);
        process.decided =
            Optional.of(Volume.founder(place, machines.volumes.size(), false, machines.random));
      }
      case Step.Join(MemberId id, Running cluster) -> {
        // An operator's entry outlives a process that ends before it has become a voter.
        if (unproven.contains(place)
            && machines.running.values().stream()
                .noneMatch(member -> member.loop.core().membership().isVoter(id))) {
          joined.remove(id);
        }
        joined.add(id);
        process.decided = Optional.of(Volume.joiner(cluster.clusterId(), id, machines.random));
      }
      case Step.RenewTicket() -> process.self = newReport(place, false);
      case Step.JoinManually() -> throw new IllegalStateException("all members have the flag");
      case Step.Hold _ -> {
        return;
      }
    }
    decisions++;
  }

  private Empty newReport(int place, boolean founds) {
    return new Empty(
        "m" + place, urls(place), new MemberId(machines.random.nextLong() | 1), PLAN, founds);
  }
}
