package io.conclave.testkit.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills a member during many writes, on the same data, and checks the store against
 * everything that it acknowledged. Snapshots and segments are small, so that kills also hit their
 * creation and deletion. The system property {@code conclave.rounds} sets the number of rounds;
 * {@code conclave.seed} repeats the random choices of a run, but not its thread scheduling.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class DurabilityTest {
  private static final int ROUNDS = Integer.getInteger("conclave.rounds", 10);
  private static final int ACKNOWLEDGED_MIN = 200;
  private static final String ROOT = "/durable";
  private static final List<String> SMALL_LOG =
      List.of(
          "-Dconclave.persistence.segment-size=1MiB",
          "-Dconclave.raft.snapshot.growth-max=1MiB",
          "-Dconclave.raft.snapshot.catch-up-entries=50");
  private static final List<String> SMALL_SNAPSHOTS = List.of("--snapshot-count", "300");

  @TempDir private Path home;
  private final long seed = Long.getLong("conclave.seed", 1);
  private final SplittableRandom random = new SplittableRandom(seed);
  private final List<WritingClient> clients = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private MemberProcess member;

  @BeforeEach
  void prepare() throws IOException {
    member = MemberProcess.prepare(LaunchCommand.member(SMALL_LOG), "durable", home);
    for (int i = 0; i < 8; i++) {
      clients.add(new SettingClient(ROOT + "/set" + i, random.split()));
    }
    for (int i = 0; i < 3; i++) {
      clients.add(new SwappingClient(ROOT + "/swap" + i));
      clients.add(new AppendingClient(ROOT + "/queue" + i));
    }
  }

  @AfterEach
  void end() {
    member.close();
    threads.shutdownNow();
  }

  @Test
  @Tag("campaign")
  @Tag("gate")
  void acknowledgedWritesSurviveManyKills() throws Exception {
    killAndCheck();
    assertLogWasCut();
  }

  private void killAndCheck() throws Exception {
    member.start(SMALL_SNAPSHOTS);
    long index = member.awaitReady();
    for (int round = 1; round <= ROUNDS; round++) {
      String place = "round " + round + ", -Dconclave.seed=" + seed;
      writeUntilKilled();
      member.start(SMALL_SNAPSHOTS);
      long recovered = member.awaitReady();
      StoredTree tree = StoredTree.read(member.clientUrl(), ROOT);
      List<String> problems = new ArrayList<>();
      tree.checkIndexes(problems);
      clients.forEach(client -> client.check(tree, problems));
      assertEquals(List.of(), problems, () -> place + member.logTail());
      assertTrue(
          recovered >= index + ACKNOWLEDGED_MIN,
          "%s: index %d after %d, then %d%s"
              .formatted(place, recovered, index, tree.index(), member.logTail()));
      index = tree.index();
    }
  }

  /** Asserts that segments were deleted. Otherwise the kills have not covered that phase. */
  private void assertLogWasCut() {
    if (System.getProperty("conclave.command", "").isEmpty()) {
      Path first = member.dataDirectory().resolve("member/journal/0000000001");
      assertFalse(Files.exists(first), "the first segment is still there" + member.logTail());
    }
  }

  private void writeUntilKilled() throws Exception {
    CountDownLatch acknowledged = new CountDownLatch(ACKNOWLEDGED_MIN + random.nextInt(600));
    List<Future<IOException>> ends = new ArrayList<>();
    for (WritingClient client : clients) {
      ends.add(threads.submit(() -> client.writeUntilFailure(member.clientUrl(), acknowledged)));
    }
    boolean enough = acknowledged.await(2, TimeUnit.MINUTES);
    member.kill();
    for (Future<IOException> end : ends) {
      end.get();
    }
    assertTrue(enough, () -> acknowledged.getCount() + " more writes expected" + member.logTail());
  }
}
