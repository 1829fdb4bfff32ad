package io.conclave.testkit.moves;

import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Runs uses with an older and a newer build. A use that succeeds with the older one must succeed
 * with the newer one, and print the same.
 *
 * @param older the {@code bin/conclave} of the older build
 * @param variables the variables that the uses need
 */
record TwoBuilds(Path older, Path newer, Map<String, String> variables, Path home) {
  private static final int AT_ONCE = 3;
  private static final int MINUTES_MAX = 3;

  /** A v3 command retries until its timeout, and many uses fail with the older build. */
  private static final String TIMEOUT_OF_OLDER = "4s";

  /** A busy machine must not look like a break. */
  private static final String TIMEOUT_OF_NEWER = "40s";

  private record Outcome(int exitCode, String out, String err) {
    /** Release 1.7.0 says on stderr how to get the result of etcdctl 3. */
    Outcome withoutNotes() {
      return new Outcome(
          exitCode, out, err.replaceAll("(?m)^Note: .*, set ETCDCTL_API=3\\.\n", ""));
    }
  }

  private record Compared(boolean succeededBefore, Optional<String> problem) {}

  /** Returns the description of each use that the newer build has broken. */
  List<String> breaks(List<Use> uses) throws InterruptedException, ExecutionException {
    List<Callable<Compared>> tasks =
        uses.stream().<Callable<Compared>>map(use -> () -> compare(use)).toList();
    List<Compared> all = new ArrayList<>();
    try (var threads = Executors.newFixedThreadPool(AT_ONCE)) {
      for (Future<Compared> one : threads.invokeAll(tasks)) {
        all.add(one.get());
      }
    }
    long compared = all.stream().filter(Compared::succeededBefore).count();
    String summary = "%d of %d uses succeed with the older build".formatted(compared, all.size());
    System.out.println(summary);
    if (compared * 2 < all.size()) {
      throw new AssertionError("Only " + summary + ", so too few were compared.");
    }
    return all.stream().flatMap(one -> one.problem().stream()).toList();
  }

  private Compared compare(Use use) throws IOException, InterruptedException {
    FreePorts ports = FreePorts.take();
    Outcome before = run(use, older, TIMEOUT_OF_OLDER, ports);
    boolean succeeded = before.exitCode() == 0;
    if (use.expected() == Use.Expected.REFUSAL) {
      boolean isRefused = run(use, newer, TIMEOUT_OF_OLDER, ports).exitCode() > 0;
      return new Compared(
          succeeded, isRefused ? Optional.empty() : Optional.of("Not refused: " + use.line()));
    }
    if (!succeeded && use.expected() == Use.Expected.AS_BEFORE) {
      return new Compared(false, Optional.empty());
    }
    Outcome after = run(use, newer, TIMEOUT_OF_NEWER, ports);
    boolean works =
        succeeded ? after.withoutNotes().equals(before.withoutNotes()) : after.exitCode() == 0;
    String text =
        "%s: %s%n  before: %s%n  after: %s"
            .formatted(succeeded ? "Broken" : "Failed", use.line(), before, after);
    return new Compared(succeeded, works ? Optional.empty() : Optional.of(text));
  }

  private Outcome run(Use use, Path launcher, String timeout, FreePorts ports)
      throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(home, "use");
    String script = ". '%s'; %s".formatted(Use.DIRECTORY.resolve("functions.sh"), use.line());
    ProcessBuilder builder = TestProcess.builder("sh", "-c", script).directory(directory.toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.matches("(?i)AWS_.*|.*_PROXY|.*JAVA.*_OPT(ION)?S"));
    environment.putAll(variables);
    environment.put("BIN", launcher.resolveSibling(".").normalize().toString());
    environment.put("CLIENT", ports.clientUrl().getAuthority());
    environment.put("PEER", ports.peerUrl().getAuthority());
    environment.put("ETCDCTL_DIAL_TIMEOUT", timeout);
    environment.put("ETCDCTL_COMMAND_TIMEOUT", timeout);
    Path out = directory.resolve("out");
    Path err = directory.resolve("err");
    builder.redirectInput(new File("/dev/null"));
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      int exitCode = process.waitFor(MINUTES_MAX, TimeUnit.MINUTES) ? process.exitValue() : -1;
      return new Outcome(exitCode, withoutCounters(out), withoutCounters(err));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** Other uses take locks meanwhile, so the store's revision rises. */
  private static String withoutCounters(Path output) throws IOException {
    return Files.readString(output).replaceAll("(\"Revision\" : )\\d+", "$1N");
  }
}
