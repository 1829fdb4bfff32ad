package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.replay.ArchiveCheck;
import io.conclave.junit.ConclaveCluster;
import io.conclave.loopback.FreePort;
import io.conclave.net.grpc.Change;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ArchiveRunTest {

  /** A member retains compacted changes for at least this long. */
  private static final Duration RETAINED = Duration.ofSeconds(10);

  @TempDir private Path home;
  private String endpoint = "";

  @Test
  @Tag("gate")
  void conclaveGivesUsersAndTtlsAndTheAlertsHaveTheirMetrics() throws Exception {
    try (var cluster = ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start()) {
      endpoint = cluster.member(0).clientEndpoint().toString();
      for (String command :
          List.of(
              "user add root:pw",
              "user add ann:pw",
              "role add root",
              "user grant-role root root",
              "auth enable")) {
        ctl(command);
      }
      assertTrue(archiver("--user ann:pw").awaitEnd().err().contains("the role root"));
      Path archive = home.resolve("archive");
      String metrics = "127.0.0.1:" + FreePort.take();
      try (var archiver = archiver("--user root:pw --listen-metrics " + metrics)) {
        await(timeline -> true);
        assertEquals(
            0,
            Etcdctl.ours(
                    variables("2"),
                    "",
                    SideBySide.words(
                        "--timeout 60s --total-timeout 60s -u root:pw set /k v --ttl 900"))
                .status());
        Instant written = Instant.now();
        Change change =
            entries(await(timeline -> timeline.end().isAfter(written))).getLast().change();
        assertEquals("root v2 true", change.user() + " " + change.api() + " " + change.hasTtl());
        String served = scrape(metrics);
        Pattern.compile("conclave_archive_\\w+")
            .matcher(Files.readString(Path.of("../deploy/prometheus/archive-alerts.yml")))
            .results()
            .forEach(name -> assertTrue(served.contains("\n" + name.group() + " "), name.group()));
        assertEquals(604_800, gauge(served, "keep_seconds"));
        assertEquals(
            (double) Archive.open(archive).newest().start().getEpochSecond(),
            gauge(served, "oldest_timestamp_seconds"));
        assertEquals(0, gauge(served, "missing_ranges"));
        assertEquals(0, gauge(served, "verification_failed"));
        assertEquals(Double.NaN, gauge(served, "copy_lag_seconds"));

        ctl("put later v --user root:pw");
        Timeline whole = await(timeline -> timeline.last() > change.revision());
        new CopyState("target", 1, whole.start(), "").write(archive);
        double lag = gauge(scrape(metrics), "copy_lag_seconds");
        assertTrue(
            lag > 0 && lag < Duration.between(whole.start(), Instant.now()).toSeconds() + 1,
            "the lag is " + lag);
        try (var segments = Files.newDirectoryStream(archive, "*.changes")) {
          for (Path segment : segments) {
            Files.delete(segment);
          }
        }
        assertEquals(
            1,
            Etcdctl.ours(variables("3"), "", List.of("archive", "verify", archive.toString()))
                .status());
        String damaged = scrape(metrics);
        assertEquals(1, gauge(damaged, "missing_ranges"));
        assertEquals(1, gauge(damaged, "verification_failed"));
        assertEquals(0, archiver.signal().status());
      }
    }
  }

  private static String scrape(String address) throws IOException {
    try (InputStream in = URI.create("http://" + address + "/metrics").toURL().openStream()) {
      return Bytes.adopt(in.readAllBytes()).utf8();
    }
  }

  private static double gauge(String served, String name) {
    var line = Pattern.compile("\nconclave_archive_" + name + " (\\S+)").matcher(served);
    assertTrue(line.find(), name);
    return Double.parseDouble(line.group(1));
  }

  @Test
  @Tag("gate")
  void aCopyCatchesUpAndOnlyTheCommandPrunesAtOnce() throws Exception {
    Path archive = home.resolve("archive");
    Path copy = Files.createFile(home.resolve("copy"));
    try (var cluster = ConclaveCluster.builder().start()) {
      endpoint = cluster.member(0).clientEndpoint().toString();
      assertTrue(archiver("--copy-to " + archive).awaitEnd().err().contains("outside"));
      assertTrue(archiver("--copy-keep 1d").awaitEnd().err().contains("need --copy-to"));
      try (var archiver = archiver("--snapshot-interval 1s --copy-to " + copy)) {
        await(timeline -> timeline.bases().size() > 3);
        assertTrue(archiver.signal().err().contains("cannot copy to"));
      }
      Files.delete(copy);
      Timeline before = Archive.open(archive).newest();
      ctl("put k v");
      try (var archiver = archiver("--keep 1s --copy-to " + copy)) {
        await(timeline -> timeline.last() > before.last());
        assertTrue(archiver.signal().err().contains("7 days; the shorter retention of 1 second"));
      }
      assertTrue(Archive.open(copy).newest().last() > before.last());
      assertEquals("", CopyState.read(archive).orElseThrow().error());

      assertTrue(ctl("archive prune " + archive).contains("To delete: the files before"));
      assertEquals(before.start(), Archive.open(archive).newest().start());
      ctl("archive prune --yes " + archive);
      assertTrue(Archive.open(archive).newest().start().isAfter(before.start()));
      ctl("archive verify " + archive);
    }
  }

  @Test
  @Needs(Program.ANY_OPENSSL)
  @Tag("gate")
  void aMissingClientCertificateIsNamed() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("tls"));
    try (var cluster =
        ConclaveCluster.builder().withAdditionalArgs(certificates.flags().subList(0, 4)).start()) {
      endpoint = "https://" + cluster.member(0).clientEndpoint().getAuthority();
      ctl("get k " + String.join(" ", certificates.clientFlags()));
      // The command retries until its timeout. If that ends a handshake, the cause stays unknown.
      String error;
      int seconds = 3;
      do {
        var shortTimeout = new HashMap<>(variables("3"));
        shortTimeout.put("ETCDCTL_COMMAND_TIMEOUT", seconds + "s");
        String authority = certificates.clientFlags().getFirst();
        List<String> words =
            List.of("archive", "run", home.resolve("archive").toString(), authority);
        error = Etcdctl.ours(shortTimeout, "", words).err();
        seconds *= 2;
      } while (error.contains("no response in time")
          && seconds < ProcessCluster.PATIENCE.toSeconds());
      assertTrue(error.contains("client certificate (--cert, --key)"), error);
    }
  }

  @Test
  @Tag("gate")
  void aCompactionToTheCurrentRevisionOfConclaveLeavesNoGap() throws Exception {
    try (var cluster = ConclaveCluster.builder().start()) {
      endpoint = cluster.member(0).clientEndpoint().toString();
      var deadline = Deadline.after(ProcessCluster.PATIENCE);
      Timeline reached = archiveUntil(timeline -> true);
      Timeline before;
      boolean wasLate;
      // An archiver that came too late has rightly begun an empty timeline, and gets another try.
      do {
        before = reached;
        for (int i = 0; i < 3; i++) {
          ctl("put k " + "v".repeat(2000));
        }
        long start = System.nanoTime();
        long revision = cluster.compact();
        reached = archiveUntil(timeline -> timeline.last() >= revision);
        wasLate = System.nanoTime() - start >= RETAINED.toNanos();
      } while (wasLate && reached.number() > before.number() && !deadline.hasPassed());
      assertEquals(before.number(), reached.number());
      assertEquals(3, entries(reached).size());
    }
  }

  @Test
  @Needs(Program.ETCD)
  @Tag("campaign")
  @Tag("portable")
  void etcdGetsANewTimelineAfterALostDeleteAndAfterReusedRevisions() throws Exception {
    endpoint = "http://127.0.0.1:" + FreePort.take();
    String peer = "http://127.0.0.1:" + FreePort.take();
    Process etcd = etcd("first", peer);
    try {
      ctl("put k old");
      archiveUntil(timeline -> true);
      ctl("put k new --lease " + ctl("lease grant 900").split(" ", -1)[1]);
      Entry put = entries(archiveUntil(timeline -> timeline.last() == 3)).getFirst();
      assertEquals(
          "old 900", put.change().prevKvOrEmpty().value().utf8() + " " + put.leaseSeconds());

      ctl("del k");
      ctl("put k again");
      ctl("compaction 4 --physical");
      Origin gap = archiveUntil(timeline -> timeline.number() == 2).origin();
      assertEquals(Origin.Cause.GAP, gap.cause());

      etcd.destroyForcibly().waitFor();
      etcd = etcd("second", peer);
      for (int i = 0; i < 5; i++) {
        ctl("put k other");
      }
      Origin replaced = archiveUntil(timeline -> timeline.number() == 3).origin();
      assertEquals(Origin.Cause.NEW_SOURCE, replaced.cause());
      assertEquals(gap.clusterId(), replaced.clusterId());
      assertEquals(
          List.of(),
          ArchiveCheck.problems(
              new LocalFiles(home.resolve("archive")), Optional.empty(), line -> {}));
    } finally {
      etcd.destroyForcibly().waitFor();
    }
  }

  private Process etcd(String data, String peer) throws IOException {
    return TestProcess.builder(
            Program.ETCD.command(),
            "--data-dir=" + home.resolve(data),
            "--listen-client-urls=" + endpoint,
            "--advertise-client-urls=" + endpoint,
            "--listen-peer-urls=" + peer,
            "--heartbeat-interval=20",
            "--election-timeout=200")
        .redirectError(home.resolve(data + ".log").toFile())
        .start();
  }

  private Timeline archiveUntil(Predicate<Timeline> condition) throws Exception {
    try (var archiver = archiver("")) {
      Timeline reached = await(condition);
      Etcdctl.Outcome outcome = archiver.signal();
      assertEquals(0, outcome.status(), outcome::err);
      return reached;
    }
  }

  private Timeline await(Predicate<Timeline> condition) throws Exception {
    var deadline = Deadline.after(ProcessCluster.PATIENCE);
    while (!deadline.hasPassed()) {
      try {
        Timeline newest = Archive.open(home.resolve("archive")).newest();
        if (condition.test(newest)) {
          return newest;
        }
      } catch (IOException notYet) {
        // The first snapshot is on its way.
      }
      Thread.sleep(20);
    }
    throw new AssertionError("the archive did not reach the expected state");
  }

  private static List<Entry> entries(Timeline timeline) throws IOException {
    List<Entry> entries = new ArrayList<>();
    timeline.read(Query.all(0, Long.MAX_VALUE), entries::add);
    return entries;
  }

  private Etcdctl.Running archiver(String flags) {
    return new Etcdctl.Running(
        variables("3"),
        InputStream.nullInputStream(),
        SideBySide.words("archive run " + home.resolve("archive") + " " + flags));
  }

  private String ctl(String command) throws Exception {
    Etcdctl.Outcome outcome = Etcdctl.ours(variables("3"), "", SideBySide.words(command));
    assertEquals(0, outcome.status(), outcome::err);
    return outcome.out();
  }

  private Map<String, String> variables(String api) {
    return Map.of(
        "ETCDCTL_API", api, "ETCDCTL_ENDPOINTS", endpoint, "ETCDCTL_COMMAND_TIMEOUT", "60s");
  }
}
