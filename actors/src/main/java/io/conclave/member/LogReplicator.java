package io.conclave.member;

import io.conclave.member.peer.PeerDirectory;
import io.conclave.metrics.CountedSupervision;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The actor that sends a leader's messages to one follower, in order. The core decides what to send
 * and when to resend it. If this actor fails, it loses some messages, as the network may, and is
 * restarted. It lives as long as its follower is a member and this member leads.
 */
final class LogReplicator {
  private LogReplicator() {}

  static Behavior<RaftMessage> create(MemberId follower, PeerDirectory directory) {
    Behavior<RaftMessage> carrier =
        Behaviors.receiveMessage(message -> {
          directory.send(follower, message);
          return Behaviors.same();
        });
    return CountedSupervision.of(carrier, SupervisorStrategy.restart());
  }
}
