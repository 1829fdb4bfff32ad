package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The sections of the performance page that run other commands. */
record CommandSections(Servers servers, Scale scale, Origin origin) {
  private static final int CALLS = 5;
  private static final int FAULT_ROUNDS = 3;
  private static final int KILLS = 3;
  private static final Pattern OUTAGE = Pattern.compile("written after (\\d+) ms");

  Table commandLine() throws IOException, InterruptedException {
    // One server for all leaves only the differences between the commands.
    String endpoint =
        "--endpoints=http://localhost:" + servers.start(Side.ETCD, 1).clientUrl().getPort();
    var samples = new Samples(servers.sides(), scale);
    for (String call : List.of("put /key value", "get /key", "endpoint health")) {
      samples.inRounds(
          CALLS,
          turn -> {
            Side side = turn.side;
            Path program =
                servers
                    .launcher(side)
                    .resolveSibling(side == Side.ETCD ? "etcdctl" : "conclavectl");
            List<String> command = words(call, endpoint);
            command.addFirst(program.toString());
            long begun = System.nanoTime();
            servers.run("", command);
            double millis = (System.nanoTime() - begun) / 1e6;
            turn.cost("`" + call.replaceFirst(" /.*", "") + "`, ms", millis);
          });
    }
    return new Table(
        origin,
        "`conclavectl` and `etcdctl` each call the same etcd "
            + CALLS
            + " times, through v3 and by a host name.",
        samples.rows());
  }

  Table failover() throws IOException, InterruptedException {
    var samples = new Samples(servers.sides(), scale);
    for (String fault : List.of("failover", "freeze")) {
      String figure = fault.equals("freeze") ? "the leader freezes" : "the leader is killed";
      samples.inRounds(
          FAULT_ROUNDS,
          turn -> {
            Side side = turn.side;
            String progress =
                servers
                    .run(
                        side == Side.ETCD ? "" : "-Dconclave.launcher=" + servers.launcher(side),
                        words(
                            "deploy/bin/conclave-torture --measure",
                            fault,
                            "--kills=" + scale.count(KILLS),
                            side == Side.ETCD ? "--server=etcd" : "--server=conclave"))
                    .errors();
            List<Double> outages =
                OUTAGE
                    .matcher(progress)
                    .results()
                    .map(found -> Double.parseDouble(found.group(1)) / 1000)
                    .toList();
            outages.forEach(seconds -> turn.cost(figure + ": median, s", seconds));
            turn.cost(figure + ": longest, s", Spread.of(outages).max());
          });
    }
    return new Table(
        origin,
        "Each fault happens %d times in each of %d rounds. The longest outage is that of the median round."
            .formatted(KILLS, FAULT_ROUNDS),
        samples.rows());
  }

  Table snapshots() throws IOException, InterruptedException {
    return bench("snapshot --size " + scale.count(1000) + "MB");
  }

  Table archive() throws IOException, InterruptedException {
    return bench(
        "archive --size %dMB --revisions %d --seconds %d"
            .formatted(scale.count(2000), scale.count(1_000_000), scale.count(15)));
  }

  Table copy() throws IOException, InterruptedException {
    return bench(
        "copy --files %d --seconds %d"
            .formatted(scale == Scale.SMOKE ? 0 : 75_600, scale.count(60)));
  }

  Table usage() throws IOException, InterruptedException {
    return bench("usage --keys %d --size %dMB".formatted(scale.count(1_000_000), scale.count(200)));
  }

  Table kit() throws IOException, InterruptedException {
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            "testkit/junit/target/conclave-junit.jar:testkit/junit/target/test-classes",
            "io.conclave.junit.KitMeasurement");
    return new Table(origin, servers.run("", command).out(), List.of());
  }

  private Table bench(String arguments) throws IOException, InterruptedException {
    List<String> command =
        words(
            "deploy/bin/conclave-bench " + arguments,
            "--format=markdown",
            "--directory=" + servers.home());
    return new Table(
        origin,
        "The command is `conclave-bench " + arguments + "`.\n\n" + servers.run("", command).out(),
        List.of());
  }

  private static List<String> words(String line, String... further) {
    List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.addAll(List.of(further));
    return words;
  }
}
