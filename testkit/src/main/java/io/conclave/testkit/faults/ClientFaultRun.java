package io.conclave.testkit.faults;

import io.conclave.json.JsonFactories;
import io.conclave.json.JsonMappers;
import io.conclave.testkit.process.GoProgram;
import io.conclave.testkit.process.LaunchCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;

/**
 * Measures what an application notices of one member's fault, if its client knows all three
 * members. The client is etcd's own for Go, in {@code client_load.go}. Each server has a process of
 * this class in isolation.
 */
public final class ClientFaultRun {
  private static final int WARM_UP_SECONDS = 15;
  private static final int FAULT_SECONDS = 25;
  private static final String SOURCE = "testkit/src/main/go/client_load.go";
  private static final String PROGRAM = "client_load";
  private static final String CLIENT_LOG = "client.log";
  private static final ObjectMapper JSON = JsonMappers.create();

  private final HostedCluster cluster;

  /** The closed port comes first, because etcd copes with it much worse after the other faults. */
  public enum Fault {
    CLOSED_PORT("a follower's peer port is closed", Row.named("closed-port")),
    ISOLATED_FOLLOWER("a follower is cut off", Row.named("isolated-minority")),
    ISOLATED_LEADER("the leader is cut off", Row.named("isolated-leader")),
    FULL_DISK("a follower's disk is full", Row.named("full-disk-follower")),
    FAILED_REJOIN(
        "a follower restarts, and is cut off",
        new Row("failed-rejoin", Row.Place.FOLLOWER, Row.Kind.LASTING, Fault::restartIsolated));

    public final String label;

    @SuppressWarnings("ImmutableEnumChecker") // A row's injection has no state.
    private final Row row;

    Fault(String label, Row row) {
      this.label = label;
      this.row = row;
    }

    private static void restartIsolated(HostedCluster cluster, List<Host> hit)
        throws IOException, InterruptedException {
      cluster.member(hit.getFirst()).terminate();
      Row.isolate(cluster, hit);
      cluster.start();
    }
  }

  /**
   * The counts that the client reports for one fault.
   *
   * @param errors the number of failed calls for each error, and the keys that were written twice
   */
  public record Counts(
      int failedCalls,
      int silentWatches,
      int lostLeases,
      int appliedTwice,
      Map<String, Integer> errors) {}

  private ClientFaultRun(HostedCluster cluster) {
    this.cluster = cluster;
  }

  /** Runs the servers at the same time, and returns the counts of each for each fault. */
  public static List<List<Counts>> measure(
      List<LaunchCommand> servers, List<Fault> faults, Path home)
      throws IOException, InterruptedException {
    GoProgram.build(LaunchCommand.projectRoot().resolve(SOURCE), home.resolve(PROGRAM));
    List<String> names = faults.stream().map(Fault::name).toList();
    Map<Path, RowRun.Plan> plans = new LinkedHashMap<>();
    for (LaunchCommand server : servers) {
      plans.put(
          home.toAbsolutePath().resolve("server" + plans.size()),
          new RowRun.Plan(server, 3, false, names));
    }
    FaultTable.runIsolated(ClientFaultRun.class, plans);
    List<List<Counts>> results = new ArrayList<>();
    for (Path directory : plans.keySet()) {
      results.add(new ArrayList<>());
      for (String name : names) {
        try {
          results
              .getLast()
              .add(JSON.readValue(directory.resolve(name + ".json").toFile(), Counts.class));
        } catch (JacksonException failed) {
          throw JsonFactories.checked(failed);
        }
      }
    }
    return results;
  }

  /** Follows the plan in the given directory, and writes the counts of each fault beside it. */
  public static void main(String[] arguments) throws Exception {
    Path home = Path.of(arguments[0]);
    var plan = JSON.readValue(home.resolve(RowRun.Plan.FILE).toFile(), RowRun.Plan.class);
    try (var cluster = new HostedCluster(plan.server(), plan.members(), home)) {
      var run = new ClientFaultRun(cluster);
      cluster.startAndAwaitService();
      run.play(Row.named("no-fault"), WARM_UP_SECONDS);
      for (String name : plan.rows()) {
        cluster.endStalls();
        String counts = run.play(Fault.valueOf(name).row, FAULT_SECONDS);
        Files.writeString(home.resolve(name + ".json"), counts);
      }
    }
  }

  /** Returns the client's counts as JSON. The fault lasts until the last call has ended. */
  private String play(Row row, int seconds) throws Exception {
    List<Host> hit = row.place().among(cluster.leaderFirst());
    List<String> words =
        new ArrayList<>(List.of("../" + PROGRAM, Integer.toString(seconds), row.name() + "/"));
    cluster.hosts().forEach(host -> words.add(host.url(Host.CLIENT_PORT).toString()));
    Process client =
        cluster.shell.start("exec \"$@\" 2>" + CLIENT_LOG, words.toArray(String[]::new));
    try (BufferedReader output = client.inputReader()) {
      nextLine(output); // The calls have begun.
      row.injection().inject(cluster, hit);
      nextLine(output); // The calls have ended.
      cluster.heal();
      cluster.startAndAwaitService();
      client.getOutputStream().close();
      return nextLine(output);
    } finally {
      client.destroyForcibly();
    }
  }

  private String nextLine(BufferedReader output) throws IOException, InterruptedException {
    String line = output.readLine();
    if (line == null) {
      throw new IOException("the client failed:\n" + cluster.shell.run("tail $1", CLIENT_LOG));
    }
    return line;
  }
}
