package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.etcd.Samples;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.OriginNote;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.directory.TakeoverNote;
import io.conclave.node.flags.ClusterOrigin;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OriginSearchTest {
  private final StartupLog log = new CapturedLog().log();
  @TempDir private Path home;

  @Test
  void aSnapshotOfEtcd3IsRememberedAcrossRestarts() throws Exception {
    Samples.unpackV3(home);
    NodeSettings first = settings("--restore-from=" + home.resolve("snapshot.db"));
    var restoring = Restoring.begin(first, DataDirectory.Content.NOTHING, log);
    try (DataDirectory directory = DataDirectory.open(first)) {
      OriginNote.write(OriginSearch.find(first, restoring, Optional.empty(), log), directory);
    }
    assertEquals(ClusterOrigin.ETCD_3, restart());

    Path note = home.resolve("new/member/origin");
    Files.writeString(note, Files.readString(note).replace("true", "false"));
    assertThrows(StartRefused.class, this::restart);
  }

  @Test
  void aDirectoryOfAnEarlierReleaseShowsItsTakeover() throws Exception {
    assertEquals(new ClusterOrigin(false, true), restart());
    Files.createFile(
        Files.createDirectories(home.resolve("new/conclave/member")).resolve("takeover"));
    assertEquals(new ClusterOrigin(true, true), restart());
  }

  @Test
  void aJoiningMemberAsksTheCluster() throws Exception {
    try (var peer = new FakeEtcdPeer()) {
      assertEquals(new ClusterOrigin(false, true), join(peer));
      peer.serve(TakeoverNote.PATH, () -> "a note");
      assertEquals(new ClusterOrigin(true, true), join(peer));
      peer.serve(OriginNote.PATH, () -> OriginNote.encode(ClusterOrigin.ETCD_3));
      assertEquals(ClusterOrigin.ETCD_3, join(peer));
    }
  }

  @Test
  void aJoiningMemberDoesNotGuess() throws Exception {
    try (var peer = new FakeEtcdPeer()) {
      peer.serve(OriginNote.PATH, () -> "damaged");
      assertThrows(StartRefused.class, () -> join(peer));
    }
  }

  @Test
  void aMemberThatJoinedOnAnEarlierReleaseAsksAtItsRestart() throws Exception {
    try (var peer = new FakeEtcdPeer();
        DataDirectory directory = DataDirectory.open(settings("--name=a"))) {
      peer.serve(TakeoverNote.PATH, () -> "a note");
      urlsOf(peer).write(directory);
      assertEquals(new ClusterOrigin(true, true), restart());
    }
  }

  private static PeerUrls urlsOf(FakeEtcdPeer peer) {
    return new PeerUrls(new TreeMap<>(Map.of(new MemberId(2), List.of(peer.url()))));
  }

  private ClusterOrigin join(FakeEtcdPeer peer) throws StartRefused {
    var joining = new Bootstrap(new MemberId(1), 1, Optional.empty(), urlsOf(peer));
    return OriginSearch.find(settings("--name=a"), Optional.empty(), Optional.of(joining), log);
  }

  private ClusterOrigin restart() throws StartRefused {
    return OriginSearch.find(
        settings("--trusted-ca-file=ca"), Optional.empty(), Optional.empty(), log);
  }

  private NodeSettings settings(String flag) throws StartRefused {
    List<String> flags = List.of("--data-dir=" + home.resolve("new"), flag);
    var start = (CommandLine.Request.Start) CommandLine.read(flags, Map.of(), log);
    return NodeSettings.from(start.values(), log);
  }
}
