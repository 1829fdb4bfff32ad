package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.base.Bytes;
import io.conclave.etcd.Samples;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.etcd.v3.ConclaveBucket;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.OriginNote;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OriginSearchTest {
  private static final KeySpace TREE = KeySpace.initial(10);
  private static final LogPosition POSITION = new LogPosition(1, 1);

  private final StartupLog log = new CapturedLog().log();
  @TempDir private Path home;

  @Test
  void aSnapshotOfEtcd3IsRememberedAcrossRestarts() throws Exception {
    Samples.unpackV3(home);
    NodeSettings first = settings("--restore-from=" + home.resolve("snapshot.db"));
    var restoring = Restoring.begin(first, DataDirectory.Content.NOTHING, log);
    try (DataDirectory directory = DataDirectory.open(first)) {
      OriginNote.write(
          OriginSearch.find(first, restoring, Optional.empty(), log), directory.member());
    }
    assertEquals(ClusterOrigin.ETCD_3_WITHOUT_V2, restart());

    Path note = home.resolve("new/member/origin");
    Files.writeString(note, Files.readString(note).replace("true", "false"));
    assertThrows(StartRefused.class, this::restart);
  }

  @ParameterizedTest
  @CsvSource({"false, false, 1", "true, false, 2", "false, true, 3", "true, true, 4"})
  void aRestoredClusterHasTheOriginOfItsSource(boolean fromEtcd3, boolean old, long code)
      throws Exception {
    var origin = new ClusterOrigin(fromEtcd3, old);
    assertEquals(code, origin.code());
    Path backup = home.resolve("backup");
    new Backup(TREE, POSITION, "", Optional.empty(), false, origin).write(backup, _ -> {});
    assertEquals(origin, restore(backup));
    assertEquals(origin, restore(saved(EtcdExport.of(TREE, POSITION, origin, home))));
  }

  @Test
  void aSnapshotKeepsTheConventionsOfATakeover() throws Exception {
    var origin = ClusterOrigin.ETCD_3_WITHOUT_V2;
    assertEquals(ClusterOrigin.ETCD_3.code(), origin.code());
    Path backup = home.resolve("backup");
    new Backup(TREE, POSITION, "", Optional.empty(), false, origin).write(backup, _ -> {});
    assertEquals(origin, restore(backup));
    assertEquals(origin, restore(saved(EtcdExport.of(TREE, POSITION, origin, home))));
  }

  @Test
  void aSnapshotOfAnEarlierReleaseIsNotOfEtcdUntilEtcdHasRunOnIt() throws Exception {
    Map<String, Bucket> buckets = new HashMap<>(Map.of(ConclaveBucket.NAME, Bucket.EMPTY));
    Path file = saved(EtcdExport.plan(TREE, 1, POSITION, Map.of(), buckets, home, Demand.LASTING));
    NodeSettings settings = settings("--restore-from=" + file);
    assertEquals(
        ClusterOrigin.UNRECORDED,
        OriginSearch.find(settings, Optional.empty(), Optional.empty(), log));

    buckets.put("cluster", Bucket.of(Map.of(Bytes.utf8("clusterVersion"), Bytes.utf8("3.5.0"))));
    file = saved(EtcdExport.plan(TREE, 1, POSITION, Map.of(), buckets, home, Demand.LASTING));
    assertEquals(Optional.of(ClusterOrigin.ETCD_3_WITHOUT_V2), DatabaseOrigin.of(file));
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
      peer.serve(OriginNote.PATH, () -> OriginNote.encode(ClusterOrigin.ETCD_3));
      assertEquals(ClusterOrigin.ETCD_3, join(peer));
    }
  }

  @Test
  void aJoiningMemberDoesNotGuess() throws Exception {
    try (var peer = new FakeEtcdPeer()) {
      assertThrows(StartRefused.class, () -> join(peer));
      peer.serve(OriginNote.PATH, () -> "damaged");
      assertThrows(StartRefused.class, () -> join(peer));
    }
  }

  private Path saved(EtcdExport export) throws IOException {
    Path file = home.resolve("saved.db");
    try (export;
        var out = Files.newOutputStream(file)) {
      export.writeTo(out);
    }
    return file;
  }

  private ClusterOrigin restore(Path source) throws StartRefused {
    NodeSettings settings = settings("--restore-from=" + source);
    var restoring = Restoring.begin(settings, DataDirectory.Content.NOTHING, log);
    return OriginSearch.find(settings, restoring, Optional.empty(), log);
  }

  private static PeerUrls urlsOf(FakeEtcdPeer peer) {
    return new PeerUrls(new TreeMap<>(Map.of(new MemberId(2), List.of(peer.url()))));
  }

  private ClusterOrigin join(FakeEtcdPeer peer) throws StartRefused {
    var joining = new Bootstrap(new MemberId(1), 1, Optional.empty(), urlsOf(peer));
    return OriginSearch.find(settings("--name=a"), Optional.empty(), Optional.of(joining), log);
  }

  private ClusterOrigin restart() throws StartRefused {
    return OriginSearch.find(settings("--name=a"), Optional.empty(), Optional.empty(), log);
  }

  private NodeSettings settings(String flag) throws StartRefused {
    List<String> flags = List.of("--data-dir=" + home.resolve("new"), flag);
    var start = (CommandLine.Request.Start) CommandLine.read(flags, Map.of(), log);
    return NodeSettings.from(start.values(), log);
  }
}
