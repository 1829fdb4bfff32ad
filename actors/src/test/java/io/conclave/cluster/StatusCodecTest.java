package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.base.Headway;
import io.conclave.cluster.ClientUse.Column;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.codec.GoldenValues;
import io.conclave.raft.core.MemberId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Pins the status that members of different releases send to each other. */
final class StatusCodecTest {
  @Test
  void aStatusHasTheBytesOfTheGoldenFile() {
    var plain =
        new MemberStatus(
            Role.LEADER, "1.3.0", Map.of(Figure.TERM, 300L), Map.of(new MemberId(2), 9L));
    Map<Column, Long> figures =
        Map.of(
            Column.CONNECTIONS, 1L,
            Column.CALLS, 2L,
            Column.WATCHES, 3L,
            Column.LEASE_GRANTS, 4L,
            Column.REQUESTS, 5L,
            Column.RECEIVED, 6L,
            Column.SENT, 7L,
            Column.REFUSALS, 8L);
    var clients =
        new ClientSummary(
            12,
            List.of(new ClientSummary.NearLimit("watches", "app", 70, 90, true)),
            List.of(new ClientUse("büro", "127.0.0.1", figures)));
    Map<String, MemberStatus> samples = new LinkedHashMap<>();
    samples.put("plain", plain);
    samples.put("with-clients", plain.withClients(Optional.of(clients)));
    samples.put(
        "with-transfer",
        new MemberStatus(
                Role.LEADER,
                "1.6.0",
                Map.of(Figure.LAST_LOG_TERM, 3L, Figure.LAST_LOG_INDEX, 9L),
                Map.of())
            .withTransfers(Map.of(new MemberId(7), new Headway(6, 8, 30))));

    Map<String, Bytes> golden = GoldenValues.read("status-codec-v1.txt");
    assertEquals(
        GoldenValues.text(golden, bytes -> bytes), GoldenValues.text(samples, StatusCodec::encode));
    samples.forEach(
        (name, status) -> assertEquals(Optional.of(status), StatusCodec.decode(golden.get(name))));
  }

  @Test
  void aStatusKeepsItsTransfers() {
    MemberStatus status =
        new MemberStatus(Role.LEADER, "1.6.0", Map.of(Figure.TERM, 3L), Map.of())
            .withTransfers(
                Map.of(
                    new MemberId(-2),
                    new Headway(5, 10L << 30, -1),
                    new MemberId(7),
                    new Headway(6, 8, 30)));
    assertEquals(Optional.of(status), StatusCodec.decode(StatusCodec.encode(status)));
  }

  /** A status has the bit of each state, and metrics and response headers have its label. */
  @Test
  void theWaitingStatesKeepTheirBitsAndLabels() {
    List<String> labelsByBit =
        List.of(
            "refused_by_peer",
            "refuses_peer",
            "overruled_peer",
            "keeps_disputed_data",
            "move_lacks_majority",
            "move_lacks_data",
            "move_conflict",
            "join_lacks_founders",
            "join_lacks_leader",
            "join_not_admitted",
            "delays_replacement",
            "rejoin_lacks_leader",
            "holds_overruled_writes",
            "lacks_peer_certificate",
            "takeover_undecided");
    assertEquals(labelsByBit.size(), Wait.values().length, "Append the new state");
    for (Wait wait : Wait.values()) {
      assertEquals(
          1L << labelsByBit.indexOf(wait.label()), Wait.toBits(Set.of(wait)), wait.label());
    }
  }
}
