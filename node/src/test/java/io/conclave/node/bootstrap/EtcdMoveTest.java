package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.bootstrap.RemoteCluster.Member;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.log.CapturedLog;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EtcdMoveTest {
  private static final long ENDED = 7;
  private static final String OWN = "http://127.0.0.1:2";
  private static final String OTHER = "http://127.0.0.1:1";

  /**
   * Each machine has its own directory of the old cluster, and could start a separate cluster from
   * it.
   */
  @ParameterizedTest
  @CsvSource({
    "7, http://127.0.0.1:3, false, true",
    "7, http://127.0.0.1:2, false, false",
    "7, http://127.0.0.1:2, true, true",
    "8, http://127.0.0.1:3, false, false"
  })
  void oneClusterOnlyGoesOn(long id, String second, boolean alone, boolean rival) throws Exception {
    var running = new RemoteCluster(id, List.of(member(1, OTHER), member(2, second)));
    var log = new CapturedLog().log();
    List<String> flags =
        List.of(
            "--name=b",
            "--initial-advertise-peer-urls=" + OWN,
            "--initial-cluster=a=" + OTHER + ",b=" + OWN,
            "--force-new-cluster=" + alone);
    var start = (Request.Start) CommandLine.read(flags, Map.of(), log);
    NodeSettings settings = NodeSettings.from(start.values(), log);
    assertEquals(rival, EtcdMove.isRival(running, ENDED, settings));
  }

  private static Member member(long id, String url) {
    return new Member(new MemberId(id), "", List.of(url), List.of());
  }
}
