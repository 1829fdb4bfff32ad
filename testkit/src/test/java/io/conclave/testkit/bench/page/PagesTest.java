package io.conclave.testkit.bench.page;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PagesTest {
  private static final Pages PROJECT = new Pages(Path.of(".."));
  private static final Table RESTART =
      new Table(
          new Origin("abcd1234", "2026-01-02", "a machine", "1.1.0", "3.4.23"),
          "The load.",
          List.of(row(false, List.of(7.0, 8.0, 9.0), List.of(3.0, 4.0, 5.0))));

  private static Comparison row(boolean rate, List<Double> ours, List<Double> previous) {
    return new Comparison("restart, s", rate, ours, previous, List.of(2.0, 2.0, 2.0), List.of());
  }

  @Test
  void theCommittedPagesShowTheCommittedResults(@TempDir Path copy) throws IOException {
    PROJECT.copyTo(copy).render();
    for (String file : List.of(Pages.PAGE, Pages.README, Pages.CHART)) {
      assertEquals(
          Files.readString(copy.resolve(file)),
          Files.readString(PROJECT.root().resolve(file)),
          "Run ./dev bench --render.");
    }
  }

  @Test
  void aSavedSectionReachesThePageAndKeepsTheOtherResults(@TempDir Path copy) throws IOException {
    Pages pages = PROJECT.copyTo(copy);
    Map<String, Table> expected = pages.read();
    expected.put("v3-restart", RESTART.forManual());
    pages.save("v3-restart", RESTART);
    assertEquals(expected, pages.read());
    String page = Files.readString(copy.resolve(Pages.PAGE));
    assertTrue(page.contains("| restart, s | 8 | 2 | 4 |\n"), page);
    assertFalse(page.contains("abcd1234"), page);
    assertTrue(Files.readString(copy.resolve(Pages.CHART)).contains("\"end\">4.0×"));
  }

  @Test
  void thePreviousReleaseAndTheRowsForTunersAreOnlyPrinted() {
    var cost =
        new Comparison("syncs per write", false, List.of(1.0), List.of(), List.of(2.0), List.of());
    var table = new Table(RESTART.origin(), "", List.of(RESTART.rows().getFirst(), cost));
    for (String part : List.of("**worse**", "Release 1.1.0", "syncs per write")) {
      assertTrue(table.markdown().contains(part), part);
      assertFalse(table.forManual().results().contains(part), part);
    }
  }

  @Test
  void noHeadlineIsTheMedianOfASingleRound(@TempDir Path copy) throws IOException {
    Pages pages = PROJECT.copyTo(copy);
    FaultHeadline fault = FaultHeadline.ALL.getFirst();
    var failed =
        new Comparison(
            fault.failedCalls(),
            false,
            List.of(0.0, 0.0, 9.0),
            List.of(),
            List.of(7.0, 8.0, 9.0),
            List.of());
    var once =
        new Comparison(fault.latency(), false, List.of(1.0), List.of(), List.of(2.0), List.of());
    pages.save(FaultHeadline.SECTION, new Table(RESTART.origin(), "", List.of(failed, once)));
    pages.save("command-line", oneGet(List.of(8.0)));

    String readme = Files.readString(copy.resolve(Pages.README));
    String page = Files.readString(copy.resolve(Pages.PAGE));
    assertTrue(page.contains(fault.label() + " | 0 | 8 | – | – |"), page);
    assertFalse(readme.contains("one `get`"), readme);
  }

  @Test
  void aRollingRestartWithoutFailedCallsReachesThePage(@TempDir Path copy) throws IOException {
    var failed =
        new Comparison(
            "failed calls",
            false,
            List.of(0.0, 0.0, 1.0),
            List.of(),
            List.of(1.0, 2.0, 3.0),
            List.of());
    PROJECT.copyTo(copy).save("rolling-restart", new Table(RESTART.origin(), "", List.of(failed)));
    String page = Files.readString(copy.resolve(Pages.PAGE));
    assertTrue(page.contains("| failed calls | 0 | 2 | 0 |"), page);
  }

  @Test
  void theFaultsOfAClientGetATable(@TempDir Path copy) throws IOException {
    List<Comparison> rows = new ArrayList<>();
    for (String fault : List.of("one fault", "another fault")) {
      for (var count : ClientFaultFigures.Count.values()) {
        double ours = rows.size();
        rows.add(
            new Comparison(
                count.during(fault),
                false,
                List.of(ours),
                List.of(),
                List.of(100 + ours),
                List.of()));
      }
    }
    PROJECT.copyTo(copy).save(ClientFaultFigures.SECTION, new Table(RESTART.origin(), "", rows));
    String page = Files.readString(copy.resolve(Pages.PAGE));
    assertTrue(page.contains("| another fault | 4 / 104 | 5 / 105 | 6 / 106 | 7 / 107 |\n"), page);
  }

  @Test
  void theReadmeHasAtMostSevenFiguresWithTheirDirectionAndTwoLosses(@TempDir Path copy)
      throws IOException {
    Pages pages = PROJECT.copyTo(copy);
    Map<String, Table> tables = pages.read();
    List<Comparison> shown =
        Headline.ALL.stream()
            .filter(headline -> !headline.inReadme().isEmpty())
            .map(headline -> headline.find(tables).orElseThrow())
            .toList();
    assertTrue(shown.size() <= 7, shown::toString);
    assertTrue(shown.stream().filter(row -> row.lead() < 1).count() >= 2, shown::toString);

    pages.save("command-line", oneGet(List.of(7.0, 8.0, 9.0)));
    String readme = Files.readString(copy.resolve(Pages.README));
    assertTrue(readme.contains("on the command line | less | 8 | 2 |\n"), readme);
    assertTrue(readme.contains("after a start | more | "), readme);
  }

  private static Table oneGet(List<Double> millis) {
    var get =
        new Comparison("`get`, ms", false, millis, List.of(), List.of(2.0, 2.0, 2.0), List.of());
    return new Table(RESTART.origin(), "", List.of(get));
  }

  @Test
  void aMissingMarkerLosesNeitherTheResultNorThePage(@TempDir Path copy) throws IOException {
    Pages pages = PROJECT.copyTo(copy);
    Files.writeString(copy.resolve(Pages.PAGE), "prose");
    assertThrows(IOException.class, () -> pages.save("restart", RESTART));
    assertEquals(RESTART.forManual(), pages.read().get("restart"));
    assertEquals("prose", Files.readString(copy.resolve(Pages.PAGE)));
  }

  @Test
  void onlyALossBeyondTheNoiseIsMarked() {
    List<Double> before = List.of(98.0, 100.0, 102.0);
    assertTrue(row(true, List.of(80.0, 85.0, 90.0), before).becameWorse());
    assertFalse(row(false, List.of(80.0, 85.0, 90.0), before).becameWorse(), "a lower cost");
    assertFalse(row(true, List.of(80.0, 85.0, 99.0), before).becameWorse(), "rounds overlap");
    assertFalse(row(true, List.of(94.0, 95.0, 96.0), before).becameWorse(), "a small loss");
    assertFalse(row(false, List.of(200.0), List.of(100.0)).becameWorse(), "a single round");
    assertTrue(row(true, List.of(), before).becameWorse(), "only this build failed");
    assertFalse(row(true, before, List.of()).becameWorse(), "nothing to compare with");
  }
}
