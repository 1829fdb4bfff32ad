package io.conclave.testkit.recovery;

import static io.conclave.base.Require.require;
import static io.conclave.testkit.recovery.SplitHistory.STEP_SECONDS;
import static io.conclave.testkit.recovery.TakeoverPlan.FIRST_SITE;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Proposal;
import io.conclave.testkit.recovery.TakeoverPlan.Aftermath;
import io.conclave.testkit.recovery.TakeoverPlan.FirstSite;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Plays a {@link TakeoverPlan} up to the moment at which its sides meet. */
final class TakeoverHistory {
  static final String EARLY_WRITE = "/before-the-forced-start";
  private static final int REGROUP_SECONDS_MAX = 180;
  private static final Map<List<Integer>, Machines> SET_UPS = new ConcurrentHashMap<>();

  final Machines machines;
  final JoiningMachines cluster;

  /** The highest store index that a client could see on each side. */
  final Map<Integer, Long> seenIndexes = new TreeMap<>();

  private final TakeoverPlan plan;
  private final List<MemberId> firstIds;

  private TakeoverHistory(TakeoverPlan plan) {
    this.plan = plan;
    Machines past =
        SET_UPS.computeIfAbsent(List.of(plan.voters(), plan.learners()), _ -> setUp(plan));
    this.machines =
        new Machines(
            past.volumes.stream().map(Volume::copy).toList(),
            past.nanos,
            plan.toString().hashCode());
    this.firstIds = past.volumes.stream().map(volume -> volume.member).toList();
    IntStream.range(0, plan.size()).forEach(machines::start);
    this.cluster = new JoiningMachines(machines);
  }

  static TakeoverHistory play(TakeoverPlan plan) {
    var history = new TakeoverHistory(plan);
    history.play();
    return history;
  }

  static String keyOf(int side) {
    return "/apart" + side;
  }

  private static Machines setUp(TakeoverPlan plan) {
    var random = new SplittableRandom(-1);
    var machines =
        new Machines(
            IntStream.range(0, plan.voters())
                .mapToObj(place -> Volume.founder(place, plan.voters(), false, random))
                .toList(),
            0,
            -2);
    IntStream.range(0, plan.voters()).forEach(machines::start);
    machines.run(STEP_SECONDS);
    for (int place = plan.voters(); place < plan.size(); place++) {
      var id = new MemberId(0x100 + place);
      machines.volumes.add(Volume.joiner(machines.volumes.getFirst().clusterId, id, random));
      var entry = Membership.Member.standby(id, JoiningMachines.urls(place));
      machines.running.get(0).propose(new Proposal.Change(new Change.Add(entry), false));
      machines.start(place);
      machines.run(STEP_SECONDS);
    }
    return machines;
  }

  private void play() {
    run(STEP_SECONDS);
    write(0, Oracle.LAST_WRITE);
    run(STEP_SECONDS);
    IntStream.range(0, plan.size())
        .forEach(place -> machines.networks.put(place, plan.sideOf(place)));
    List<Integer> firstSite = plan.placesOf(FIRST_SITE);
    if (plan.firstSite() == FirstSite.IS_LOST) {
      firstSite.forEach(cluster::kill);
    } else if (plan.firstSite() == FirstSite.HAS_LATE_MEMBER) {
      cluster.kill(firstSite.getLast());
    }
    run(STEP_SECONDS);
    if (plan.writesEarly()) {
      write(firstPlaceOf(FIRST_SITE), EARLY_WRITE);
    }
    force();
    if (plan.firstSite() == FirstSite.REMOVES_FORCED) {
      plan.forced().forEach(this::removeAtFirstSite);
    }
    plan.writers().forEach(side -> write(firstPlaceOf(side), keyOf(side)));
    if (plan.aftermath() != Aftermath.CRASH_AND_STAGGERED_START) {
      run(plan.aftermath() == Aftermath.STAGGERED_START ? STEP_SECONDS : 1);
    }
    plan.forced().forEach(side -> seenIndexes.put(side, machines.running.get(side).tree().index()));
    if (plan.aftermath().isStaggered()) {
      plan.placesOf(plan.forced().getFirst()).forEach(cluster::kill);
    }

    if (plan.firstSite() == FirstSite.RESTARTS) {
      firstSite.forEach(cluster::start);
      run(STEP_SECONDS);
    } else if (plan.firstSite() == FirstSite.RETURNS_LATER) {
      firstSite.forEach(cluster::kill);
    }
    if (plan.aftermath() == Aftermath.RESTART) {
      plan.forced().forEach(side -> plan.placesOf(side).forEach(cluster::start));
      run(STEP_SECONDS);
    } else if (plan.aftermath() == Aftermath.LOSE_FORCED) {
      plan.forced().forEach(cluster::kill);
      run(STEP_SECONDS);
    }
  }

  /** Returns the side whose log a member has. A forced side has kept only one of the first ids. */
  int sideOf(MemberRun member) {
    List<Integer> kept =
        IntStream.range(0, plan.size())
            .filter(place -> !member.tree().membership().isRemoved(firstIds.get(place)))
            .boxed()
            .toList();
    return kept.size() == 1 && plan.forced().containsAll(kept) ? kept.getFirst() : FIRST_SITE;
  }

  private int firstPlaceOf(int side) {
    return side == FIRST_SITE ? plan.placesOf(side).getFirst() : side;
  }

  private void force() {
    machines.forceFlags.addAll(plan.forced());
    plan.forced().forEach(cluster::start);
    run(3);
    if (plan.aftermath() == Aftermath.MEET_AT_ONCE) {
      return;
    }
    if (plan.aftermath() != Aftermath.REGROUP) {
      plan.forced().forEach(this::fillLog);
    }
    int last = plan.forced().getLast();
    boolean regroups = last < plan.voters() || plan.learners() > 1;
    require(
        !regroups || await(() -> plan.placesOf(last).stream().allMatch(this::hasRegrouped)),
        "the learners do not regroup");
    if (plan.aftermath() != Aftermath.REGROUP) {
      plan.forced().forEach(this::fillLog);
    }
  }

  private boolean hasRegrouped(int place) {
    MemberRun member = machines.running.get(place);
    return member != null
        && member.loop.isReady()
        && !member.loop.core().leader().isNone()
        && !member.tree().membership().awaitsPromotion(member.volume.member);
  }

  /** Appends the entries with which a leader lets keys expire. */
  private void fillLog(int place) {
    var sync = new Proposal.Command(CommandCodec.encode(new Command.Sync()));
    for (int i = 0; i < 3 * MemberRun.SNAPSHOT_ENTRIES; i++) {
      machines.running.get(place).propose(sync);
      machines.settle();
    }
    run(2);
  }

  private void removeAtFirstSite(int place) {
    var removal = new Change.Remove(machines.volumes.get(place).member);
    MemberRun member = machines.running.get(firstPlaceOf(FIRST_SITE));
    member.propose(new Proposal.Change(removal, false));
    run(1);
    require(member.tree().membership().isRemoved(removal.id()), "the story cannot remove");
  }

  private void write(int place, String key) {
    require(machines.running.get(place).writes(key), "the story cannot write %s", key);
  }

  /** Lets time pass, in which each refused member waits to join again. */
  void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      machines.run(1);
      cluster.holdRefused();
    }
  }

  boolean await(BooleanSupplier condition) {
    for (int second = 0; second < REGROUP_SECONDS_MAX && !condition.getAsBoolean(); second++) {
      run(1);
    }
    return condition.getAsBoolean();
  }
}
