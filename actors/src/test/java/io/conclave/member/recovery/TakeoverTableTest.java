package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the table "Which side continues" of ADR 18, and holds it against the rules. */
final class TakeoverTableTest {
  private static final Path PAGE = Path.of("..", "docs", "adr", "0018-which-side-is-right.md");

  /** The place of the newest write that the forced member had. */
  private static final int INHERITED = 5;

  private enum Rival {
    OLD_MEMBERS,
    REMOVING_MEMBERS,
    FORCED_CLUSTER
  }

  private enum Outcome {
    FORCED,
    OTHER,
    BOTH
  }

  /**
   * One side, as an operator would describe it.
   *
   * @param forced the member that was forced, or 0
   * @param last the place of its newest write before the forced start
   */
  private record Side(
      int forced, int last, boolean hasNewWrites, boolean hasQuorum, boolean serves, int voters) {
    /** Whether a cell of the table describes this side. */
    boolean has(String cell) {
      return Stream.of(cell.split(" and ", -1)).allMatch(this::hasOne);
    }

    private boolean hasOne(String words) {
      return switch (words) {
        case "anything" -> true;
        case "new writes" -> hasNewWrites;
        case "no new writes" -> !hasNewWrites;
        case "new or missed writes" -> hasNewWrites || last > INHERITED;
        case "missed writes" -> last > INHERITED;
        case "the same writes" -> last == INHERITED;
        case "a quorum" -> hasQuorum;
        case "no quorum" -> !hasQuorum;
        case "a quorum that has served" -> hasQuorum && serves;
        default -> throw new AssertionError("the test does not know the condition: " + words);
      };
    }

    int newest() {
      return forced == 0 && hasNewWrites ? INHERITED + 2 : last;
    }

    Standing standing() {
      return TakeoverRulesTest.side(
          "forced=%d last=%d voters=%d since=100 at=%d %s %s"
              .formatted(
                  forced,
                  newest(),
                  voters,
                  hasNewWrites ? 101 : 99,
                  hasNewWrites && forced > 0 ? "written" : "",
                  hasQuorum ? "" : "minority"));
    }
  }

  private record Row(String rival, String forcedHas, String otherHas, String continues) {
    boolean fits(Rival kind, Side forced, Side other) {
      boolean isMeant =
          switch (rival) {
            case "old members" -> kind == Rival.OLD_MEMBERS;
            case "old members after a mutual removal" -> kind == Rival.REMOVING_MEMBERS;
            case "another forced cluster" -> kind == Rival.FORCED_CLUSTER;
            default -> throw new AssertionError("the test does not know the side: " + rival);
          };
      return isMeant && forced.has(forcedHas) && other.has(otherHas);
    }

    Outcome promise(Side forced, Side other) {
      Comparator<Side> byVoters =
          Comparator.comparingInt(Side::voters).thenComparingInt(side -> -side.forced());
      Comparator<Side> byQuorum =
          Comparator.comparing(Side::hasQuorum)
              .thenComparingInt(side -> forced.hasNewWrites() ? 0 : side.newest())
              .thenComparing(byVoters);
      return switch (continues) {
        case "the forced cluster" -> Outcome.FORCED;
        case "the other side" -> Outcome.OTHER;
        case "[both](../recovery.md#neither-side-stops), until the forced cluster has a quorum",
            "both, until the old members have a quorum" ->
            Outcome.BOTH;
        case "the one with more voters. In a tie, the other side" ->
            greater(byVoters, forced, other);
        case "see the comparison below" -> greater(byQuorum, forced, other);
        default -> throw new AssertionError("the test does not know the outcome: " + continues);
      };
    }

    private static Outcome greater(Comparator<Side> order, Side forced, Side other) {
      return order.compare(forced, other) > 0 ? Outcome.FORCED : Outcome.OTHER;
    }
  }

  @Test
  void theFirstRowThatFitsNamesTheSideThatContinues() throws IOException {
    List<Row> rows = rows();
    Set<Row> unused = new HashSet<>(rows);
    for (Rival kind : Rival.values()) {
      List<Side> others =
          (kind == Rival.FORCED_CLUSTER ? Stream.of(3, 5) : Stream.of(0))
              .flatMap(id -> Stream.of(-1, 0, 1).flatMap(lead -> sides(id, INHERITED + lead)))
              .toList();
      for (Side forced : sides(4, INHERITED).toList()) {
        for (Side other : others) {
          Row row =
              rows.stream()
                  .filter(each -> each.fits(kind, forced, other))
                  .findFirst()
                  .orElseThrow();
          unused.remove(row);
          assertEquals(
              row.promise(forced, other),
              outcome(kind, forced.standing(), other),
              () -> "%s, for %s and %s".formatted(row, forced, other));
        }
      }
    }
    assertEquals(Set.of(), unused, "no case reaches these rows");
  }

  private static Outcome outcome(Rival kind, Standing forced, Side side) {
    Standing other = side.standing();
    if (kind != Rival.OLD_MEMBERS) {
      boolean continues = TakeoverRules.prevails(forced, other, true);
      assertEquals(!continues, TakeoverRules.prevails(other, forced, true));
      return continues ? Outcome.FORCED : Outcome.OTHER;
    }
    var newest = new NewestWrite(other.newestMillis(), side.newest());
    var data = new Evidence(Holdings.of(newest), false, side.serves(), Optional.empty());
    if (!TakeoverRules.isRevocable(other, forced)
        || !TakeoverRules.contest(other, data, true, forced).equals(Optional.of(Claim.AHEAD))) {
      return Outcome.FORCED;
    }
    return other.hasQuorum() && TakeoverRules.prevails(other, forced, false)
        ? Outcome.OTHER
        : Outcome.BOTH;
  }

  private static Stream<Side> sides(int forced, int last) {
    return Stream.iterate(0, bits -> bits < 16, bits -> bits + 1)
        .map(bits ->
            new Side(forced, last, (bits & 1) > 0, (bits & 2) > 0, (bits & 4) > 0, 1 + bits / 8));
  }

  private static List<Row> rows() throws IOException {
    return Files.readAllLines(PAGE).stream()
        .dropWhile(line -> !line.equals("### Which side continues"))
        .dropWhile(line -> !line.startsWith("|---"))
        .skip(1)
        .takeWhile(line -> line.startsWith("|"))
        .map(line -> line.split(" ?\\| ?", -1))
        .map(cells -> new Row(cells[1], cells[2], cells[3], cells[4]))
        .toList();
  }
}
