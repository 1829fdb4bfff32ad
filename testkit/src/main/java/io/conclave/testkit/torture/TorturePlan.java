package io.conclave.testkit.torture;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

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
 * @param previous the launcher of another release, which every second member runs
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
    List<String> jvmFlags,
    Optional<Path> previous) {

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
    if (tls && faults.contains(Fault.LEADER_ENTRIES_STALL)) {
      problems.add("leader-entries-stall cannot tell the connections apart with --tls");
    }
    if (!problems.isEmpty()) {
      throw new IllegalArgumentException(String.join("; ", problems));
    }
  }

  /** Creates a plan whose members all run the same build. */
  TorturePlan(
      int members,
      Duration length,
      List<Fault> faults,
      int rate,
      long seed,
      int faultsMin,
      long acknowledgedMin,
      boolean tls,
      List<String> jvmFlags) {
    this(
        members,
        length,
        faults,
        rate,
        seed,
        faultsMin,
        acknowledgedMin,
        tls,
        jvmFlags,
        Optional.empty());
  }

  boolean runsPrevious(int member) {
    return previous.isPresent() && member % 2 == 1;
  }

  boolean delaysSyncs() {
    return faults.stream().anyMatch(Fault::delaysSyncs);
  }

  /** Returns the command that makes the same random choices. */
  String command() {
    String words = faults.stream().map(Fault::word).collect(Collectors.joining(","));
    String choice = faults.isEmpty() ? "none" : words;
    return "deploy/bin/conclave-torture --seed %d --members %d --seconds %d --rate %d --faults-min %d --acknowledged-min %d --fault %s%s%s%s"
        .formatted(
            seed,
            members,
            length.toSeconds(),
            rate,
            faultsMin,
            acknowledgedMin,
            choice,
            previous.map(launcher -> " --previous " + launcher).orElse(""),
            tls ? " --tls" : "",
            jvmFlags.stream().map(flag -> " --jvm-flag=" + flag).collect(Collectors.joining()));
  }

  private static void within(List<String> problems, String name, long value, long min, long max) {
    if (value < min || value > max) {
      problems.add("%s must be %d to %d, not %d".formatted(name, min, max, value));
    }
  }
}
