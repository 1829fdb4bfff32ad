package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.RunningMember;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OldPeersTest {
  private static final MemberId SELF = new MemberId(5);
  private static final String OWN = "http://127.0.0.1:1";
  private static final String SILENT = "http://127.0.0.1:2";

  @TempDir private Path root;
  private FakeEtcdPeer peer;

  @BeforeEach
  void listen() throws IOException {
    peer = new FakeEtcdPeer();
  }

  @AfterEach
  void close() {
    peer.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.6.0", "1.0.0", "0.1.0-SNAPSHOT"})
  void aRestartBesideAnOldPeerIsRefusedAndChangesNoFile(String version) throws Exception {
    peerRuns(version, "");
    storeMember(OWN, SILENT, peer.url());
    Map<Path, String> before = files();
    String text = refusal();
    assertTrue(text.contains("the member at %s runs Conclave %s:".formatted(peer.url(), version)));
    assertTrue(text.contains("upgrade all members to 1.7.0 first, or stop them all"), text);
    assertEquals(before, files());
  }

  @ParameterizedTest
  @ValueSource(strings = {"new", "existing"})
  void aFirstStartBesideAnOldPeerCreatesNoDirectory(String state) {
    peerRuns("1.6.0", "");
    String text =
        refusal(
            "--name=b",
            "--initial-advertise-peer-urls=" + OWN,
            "--initial-cluster=a=%s,b=%s".formatted(peer.url(), OWN),
            "--initial-cluster-state=" + state);
    assertTrue(text.contains("runs Conclave 1.6.0"), text);
    assertFalse(Files.exists(root.resolve("data")));
  }

  @Test
  void aForcedRestoreIgnoresTheInitialCluster() {
    peerRuns("1.6.0", "");
    String text =
        refusal(
            "--name=b",
            "--initial-advertise-peer-urls=" + OWN,
            "--initial-cluster=a=%s,b=%s".formatted(peer.url(), OWN),
            "--force-new-cluster",
            "--restore-from=" + root.resolve("absent.db"));
    assertTrue(text.contains("absent.db"), text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.7.0", "1.10.0", "2.0.0", "development"})
  void aLaterOrUnknownReleasePasses(String version) throws Exception {
    peerRuns(version, "");
    storeMember(OWN, peer.url());
    assertPasses();
  }

  @Test
  void anEtcdAndASilentPeerPass() throws Exception {
    storeMember(OWN, SILENT, peer.url());
    assertPasses();
  }

  @Test
  void thePreviousReleaseMayReportTheVersionOfAnApplication() throws Exception {
    peerRuns("1.0.0", "conclave_calls_handed_back_total 0\n");
    storeMember(OWN, peer.url());
    assertPasses();
  }

  @Test
  void aMemberOfAnotherClusterIsNoPeer() throws Exception {
    peerRuns("1.6.0", "");
    peer.clusterId = "1";
    storeMember(OWN, peer.url());
    assertPasses();
  }

  /** A test fixture advertises the default URL, at which another program may listen. */
  @Test
  void theOwnUrlIsNotAsked() throws Exception {
    peerRuns("1.6.0", "");
    storeMember(peer.url());
    assertPasses();
  }

  private void peerRuns(String version, String furtherMetrics) {
    String info = "conclave_build_info{version=\"%s\"} 1\n".formatted(version);
    peer.serve("/metrics", () -> "# TYPE conclave_build_info gauge\n" + info + furtherMetrics);
  }

  /** The first URL is the member's own. */
  private void storeMember(String... urls) throws Exception {
    try (DataDirectory directory = DataDirectory.open(settings())) {
      long cluster = Long.parseUnsignedLong(FakeEtcdPeer.CLUSTER_ID, 16);
      directory.write(new Identity(SELF, cluster, "0".repeat(32), 1, false, true));
      var byMember = new TreeMap<MemberId, List<String>>();
      for (String url : urls) {
        byMember.put(new MemberId(SELF.value() + byMember.size()), List.of(url));
      }
      new PeerUrls(byMember).write(directory.member());
    }
  }

  private NodeSettings settings() throws StartRefused {
    StartupLog log = StartupLog.silent();
    var start = (Request.Start) CommandLine.read(flags(), Map.of(), log);
    return NodeSettings.from(start.values(), log);
  }

  private List<String> flags(String... further) {
    var flags = new ArrayList<>(List.of(further));
    flags.add("--data-dir=" + root.resolve("data"));
    return flags;
  }

  private String refusal(String... further) {
    return assertThrows(StartRefused.class, () -> RunningMember.start(flags(further)).close())
        .getMessage();
  }

  private void assertPasses() {
    assertDoesNotThrow(() -> OldPeers.refuseStored(settings()));
  }

  private Map<Path, String> files() throws IOException {
    var times = new TreeMap<Path, String>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.toList()) {
        times.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
      }
    }
    return times;
  }
}
