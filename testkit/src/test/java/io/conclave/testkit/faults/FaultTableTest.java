package io.conclave.testkit.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.mutation.MutantCore;
import io.conclave.testkit.mutation.SourcePatch;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.RealEtcd;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The probes, doctor, the page and the alerts say what clients get. */
@Isolated
@Needs({Program.NAMESPACES, Program.DNSMASQ, Program.CC, Program.PROMTOOL})
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class FaultTableTest {
  private static final List<String> FEW = List.of("mtu-leader", "cut-followers", "slow-disk-all");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path home;

  @Test
  @Tag("campaign")
  void verdictsAreTrueInThreeRows() throws Exception {
    assertEquals(List.of(), untrue(new FaultTable(FEW, 3, 1, true), LaunchCommand.member()));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void verdictsAreTrueInAllRows() throws Exception {
    assertEquals(List.of(), untrue(new FaultTable(List.of(), 3, 2, true), LaunchCommand.member()));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void verdictsAreTrueWithFiveMembers() throws Exception {
    var rows =
        List.of("no-fault", "isolated-minority", "cut-followers", "mtu-leader", "hung-disk-leader");
    assertEquals(List.of(), untrue(new FaultTable(rows, 5, 1, true), LaunchCommand.member()));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void theCheckFindsPlantedFalseVerdicts() throws Exception {
    var table = new FaultTable(List.of("mtu-leader", "cut-followers"), 3, 1, true);
    var blind = SourcePatch.read(Path.of("src/test/resources/faults/blind-to-links.patch"));
    String found = untrue(table, MutantCore.member(blind, home.resolve("classes"))).toString();
    assertTrue(found.contains("although no write commits"), found);
    assertTrue(found.contains("no write commits without"), found);
  }

  /** Prints the figures. A row ends only when every member serves a put again. */
  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  @Needs(Program.ETCD_3_5)
  void allRowsRunAgainstEtcd35() throws Exception {
    List<List<RowResult>> results =
        new FaultTable(List.of(), 3, 2, false).run(List.of(RealEtcd.V3_5.command()), home);
    System.out.println(RowResult.markdown(results));
    assertEquals(0, failedCalls(results.getFirst(), "no-fault"));
    assertTrue(failedCalls(results.getFirst(), "isolated-minority") > 0, "the fault has no effect");
  }

  private static long failedCalls(List<RowResult> results, String row) {
    return results.stream()
        .filter(result -> result.row().equals(row))
        .findFirst()
        .orElseThrow()
        .failedCalls();
  }

  private List<RowResult> untrue(FaultTable table, LaunchCommand server) throws Exception {
    List<List<RowResult>> results = table.run(List.of(server), home);
    System.out.println(RowResult.markdown(results));
    return results.getFirst().stream().filter(row -> !row.violations().isEmpty()).toList();
  }
}
