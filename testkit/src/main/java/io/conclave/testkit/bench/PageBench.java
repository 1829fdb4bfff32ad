package io.conclave.testkit.bench;

import com.sun.management.OperatingSystemMXBean;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Pages;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ReleasedBuild;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command behind {@code ./dev bench}, which measures the sections of the performance page. */
@Command(
    name = "page",
    sortOptions = false,
    customSynopsis = "./dev bench [OPTION...] [SECTION...]",
    description = {
      "Measures this build, the previous release and etcd for the manual.",
      "",
      "Each section prints all its rows. It saves those for users, without the previous release, in"
          + " docs/reference/performance.json, and rewrites the pages with figures, the chart and"
          + " the README. A section that fails keeps its old result. It needs Linux, etcd on the"
          + " PATH, etcd and etcdctl 3.5 in the directory $ETCD35_BIN for the sections that use v3,"
          + " openssl, 16 GB of memory, for 'slow-member', 'fault-rounds' and 'client-faults' what"
          + " 'conclave-bench faults' needs, for the last also Go and Debian 12's"
          + " golang-etcd-server-dev, and minio for 'copy'.",
      ""
    })
final class PageBench implements Callable<Integer> {
  @Parameters(paramLabel = "SECTION", description = "by default all: ${COMPLETION-CANDIDATES}")
  private List<Section> sections = new ArrayList<>();

  @Option(names = "--skip-slow", description = "leave out large-store and the sections after it")
  private boolean skipSlow;

  @Option(
      names = "--previous",
      paramLabel = "LAUNCHER",
      description =
          "bin/conclave of the previous release, which is otherwise built once, or 'none'")
  private Optional<Path> previous = Optional.empty();

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description = "where the data directories are created; it must be on a disk")
  private Path directory = Path.of("/var/tmp");

  @Option(names = "--smoke", description = "use tiny loads, and write only to target/bench-smoke")
  private boolean smoke;

  @Option(
      names = "--one-round",
      description = "measure rolling-restart in one round instead of three")
  private boolean oneRound;

  @Option(names = "--render", description = "only rewrite the pages from the saved results")
  private boolean render;

  /** The script {@code dev} obeys this option, because it builds before this JVM starts. */
  @Option(names = "--no-build", description = "measure the existing build without running Maven")
  boolean noBuild;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path root = LaunchCommand.projectRoot();
    Pages pages =
        smoke ? new Pages(root).copyTo(root.resolve("target/bench-smoke")) : new Pages(root);
    pages.render();
    return render || measure(pages) ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }

  /** Measures the chosen sections, and returns whether all succeeded. */
  private boolean measure(Pages pages) throws IOException, InterruptedException {
    if (previous.isEmpty()) {
      System.err.println("The first run builds the previous release, which takes a few minutes.");
    }
    Optional<Path> release =
        previous.isEmpty()
            ? Optional.of(ReleasedBuild.launcher())
            : previous.filter(path -> !path.toString().equals("none")).map(Path::toAbsolutePath);
    // A wrong program is reported before the first measurement.
    Map<Section, Origin> origins = new LinkedHashMap<>();
    for (Section section : sections.isEmpty() ? List.of(Section.values()) : sections) {
      if (!(skipSlow && sections.isEmpty() && section.isSlow())) {
        origins.put(section, origin(section, release));
      }
    }
    List<Section> failed = new ArrayList<>();
    for (var planned : origins.entrySet()) {
      Section section = planned.getKey();
      System.err.println("Measuring " + section);
      long begun = System.nanoTime();
      try (var servers = servers(section, release)) {
        Table table = section.measure(servers, scale(section), planned.getValue());
        System.out.printf(
            "## %s (%.0f s)%n%n%s%n", section, (System.nanoTime() - begun) / 1e9, table.markdown());
        pages.save(section.toString(), table);
      } catch (IOException | RuntimeException e) {
        failed.add(section);
        System.err.println("The section " + section + " failed:");
        e.printStackTrace(System.err);
      }
    }
    if (!failed.isEmpty()) {
      System.err.println("These sections failed, and can be repeated by name: " + failed);
    }
    return failed.isEmpty();
  }

  private Scale scale(Section section) {
    if (smoke) {
      return Scale.SMOKE;
    }
    return oneRound && section == Section.ROLLING_RESTART ? Scale.ONE_ROUND : Scale.FULL;
  }

  private Servers servers(Section section, Optional<Path> release) throws IOException {
    Optional<Path> etcd =
        Optional.ofNullable(System.getenv("ETCD35_BIN"))
            .filter(named -> section.needsEtcd35() && !named.isEmpty())
            .map(named -> Path.of(named).toAbsolutePath());
    return new Servers(release, etcd, directory.toAbsolutePath());
  }

  private Origin origin(Section section, Optional<Path> release)
      throws IOException, InterruptedException {
    try (var servers = servers(section, release)) {
      Origin origin = origin(servers);
      if (section.needsEtcd35() && !origin.etcd().startsWith("3.5.")) {
        throw new IOException(
            "The section %s needs etcd 3.5, but %s is %s. Set ETCD35_BIN to a directory with etcd and etcdctl 3.5."
                .formatted(section, servers.launcher(Side.ETCD), origin.etcd()));
      }
      return origin;
    }
  }

  private static Origin origin(Servers servers) throws IOException, InterruptedException {
    String commit = servers.run("", List.of("git", "rev-parse", "--short=8", "HEAD")).out().strip();
    String changes =
        servers
            .run("", List.of("git", "status", "--porcelain", "--", ":!docs", ":!README.md"))
            .out();
    var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    String machine =
        String.format(
            Locale.ROOT,
            "%d cores (%s), %.0f GiB, Java %d",
            system.getAvailableProcessors(),
            field(Files.readString(Path.of("/proc/cpuinfo")), "model name")
                .orElse(system.getArch()),
            (double) system.getTotalMemorySize() / (1 << 30),
            Runtime.version().feature());
    return new Origin(
        changes.isEmpty() ? commit : commit + "-dirty",
        LocalDate.now(ZoneOffset.UTC).toString(),
        machine,
        servers.sides().contains(Side.PREVIOUS) ? version(servers, Side.PREVIOUS) : "",
        version(servers, Side.ETCD));
  }

  private static String version(Servers servers, Side side)
      throws IOException, InterruptedException {
    String launcher = servers.launcher(side).toString();
    String text = servers.run("", List.of(launcher, "--version")).out();
    Optional<String> conclave = field(text, "Conclave Version");
    if (side == Side.ETCD && conclave.isPresent()) {
      throw new IOException(
          launcher + " is Conclave. Put the real etcd first on the PATH, or set ETCD35_BIN.");
    }
    return (side == Side.ETCD ? field(text, "etcd Version") : conclave)
        .orElseThrow(() ->
            new IOException(launcher + " is not the expected server. Its version is:\n" + text));
  }

  private static Optional<String> field(String text, String name) {
    return text.lines()
        .filter(line -> line.startsWith(name))
        .map(line -> line.substring(line.indexOf(':') + 1).strip())
        .findFirst();
  }
}
