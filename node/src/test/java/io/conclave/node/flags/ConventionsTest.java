package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.ClusterOrigin;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConventionsTest {
  private final StartupLog log = StartupLog.silent();

  private FlagValues values(String flags, Map<String, String> variables) throws StartRefused {
    return ((CommandLine.Request.Start)
            CommandLine.read(List.of(flags.split(" ", -1)), variables, log))
        .values();
  }

  @ParameterizedTest
  @CsvSource({
    "--debug, false, false, true, the default",
    "--log-level=debug, false, false, true, the default",
    "--log-level=debug --conventions=etcd2, true, false, true, --conventions",
    "--enable-v2=false --conventions=etcd2, false, false, false, --conventions",
    "--conventions=etcd3, false, true, false, --conventions",
    "--conventions=etcd3 --enable-v2, false, true, true, --conventions",
    "--debug, true, true, true, bin/etcd3/etcdctl"
  })
  void theFlagReplacesAllGuessing(
      String flags, boolean moved, boolean defaults, boolean v2, String reason)
      throws StartRefused {
    FlagValues values =
        values(flags, Map.of())
            .forOrigin(moved ? ClusterOrigin.ETCD_3_WITHOUT_V2 : ClusterOrigin.NEW);
    assertEquals(defaults, values.followsEtcd3());
    assertEquals(v2, AccessFlags.servesV2(values));
    assertTrue(values.conventions().describe().contains(reason));
  }

  @ParameterizedTest
  @CsvSource({
    "ETCD_ADDR, 127.0.0.1:1031, --debug, http://127.0.0.1:1031",
    "ETCD_ADDR, [::1]:1031, --debug, http://[::1]:1031",
    "ETCD_ADDR, 192.0.2.1:1031, --debug, http://[::]:1031",
    "ETCD_ADDR, 192.0.2.1:1031, --conventions=etcd3, http://localhost:2379",
    "ETCD_ADDR, localhost:1, --debug, http://localhost:2379",
    "ETCD_ADDR, 127.0.0.1:99999, --debug, http://localhost:2379",
    "ETCD_ADDR, 127.0.0.1:1031, --advertise-client-urls=http://a:2, http://localhost:2379",
    "ETCD_PEER_BIND_ADDR, 127.0.0.1:1031, --listen-peer-urls=http://[::1]:2, http://localhost:2379",
    "ETCD_ADDR, 127.0.0.1:2380, --debug, http://localhost:2379",
    "ETCD_PEERS, a:1, --debug, http://localhost:2379"
  })
  void anOldVariableNeitherWidensLoopbackNorStopsTheStart(
      String name, String value, String flag, String url) throws StartRefused {
    FlagValues values = values("--enable-v2=false " + flag, Map.of(name, value));
    assertEquals(url, MemberUrl.join(NodeSettings.from(values, log).listenClientUrls()));
  }

  @ParameterizedTest
  @CsvSource({"ETCD_ADDR", "ETCD_BIND_ADDR"})
  void anOldVariableWhosePortIsTakenHasNoEffect(String name) throws Exception {
    try (var taken = new ServerSocket(0)) {
      var values = values("--enable-v2=false", Map.of(name, "127.0.0.1:" + taken.getLocalPort()));
      assertEquals(
          "http://localhost:2379",
          MemberUrl.join(NodeSettings.from(values, log).listenClientUrls()));
    }
  }

  @Test
  void timesThatOnlyEtcdCanKeepAreRaised() throws StartRefused {
    var settings =
        NodeSettings.from(values("--heartbeat-interval=1 --election-timeout=5", Map.of()), log);
    assertEquals(10, settings.heartbeatInterval().toMillis());
    assertEquals(50, settings.electionTimeout().toMillis());
  }

  @ParameterizedTest
  @CsvSource({"localhost:1", "127.0.0.1:99999", "192.0.2.1:1031"})
  void anUnusableBindVariableLeavesLoopback(String bind) throws StartRefused {
    var variables =
        Map.of("ETCD_ADDR", "192.0.2.1:1031", "ETCD_BIND_ADDR", bind, "ETCD_PEER_BIND_ADDR", bind);
    var settings = NodeSettings.from(values("--enable-v2=false", variables), log);
    assertEquals("http://127.0.0.1:1031", MemberUrl.join(settings.listenClientUrls()));
    assertEquals("http://localhost:2380", MemberUrl.join(settings.listenPeerUrls()));
  }
}
