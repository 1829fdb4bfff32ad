package io.conclave.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.member.peer.FreePort;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the names in users' scripts, units and programs keep working. The file lists all
 * names that a released version had, and may only grow.
 */
@Tag("slow")
final class ReleasedNamesTest {
  private static final String UNKNOWN_PATH = "/no-such-path";

  @TempDir private Path directory;
  private final String clients = "http://127.0.0.1:" + FreePort.take();
  private final String peers = "http://127.0.0.1:" + FreePort.take();
  private final Config settings = ConfigFactory.load();

  @Test
  void allAreThere() throws Exception {
    List<String> missing = new ArrayList<>();
    RunningMember member = start();
    try {
      for (String line : names()) {
        int blank = line.indexOf(' ');
        if (!isThere(line.substring(0, blank), line.substring(blank + 1))) {
          missing.add(line);
        }
      }
    } finally {
      member.close();
      member.ended().toCompletableFuture().join();
    }
    assertEquals(List.of(), missing);
  }

  private static List<String> names() throws IOException {
    try (InputStream file = ReleasedNamesTest.class.getResourceAsStream("/released-names.txt")) {
      return new String(file.readAllBytes(), UTF_8).lines().toList();
    }
  }

  private RunningMember start() throws Exception {
    RunningMember member =
        RunningMember.start(
            List.of(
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

  private boolean isThere(String kind, String name) throws Exception {
    return switch (kind) {
      case "flag" -> Stream.of(Flag.values()).anyMatch(flag -> name.equals("--" + flag.flagName()));
      case "variable" -> isKnownVariable(name);
      case "option" -> Command.GLOBAL.stream().anyMatch(option -> isNamed(option, name));
      case "command" -> Stream.of(Command.values()).anyMatch(command -> isNamed(command, name));
      case "method" ->
          Stream.of(RunningMember.class.getMethods())
              .anyMatch(method -> method.toString().replace(" synchronized", "").equals(name));
      case "setting" -> settings.hasPathOrNull(name);
      case "route" -> !answer(clients, name).equals(answer(clients, UNKNOWN_PATH));
      case "peer-route" -> !answer(peers, name).equals(answer(peers, UNKNOWN_PATH));
      default -> throw new IllegalArgumentException(kind);
    };
  }

  private static boolean isKnownVariable(String name) throws StartRefused {
    var log = new CapturedLog();
    CommandLine.read(List.of(), Map.of(name, ""), log.log());
    return log.lines().stream().noneMatch(line -> line.contains("unrecognized"));
  }

  private static boolean isNamed(Option option, String name) {
    return option.spellings().equals(name);
  }

  /** A command, or one with an option of its own. */
  private static boolean isNamed(Command command, String name) {
    return command.words().equals(name)
        || command.options().stream()
            .anyMatch(option -> isNamed(option, name.replace(command.words() + " ", "")));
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
