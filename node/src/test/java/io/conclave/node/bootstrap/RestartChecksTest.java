package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RestartChecksTest {
  private static final MemberId SELF = new MemberId(5);
  private static final MemberId OTHER = new MemberId(6);

  private final CapturedLog log = new CapturedLog();

  @TempDir private Path root;
  private DataDirectory directory;
  private FakeEtcdPeer peer;

  @BeforeEach
  void open() throws Exception {
    peer = new FakeEtcdPeer();
    directory = DataDirectory.open(settings());
    directory.write(identity(Long.parseUnsignedLong(FakeEtcdPeer.CLUSTER_ID, 16)));
  }

  @AfterEach
  void close() throws Exception {
    directory.close();
    peer.close();
  }

  private NodeSettings settings(String... advertised) throws StartRefused {
    var flags = new ArrayList<String>(List.of("--data-dir", root.toString()));
    if (advertised.length > 0) {
      flags.add("--initial-advertise-peer-urls");
      flags.add(String.join(",", advertised));
    }
    StartupLog log = new CapturedLog().log();
    var start = (Request.Start) CommandLine.read(flags, Map.of(), log);
    return NodeSettings.from(start.values(), log);
  }

  private static Identity identity(long cluster) {
    return new Identity(SELF, cluster, "0".repeat(32), 1, false, true);
  }

  private void know(Map<MemberId, List<String>> peerUrls) throws Exception {
    new PeerUrls(new TreeMap<>(peerUrls)).write(directory.member());
  }

  private String address(String... advertised) throws Exception {
    return RestartChecks.address(settings(advertised), directory, urls -> false, log.log())
        .toString();
  }

  private StartRefused refused(String... advertised) {
    return assertThrows(StartRefused.class, () -> address(advertised));
  }

  @Test
  void beforeAnythingIsKnownItIsTheFirstAdvertisedUrl() throws Exception {
    assertEquals("127.0.0.1:9", address("http://[::1]:8", "http://127.0.0.1:9"));
    assertEquals("localhost:2380", address());
  }

  @Test
  void whatTheClusterKnowsCountsWhateverTheFlagsSay() throws Exception {
    know(Map.of(SELF, List.of("http://a.invalid:2", "http://[::1]:1")));
    assertEquals("[::1]:1", address("http://a.invalid:2", "http://[::1]:1"));
    assertEquals("[::1]:1", address("http://127.0.0.1:9"));
    assertEquals(
        "W | node: --initial-advertise-peer-urls=http://127.0.0.1:9 is only a fallback: the cluster"
            + " knows member 5 at http://[::1]:1,http://a.invalid:2 until that is changed with"
            + " 'conclavectl member update 5 --peer-urls URL'",
        log.lines().getLast());
  }

  @Test
  void portsAtWhichNobodyLooksAreWarnedOf() throws Exception {
    know(Map.of(SELF, List.of("http://127.0.0.1:2380")));
    address();
    address("http://127.0.0.1:2380");
    assertEquals(List.of(), log.lines());
    know(Map.of(SELF, List.of("http://127.0.0.1:1")));
    address();
    assertEquals(
        List.of(
            "W | node: the cluster knows member 5 at http://127.0.0.1:1, and no --listen-peer-urls"
                + " has such a port: http://localhost:2380,http://localhost:7001"),
        log.lines());
  }

  @Test
  void aMemberThatMovedWhileItWasDownAsksTheOthers() throws Exception {
    know(Map.of(SELF, List.of("http://127.0.0.1:1"), OTHER, List.of(peer.url())));
    peer.members("[{\"id\":5,\"peerURLs\":[\"http://127.0.0.1:2\"],\"name\":\"a\"}]");
    assertEquals("127.0.0.1:1", address("http://127.0.0.1:1"));
    assertEquals("127.0.0.1:2", address("http://127.0.0.1:2"));
    assertEquals("127.0.0.1:2", address(), "not noted");
  }

  /** etcd's guide to member migration starts the member like this on the new machine. */
  @Test
  void itAsksThemWithoutTheFlagToo() throws Exception {
    know(Map.of(SELF, List.of("http://127.0.0.1:1"), OTHER, List.of(peer.url())));
    peer.members("[{\"id\":5,\"peerURLs\":[\"http://127.0.0.1:2\"],\"name\":\"a\"}]");
    assertEquals("127.0.0.1:2", address());
  }

  @Test
  void aMemberMayMoveToWhereAnotherOneWas() throws Exception {
    var third = new MemberId(7);
    know(
        Map.of(
            SELF, List.of("http://127.0.0.1:1"),
            OTHER, List.of(peer.url()),
            third, List.of("http://127.0.0.1:3")));
    peer.members(
        """
        [{"id":5,"peerURLs":["http://127.0.0.1:3"],"name":"a"},
         {"id":7,"peerURLs":["http://127.0.0.1:4"],"name":"c"}]
        """);
    assertEquals("127.0.0.1:3", address("http://127.0.0.1:3"));
  }

  @Test
  void othersOfAnotherClusterAreNotBelieved() throws Exception {
    know(Map.of(SELF, List.of("http://127.0.0.1:1"), OTHER, List.of(peer.url())));
    peer.members("[{\"id\":5,\"peerURLs\":[\"http://127.0.0.1:2\"],\"name\":\"a\"}]");
    directory.write(identity(9));
    assertEquals("127.0.0.1:1", address("http://127.0.0.1:2"));
  }

  @Test
  void anotherMembersDirectoryIsRefused() throws Exception {
    know(Map.of(SELF, List.of("http://127.0.0.1:1"), OTHER, List.of("http://127.0.0.1:6")));
    StartRefused refused = refused("http://127.0.0.1:6");
    assertEquals(13, refused.exitCode());
    assertTrue(refused.getMessage().contains("http://127.0.0.1:6 belongs to member 6"));
  }

  @Test
  void whoeverAnswersAtTheOwnAddressRunsOnTheOriginal() throws Exception {
    know(Map.of(SELF, List.of(peer.url())));
    StartRefused refused = refused();
    assertEquals(13, refused.exitCode());
    assertTrue(
        refused.getMessage().startsWith("another process runs as member 5 at " + peer.url()));
    assertTrue(refused.getMessage().contains("member update 5 --peer-urls NEW-URL"));
    directory.write(identity(9));
    assertEquals("127.0.0.1:" + peer.port(), address(), "another cluster's is another matter");
  }

  @Test
  void onlyALoneMemberStartsBesideOneThatAdvertisesTheSameUrl() throws Exception {
    know(Map.of(SELF, List.of(peer.url())));
    assertEquals("127.0.0.1:" + peer.port(), address(peer.url()));
    know(Map.of(SELF, List.of(peer.url()), OTHER, List.of("http://127.0.0.1:6")));
    assertEquals(13, refused(peer.url()).exitCode());
  }

  @Test
  void onlyALoneMemberListensJustOnAUnixSocket() throws Exception {
    var flags =
        List.of(
            "--data-dir=" + root,
            "--listen-peer-urls=unix://p:0",
            "--initial-advertise-peer-urls=unix://p:0");
    var start = (Request.Start) CommandLine.read(flags, Map.of(), log.log());
    NodeSettings settings = NodeSettings.from(start.values(), log.log());
    know(Map.of(SELF, List.of("unix://p:0")));
    assertEquals(
        "localhost:1",
        RestartChecks.address(settings, directory, urls -> false, log.log()).toString());
    know(Map.of(SELF, List.of("unix://p:0"), OTHER, List.of(peer.url())));
    var refused =
        assertThrows(
            StartRefused.class,
            () -> RestartChecks.address(settings, directory, urls -> false, log.log()));
    assertTrue(refused.getMessage().contains("only over TCP"));
  }

  @Test
  void invalidUrlsThatAnOlderReleaseHasStoredAreSkipped() throws Exception {
    for (String stored :
        List.of("http://127.0.0.1]:9", "http://127.0.0.1,127.0.0.2:9", "http://?:9")) {
      know(Map.of(SELF, List.of("http://127.0.0.1:8"), OTHER, List.of(stored)));
      assertEquals("127.0.0.1:8", address("http://127.0.0.1:8"));
      know(Map.of(SELF, List.of(stored), OTHER, List.of(stored, "http://127.0.0.1:99999")));
      assertEquals("127.0.0.1:8", address("http://127.0.0.1:8"));
    }
  }
}
