package io.conclave.ctl.archive.prune;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates months of an archive. Each step lasts six hours, and has the next revision. */
final class RetentionTest {
  private static final Duration STEP = Duration.ofHours(6);
  private static final Duration WEEK = Duration.ofDays(7);
  private static final int WEEK_STEPS = 28;
  private static final int MISTAKE_STEPS = 4 * WEEK_STEPS;
  private static final int STEPS = 7 * WEEK_STEPS;

  private enum Bug {
    NONE,
    TRUSTS_THE_DATE,
    TRUSTS_THE_FLAG,
    FORGETS_THE_AGES
  }

  @Test
  @Tag("gate")
  void noMistakeCostsAMomentOfTheLastWeekAndPruningResumes() {
    simulate(Bug.NONE);
  }

  @Test
  void plantedBugsAreFound() {
    for (Bug bug : List.of(Bug.TRUSTS_THE_DATE, Bug.TRUSTS_THE_FLAG, Bug.FORGETS_THE_AGES)) {
      assertThrows(AssertionError.class, () -> simulate(bug), bug::name);
    }
  }

  @Test
  void aShorterRetentionWaitsAndAnotherOneWaitsAgain() {
    Duration day = Duration.ofDays(1);
    Retention waiting =
        Retention.UNKNOWN.asking(day, WEEK, WEEK).asking(day, WEEK, WEEK.minus(day));
    assertEquals(WEEK, waiting.keep());
    assertEquals(day, waiting.asking(day, WEEK, day).keep());
    assertEquals(WEEK, waiting.asking(STEP, WEEK, day).delay());
    assertEquals(WEEK, Retention.UNKNOWN.asking(WEEK, day, Duration.ZERO).keep());
    assertEquals("7 days 1 minute", Pruner.inWords(WEEK.plusMinutes(1)));
  }

  @Test
  void whatTheCopyLacksStaysForAnotherDay() {
    var id = new TimelineId(1, "");
    FileName base = FileName.at(FileName.Kind.DB, id, 5, Instant.EPOCH);
    var behind = new CopyState("target", 4, base.time(), "");
    var due = new Retention(WEEK, WEEK, Duration.ZERO, Map.of(base.text(), WEEK));
    var overdue = new Retention(WEEK, WEEK, Duration.ZERO, Map.of(base.text(), WEEK.plusDays(1)));
    assertFalse(due.hasExpired(base, behind.hasPassed(base, id)));
    assertTrue(
        due.hasExpired(base, new CopyState("target", 5, base.time(), "").hasPassed(base, id)));
    assertTrue(overdue.hasExpired(base, behind.hasPassed(base, id)));
  }

  private static void simulate(Bug bug) {
    for (int seed = 0; seed < 30; seed++) {
      simulate(seed, bug);
    }
  }

  private static void simulate(int seed, Bug bug) {
    var random = new SplittableRandom(seed);
    Set<FileName> files = new HashSet<>();
    var timeline = new TimelineId(1, "");
    Retention retention = Retention.UNKNOWN;
    Duration recorded = WEEK;
    Duration flag = WEEK;
    int wrongDays = 0;
    for (int step = 0; step < STEPS; step++) {
      boolean begins = step == 0;
      if (step % 8 == 0 && step > 0) {
        boolean errs = step < MISTAKE_STEPS && step % 16 == 0;
        int before = wrongDays;
        wrongDays = errs && random.nextBoolean() ? random.nextInt(-400, 400) : 0;
        flag = errs && random.nextBoolean() ? Duration.ofMinutes(3) : WEEK;
        boolean losesDisk = errs && random.nextInt(3) == 0;
        retention = losesDisk || bug == Bug.FORGETS_THE_AGES ? Retention.UNKNOWN : retention;
        begins = losesDisk || wrongDays < before;
      }
      Instant date = Instant.EPOCH.plus(STEP.multipliedBy(step).plusDays(20_000L + wrongDays));
      if (begins) {
        timeline = new TimelineId(random.nextInt(1, 4), "%016x".formatted(random.nextLong()));
      } else {
        files.add(FileName.segment(timeline, step, step));
      }
      boolean hasBase = begins || step % (1 + (seed % 4)) == 0;
      files.add(FileName.at(hasBase ? FileName.Kind.DB : FileName.Kind.MARK, timeline, step, date));

      var inventory = new Inventory();
      files.forEach(name -> inventory.of(name.timeline()).add(name));
      retention =
          retention
              .asking(flag, bug == Bug.TRUSTS_THE_FLAG ? flag : recorded, STEP)
              .aged(inventory, timeline, STEP);
      recorded = retention.keep();
      Retention aged = retention;
      Predicate<FileName> hasExpired =
          bug == Bug.TRUSTS_THE_DATE
              ? moment -> moment.time().isBefore(date.minus(WEEK))
              : moment -> aged.hasExpired(moment, true);
      Cut.plan(inventory, hasExpired, base -> true).forEach(cut -> files.removeIf(cut::deletes));
      Set<Long> restorable = restorable(files);
      for (long moment = Math.max(0, step - WEEK_STEPS); moment <= step; moment++) {
        assertTrue(restorable.contains(moment), "seed " + seed + " has lost " + moment);
      }
    }
    assertTrue(
        files.stream().allMatch(name -> name.last() >= STEPS - WEEK_STEPS - 5),
        "seed " + seed + " keeps old files");
  }

  private static Set<Long> restorable(Set<FileName> files) {
    Set<Long> revisions = new HashSet<>();
    for (FileName base : files) {
      if (base.kind() == FileName.Kind.DB) {
        long next = base.revision();
        while (revisions.add(next)
            && files.contains(FileName.segment(base.timeline(), next + 1, next + 1))) {
          next++;
        }
      }
    }
    return revisions;
  }
}
