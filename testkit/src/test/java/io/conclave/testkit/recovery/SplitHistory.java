package io.conclave.testkit.recovery;

import static io.conclave.base.Require.require;

import io.conclave.member.peer.Lineage;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.Role;
import io.conclave.testkit.recovery.Split.Skew;
import io.conclave.testkit.recovery.Volume.Source;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Plays the story of a {@link Split}, until its two sides are cut off from each other. */
final class SplitHistory {
  static final int STEP_SECONDS = 8;
  private static final long HOUR_MILLIS = 3_600_000;

  private final Split plan;
  final Machines machines;
  private boolean firstLed;
  private long nextId = 0x100;

  private SplitHistory(Split plan) {
    this.plan = plan;
    Trial.Past past = Trial.Past.of(plan.size(), plan.story().beginsRestored());
    this.machines =
        new Machines(
            past.copies().stream().map(Volume::copy).toList(),
            past.nanos() + 2 * HOUR_MILLIS * 1_000_000,
            plan.toString().hashCode());
  }

  /**
   * Plays the story. One machine then has {@link Oracle#LAST_WRITE}, and some have yet to start.
   */
  static SplitHistory play(Split plan) {
    var history = new SplitHistory(plan);
    history.play();
    return history;
  }

  /** Whether the first member led when the copies were made. */
  boolean firstLed() {
    return firstLed;
  }

  private void play() {
    skew(IntStream.range(0, plan.size()), Skew.EARLIER_AHEAD, HOUR_MILLIS);
    IntStream.range(0, plan.size()).forEach(machines::start);
    machines.run(STEP_SECONDS);
    write("/early");
    firstLed = machines.running.get(0).loop.core().role() == Role.LEADER;
    List<Volume> copies = machines.volumes.stream().map(Volume::copy).toList();
    machines.skewMillis.clear();
    machines.run(1); // a leader reads its clock at a tick
    for (int i = 0; i < 2 * MemberRun.SNAPSHOT_ENTRIES; i++) {
      machines.write("/displaces-the-early-entries");
    }
    write(Oracle.LAST_WRITE);
    switch (plan.story()) {
      case LOST_MAJORITY -> loseMajority();
      case FORCED_IN_PARTITION -> force();
      case FORCED_VOLUME_RETURNS -> {
        force();
        Volume forced = machines.volumes.getFirst();
        machines.forceFlags.clear();
        replace(0);
        exchange(0, forced);
      }
      case FORCE_FLAG_STAYS -> {
        loseMajority();
        majority().forEach(this::replace);
        machines.kill(0);
      }
      case FORCED_AGAIN -> {
        loseMajority();
        machines.forceFlags.clear();
        machines.start(0);
        majority().forEach(this::replace);
        loseMajority();
      }
      case REPLACED_VOLUMES_RETURN -> {
        majority().forEach(this::replace);
        majority().forEach(place -> exchange(place, copies.get(place)));
      }
      case OLD_COPIES -> {
        majority().forEach(place -> exchange(place, copies.get(place)));
        if (plan.restarted().has(0)) {
          // A snapshot under load records nothing, so a restart forgets the times of earlier
          // writes.
          Volume first = machines.volumes.getFirst();
          first.pins = first.pins.withLineage(new Lineage(first.pins.lineage().starts()));
          machines.kill(0);
        }
      }
      case VOLUME_SNAPSHOTS -> {
        Map<Integer, Volume> snapshots = new TreeMap<>();
        for (int place = plan.size() - 1; place >= 0; place--) {
          write("/before-copy-" + place);
          snapshots.put(place, machines.volumes.get(place).copy());
        }
        snapshots.forEach(this::exchange);
      }
      case RESTORE_FLAG_STAYS -> restoreMajority(Source.BACKUP);
      case RESTORE_FLAG_STAYS_AFTER_REPLACEMENTS -> {
        majority().forEach(this::replace);
        restoreMajority(Source.BACKUP);
      }
      case RESTORE_FLAG_STAYS_WITH_NEWER_FILE -> restoreMajority(Source.NEWER_BACKUP);
      case BOTH_FLAGS_STAY ->
          exchange(0, Volume.founder(0, 1, Source.NEWER_BACKUP, machines.random));
      case RESTORED_WITH_NEW_TOKEN -> restoreMajority(Source.NEW_TOKEN);
      case RESTORED_BY_COMMAND -> restoreMajority(Source.COMMAND);
    }
    machines.cutOff.add(0);
    skew(majority(), Skew.MAJORITY_AHEAD, HOUR_MILLIS);
    skew(majority(), Skew.MAJORITY_BEHIND, -HOUR_MILLIS);
  }

  private void skew(IntStream places, Skew kind, long millis) {
    if (plan.skew() == kind) {
      places.forEach(place -> machines.skewMillis.put(place, millis));
    }
  }

  /** Writes, and waits until each member has saved the progress of the others. */
  private void write(String key) {
    require(machines.write(key).isPresent(), "the story cannot write %s", key);
    machines.run(STEP_SECONDS);
  }

  private void loseMajority() {
    majority().forEach(machines::kill);
    force();
  }

  private void force() {
    machines.cutOff.add(0);
    machines.forceFlags.add(0);
    machines.start(0);
    machines.run(STEP_SECONDS);
  }

  private void restoreMajority(Source source) {
    majority()
        .forEach(
            place -> exchange(place, Volume.founder(place, plan.size(), source, machines.random)));
  }

  private void exchange(int place, Volume volume) {
    machines.kill(place);
    machines.volumes.set(place, volume);
  }

  /** Runs {@code member remove} and {@code member add}, and starts the member without data. */
  private void replace(int place) {
    Volume old = machines.volumes.get(place);
    var id = new MemberId(nextId++);
    exchange(place, Volume.joiner(old.clusterId, id, machines.random));
    machines.cutOff.clear();
    machines.run(STEP_SECONDS);
    MemberRun other = machines.running.values().iterator().next();
    var entry = Membership.Member.named(id, "m" + place, JoiningMachines.urls(place));
    for (Change change : List.of(new Change.Remove(old.member), new Change.Add(entry))) {
      other.propose(new Proposal.Change(change, false));
      machines.run(1);
    }
    machines.start(place);
    machines.run(STEP_SECONDS);
    require(other.tree().membership().isVoter(id), "the story cannot replace member %d", place);
  }

  private IntStream majority() {
    return IntStream.range(1, plan.size());
  }
}
