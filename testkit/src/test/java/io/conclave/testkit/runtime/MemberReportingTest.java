package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a running member reports in its metrics and in its log. */
@Tag("campaign")
@Tag("portable")
final class MemberReportingTest {
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private final Deadline deadline = Deadline.after(PATIENCE);
  @TempDir private Path home;

  @Test
  void metricsOfTheLogAndTheJournalMove() throws Exception {
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of("--snapshot-count", "20"));
      member.awaitReady();
      // Until this line, the member appends entries of its own.
      Polling.await(
          () -> "the end of the start" + member.logTail(),
          () -> member.log().contains("ready to serve client requests"));
      assertEquals(1, sample(member, "etcd_server_has_leader"));
      assertEquals(1, sample(member, "etcd_server_leader_changes_seen_total"));
      double synced = sample(member, "etcd_wal_fsync_durations_seconds_count");
      double index = sample(member, "etcd_wal_last_index_saved");
      double bytes = sample(member, "etcd_journal_appended_bytes_total");
      put(member, "x".repeat(1000));
      assertEquals(synced + 1, sample(member, "etcd_wal_fsync_durations_seconds_count"));
      assertEquals(index + 1, sample(member, "etcd_wal_last_index_saved"));
      assertEquals(index + 1, sample(member, "etcd_server_proposals_committed_total"));
      while (sample(member, "etcd_server_proposals_applied_total") <= index) {
        deadline.check(member::logTail);
        member.requireAlive(); // counted after the response, with the next message
      }
      assertTrue(sample(member, "etcd_journal_appended_bytes_total") > bytes + 1000);
      while (sample(member, "etcd_snapshot_save_total_durations_seconds_count") == 0) {
        deadline.check(member::logTail);
        member.requireAlive();
        put(member, "y"); // until the log is long enough for a snapshot
      }
      assertTrue(text(member).contains("\nconclave_build_info{version=\""));
      assertTrue(sample(member, "etcd_disk_backend_commit_duration_seconds_count") > 0);
    }
  }

  @Test
  void theLogNamesSlowRequestsWithoutValuesAndFollowsItsLevel() throws Exception {
    LaunchCommand command = LaunchCommand.member(List.of("-Dconclave.http.slow-request=1ms"));
    try (MemberProcess member = MemberProcess.prepare(command, "one", home)) {
      // Pekko's warnings have their own log level.
      member.start(List.of("--log-package-levels", "pekko=ERROR"));
      member.awaitReady();
      while (!member.log().contains("a request was slow method=PUT path=/v2/keys/")) {
        deadline.check(member::logTail);
        member.requireAlive();
        put(member, "confidential");
      }
      WireConnection.exchange(
          member.clientUrl(),
          WireRequest.form("PUT", "/config/local/log", "{\"Level\":\"DEBUG\"}"),
          ProcessCluster.PATIENCE);
      while (!member.log().contains("a request ended method=PUT path=/v2/keys/")) {
        deadline.check(member::logTail);
        member.requireAlive();
        put(member, "confidential");
      }
      // A request is logged after its response, so the lines of the last puts may still come.
      get(member, "/v2/keys/last");
      Polling.await(
          () -> "the line of the last request" + member.logTail(),
          () -> member.log().contains("a request ended method=GET path=/v2/keys/last"));

      WireConnection.exchange(
          member.clientUrl(),
          WireRequest.form("PUT", "/config/local/log", "{\"Level\":\"ERROR\"}"),
          ProcessCluster.PATIENCE);
      long told = member.log().length();
      // Longer than between two such lines.
      for (long end = System.nanoTime() + 2_500_000_000L; System.nanoTime() < end; ) {
        put(member, "confidential");
      }
      assertEquals(told, member.log().length(), member::logTail);
      assertFalse(member.log().contains("confidential"), member::logTail);
    }
  }

  @Test
  void anotherNameOnTheSameDataIsToldAndCounts() throws Exception {
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of());
      member.awaitReady();
      member.terminate();
      member.start(List.of());
      member.awaitReady();
      member.terminate();
      assertFalse(member.log().contains("under another name"), member::logTail);
      member.start(List.of("--name", "two"));
      member.awaitReady();
      while (!get(member, "/v2/members").contains("\"name\":\"two\"")) {
        deadline.check(member::logTail);
        member.requireAlive();
      }
      assertTrue(
          member.log().contains(" W | node: this member has restarted under another name"),
          member::logTail);
    }
  }

  private static void put(MemberProcess member, String value) throws IOException {
    WireRequest put = WireRequest.form("PUT", "/v2/keys/a", "value=" + value);
    WireConnection.exchange(member.clientUrl(), put, PATIENCE);
  }

  private static double sample(MemberProcess member, String name) throws IOException {
    return text(member)
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow();
  }

  private static String text(MemberProcess member) throws IOException {
    return get(member, "/metrics");
  }

  private static String get(MemberProcess member, String path) throws IOException {
    return WireConnection.exchange(member.clientUrl(), WireRequest.get(path), PATIENCE)
        .body()
        .utf8();
  }
}
