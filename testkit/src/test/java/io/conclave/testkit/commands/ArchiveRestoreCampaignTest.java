package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.V3Import;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.RealEtcd;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Archives random writes while the archiver and the leader are killed and the history is compacted.
 * Restores must equal what the source returned at their revisions.
 */
@Tag("campaign")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ArchiveRestoreCampaignTest {
  private static final int ROUNDS = Integer.getInteger("conclave.rounds", 1);
  private static final int MEMBERS = Integer.getInteger("conclave.members", 1);
  private static final int WRITES = 30;
  private static final int RESTORES = 40;
  private static final RangeRequest ALL = new RangeRequest().key("\0").rangeEnd("\0");

  private final Random random = new Random(Long.getLong("conclave.seed", 1));
  private final NavigableMap<Long, List<String>> keysByRevision = new TreeMap<>();
  private final List<Process> archivers = new ArrayList<>();
  private final Path home;
  private final Path archive;

  private enum Fault {
    KILL_ARCHIVER,
    KILL_LEADER,
    COMPACT
  }

  ArchiveRestoreCampaignTest(@TempDir Path home) {
    this.home = home;
    this.archive = home.resolve("archive");
  }

  @AfterEach
  void killArchiver() {
    archivers.forEach(archiver -> archiver.destroyForcibly().onExit().join());
  }

  @Test
  @Needs({Program.ETCD, Program.ETCDCTL})
  void restoresEqualConclave() throws Exception {
    checkRestores(RealEtcd.V3_4, false);
  }

  @ParameterizedTest
  @EnumSource
  @Needs({Program.ETCD, Program.ETCDCTL})
  void restoresEqualEtcd(RealEtcd release) throws Exception {
    checkRestores(release, true);
  }

  private void checkRestores(RealEtcd etcd, boolean fromEtcd) throws Exception {
    LaunchCommand source = fromEtcd ? etcd.command() : LaunchCommand.member();
    long lost;
    try (var cluster = ProcessCluster.prepare(source, fromEtcd ? 3 : MEMBERS, home)) {
      cluster.form("--enable-v2");
      write(cluster);
      startArchiver(cluster, "24h");
      awaitArchived();
      keysByRevision.headMap(Archive.open(archive).newest().first()).clear();
      for (int round = 0; round < ROUNDS; round++) {
        List<Fault> faults = Arrays.asList(Fault.values());
        Collections.shuffle(faults, random);
        for (Fault fault : faults) {
          write(cluster);
          inject(fault, cluster, round % 2 == 0 ? "2s" : "24h");
        }
      }
      write(cluster);
      awaitArchived();
      assertEquals(1, Archive.open(archive).timelines().size(), this::archiverLog);
      lost = causeGap(cluster);
    }
    String verified = succeed("archive", "verify", archive.toString());
    assertTrue(verified.contains("equals the next snapshot") && verified.contains("gap"), verified);
    Etcdctl.Outcome refused =
        run(
            "archive",
            "restore",
            archive.toString(),
            "--to=" + lost,
            home.resolve("lost.db").toString());
    assertTrue(refused.status() == 1 && refused.err().contains("gap"), refused::toString);

    List<Long> revisions = new ArrayList<>(keysByRevision.keySet());
    Collections.shuffle(revisions, random);
    for (int i = 0; i < RESTORES; i++) {
      long revision = revisions.get(i);
      boolean keepsRevision = i % 2 == 0;
      Path file = home.resolve("restored.db");
      succeed(
          "archive",
          "restore",
          archive.toString(),
          "--to=" + revision,
          "--keep-revision=" + keepsRevision,
          file.toString());
      assertEquals(keysByRevision.get(revision), imported(file), "revision " + revision);
      if (i < 2) {
        assertServed(file, revision, keepsRevision, Optional.of(etcd));
        if (keepsRevision == fromEtcd) {
          assertServed(file, revision, keepsRevision, Optional.empty());
        }
      }
    }
  }

  private void inject(Fault fault, ProcessCluster cluster, String snapshotInterval)
      throws Exception {
    switch (fault) {
      case KILL_ARCHIVER -> {
        killArchiver();
        write(cluster);
        startArchiver(cluster, snapshotInterval);
        if (snapshotInterval.equals("2s")) {
          await("a second snapshot", timeline -> timeline.bases().size() > 1);
        }
      }
      case KILL_LEADER -> {
        MemberProcess leader = cluster.awaitLeader();
        leader.kill();
        if (cluster.members().size() > 2) {
          write(cluster);
        }
        cluster.start(leader, "--enable-v2");
        leader.awaitReady();
      }
      case COMPACT -> {
        awaitArchived();
        compact(cluster);
      }
    }
  }

  /** Compacts what the archiver has not seen, and returns one of those revisions. */
  private long causeGap(ProcessCluster cluster) throws Exception {
    killArchiver();
    long last = keysByRevision.lastKey();
    write(cluster);
    long lost = keysByRevision.lastKey();
    write(cluster);
    compact(cluster);
    for (MemberProcess member : cluster.members()) {
      Keys.of(member).quorumGet("any"); // A follower may not have applied the compaction yet.
      CompactedChanges.awaitLoss(member.clientUrl(), lost);
    }
    startArchiver(cluster, "24h");
    awaitArchived();
    keysByRevision.subMap(last + 1, Archive.open(archive).newest().first()).clear();
    write(cluster);
    awaitArchived();
    killArchiver();
    return lost;
  }

  private void compact(ProcessCluster cluster) throws Exception {
    try (GrpcClient grpc = connect(cluster.awaitLeader())) {
      grpc.call(
          KvService.COMPACT,
          new CompactionRequest().revision(keysByRevision.lastKey()).physical(true));
    }
  }

  /** Sends random requests, which may be refused, and records the keys after each. */
  private void write(ProcessCluster cluster) throws Exception {
    MemberProcess leader = cluster.awaitLeader();
    try (GrpcClient grpc = connect(leader)) {
      for (int recorded = 0; recorded < WRITES; ) {
        long lease = random.nextInt(1, 4);
        switch (random.nextInt(10)) {
          case 0, 1 ->
              grpc.exchange(LeaseService.LEASE_GRANT, new LeaseGrantRequest().id(lease).ttl(3600));
          case 2 -> grpc.exchange(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
          case 3 ->
              Keys.of(leader)
                  .trySet("v2/" + lease, recorded + (random.nextBoolean() ? "&ttl=3600" : ""));
          default -> grpc.exchange(KvService.TXN, transaction());
        }
        try {
          RangeResponse all = grpc.call(KvService.RANGE, ALL);
          keysByRevision.put(all.headerOrEmpty().revision(), describe(all));
          recorded++;
        } catch (GrpcClient.ErrorStatus duringElection) {
          cluster.awaitLeader();
        }
      }
    }
  }

  private TxnRequest transaction() {
    return new TxnRequest()
        .success(Stream.generate(this::operation).limit(random.nextInt(1, 4)).toList());
  }

  private RequestOp operation() {
    String directory = List.of("/a", "/a/1", "/b", "c", "é\n").get(random.nextInt(5));
    String key = directory + "/" + random.nextInt(6);
    byte[] value = new byte[List.of(0, 10, 10, 3000).get(random.nextInt(4))];
    random.nextBytes(value);
    var put = new PutRequest().key(key).value(Bytes.adopt(value));
    return switch (random.nextInt(12)) {
      case 0 ->
          new RequestOp()
              .requestDeleteRange(
                  new DeleteRangeRequest().key(directory).rangeEnd(directory + "0"));
      case 1 ->
          new RequestOp()
              .requestTxn(new TxnRequest().success(List.of(new RequestOp().requestPut(put))));
      case 2, 3, 4 -> new RequestOp().requestPut(put.lease(random.nextInt(1, 4)));
      default -> new RequestOp().requestPut(put);
    };
  }

  private void startArchiver(ProcessCluster cluster, String snapshotInterval) throws IOException {
    String endpoints =
        cluster.members().stream()
            .map(member -> member.clientUrl().toString())
            .collect(Collectors.joining(","));
    var builder =
        TestProcess.builder(
            LaunchCommand.conclavectl().toString(),
            "archive",
            "run",
            archive.toString(),
            "--allow-v2-keys",
            "--endpoints=" + endpoints,
            "--snapshot-interval=" + snapshotInterval);
    builder.environment().put("JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    archivers.add(
        builder
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(home.resolve("archiver.log").toFile()))
            .start());
  }

  private void awaitArchived() throws Exception {
    long revision = keysByRevision.lastKey();
    await("revision " + revision, timeline -> timeline.last() >= revision);
  }

  private void await(String what, Predicate<Timeline> fact) throws Exception {
    Polling.await(
        () -> what + "\n" + archiverLog(),
        () -> {
          assertTrue(archivers.getLast().isAlive(), this::archiverLog);
          try {
            return fact.test(Archive.open(archive).newest());
          } catch (IOException notBegun) {
            return false;
          }
        });
  }

  private String archiverLog() {
    try {
      return Files.readString(home.resolve("archiver.log"));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Restores a file with the server's own tool, and checks the keys and the next revision. */
  private void assertServed(
      Path file, long revision, boolean keepsRevision, Optional<RealEtcd> etcd) throws Exception {
    LaunchCommand command = etcd.isPresent() ? etcd.get().command() : LaunchCommand.member();
    try (var server =
        MemberProcess.prepare(command, "m", Files.createTempDirectory(home, "restored"))) {
      List<String> words =
          List.of(
              "snapshot",
              "restore",
              file.toString(),
              "--name=m",
              "--data-dir=" + server.dataDirectory(),
              "--initial-cluster=m=" + server.peerUrl(),
              "--initial-advertise-peer-urls=" + server.peerUrl());
      Etcdctl.Outcome restored =
          etcd.isPresent()
              ? Etcdctl.real(etcd.get(), Map.of("ETCDCTL_API", "3"), "", words)
              : Etcdctl.ours(Map.of(), "", words);
      assertEquals(0, restored.status(), restored::err);
      server.start(List.of("--enable-v2"));
      server.awaitReady();
      try (GrpcClient grpc = connect(server)) {
        assertEquals(keysByRevision.get(revision), describe(grpc.call(KvService.RANGE, ALL)));
        long next =
            grpc.call(KvService.PUT, new PutRequest().key("next")).headerOrEmpty().revision();
        assertTrue(next > revision);
        assertEquals(
            keepsRevision && etcd.isPresent(),
            next <= keysByRevision.lastKey() + Jump.FIXED_DISTANCE);
        var compacted =
            assertThrows(
                GrpcClient.ErrorStatus.class,
                () ->
                    grpc.call(
                        KvService.RANGE, new RangeRequest().key("next").revision(revision - 1)));
        assertTrue(compacted.toString().contains("compacted"), compacted::toString);
      }
    }
  }

  /** Reads a file as a member does at its start. */
  private List<String> imported(Path file) throws IOException {
    KeySpace tree =
        V3Import.ofSnapshotFile(file, new ImportOptions(false, Optional.empty(), home, line -> {}))
            .tree();
    var all = (Outcome.Operated) tree.read(KeyOperation.Range.of(KeyRange.ALL));
    return ((KeyResult.Found) all.result())
        .keys().stream()
            .map(key -> describe(key.key(), key.value(), key.revisions(), key.lease()))
            .toList();
  }

  private static List<String> describe(RangeResponse range) {
    return range.kvs().stream()
        .map(key ->
            describe(
                key.key(),
                key.value(),
                new Revisions(key.createRevision(), key.modRevision(), key.version()),
                key.lease()))
        .toList();
  }

  private static String describe(Bytes key, Bytes value, Revisions revisions, long lease) {
    return "%s=%08x %s lease %d".formatted(key.utf8(), value.hashCode(), revisions, lease);
  }

  private static GrpcClient connect(MemberProcess member) throws IOException {
    return new GrpcClient(member.clientUrl(), ProcessCluster.PATIENCE, 1 << 20);
  }

  private static Etcdctl.Outcome run(String... words) throws Exception {
    return Etcdctl.ours(Map.of(), "", List.of(words));
  }

  private static String succeed(String... words) throws Exception {
    Etcdctl.Outcome outcome = run(words);
    assertEquals(0, outcome.status(), outcome::toString);
    return outcome.out();
  }
}
