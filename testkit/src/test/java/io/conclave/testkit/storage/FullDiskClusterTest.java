package io.conclave.testkit.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.SnapshotResponse;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One of three members has a disk that another process fills, to the last byte. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("campaign")
class FullDiskClusterTest {
  private static final int DISK_MEBIBYTES = 160;
  private static final long BELOW_THE_FLOOR = 12L << 20;
  private static final int STOPPED = 143;

  /** Another leader could send it what the first one kept from it. */
  private static final String[] CALM = {
    "--election-timeout", "5000", "--log-package-levels", "raft/peer=DEBUG"
  };

  private static final String NEARLY_FULL = "the disk is nearly full";
  private static final String WAITS = "the disk is full: the journal waits for room";
  private static final String NOT_SAVED = "could not save the identities of peers";

  @TempDir private Path home;
  private ProcessCluster cluster;
  private MemberProcess full;
  private SmallDisk disk;

  @BeforeEach
  void form() throws Exception {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
    full = cluster.member(2);
    disk = SmallDisk.mount(full.dataDirectory(), DISK_MEBIBYTES);
    cluster.form(CALM);
    while (leader() == full) {
      assertEquals(STOPPED, full.terminate());
      cluster.start(full, CALM);
      full.awaitReady();
    }
    put(full, "before");
    disk.fill(BELOW_THE_FLOOR);
  }

  @AfterEach
  void end() throws Exception {
    cluster.close();
    if (disk != null) {
      disk.unmount();
    }
  }

  @Test
  void aFollowerOnANearlyFullDiskSaysSoAndKeepsReading() throws Exception {
    cluster.awaitFact("its refusal", () -> full.log().contains(NEARLY_FULL));
    // Until its peers' first reports of room, it responds as if all disks were full.
    cluster.awaitFact(
        "a refusal that names its disk",
        () -> {
          WireResponse response = tryPut(full, "refused");
          assertEquals(500, response.head().status(), response.body()::utf8);
          return namesTheDisk(response);
        });
    assertEquals(200, get(full, "before?quorum=true").head().status());
    MemberProcess leader = leader();
    // Raft learns of the measurement at its next tick, and stores entries until then.
    cluster.awaitFact(
        "an entry that it does not store",
        () -> {
          tryPut(leader, "probe");
          return namesTheDisk(get(full, "probe?quorum=true"));
        });
    put(leader(), "elsewhere");
    assertTrue(namesTheDisk(get(full, "elsewhere?quorum=true")));
    assertTrue(namesTheDisk(sendAsGo("PUT", "refused?value=1")));
    assertTrue(namesTheDisk(sendAsGo("GET", "elsewhere?quorum=true")));
    try (var client = new GrpcClient(full.clientUrl(), Duration.ofSeconds(10), 1 << 20)) {
      GrpcStream<SnapshotResponse> snapshot = client.open(MaintenanceService.SNAPSHOT);
      snapshot.send(new SnapshotRequest());
      snapshot.end();
      String status = snapshot.status();
      assertTrue(status.startsWith("8 etcdserver: the disk of this member is full"), status);
    }
    assertEquals(404, get(full, "elsewhere").head().status());
    assertEquals(404, get(leader(), "refused").head().status());
    disk.free();
    awaitAgreement("elsewhere");
  }

  @Test
  void aFollowerOnAFullDiskOutlivesElectionsAndRestartsOfItsPeers() throws Exception {
    disk.fill(0);
    MemberProcess killed = leader();
    killed.kill();
    cluster.awaitFact("an election", () -> full.log().contains(WAITS));
    assertEquals(200, get(full, "before").head().status());

    cluster.start(killed);
    killed.awaitReady();
    put(killed, "while-full");
    cluster.awaitFact("a meeting", () -> full.log().contains(NOT_SAVED));
    assertEquals(200, get(full, "before").head().status());
    full.requireAlive();

    disk.free();
    awaitAgreement("while-full");
    cluster.awaitFact("room", () -> tryPut(full, "after").head().status() == 201);
    awaitAgreement("after");
    // Only then can it respond to the restarted member, which requests its vote below.
    cluster.awaitFact("a meeting that is saved", () -> hasMetSecondBoot(full.log()));

    disk.fill(0);
    cluster.awaitFact(
        "another leader", () -> cluster.leader().filter(leader -> leader != full).isPresent());
    leader().kill();
    cluster.awaitFact("a second wait", () -> count(full.log(), WAITS) > 1);
    assertEquals(STOPPED, full.terminate(), full::logTail);
  }

  @Test
  void aReadOfGoThatNeedsNoNewEntryOutlastsAPauseOfTheLeader() throws Exception {
    cluster.awaitFact("its refusal", () -> full.log().contains(NEARLY_FULL));
    MemberProcess leader = leader();
    var read = new FutureTask<>(() -> sendAsGo("GET", "before?quorum=true"));
    leader.pause();
    try {
      Thread.startVirtualThread(read);
      assertThrows(TimeoutException.class, () -> read.get(1, TimeUnit.SECONDS));
    } finally {
      leader.resume();
    }
    assertEquals(200, read.get().head().status());
  }

  /** With this election timeout, a request that waited would end after 15 seconds. */
  private WireResponse sendAsGo(String method, String target) throws IOException {
    List<WireHeader> ofGo = List.of(new WireHeader("User-Agent", "Go-http-client/1.1"));
    var request = new WireRequest(method, "/v2/keys/" + target, ofGo, Optional.empty());
    return WireConnection.exchange(full.clientUrl(), request, Duration.ofSeconds(10));
  }

  private static boolean hasMetSecondBoot(String log) {
    return log.lines()
        .anyMatch(line ->
            line.contains("completed the handshake with a peer") && line.contains("boot=2"));
  }

  private MemberProcess leader() throws Exception {
    return cluster.awaitLeader();
  }

  private void awaitAgreement(String key) throws Exception {
    for (MemberProcess member : cluster.members()) {
      cluster.awaitFact(
          key + " at " + member.name(), () -> get(member, key).head().status() == 200);
      assertEquals(200, get(member, key + "?quorum=true").head().status(), member::logTail);
    }
    String tree = get(full, "?recursive=true&sorted=true").body().utf8();
    for (MemberProcess other : cluster.others(full)) {
      assertEquals(tree, get(other, "?recursive=true&sorted=true").body().utf8());
    }
  }

  private void put(MemberProcess member, String key) {
    WireResponse response = tryPut(member, key);
    assertEquals(201, response.head().status(), () -> response.body().utf8() + member.logTail());
  }

  private static WireResponse tryPut(MemberProcess member, String key) {
    return exchange(member, WireRequest.form("PUT", "/v2/keys/" + key, "value=x"));
  }

  private static WireResponse get(MemberProcess member, String key) {
    return exchange(member, WireRequest.get("/v2/keys/" + key));
  }

  private static WireResponse exchange(MemberProcess member, WireRequest request) {
    try {
      return WireConnection.exchange(member.clientUrl(), request, ProcessCluster.PATIENCE);
    } catch (IOException e) {
      throw new AssertionError(request + member.logTail(), e);
    }
  }

  /** The others have room, so a request waits until its timeout, as at a member that is cut off. */
  private static boolean namesTheDisk(WireResponse response) {
    return response.head().status() == 500
        && response.body().utf8().contains("timed out, because the disk of this member is full");
  }

  private static long count(String log, String line) {
    return log.lines().filter(each -> each.contains(line)).count();
  }
}
