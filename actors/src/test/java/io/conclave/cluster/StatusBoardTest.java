package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.Publications;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class StatusBoardTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId PEER = new MemberId(2);
  private static final MemberStatus STATUS =
      new MemberStatus(MemberStatus.Role.LEADER, "1.0", Map.of(Figure.TERM, 7L), Map.of(SELF, 3L));

  private final Publications raft = Publications.ofStarting(SELF, 9, treeOf(SELF, PEER));
  private long nanos;
  private final StatusBoard board = new StatusBoard(raft, () -> STATUS, true, () -> nanos);
  private StatusTable table = StatusTable.EMPTY;

  @BeforeEach
  void receiveAFirstEntry() {
    raft.reachable().set(new TreeSet<>(List.of(SELF, PEER)));
    publish(PEER);
  }

  @Test
  void anEntryOfUnknownAgeIsNotShown() {
    assertEquals(Optional.empty(), board.of(PEER));
    raft.reachable().set(new TreeSet<>(List.of(SELF)));
    publish(PEER);
    assertEquals(Optional.empty(), board.of(PEER));
  }

  @Test
  void theLastStatusOfASilentMemberStaysAndAges() {
    publish(PEER);
    nanos += Duration.ofHours(1).toNanos();
    for (int i = 0; i <= StatusTable.STAMPS_KEPT; i++) {
      publish(SELF);
    }
    assertEquals(Optional.of(new KnownStatus(STATUS, Duration.ofHours(1))), board.of(PEER));
    assertEquals(Optional.of(new KnownStatus(STATUS, Duration.ZERO)), board.of(SELF));
  }

  @Test
  void theStatusOfARemovedMemberIsForgotten() {
    publish(PEER);
    raft.tree().set(treeOf(SELF));
    publish(PEER);
    publish(PEER);
    assertEquals(Optional.empty(), board.of(PEER));
  }

  @Test
  void aMalformedStatusIsIgnored() {
    publish(PEER);
    board.update(table.with(PEER, Bytes.utf8("malformed")));
    assertEquals(STATUS, board.of(PEER).orElseThrow().status());
  }

  private void publish(MemberId member) {
    table = table.with(member, StatusCodec.encode(STATUS));
    board.update(table);
  }

  static KeySpace treeOf(MemberId... ids) {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    batch.applyBootstrap(
        Membership.of(
            Stream.of(ids)
                .map(id -> new Membership.Member(id, "", List.of("http://a.invalid:" + id), false))
                .toList()),
        Stamp.ZERO);
    return batch.seal();
  }

  @Test
  void theLargestClientsTravelInAStatusThatOlderMembersAccept() {
    List<ClientUse> clients =
        IntStream.range(0, 1000)
            .mapToObj(i -> ClientUse.of("app", "10.0.0." + i, column -> column.key().length() + i))
            .toList();
    var near = List.of(new ClientSummary.NearLimit("calls", "app@10.0.0.0", 90, 95, true));
    Bytes bytes =
        StatusCodec.encode(STATUS.withClients(Optional.of(new ClientSummary(1000, near, clients))));
    assertTrue(bytes.length() <= StatusTable.STATUS_BYTES_MAX);
    assertTrue(bytes.startsWith(StatusCodec.encode(STATUS)));
    board.update(table.with(PEER, bytes));
    ClientSummary arrived = board.of(PEER).orElseThrow().status().clients().orElseThrow();
    assertTrue(arrived.largest().size() > 20);
    assertEquals(
        new ClientSummary(1000, near, clients.subList(0, arrived.largest().size())), arrived);
    assertEquals(Optional.empty(), StatusCodec.decode(bytes.slice(0, bytes.length() - 1)));
  }
}
