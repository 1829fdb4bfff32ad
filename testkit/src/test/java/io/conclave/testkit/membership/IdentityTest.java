package io.conclave.testkit.membership;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a data directory other than the one that the cluster knows never gets a second vote:
 * its process exits with code 13, and the other members continue. Similar but harmless cases are
 * accepted.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Tag("gate")
class IdentityTest {
  private static final int REFUSED = 13;
  private static final Duration LOST_ANSWER = Duration.ofMillis(500);

  /**
   * Shared by all tests. Each test leaves three members that can start on their data directories.
   */
  private static ProcessCluster cluster;

  @TempDir private static Path home;
  private MemberProcess victim;

  @BeforeAll
  static void prepare() throws IOException {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
  }

  @BeforeEach
  void form() throws Exception {
    cluster.form();
    victim = cluster.member(3);
    Keys.of(victim).set("acknowledged", "1");
  }

  /** The original directory is accepted again after any replacement. */
  @AfterEach
  void bringTheTrueDirectoryBack() throws IOException {
    if (Files.exists(aside())) {
      victim.close();
      DurableFiles.deleteTree(victim.dataDirectory());
      Files.move(aside(), victim.dataDirectory());
    }
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  @Test
  void aWipedDirectoryIsRefused() throws Exception {
    victim.kill();
    Files.move(victim.dataDirectory(), aside());
    cluster.start(victim);
    assertRefused(victim, "has already been bootstrapped");
    assertTheOthersServe();
  }

  @Test
  void aWipedDirectoryIsRefusedByThoseWhoCameLater() throws Exception {
    for (MemberProcess member : cluster.members()) {
      member.kill();
    }
    Files.move(victim.dataDirectory(), aside());
    startFirst(victim);
    assertRefused(victim, "has another data dir than before");
    assertTheOthersServe();
  }

  @Test
  void anOldCopyIsRefused() throws Exception {
    victim.terminate();
    Path copy = home.resolve("copy");
    copy(victim.dataDirectory(), copy);
    for (int start = 0; start < 2; start++) {
      cluster.start(victim);
      victim.awaitReady();
      Keys.of(victim).set("acknowledged", "2");
      victim.kill();
    }
    Files.move(victim.dataDirectory(), aside());
    Files.move(copy, victim.dataDirectory());
    cluster.start(victim);
    assertRefused(victim, "is an old copy");
    assertEquals(
        Optional.of("2"), Keys.of(cluster.others(victim).getFirst()).quorumGet("acknowledged"));
    assertTheOthersServe();
  }

  @Test
  void aCloneBesideTheOriginalIsRefused() throws Exception {
    Path place = Files.createDirectories(home.resolve("clone"));
    try (MemberProcess clone = MemberProcess.prepare(LaunchCommand.member(), "clone", place)) {
      victim.pause(); // files come and go
      copy(victim.dataDirectory(), clone.dataDirectory());
      victim.resume();
      cluster.start(clone);
      assertRefused(clone, "another process runs as member");
    }
    Keys.of(victim).set("original", "serves");
  }

  @Test
  void swappedDirectoriesAreRefusedAndNoHarmIsDone() throws Exception {
    MemberProcess other = cluster.member(2);
    victim.kill();
    other.kill();
    swap(victim.dataDirectory(), other.dataDirectory());
    cluster.start(victim);
    cluster.start(other);
    assertRefused(victim, "use that member's data directory");
    assertRefused(other, "use that member's data directory");
    swap(victim.dataDirectory(), other.dataDirectory());
    cluster.start(victim);
    cluster.start(other);
    cluster.awaitReady(List.of(victim, other));
    assertEquals(Optional.of("1"), Keys.of(victim).quorumGet("acknowledged"));
  }

  @Test
  void membersOfAnotherTokenNeverMix() throws Exception {
    victim.kill();
    Files.move(victim.dataDirectory(), aside());
    cluster.start(victim, "--initial-cluster-token", "another");
    assertEquals(OptionalInt.of(1), victim.awaitExit(ProcessCluster.PATIENCE), victim::logTail);
    assertTrue(victim.log().contains("another cluster already runs"), victim::logTail);

    for (MemberProcess other : cluster.others(victim)) {
      other.kill();
    }
    startFirst(victim, "--initial-cluster-token", "another");
    assertRefused(victim, "cluster ID mismatch");
    assertTheOthersServe();
  }

  @Test
  void twoEmptyMembersStopForTheOneWithData() throws Exception {
    MemberProcess second = cluster.member(2);
    MemberProcess withData = cluster.member(1);
    Keys.of(withData).set("acknowledged", "1");
    for (MemberProcess member : cluster.members()) {
      member.kill();
    }
    Path unmounted = home.resolve("unmounted");
    Files.move(victim.dataDirectory(), aside());
    Files.move(second.dataDirectory(), unmounted);
    try {
      cluster.start(victim);
      cluster.start(second);
      cluster.awaitReady(List.of(victim, second));
      cluster.start(withData);
      assertRefused(victim, "check the volume");
      assertRefused(second, "check the volume");
      cluster.awaitFact(
          "the metric",
          () -> ProcessCluster.ask(withData, "/metrics").contains("\"refuses_peer\"} 1"));
    } finally {
      second.close();
      DurableFiles.deleteTree(second.dataDirectory());
      Files.move(unmounted, second.dataDirectory());
    }
    cluster.start(second);
    assertTheOthersServe();
    assertEquals(Optional.of("1"), Keys.of(second).quorumGet("acknowledged"));
  }

  /** Starts the member first, so that it considers itself a founder before its peers can object. */
  private static void startFirst(MemberProcess member, String... flags) throws Exception {
    cluster.start(member, flags);
    Path identity = member.dataDirectory().resolve("member/identity");
    cluster.awaitFact("it to be a founder", () -> Files.exists(identity));
    for (MemberProcess other : cluster.others(member)) {
      cluster.start(other);
    }
  }

  /** Losing a tail that was never committed is legitimate. */
  @Test
  void aTruncatedTailIsNotRefused() throws Exception {
    MemberProcess leader = cluster.awaitLeader();
    List<MemberProcess> followers = cluster.others(leader);
    for (MemberProcess follower : followers) {
      follower.kill();
    }
    assertNotDone(leader, "tail");
    leader.kill();
    for (MemberProcess follower : followers) {
      cluster.start(follower);
    }
    cluster.awaitReady(followers);
    Keys.of(followers.getFirst()).set("acknowledged", "2");
    for (int start = 0; start < 2; start++) {
      cluster.start(leader);
      leader.awaitReady();
      cluster.awaitFact("the tail to go", () -> Keys.of(leader).holds("acknowledged", "2"));
      assertEquals(Optional.empty(), Keys.of(leader).quorumGet("tail"));
      leader.terminate();
    }
  }

  /**
   * Asserts that a write fails or times out. The leader may notice in time that it has lost its
   * quorum.
   */
  private static void assertNotDone(MemberProcess leader, String key) throws IOException {
    try {
      assertEquals(500, new Keys(leader, LOST_ANSWER).trySet(key, "lost").head().status());
    } catch (SocketTimeoutException lost) {
      leader.requireAlive();
    }
  }

  private void assertRefused(MemberProcess member, String words) throws InterruptedException {
    assertEquals(
        OptionalInt.of(REFUSED), member.awaitExit(ProcessCluster.PATIENCE), member::logTail);
    assertTrue(member.log().contains(words), member::logTail);
  }

  private void assertTheOthersServe() throws Exception {
    cluster.awaitReady(cluster.others(victim));
    for (MemberProcess other : cluster.others(victim)) {
      Keys.of(other).set("by-" + other.name(), "served");
    }
  }

  private static void swap(Path one, Path other) throws IOException {
    Path between = home.resolve("between");
    Files.move(one, between);
    Files.move(other, one);
    Files.move(between, other);
  }

  /** Where the victim's true directory lies while it has another one. */
  private static Path aside() {
    return home.resolve("true");
  }

  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), COPY_ATTRIBUTES);
      }
    }
  }
}
