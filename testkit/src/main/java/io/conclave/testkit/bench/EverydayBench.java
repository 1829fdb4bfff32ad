package io.conclave.testkit.bench;

import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code conclave-bench everyday}, which measures two clusters under a light load. */
@Command(
    name = "everyday",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Starts three members and three of etcd, and gives both a light load at the same time.",
      "",
      "The clusters idle for 40 seconds. Then each gets puts of 2 KB and linearizable reads over"
          + " gRPC, spread over its members, with one watch. CPU time and memory are those of one"
          + " member. It needs Linux.",
      ""
    })
final class EverydayBench implements Callable<Integer> {
  private static final int MEMBERS = 3;
  private static final int MINUTES_MAX = 1440;
  private static final int RATE_MAX = 1000;

  @Option(names = "--minutes", paramLabel = "N", description = "length of the load")
  private int minutes = 5;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "puts a second, each followed by a read")
  private int rate = 50;

  @Option(
      names = "--compact",
      description = "every minute, drop the history before the last minute")
  private boolean compact;

  @Option(names = "--tls", description = "use mutual TLS for clients and peers; needs openssl")
  private boolean tls;

  @Option(
      names = "--vs",
      paramLabel = "LAUNCHER",
      description = "the launcher of another build, or 'etcd' for the one on the PATH")
  private String versus = "etcd";

  @Mixin private ServerOptions options = new ServerOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (minutes < 1 || minutes > MINUTES_MAX || rate < 1 || rate > RATE_MAX) {
      throw new IllegalArgumentException(
          "--minutes must be 1 to " + MINUTES_MAX + ", and --rate 1 to " + RATE_MAX);
    }
    return options.runInDirectory(this::compare);
  }

  private void compare(Path home) throws IOException, InterruptedException {
    Optional<Certificates> certificates = Optional.empty();
    if (tls) {
      certificates = Optional.of(Certificates.generate(home.resolve("certificates")));
      certificates.get().use();
    }
    try (var ours = cluster(options.launcher(), certificates, home, 0);
        var theirs = cluster(versus, certificates, home, MEMBERS)) {
      List<List<String>> cells = new ArrayList<>();
      new EverydayRun(List.of(ours, theirs), compact, System.err::println)
          .run(minutes, Duration.ofMinutes(1), rate)
          .forEach((figure, values) -> cells.add(Report.compared(figure, "%.1f", values)));
      cells.addFirst(List.of("figure", "Conclave", versus, "ratio"));
      System.out.print(options.render(cells));
    }
  }

  private EverydayCluster cluster(
      String launcher, Optional<Certificates> certificates, Path home, int first)
      throws IOException {
    LaunchCommand plain = LaunchCommand.installed(Path.of(launcher));
    LaunchCommand command = certificates.map(plain::secured).orElse(plain);
    List<MemberProcess> members = new ArrayList<>();
    for (int number = first; number < first + MEMBERS; number++) {
      members.add(options.prepare(command, home.resolve("server" + number), number));
    }
    return new EverydayCluster(members);
  }
}
