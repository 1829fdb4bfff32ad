package io.conclave.testkit.faults;

import io.conclave.json.JsonFactories;
import io.conclave.json.JsonMappers;
import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import tools.jackson.core.JacksonException;

/**
 * Runs rows of the table of faults against some servers, all at the same time.
 *
 * @param rows the names of the rows; none stands for all
 * @param clusters how many clusters of each server share the rows
 * @param checks whether the verdicts are tested, which etcd does not have
 */
public record FaultTable(List<String> rows, int members, int clusters, boolean checks) {
  public FaultTable {
    rows =
        (rows.isEmpty() ? Row.ALL.stream() : rows.stream().distinct().map(Row::named))
            .map(Row::name)
            .toList();
    if (members != 3 && members != 5) {
      throw new IllegalArgumentException("the table needs 3 or 5 members");
    }
    if (clusters < 1) {
      throw new IllegalArgumentException("the table needs at least one cluster");
    }
    clusters = Math.min(clusters, rows.size());
  }

  /** Returns the results of each server. The logs stay below {@code home}. */
  public List<List<RowResult>> run(List<LaunchCommand> servers, Path home)
      throws IOException, InterruptedException {
    Map<Path, RowRun.Plan> plans = new LinkedHashMap<>();
    for (int server = 0; server < servers.size(); server++) {
      for (int first = 0; first < clusters; first++) {
        List<String> share =
            IntStream.iterate(first, i -> i < rows.size(), i -> i + clusters)
                .mapToObj(rows::get)
                .toList();
        plans.put(
            directory(home, server, first),
            new RowRun.Plan(servers.get(server), members, checks, share));
      }
    }
    runIsolated(RowRun.class, plans);
    var json = JsonMappers.create();
    List<List<RowResult>> results = new ArrayList<>();
    for (int server = 0; server < servers.size(); server++) {
      results.add(new ArrayList<>());
      for (int row = 0; row < rows.size(); row++) {
        try {
          results
              .getLast()
              .add(
                  json.readValue(
                      directory(home, server, row).resolve(rows.get(row) + ".json").toFile(),
                      RowResult.class));
        } catch (JacksonException failed) {
          throw JsonFactories.checked(failed);
        }
      }
    }
    return results;
  }

  /** Gives each plan a process in its directory, and waits until all have succeeded. */
  static void runIsolated(Class<?> main, Map<Path, RowRun.Plan> plans)
      throws IOException, InterruptedException {
    Map<Path, Process> runs = new ConcurrentHashMap<>();
    Runnable stopAll = () -> runs.values().forEach(Process::destroy);
    Runtime.getRuntime().addShutdownHook(new Thread(stopAll));
    try {
      for (var plan : plans.entrySet()) {
        Path directory = Files.createDirectories(plan.getKey());
        try {
          JsonMappers.create()
              .writeValue(directory.resolve(RowRun.Plan.FILE).toFile(), plan.getValue());
        } catch (JacksonException failed) {
          throw JsonFactories.checked(failed);
        }
        runs.put(
            directory,
            Network.isolated(main, directory)
                .redirectOutput(directory.resolve("log").toFile())
                .start());
      }
      for (var run : runs.entrySet()) {
        if (run.getValue().waitFor() != 0) {
          throw new IOException(
              "The table failed. It needs Linux, root, iproute2, nftables, dnsmasq and cc.\n"
                  + Files.readString(run.getKey().resolve("log")));
        }
      }
    } finally {
      stopAll.run();
    }
  }

  private Path directory(Path home, int server, int row) {
    return home.toAbsolutePath().resolve("server" + server + "-cluster" + row % clusters);
  }
}
