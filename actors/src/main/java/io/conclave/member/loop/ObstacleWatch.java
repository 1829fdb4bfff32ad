package io.conclave.member.loop;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Fitness.Condition;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.Refusal;
import io.conclave.raft.core.Role;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Gives the {@link ObstacleRule} its facts, and applies its verdict to the waiting requests. */
final class ObstacleWatch {
  private final ObstacleRule rule;
  private final RaftCore core;
  private final MemberPort port;
  private final AlarmExchange alarms;
  private final Requests requests;
  private boolean wasSilent;
  private QuorumRoom room = QuorumRoom.UNDECIDED;

  ObstacleWatch(
      RaftOptions.Timing timing,
      RaftCore core,
      MemberPort port,
      AlarmExchange alarms,
      Requests requests) {
    this.rule = new ObstacleRule(timing);
    this.core = core;
    this.port = port;
    this.alarms = alarms;
    this.requests = requests;
  }

  /** Judges this member, and ends the requests that must wait no longer. */
  void tick(FitnessTable fitness, long nowNanos) {
    boolean hasOthers = !core.membership().voters().equals(List.of(core.self()));
    DiskState disk = disk();
    room = QuorumRoom.of(core.membership(), core.self(), disk, alarms.reports(), fitness);
    boolean quorumHasRoom = room == QuorumRoom.ENOUGH;
    rule.tick(
        new ObstacleRule.Facts(
            hasOthers,
            core.role() == Role.LEADER,
            core.ticksWithoutContact(),
            leaderCommit(fitness),
            core.lastPosition().index(),
            core.appliedIndex(),
            fitness.conditionOf(core.self()) == Condition.LAGGING,
            fitness.isLeftBehind(),
            fitness.writesWait(core.leader(), core.commitIndex()),
            disk,
            quorumHasRoom));
    wasSilent = rule.isSilent(core.ticksWithoutContact());
    if (rule.handsBack()) {
      requests.handBack();
    }
    if (disk == DiskState.FULL) {
      requests.failReadsForLackOfSpace(core.lastPosition().index(), quorumHasRoom);
    }
    requests.expire(nowNanos, rule.current().equals(Optional.of(Obstacle.DISK_FULL)));
  }

  private DiskState disk() {
    boolean isInReserve = port.ownAlarms().filter(AlarmReport::diskFull).isPresent();
    return core.canStore() && isInReserve ? DiskState.NEARLY_FULL : core.disk();
  }

  private OptionalLong leaderCommit(FitnessTable fitness) {
    if (core.role() == Role.LEADER) {
      return OptionalLong.of(0);
    }
    Optional<Fitness> report = fitness.of(core.leader());
    return report.isPresent() ? OptionalLong.of(report.get().commitIndex()) : OptionalLong.empty();
  }

  /** Passes the requests that are due to the core. A silence ends with the first message. */
  void attempt(Consumer<Input> input) {
    if (rule.isInDoubt()) {
      requests.postponeRepeatable();
    }
    if (wasSilent && rule.isSilent(core.ticksWithoutContact())) {
      requests.attemptReads(input);
    } else {
      requests.attempt(input);
    }
  }

  /** While a quorum has room, a full disk is a passing fault of one member, even of the leader. */
  void refused(Effect.ProposalRefused refused) {
    requests.refused(
        refused.why() == Refusal.NO_SPACE && room == QuorumRoom.ENOUGH
            ? new Effect.ProposalRefused(refused.id(), refused.term(), Refusal.OVERLOADED)
            : refused);
  }

  Optional<Obstacle> current() {
    return rule.current();
  }

  QuorumRoom quorumRoom() {
    return room;
  }
}
