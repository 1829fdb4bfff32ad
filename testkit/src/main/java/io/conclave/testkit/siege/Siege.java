package io.conclave.testkit.siege;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.LaunchCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code conclave-siege}, which tests that a local member with a small heap withstands
 * abusive clients.
 */
@Command(
    name = "conclave-siege",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Starts one member with a small heap and runs hostile and faulty clients against it. The"
          + " member must stay alive, respond to every client that waits, always complete a small"
          + " PUT within a second, never return a wrong value or lose an event, log no exception,"
          + " and restart from its data.",
      "",
      "The exit code is 0 if it does. Otherwise it is 1, and the member's data and log are kept.",
      ""
    },
    footer = {"", "Examples:", "  conclave-siege --seconds 60", "  conclave-siege --list"})
public final class Siege implements Callable<Integer> {
  /** Stands for the heap and the budgets that the launcher gives the smallest supported member. */
  static final String SMALLEST = "smallest";

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "60",
      description = "duration of the run; the member is killed and restarted once a minute")
  private int seconds;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "seed of all random choices; random by default")
  private Optional<Long> seed;

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "KIND",
      description = "run only these kinds of mischief; --list shows all kinds")
  private List<String> only = List.of();

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      defaultValue = "192m",
      description = "its -Xmx, or '" + SMALLEST + "' for the heap of a member with 256 MiB")
  private String heap;

  @Option(
      names = "--wait-max",
      paramLabel = "MS",
      defaultValue = "1000",
      description = "how long a small PUT may take")
  private long waitMaxMillis;

  @Option(names = "--list", description = "print the kinds of mischief and exit")
  private boolean list;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "show this text")
  private boolean helpRequested;

  private Siege() {}

  /** Runs the command; exit code 1 for a finding, 2 when the options make no sense. */
  public static void main(String[] arguments) {
    System.exit(new CommandLine(new Siege()).execute(arguments));
  }

  /** Runs the siege and prints the result; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    if (list) {
      for (Mischief kind : Mischief.values()) {
        System.out.printf("%-20s %s%n", kind.word(), kind.description());
      }
      return CommandLine.ExitCode.OK;
    }
    List<Mischief> kinds;
    try {
      kinds = Mischief.parse(only);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
    long number = seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(1L << 32));
    Path home = Files.createTempDirectory("conclave-siege");
    Duration waitMax = Duration.ofMillis(waitMaxMillis);
    return run(kinds, Duration.ofSeconds(seconds), number, heap, waitMax, home).isEmpty()
        ? CommandLine.ExitCode.OK
        : CommandLine.ExitCode.SOFTWARE;
  }

  private static List<String> heapOptions(String heap) throws IOException {
    if (!heap.equals(SMALLEST)) {
      return List.of("-Xmx" + heap);
    }
    Process shell =
        new ProcessBuilder("sh", "-c", ". deploy/heap.sh && heap_options '' 256")
            .directory(LaunchCommand.projectRoot().toFile())
            .redirectErrorStream(true)
            .start();
    try (BufferedReader output = shell.inputReader()) {
      return output.lines().flatMap(line -> Stream.of(line.split(" "))).toList();
    }
  }

  /**
   * Runs a siege and prints its report.
   *
   * @param waitMax how long a small PUT may take
   * @param home directory for the member's files; deleted unless there are findings
   * @return the findings
   */
  static List<String> run(
      List<Mischief> kinds, Duration length, long seed, String heap, Duration waitMax, Path home)
      throws IOException, InterruptedException {
    System.out.println("seed " + seed);
    SiegeRun siege =
        new SiegeRun(
            kinds,
            length,
            seed,
            heapOptions(heap),
            waitMax,
            home,
            System.out::println,
            UnaryOperator.identity());
    List<String> findings = siege.run();
    siege.report().forEach(System.out::println);
    System.out.println("findings: " + findings.size());
    if (findings.isEmpty()) {
      DurableFiles.deleteTree(home);
      return findings;
    }
    String words = kinds.stream().map(Mischief::word).reduce((a, b) -> a + "," + b).orElseThrow();
    boolean all = kinds.size() == Mischief.values().length;
    System.out.printf(
        "kept in %s; run it again: deploy/bin/conclave-siege --seed %d --seconds %d --heap %s"
            + " --wait-max %d%s%n",
        home, seed, length.toSeconds(), heap, waitMax.toMillis(), all ? "" : " --only " + words);
    return findings;
  }
}
