package io.conclave.testkit.torture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The validated parameters of a torture run.
 *
 * @param members number of members, 3 to 9
 * @param length duration of the phase with faults; recovery and checks take extra time
 * @param faults the kinds of fault to inject; empty for none
 * @param rate operations of all clients together, per second
 * @param seed seed of the choices of faults and clients; the timing is not reproducible
 * @param faultsMin minimum number of faults for the run to pass
 * @param acknowledgedMin minimum number of acknowledged operations for the run to pass
 * @param tls whether peer and client connections use mutual TLS
 * @param jvmFlags additional JVM flags for every member
 */
record TorturePlan(
    int members,
    Duration length,
    List<Fault> faults,
    int rate,
    long seed,
    int faultsMin,
    long acknowledgedMin,
    boolean tls,
    List<String> jvmFlags) {

  /**
   * Checks all limits at once.
   *
   * @throws IllegalArgumentException naming every value that is out of range
   */
  TorturePlan {
    faults = List.copyOf(faults);
    jvmFlags = List.copyOf(jvmFlags);
    List<String> problems = new ArrayList<>();
    within(problems, "--members", members, 3, 9);
    within(problems, "--seconds", length.toSeconds(), 1, 86_400);
    within(problems, "--rate", rate, 1, 10_000);
    if (faults.stream().anyMatch(Fault::wipes) && faults.stream().anyMatch(Fault::removes)) {
      problems.add(
          "--fault takes either wipes or replacements, because together they can destroy a quorum");
    }
    if (!problems.isEmpty()) {
      throw new IllegalArgumentException(String.join("; ", problems));
    }
  }

  private static void within(List<String> problems, String name, long value, long min, long max) {
    if (value < min || value > max) {
      problems.add("%s must be %d to %d, not %d".formatted(name, min, max, value));
    }
  }
}
