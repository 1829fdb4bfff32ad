package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.KnownPeer;
import io.conclave.member.peer.LocalPeer;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.Pins;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.junit.jupiter.api.Test;

final class LogReplicatorTest {
  private final LocalPeer leader = new LocalPeer(1);
  private final LocalPeer follower = new LocalPeer(2);
  private final BehaviorTestKit<RaftMessage> replicator =
      BehaviorTestKit.create(LogReplicator.create(follower.id(), leader.directory()));

  @Test
  void sendsNothingToAFollowerThatIsNotKnownYet() {
    send(append(0, 10));
    assertEquals(List.of(), received(PeerLane.BULK));
  }

  @Test
  void sendsWhatTheCoreSays() {
    leader.meet(follower);
    RaftMessage append = append(0, 10);
    send(append);
    assertEquals(List.of(append), received(PeerLane.BULK));
  }

  @Test
  void entriesKeepTheirOrderWhateverTheirSizeAndHeartbeatsDoNotWaitForThem() {
    leader.meet(follower);
    RaftMessage large = append(0, 300_000);
    RaftMessage small = append(1, 10);
    RaftMessage heartbeat = new RaftMessage.Heartbeat(1, 1, 0);
    send(large);
    send(small);
    send(heartbeat);
    assertEquals(List.of(heartbeat), received(PeerLane.MEMBER));
    assertEquals(List.of(large, small), received(PeerLane.BULK));
  }

  @Test
  void heartbeatsCarryWhatTheLeaderKnowsOfAll() {
    leader.meet(follower);
    KnownPeer told =
        new KnownPeer(follower.id(), new Incarnation(2, 2), new Boot(1, 7), new Pins.Known(30, 20));
    leader.publish(List.of(told));
    RaftMessage heartbeat = new RaftMessage.Heartbeat(1, 1, 0);
    send(heartbeat);
    assertEquals(
        new PeerMessage.Raft(heartbeat, List.of(told)),
        follower.received(PeerLane.MEMBER).getFirst().message());
  }

  private void send(RaftMessage message) {
    replicator.run(message);
  }

  private List<RaftMessage> received(PeerLane lane) {
    List<RaftMessage> messages = new ArrayList<>();
    for (PeerEnvelope envelope : follower.received(lane)) {
      messages.add(((PeerMessage.Raft) envelope.message()).message());
    }
    return messages;
  }

  private static RaftMessage append(long before, int bytes) {
    LogEntry entry =
        new LogEntry(
            new LogPosition(1, before + 1),
            RequestId.NONE,
            Stamp.ZERO,
            new LogEntry.Payload.Command(Bytes.adopt(new byte[bytes])));
    return new RaftMessage.AppendEntries(1, 1, new LogPosition(1, before), List.of(entry), 0);
  }
}
