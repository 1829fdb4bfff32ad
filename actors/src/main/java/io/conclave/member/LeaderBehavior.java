package io.conclave.member;

import io.conclave.keyspace.ExpiryScheduler;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesRejected;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.Role;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * The member actor as the leader of one term. It owns the {@link ExpiryScheduler} and one {@link
 * LogReplicator} for each follower, and stops them when the member steps down. It also publishes
 * the progress and the latency of each follower.
 */
final class LeaderBehavior extends RoleBehavior {
  /** Interval between two checks for expired keys. Nothing is written unless there are any. */
  private static final Duration EXPIRY_CHECK = Duration.ofMillis(50);

  private final long term;
  private final Publications published;
  private final ReplicationStats stats;
  private final ActorRef<?> expiry;
  private final Map<MemberId, ActorRef<RaftMessage>> replicators = new TreeMap<>();
  private int spawned;
  private int ticks;

  LeaderBehavior(RaftMember member, RaftCore core) {
    super(member);
    this.term = core.term();
    this.published = member.published();
    this.stats = published.replication();
    stats.lead();
    this.expiry =
        spawn(
            "expiry",
            ExpiryScheduler.create(
                EXPIRY_CHECK,
                published.tree(),
                () -> published.now().get().known().clusterTime(),
                getContext()
                    .messageAdapter(
                        ExpiryScheduler.SyncDue.class, due -> new MemberCommand.SyncDue())));
    updateReplicators(core);
  }

  @Override
  boolean covers(Role role) {
    return role == Role.LEADER;
  }

  @Override
  Behavior<MemberCommand> onLeaderCommand(MemberCommand.ForLeader command) {
    switch (command) {
      case MemberCommand.SyncDue() -> member.loop().expire();
      case MemberCommand.ChunkFetched(MemberId by) -> member.loop().snapshotChunkFetched(by);
    }
    return member.afterInput();
  }

  /** Sends through the follower's replicator, or directly to a peer that is not a member. */
  @Override
  void send(MemberId to, RaftMessage message) {
    ActorRef<RaftMessage> replicator = replicators.get(to);
    if (replicator == null) {
      super.send(to, message);
    } else {
      replicator.tell(message);
    }
  }

  @Override
  void stepped(Input input, RaftCore core) {
    switch (input) {
      case Input.PeerMessage(MemberId from, AppendEntriesResponse response)
          when response.term() == term ->
          stats.acknowledged(from, response.matchIndex(), member.nanos());
      case Input.PeerMessage(MemberId from, AppendEntriesRejected response)
          when response.term() == term ->
          stats.failed(from);
      case Input.Tick() -> {
        if (++ticks % member.settings().core().timing().heartbeatTicks() == 0) {
          published.progress().set(core.peers());
        }
      }
      default -> {}
    }
  }

  @Override
  void drained(List<Effect> effects, RaftCore core) {
    for (Effect effect : effects) {
      switch (effect) {
        case Effect.MembershipChanged changed -> updateReplicators(core);
        case Effect.Send(MemberId to, AppendEntries append) when !append.entries().isEmpty() ->
            stats.sent(to, append, member.nanos());
        default -> {}
      }
    }
  }

  @Override
  void leave(RaftCore core) {
    getContext().stop(expiry);
    replicators.values().forEach(getContext()::stop);
    published.progress().set(List.of());
  }

  /** Starts and stops replicators to match the core's current configuration. */
  private void updateReplicators(RaftCore core) {
    Set<MemberId> members = core.membership().members().keySet();
    for (MemberId id : List.copyOf(replicators.keySet())) {
      if (!members.contains(id)) {
        getContext().stop(replicators.remove(id));
      }
    }
    for (MemberId id : members) {
      if (!id.equals(core.self()) && !replicators.containsKey(id)) {
        replicators.put(
            id, spawn("replicator-" + id, LogReplicator.create(id, member.directory())));
      }
    }
  }

  /** Spawns a child under a unique name, because its predecessor may still be stopping. */
  private <T> ActorRef<T> spawn(String name, Behavior<T> behavior) {
    return getContext()
        .spawn(
            behavior,
            name + "-" + term + "-" + spawned++,
            DispatcherSelector.fromConfig(RaftSettings.DISPATCHER));
  }
}
