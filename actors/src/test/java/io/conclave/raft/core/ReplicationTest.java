package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a leader of nine members, whose followers receive its messages at arbitrary speeds. */
@Tag("gate")
final class ReplicationTest {
  private static final int MEMBERS = 9;
  private static final int STEPS = 3_000;
  private static final int MESSAGE_BYTES_MAX = 10_000;
  private static final int PEER_BYTES_MAX = 40_000;
  private static final int LARGEST_BYTES = 100_000;
  private static final RaftOptions OPTIONS =
      new RaftOptions(
          RaftOptions.Timing.DEFAULT,
          new RaftOptions.Batching(
              4096, 4 << 20, 1024, MESSAGE_BYTES_MAX, 50, PEER_BYTES_MAX, 65536, 64 << 20, 4096),
          NewCore.OPTIONS.compaction(),
          true,
          1);

  /** A message in flight to a follower. */
  private record Sent(AppendEntries message, long bytes) {}

  private final Map<MemberId, Deque<Sent>> lanes = new TreeMap<>();
  private RaftCore core;

  private void settle() {
    for (var effects = core.drain(); !effects.isEmpty(); effects = core.drain()) {
      for (Effect effect : effects) {
        switch (effect) {
          case Effect.Persist unused -> core.step(new Input.Persisted());
          case Effect.Apply apply ->
              core.step(new Input.Applied(apply.entries().getLast().index()));
          case Effect.Send(MemberId to, AppendEntries message) -> {
            long bytes = message.entries().stream().mapToLong(RaftLog::sizeOf).sum();
            lanes.get(to).add(new Sent(message, bytes));
            checkLimits();
          }
          default -> {}
        }
      }
    }
  }

  private void hear(MemberId from, RaftMessage message) {
    core.step(new Input.PeerMessage(from, message));
    settle();
  }

  private void lead() {
    MemberId[] members = new MemberId[MEMBERS];
    Arrays.setAll(members, i -> new MemberId(i + 1));
    core = NewCore.of(members[0], OPTIONS, members);
    Arrays.stream(members).skip(1).forEach(id -> lanes.put(id, new ArrayDeque<>()));
    while (core.role() == Role.FOLLOWER) {
      core.step(new Input.Tick());
      settle();
    }
    lanes.keySet().forEach(id -> hear(id, new RaftMessage.PreVoteResponse(core.term() + 1, true)));
    lanes.keySet().forEach(id -> hear(id, new RaftMessage.RequestVoteResponse(core.term(), true)));
    assertEquals(Role.LEADER, core.role());
  }

  /** The follower takes its oldest message. */
  private void take(MemberId follower) {
    Sent sent = lanes.get(follower).poll();
    if (sent != null) {
      AppendEntries message = sent.message();
      long match = message.before().index() + message.entries().size();
      hear(follower, new AppendEntriesResponse(core.term(), message.number(), match));
    }
  }

  /** Architecture, "The rules of order", 6. */
  private void checkLimits() {
    long beyondOne = 0;
    for (Deque<Sent> lane : lanes.values()) {
      long bytes = lane.stream().mapToLong(Sent::bytes).sum();
      long largest = lane.stream().mapToLong(Sent::bytes).max().orElse(0);
      assertTrue(bytes <= PEER_BYTES_MAX || bytes == largest, () -> "to one: " + lane);
      beyondOne += Math.max(0, bytes - Math.max(MESSAGE_BYTES_MAX, largest));
    }
    assertTrue(beyondOne <= 4 * PEER_BYTES_MAX, "to all: " + beyondOne);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void whatIsOnItsWayStaysWithinItsLimitsAndArrives(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    lead();
    MemberId[] followers = lanes.keySet().toArray(MemberId[]::new);
    for (int i = 1; i <= STEPS; i++) {
      int size = random.nextInt(random.nextInt(50) == 0 ? LARGEST_BYTES : 2_000);
      RequestId id = new RequestId(new MemberId(1), 1, i);
      core.step(new Input.Propose(core.term(), new Proposal(id, Bytes.adopt(new byte[size]))));
      settle();
      // Some hardly ever take anything, so that all lanes are full at times.
      take(followers[random.nextInt(1 + random.nextInt(followers.length))]);
    }
    while (lanes.values().stream().anyMatch(lane -> !lane.isEmpty())) {
      lanes.keySet().forEach(this::take);
    }
    assertEquals(core.lastPosition().index(), core.appliedIndex());
    assertTrue(core.peers().stream().allMatch(each -> each.matchIndex() == core.appliedIndex()));
  }
}
