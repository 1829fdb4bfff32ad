package io.conclave.testkit.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ProcessCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Clients that people use, each with a story of its own in {@code testkit/clients}. In its middle
 * the first of the client's endpoints dies. {@code testkit/clients/fetch} gets the libraries.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Tag("ecosystem")
final class ClientStoriesTest {
  private static final Path CLIENTS = Path.of("clients").toAbsolutePath();
  private static final Path FETCHED = CLIENTS.resolve("fetched");

  @TempDir private static Path home;
  private static ProcessCluster cluster;

  @BeforeAll
  static void prepare() throws IOException {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
  }

  @BeforeEach
  void form() throws Exception {
    cluster.form();
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  @Test
  @Needs(Program.PYTHON_WITH_ETCD)
  void pythonEtcd() throws Exception {
    tell(Program.PYTHON_WITH_ETCD.command(), CLIENTS.resolve("story.py").toString());
  }

  @ParameterizedTest
  @CsvSource({"node-etcd, story.js", "etcd3, story-v3.js"})
  @Needs(Program.NODE)
  void node(String client, String file) throws Exception {
    Program.needClientLibrary(FETCHED.resolve("node_modules").resolve(client));
    Path story = Files.copy(CLIENTS.resolve(file), FETCHED.resolve(home.getFileName() + ".js"));
    try {
      tell("node", story.toString());
    } finally {
      Files.delete(story);
    }
  }

  @Test
  void etcd4j() throws Exception {
    Program.needClientLibrary(FETCHED.resolve("etcd4j"));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    tell(
        java,
        "-XX:TieredStopAtLevel=1",
        "-cp",
        FETCHED.resolve("etcd4j") + "/*",
        CLIENTS.resolve("Story.java").toString());
  }

  @Test
  @Needs(Program.ETCDCTL)
  void etcdctlOfDebian() throws Exception {
    tell("sh", CLIENTS.resolve("story.sh").toString());
  }

  private static void tell(String... command) throws Exception {
    List<String> words = new ArrayList<>(List.of(command));
    words.add(
        cluster.members().stream()
            .map(member -> member.clientUrl().getAuthority())
            .collect(Collectors.joining(",")));
    Path errors = home.resolve("errors.txt");
    Process story = TestProcess.script(words).redirectError(errors.toFile()).start();
    try (BufferedReader said = story.inputReader()) {
      List<String> lines = new ArrayList<>();
      for (String line = said.readLine(); line != null; line = said.readLine()) {
        lines.add(line);
        if (line.equals("now")) {
          cluster.member(1).kill();
          cluster.awaitLeader();
          story.outputWriter().append('\n').flush();
        }
      }
      assertEquals(List.of("now", "done"), lines, Files.readString(errors));
      assertEquals(0, story.waitFor());
    } finally {
      story.destroyForcibly();
    }
  }
}
