package io.conclave.testkit.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

public final class SimulationTest {
  /** The first of the ordinary seeds, which each run of CI simulates. */
  public static final long FIRST_SEED = 1;

  /** The number of ordinary seeds. */
  public static final long CAMPAIGN_SEEDS = 300;

  private static final long SEEDS = 1800;
  private static final long SEEDS_OF_COMMIT = 30;
  private static final long FEW_SEEDS = 50;
  private static final long FEW_SEEDS_FROM = 5001;
  private static final long SOME_SEED = 7;

  /** The seeds end a run, not the clock. */
  private static final long NANOS_MAX = TimeUnit.DAYS.toNanos(1);

  @Test
  @Tag("gate")
  void promisesHoldInAFewRuns() throws InterruptedException {
    run(FEW_SEEDS_FROM, FEW_SEEDS);
  }

  @Test
  @Tag("campaign")
  @Tag("gate")
  void promisesHoldInSomeHundredRuns() throws InterruptedException {
    run(FIRST_SEED, CAMPAIGN_SEEDS);
  }

  /** {@code .ci/run} derives {@code conclave.commit-seed} from the id of the commit. */
  @Test
  @Tag("campaign")
  @Tag("gate")
  void promisesHoldWithTheSeedsOfTheCommit() throws InterruptedException {
    run(Long.getLong("conclave.commit-seed", FIRST_SEED + CAMPAIGN_SEEDS), SEEDS_OF_COMMIT);
  }

  /** The first seed leaves a removed member running, because all its peers have been replaced. */
  @Test
  @Tag("campaign")
  @Tag("gate")
  void promisesHoldInRareSituations() throws InterruptedException {
    for (long seed : List.of(1074L, 17986271570115L, 17986271571269L, 17990254710154L, 408L)) {
      run(seed, 1);
    }
  }

  /**
   * Also shows that each fault and each rare path is really met. These seeds are fixed, because
   * others may miss the rarest paths by chance.
   */
  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void promisesHoldUnderEveryFaultAndProgressReturnsAfterwards() throws InterruptedException {
    assertEquals(List.of(), run(FIRST_SEED, SEEDS).tally().missing());
  }

  /** The nightly script passes another {@code conclave.seed} each time. */
  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void promisesHoldWithNewSeeds() throws InterruptedException {
    run(Long.getLong("conclave.seed", FIRST_SEED + SEEDS), SEEDS);
  }

  private static Campaign run(long firstSeed, long seeds) throws InterruptedException {
    System.out.println("simulating from seed " + firstSeed + " on");
    long begun = System.nanoTime();
    Campaign campaign = new Campaign(firstSeed, seeds, begun + NANOS_MAX);
    campaign.run(Runtime.getRuntime().availableProcessors());
    double seconds = (System.nanoTime() - begun) / 1e9;
    System.out.printf("%s in %.1f s%n%s", campaign.summary(), seconds, campaign.tally());
    campaign.violation().ifPresent(SimulationTest::fail);
    assertEquals(seeds, campaign.seeds(), "the time ended before the last seed");
    return campaign;
  }

  private static void fail(SafetyViolation violation) {
    System.out.println(violation.trace());
    throw new AssertionError(violation.howToRepeat() + "\n" + violation.getMessage(), violation);
  }

  /** Nothing but the seed decides, not even the process: hash codes and orders may differ there. */
  @Test
  @Tag("slow")
  @Tag("gate")
  void sameSeedIsTheSameRunInAnotherProcess() throws IOException, InterruptedException {
    String digest = "digest %016x".formatted(Simulation.run(SOME_SEED).digest());
    assertEquals(digest, "digest %016x".formatted(Simulation.run(SOME_SEED).digest()));
    Process other = SimulatorProcess.start("--seeds=1", "--seed=" + SOME_SEED);
    String output = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, other.waitFor());
    assertTrue(output.contains(digest), digest + " is not in " + output);
  }
}
