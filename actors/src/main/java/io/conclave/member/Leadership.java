package io.conclave.member;

import io.conclave.keyspace.ExpiryScheduler;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.Role;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Manages the actors that a member has only while it leads: the TTL scheduler, and a replicator for
 * each follower.
 */
final class Leadership {
  /** Interval between two checks for expired keys. Nothing is written unless there are any. */
  private static final Duration EXPIRY_CHECK = Duration.ofMillis(50);

  private final ActorContext<Object> context;
  private final PeerDirectory directory;
  private final Publications published;
  private final Map<MemberId, ActorRef<RaftMessage>> replicators = new TreeMap<>();
  private ActorRef<?> expiry;

  /** Makes names unique, since an earlier actor may still be stopping. */
  private long spawned;

  Leadership(ActorContext<Object> context, PeerDirectory directory, Publications published) {
    this.context = context;
    this.directory = directory;
    this.published = published;
  }

  /** Starts and stops actors to match the core's current role and configuration. */
  void update(RaftCore core) {
    boolean leads = core.role() == Role.LEADER;
    if (leads && expiry == null) {
      expiry =
          spawn(
              "expiry",
              ExpiryScheduler.create(
                  EXPIRY_CHECK,
                  published.tree(),
                  () -> published.now().get().known().clusterTime(),
                  context.getSelf().narrow()));
    } else if (!leads && expiry != null) {
      context.stop(expiry);
      expiry = null;
    }
    Set<MemberId> followers = leads ? core.membership().members().keySet() : Set.of();
    replicators
        .entrySet()
        .removeIf(
            each -> {
              boolean gone = !followers.contains(each.getKey());
              if (gone) {
                context.stop(each.getValue());
              }
              return gone;
            });
    followers.stream()
        .filter(id -> !id.equals(core.self()))
        .forEach(
            id ->
                replicators.computeIfAbsent(
                    id, _ -> spawn("replicator-" + id, LogReplicator.create(id, directory))));
  }

  private <T> ActorRef<T> spawn(String name, Behavior<T> behavior) {
    return context.spawn(
        behavior, name + "-" + spawned++, DispatcherSelector.fromConfig(RaftSettings.DISPATCHER));
  }

  void send(MemberId to, RaftMessage message) {
    ActorRef<RaftMessage> replicator = replicators.get(to);
    if (replicator == null) {
      directory.send(to, message);
    } else {
      replicator.tell(message);
    }
  }
}
