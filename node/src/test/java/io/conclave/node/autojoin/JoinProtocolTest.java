package io.conclave.node.autojoin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.conclave.json.JsonMappers;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.JoinReport;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.log.CapturedLog;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pins the reports that members of this release and of the previous one exchange. */
final class JoinProtocolTest {
  private static final String URL = "http://127.0.0.1:2380";

  @Test
  void theReportOfARunningMemberKeepsItsFormat() throws IOException {
    var self = new ClusterMember(new MemberId(2), "a", List.of(URL), List.of("http://a:2379"));
    var conflict = new Conflict(new MemberId(3), -3, "a:1", new Ancestry.Mark(4, 5, 7, 6), true);
    var verdict = new JoinReport.Verdict(new MemberId(7), new MemberId(4), true, "no");
    var report =
        new JoinReport.Running(
            1,
            self.id(),
            true,
            "p",
            List.of(self),
            Set.of(new MemberId(3)),
            List.of(verdict),
            List.of(List.of(URL)),
            true,
            List.of(conflict),
            true,
            8,
            9);
    String released =
        """
        {"running": {"clusterId": 1, "self": {"value": 2}, "leads": true, "plan": "p",
          "members": [{"id": {"value": 2}, "name": "a", "peerUrls": ["http://127.0.0.1:2380"],
            "clientUrls": ["http://a:2379"]}],
          "removed": [{"value": 3}],
          "verdicts": [{"ticket": {"value": 7}, "replaces": {"value": 4}, "standby": true,
            "objection": "no"}],
          "declared": [["http://127.0.0.1:2380"]], "isBlocked": true,
          "conflicts": [{"member": {"value": 3}, "directory": -3, "address": "a:1",
            "isSettled": true, "newest": {"term": 4, "offset": 5, "index": 7, "commit": 6}}],
          "isOrphanedStandby": true, "commitIndex": 8, "unwrittenSinceMillis": 9}}
        """;
    assertEquals(report, JoinProtocol.decode(released).report());
    assertJson(released, JoinProtocol.response(report));
  }

  @Test
  void aReportWithoutSomeOfItsListsMayHideData() {
    String incomplete =
        """
        {"running": {"clusterId": 1, "self": {"value": 2}, "leads": false, "plan": "",
          "members": [], "removed": [], "verdicts": []}}
        """;
    assertInstanceOf(JoinReport.Unknown.class, JoinProtocol.decode(incomplete).report());
  }

  @Test
  void theReportOfARefusedProcessKeepsItsFormat() throws IOException {
    var report =
        new JoinReport.Refused(
            List.of(URL), Conflict.open(new MemberId(2), -3, "a:1", new Ancestry.Mark(4, 5, 7, 6)));
    String expected =
        """
        {"refused": {"peerUrls": ["http://127.0.0.1:2380"], "writes": {"member": {"value": 2},
          "directory": -3, "address": "a:1", "isSettled": false,
          "newest": {"term": 4, "offset": 5, "index": 7, "commit": 6}}}}
        """;
    assertEquals(report, JoinProtocol.decode(expected).report());
    assertJson(expected, JoinProtocol.response(report));
  }

  @Test
  void theReportOfAnEmptyProcessKeepsItsPlanAndSignature(@TempDir Path home) throws Exception {
    Path secret = Files.writeString(home.resolve("secret"), "0123456789abcdef".repeat(2));
    List<String> flags =
        List.of(
            "--name=a",
            "--initial-advertise-peer-urls=" + URL,
            "--initial-cluster=b=http://127.0.0.1:2390,a=" + URL,
            "--auto-join",
            "--auto-join-secret-file=" + secret);
    var log = new CapturedLog().log();
    var start = (CommandLine.Request.Start) CommandLine.read(flags, Map.of(), log);
    var protocol = new JoinProtocol(NodeSettings.from(start.values(), log));
    var report = new JoinReport.Empty("a", List.of(URL), new MemberId(7), protocol.plan(), true);
    assertJson(
        """
        {"empty": {"name": "a", "peerUrls": ["http://127.0.0.1:2380"], "ticket": {"value": 7},
           "plan": "4adb6c65-0d00-32a8-a5a2-61ed51beb899", "founds": true},
         "signature": "e66845d8479f5bafb4a5b46ddf2eb68028f615cd8f2b6190f6ee45ae401ec590"}
        """,
        protocol.response(report, JoinProtocol.CHALLENGE + "x"));
    assertEquals("/auto-join", JoinProtocol.PATH);

    // A byte order mark is no part of the key.
    String query = "challenge=x-text";
    String unmarked = body(protocol.response(report, query));
    Files.writeString(secret, "\uFEFF" + Files.readString(secret));
    assertJson(unmarked, protocol.response(report, query));
  }

  private static void assertJson(String expected, HttpResponse response) throws IOException {
    var json = JsonMappers.create();

    assertEquals(json.readTree(expected), json.readTree(body(response)));
  }

  private static String body(HttpResponse response) {
    return ((HttpEntity.Strict) response.entity()).getData().utf8String();
  }

  @Test
  void aMissingOrNullPrimitiveHasItsDefault() {
    var report = new JoinReport.Empty("a", List.of(), new MemberId(7), "", false);
    String start = "{'empty': {'name': 'a', 'peerUrls': [], 'ticket': {'value': 7}, 'plan': ''";
    for (String end : List.of("}}", ", 'founds': null}}")) {
      assertEquals(report, JoinProtocol.decode((start + end).replace('\'', '"')).report());
    }
  }
}
