package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.CompactionPolicy.Due;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.PeerMessage.CompactionNeed;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Member 1 is short of space, and needs a compaction to revision 100. */
final class CompactionQuorumTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Due DUE = new Due(100, CompactionPolicy.Reason.DISK);

  private final List<PeerMessage> sent = new ArrayList<>();
  private final CompactionQuorum quorum =
      new CompactionQuorum(new MemberId(1), SECOND, 0, (to, message) -> sent.add(message));
  private long now;
  private boolean isUrgent;

  private static KeySpace cluster(int voters) {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    batch.applyBootstrap(
        Membership.of(
            LongStream.rangeClosed(1, voters)
                .mapToObj(id ->
                    new Membership.Member(
                        new MemberId(id), "m" + id, List.of("http://m" + id), false))
                .toList()),
        Stamp.ZERO);
    return batch.seal();
  }

  private long allowed(int voters) {
    return quorum.allowed(DUE, cluster(voters), isUrgent, now).map(Due::revision).orElse(0L);
  }

  private void needs(int member, long revision) {
    quorum.received(new MemberId(member), new CompactionNeed(false, revision), () -> 100, now);
  }

  @Test
  void theHistoryIsCutOnlyUntilAQuorumHasRoom() {
    assertEquals(0, allowed(3));
    assertEquals(Collections.nCopies(2, new CompactionNeed(true, 100)), sent);
    needs(2, 60);
    assertEquals(60, allowed(3));
    assertEquals(0, allowed(5));
    needs(3, CompactionQuorum.EVERYTHING);
    assertEquals(100, allowed(3));
    now += CompactionQuorum.FRESH_NANOS + 1;
    assertEquals(0, allowed(3));
  }

  @Test
  void aMemberThatEveryQuorumNeedsDecidesAlone() {
    assertEquals(100, allowed(1));
    assertEquals(100, allowed(2));
  }

  @Test
  void aSilentVoterHasRoomOnlyForSomeMinutes() {
    for (; now <= CompactionQuorum.PATIENCE_NANOS; now += SECOND) {
      assertEquals(0, allowed(3));
      needs(2, 0);
    }
    assertEquals(100, allowed(3));
  }

  @Test
  void aMemberWhoseHeapIsInDangerWaitsOnlySecondsForASilentVoter() {
    isUrgent = true;
    for (; now <= CompactionQuorum.URGENT_PATIENCE_NANOS; now += SECOND) {
      assertEquals(0, allowed(3));
      needs(2, 0);
    }
    assertEquals(100, allowed(3));
    needs(3, 0);
    assertEquals(0, allowed(3));
  }
}
