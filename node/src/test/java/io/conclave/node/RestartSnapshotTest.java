package io.conclave.node;

import static io.conclave.node.ConfiguredMember.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.persistence.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The snapshots that a member saves before they are due, to shorten its next start. */
@Tag("slow")
final class RestartSnapshotTest {
  private static final String PATIENT = "http.stop-grace = 1m";

  @Test
  void aPauseAfterManyWritesSavesOne(@TempDir Path directory) throws Exception {
    String peerUrl = ConfiguredMember.freeUrl();
    try (var member = start(directory, peerUrl)) {
      member.fill("/key", 6, 1_000_000);
      ConfiguredMember.await("a snapshot", () -> snapshots(directory) > 0);
    }
    try (var member = start(directory, peerUrl)) {
      assertContains("vvv", member.get("/v2/keys/key5").body());
    }
  }

  @Test
  void aStopSavesOneOnlyAfterManyWrites(@TempDir Path directory) throws Exception {
    // With these intervals, the member would notice a pause only after a minute.
    String[] slow = {"--heartbeat-interval=2000", "--election-timeout=10000"};
    String peerUrl = ConfiguredMember.freeUrl();
    try (var member = start(directory, peerUrl, slow)) {
      member.fill("/small", 6, 1000);
    }
    assertEquals(0, snapshots(directory));
    try (var member = start(directory, peerUrl, slow)) {
      member.fill("/key", 6, 1_000_000);
    }
    // A stop on a busy machine may abandon its snapshot, and then the next one saves it.
    ConfiguredMember.await(
        "a snapshot",
        () -> {
          try (var member = start(directory, peerUrl, slow)) {
            assertContains("vvv", member.get("/v2/keys/key5").body());
          }
          return snapshots(directory) > 0;
        });
  }

  private static ConfiguredMember start(Path directory, String peerUrl, String... flags)
      throws Exception {
    var member = new ConfiguredMember(directory, peerUrl, PATIENT, flags);
    member.running.awaitReady(ConfiguredMember.PATIENCE);
    return member;
  }

  private static int snapshots(Path directory) throws IOException {
    return SnapshotDirectory.names(directory.resolve("member/snapshots")).size();
  }
}
