package io.conclave.ctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import io.conclave.cluster.ClientUse;
import io.conclave.cluster.MemberStatus;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v3.EtcdutlCommands;
import io.conclave.ctl.v3.Root;
import io.conclave.loopback.FreePort;
import io.conclave.member.DifferenceRecord;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.node.MemberEnded;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.FlagNames;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Checks that the names in users' scripts, units and programs keep working. The file lists all
 * names, and may only grow. With {@code -Dconclave.rewrite=true}, the test appends new names,
 * except routes.
 */
@Tag("slow")
final class ReleasedNamesTest {
  private static final String UNKNOWN_PATH = "/no-such-path";
  private static final Path FILE = Path.of("../src/test/resources/released-names.txt");
  private static final Path ROUTES =
      Path.of("../../http-api/src/main/java/io/conclave/api/routes/Routes.java");
  private static final Path ARCHIVE_METRICS =
      Path.of("src/main/java/io/conclave/ctl/archive/feed/ArchiveMetrics.java");
  private static final Pattern GAUGE = Pattern.compile("\\bgauge\\(\\s*\"(\\w+)\"");
  private static final Pattern PATH_DIRECTIVE =
      Pattern.compile("\\b(?:at|below)\\(\\s*\"([^\"]+)\"");

  /** The metrics of the JVM and the process are left out, because they depend on the machine. */
  private static final Pattern METRIC = Pattern.compile("# TYPE ((?:etcd|conclave|grpc)_\\w+)");

  /** MetricsPageTest keeps this page equal to the declared metrics. */
  private static final Path METRICS_PAGE = Path.of("../../docs/reference/metrics.md");

  private static final Pattern METRIC_ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\|");

  @TempDir private Path directory;
  private final String clients = "http://127.0.0.1:" + FreePort.take();
  private final String peers = "http://127.0.0.1:" + FreePort.take();
  private final Config settings = ConfigFactory.defaultReferenceUnresolved().resolve();

  @Test
  @Tag("gate")
  void everyListedNameWorksAndEveryNameIsListed() throws Exception {
    List<String> listed = Files.readAllLines(FILE);
    Set<String> present = declaredNames();
    add(present, "metric", archiverMetrics());
    for (boolean servesV2 : List.of(true, false)) {
      RunningMember member = start(servesV2);
      try {
        setQuota();
        add(present, "metric", matches(METRIC, answer(clients, "/metrics")));
        for (String line : listed) {
          if (isServed(line, servesV2)) {
            present.add(line);
          }
        }
      } finally {
        member.close();
        member.ended().toCompletableFuture().join();
      }
    }
    // A member without peers, TLS or faults has no value for some metrics, and so omits them.
    add(
        present,
        "declared-metric",
        matches(METRIC_ROW, Files.readString(METRICS_PAGE))
            .filter(name ->
                listed.contains("declared-metric " + name) || !present.contains("metric " + name)));
    // ReleasedKitNamesTest checks the JUnit kit, which is built after this module.
    assertEquals(
        List.of(),
        listed.stream()
            .filter(line -> !present.contains(line) && !line.startsWith("kit "))
            .toList(),
        "These released names no longer work");

    listed.forEach(present::remove);
    if (Boolean.getBoolean("conclave.rewrite")) {
      Files.write(FILE, present, StandardOpenOption.APPEND);
    } else {
      assertEquals(Set.of(), present, "Add these names with -Dconclave.rewrite=true");
    }
  }

  /** Pekko's routes cannot be enumerated, so this test reads their path segments in the source. */
  @Test
  void everyPathSegmentIsInAListedRoute() throws IOException {
    List<String> routes =
        Files.readAllLines(FILE).stream().filter(line -> line.contains("route /")).toList();
    List<String> segments = matches(PATH_DIRECTIVE, Files.readString(ROUTES)).toList();
    assertFalse(segments.isEmpty());
    assertEquals(
        List.of(),
        segments.stream()
            .filter(
                part -> routes.stream().noneMatch(line -> (line + "/").contains("/" + part + "/")))
            .toList(),
        "Add the routes with these segments to " + FILE);
  }

  private Set<String> declaredNames() throws StartRefused {
    Set<String> names = new TreeSet<>();
    add(names, "flag", FlagNames.flags().map(name -> "--" + name));
    for (String variable : FlagNames.variables().toList()) {
      if (isKnownVariable(variable)) {
        names.add("variable " + variable);
      }
    }
    add(names, "option", Command.GLOBAL.stream().map(Option::spellings));
    for (Command command : Command.values()) {
      names.add("command " + command.words());
      add(names, "command " + command.words(), command.options().stream().map(Option::spellings));
    }
    addV3(names, "v3-command", Root.allCommands().getCommandSpec());
    addV3(names, "etcdutl", EtcdutlCommands.all());
    add(names, "file", Stream.of(DataFile.values()).map(file -> file.fileName));
    add(names, "mark", Stream.of(DifferenceRecord.Mark.values()).map(Enum::name));
    add(names, "figure", Stream.of(MemberStatus.Figure.values()).map(MemberStatus.Figure::key));
    add(names, "client-figure", Stream.of(ClientUse.Column.values()).map(ClientUse.Column::key));
    add(names, "grpc", EtcdApi.grpcCalls().keySet().stream());
    add(
        names,
        "gateway",
        EtcdApi.grpcCalls().values().stream().flatMap(call -> call.gatewayPaths().stream()));
    add(
        names,
        "method",
        Stream.of(RunningMember.class.getMethods())
            .filter(method -> method.getDeclaringClass() != Object.class)
            .map(method -> method.toGenericString().replace(" synchronized", "")));
    for (Class<?> type : List.of(RunningMember.class, StartRefused.class, MemberEnded.class)) {
      add(
          names,
          "type " + type.toGenericString() + " is",
          Stream.concat(Stream.of(type.getSuperclass()), Stream.of(type.getInterfaces()))
              .map(Class::getName));
    }
    addSettings(names, "conclave", settings.getValue("conclave"));
    return names;
  }

  private static void addV3(Set<String> names, String words, CommandSpec command) {
    add(
        names,
        words,
        command.options().stream()
            .filter(option -> !option.inherited())
            .flatMap(option -> Stream.of(option.names())));
    add(names, words, command.subcommands().keySet().stream());
    command
        .subcommands()
        .forEach((word, below) -> addV3(names, words + " " + word, below.getCommandSpec()));
  }

  private static void addSettings(Set<String> names, String path, ConfigValue value) {
    if (value instanceof ConfigObject group && !group.isEmpty()) {
      group.forEach((key, below) -> addSettings(names, path + "." + key, below));
    } else {
      names.add("setting " + path);
    }
  }

  private static void add(Set<String> names, String prefix, Stream<String> found) {
    found.forEach(name -> names.add(prefix + " " + name));
  }

  private static Stream<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1));
  }

  private RunningMember start(boolean servesV2) throws Exception {
    RunningMember member =
        RunningMember.start(
            List.of(
                "--enable-v2=" + servesV2,
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clients,
                "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peers,
                "--initial-advertise-peer-urls=" + peers,
                "--initial-cluster=default=" + peers));
    while (!answer(clients, "/health").contains("true")) {
      Thread.sleep(50);
    }
    return member;
  }

  /**
   * Reads the source, because the archiver's server would set limits for all servers of this JVM.
   */
  private static Stream<String> archiverMetrics() throws IOException {
    return matches(GAUGE, Files.readString(ARCHIVE_METRICS))
        .map(name -> "conclave_archive_" + name);
  }

  /** The metrics of quotas appear only with the first quota. */
  private void setQuota() throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(clients + "/v3/quota/set"))
            .POST(BodyPublishers.ofString("{\"prefix\":\"L3Ev\",\"limit_bytes\":1}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      // A new cluster refuses quotas until it has agreed on its version.
      Deadline.after(Duration.ofMinutes(1))
          .await(
              "an accepted quota",
              () -> client.send(request, BodyHandlers.discarding()).statusCode() == 200);
    }
  }

  private boolean isServed(String line, boolean servesV2) throws Exception {
    String[] parts = line.split(" ", 2);
    return switch (parts[0]) {
      case "route" -> servesV2 && hasPath(clients, parts[1]);
      case "peer-route" -> servesV2 && hasPath(peers, parts[1]);
      case "v2-off-route" -> !servesV2 && hasPath(clients, parts[1]);
      default -> false;
    };
  }

  private static boolean hasPath(String server, String path) throws Exception {
    return !answer(server, path).equals(answer(server, UNKNOWN_PATH));
  }

  private static boolean isKnownVariable(String name) throws StartRefused {
    var log = new CapturedLog();
    CommandLine.read(List.of(), Map.of(name, ""), log.log());
    return log.lines().stream().noneMatch(line -> line.contains("unrecognized"));
  }

  private static String answer(String server, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      var request = HttpRequest.newBuilder(URI.create(server + path)).build();
      return client.send(request, BodyHandlers.ofString()).body();
    } catch (IOException notYet) {
      return "";
    }
  }
}
