package io.conclave.testkit.siege;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** A siege takes all processors, so no other test runs meanwhile. */
@Isolated
class SiegeTest {
  /** The member must survive, respond and keep its data. On failure its files stay below target. */
  @Test
  @Tag("nightly")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aMemberWithASmallHeapBearsHostileClientsAndNoSmallWriteTakesASecond() throws Exception {
    long seed = Long.getLong("conclave.seed", 1);
    Path home = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "siege");
    List<Mischief> all = Mischief.parse(List.of());
    List<String> findings =
        Siege.run(all, Duration.ofSeconds(30), seed, "192m", Duration.ofSeconds(1), home);
    assertEquals(
        List.of(), findings, "run it again: deploy/bin/conclave-siege --seconds 30 --seed " + seed);
  }

  /** This member has no optimizing compiler and collects its garbage often, so it is slower. */
  @Test
  @Tag("nightly")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void theSmallestMemberBearsWritesThatExpandInItsHeap() throws Exception {
    long seed = Long.getLong("conclave.seed", 1);
    Path home = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "siege");
    List<Mischief> kinds =
        List.of(
            Mischief.DEEP_KEYS,
            Mischief.V3_DEEP_TRANSACTIONS,
            Mischief.V3_DEEP_HISTORY,
            Mischief.V3_DEEP_DELETES,
            Mischief.V3_COPIED_TRANSACTIONS,
            Mischief.V3_LARGE_JSON);
    assertEquals(
        List.of(),
        Siege.run(
            kinds, Duration.ofSeconds(60), seed, Siege.SMALLEST, Duration.ofSeconds(5), home));
  }

  /** Discounting that time keeps a busy machine from failing the build. */
  @Test
  void timeInWhichOthersHadTheMachineIsNotTheMembers() {
    FairTime begun = new FairTime(0, 1_000, 700);
    FairTime halfTaken = new FairTime(3_000_000_000L, 1_600, 1_000);
    assertEquals(Duration.ofMillis(1_500), begun.until(halfTaken));
    FairTime unknown = new FairTime(3_000_000_000L, 0, 0);
    assertEquals(Duration.ofSeconds(3), begun.until(unknown));
  }
}
