package io.conclave.ctl.v3.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PerfResultsTest {
  private final PerfResults results = new PerfResults();

  private void add(int writes, double seconds) {
    for (int i = 0; i < writes; i++) {
      results.succeeded(seconds);
    }
  }

  @Test
  void aClusterThatKeepsUpPasses() {
    add(75, 0.01);
    add(75, 0.03);
    assertEquals(
        new PerfResults.Verdict(
            true,
            List.of(
                "PASS: Throughput is 150 writes/s",
                "PASS: Slowest request took 0.030000s",
                "PASS: Stddev is 0.010000s",
                "PASS")),
        results.verdict(150, 1));
  }

  @ParameterizedTest
  @CsvSource({
    "135, 0, 0, FAIL: Throughput too low: 135 writes/s",
    "149, 1, 0.6, Slowest request took too long: 0.600000s",
    "75, 75, 0.4, Stddev too high: 0.200000s"
  })
  void eachLimitFailsTheCheck(int quick, int slow, double seconds, String line) {
    add(quick, 0);
    add(slow, seconds);
    assertFailsWith(line, "FAIL");
  }

  @Test
  void oneErrorFailsTheCheck() {
    add(150, 0.01);
    results.failed("no leader");
    assertFailsWith("FAIL: too many errors", "FAIL: ERROR(no leader) -> 1", "FAIL");
  }

  private void assertFailsWith(String... lines) {
    PerfResults.Verdict verdict = results.verdict(150, 1);
    assertFalse(verdict.hasPassed());
    assertEquals(
        List.of(lines), verdict.lines().stream().filter(line -> !line.startsWith("PASS")).toList());
  }
}
