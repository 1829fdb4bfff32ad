package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ReleasedBuild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guide to production, and then the page of symptoms on the same cluster. With {@code
 * -Dconclave.rewrite=true}, it writes the output of the run into the pages.
 */
@Tag("nightly")
@Needs({
  Program.CURL,
  Program.ANY_OPENSSL,
  Program.GPG,
  Program.GPG_AGENT,
  Program.MINIO,
  Program.PROMTOOL
})
final class ProductionGuideTest {
  private static final Path ROOT = ShellScript.root();
  private static final Path SCRIPTS = Path.of("testkit/src/test/resources/manual");
  private static final List<Path> PAGES =
      List.of(Path.of("docs/production.md"), Path.of("docs/troubleshooting.md"));
  private static final Pattern PORT = Pattern.compile(":\\d{4}\\b");

  private final Map<String, String> ports = new HashMap<>();

  @TempDir private Path home;

  @Test
  void theCommandsPrintWhatThePagesShow() throws Exception {
    Path steps = follow(ROOT);
    for (Path page : PAGES) {
      compareOutputs(ROOT.resolve(page), steps);
    }
  }

  /** The release's script checks the results. The wording of the output may have changed. */
  @Test
  void theCommandsOfThePreviousReleaseStillWork(@TempDir Path release) throws Exception {
    ReleasedBuild.unpack(release);
    follow(release);
  }

  /** Runs the pages of a source tree with this build, and returns the directory of the outputs. */
  private Path follow(Path tree) throws Exception {
    Path steps = Files.createDirectory(home.resolve("steps"));
    for (Path page : PAGES) {
      for (GuidePage.Step step : new GuidePage(Files.readString(tree.resolve(page))).steps()) {
        Files.writeString(steps.resolve(step.name()), onThisMachine(step.commands()));
      }
    }
    var script = new StringBuilder();
    for (String part : List.of("processes.sh", "machines.sh", "guide.sh")) {
      script.append(Files.readString(tree.resolve(SCRIPTS).resolve(part)));
    }
    Path file = Files.writeString(home.resolve("guide"), withFreePorts(script.toString()));
    Map<String, String> variables =
        Map.of(
            "DEPLOY",
            ROOT + "/deploy",
            "MINIO",
            Program.MINIO.command(),
            "PROMTOOL",
            Program.PROMTOOL.command(),
            "JAVA_OPTS",
            LaunchCommand.quickJavaOpts(),
            "TZ",
            "UTC");
    ShellScript.Outcome outcome = ShellScript.run(List.of(file.toString()), home, variables);
    assertEquals(0, outcome.exitCode(), outcome::output);
    return steps;
  }

  private void compareOutputs(Path file, Path steps) throws IOException {
    var page = new GuidePage(Files.readString(file));
    Map<String, String> outputs = new HashMap<>();
    for (GuidePage.Step step : page.steps()) {
      Path output = steps.resolve(step.name() + ".out");
      assertTrue(Files.exists(output), "guide.sh does not run " + step.name());
      outputs.put(step.name(), asOnThePage(Files.readString(output)));
    }
    if (Boolean.getBoolean("conclave.rewrite")) {
      page = page.withOutputs(outputs);
      Files.writeString(file, page.text());
    }
    for (GuidePage.Step step : page.steps()) {
      List<String> printed = wording(outputs.get(step.name()));
      step.shownOutput().ifPresent(shown -> assertEquals(wording(shown), printed, step.name()));
    }
  }

  /** Leaves out what differs between runs: ids, times, sizes, and the order of the members. */
  private static List<String> wording(String output) {
    return output
        .lines()
        .map(line -> line.replaceAll("\\w*\\d[\\w.]*", "#").replaceAll(" +", " ").strip())
        .sorted()
        .toList();
  }

  /** Uses loopback addresses, and paths below the directory that stands for a machine. */
  private String onThisMachine(String commands) {
    return withFreePorts(
        commands
            .replace("https://s3.example.com", "http://127.0.0.1:9000")
            .replace("10.0.0.", "127.0.0.")
            .replaceAll("(?<![\\w./])/(etc|usr|var)/", "./$1/"));
  }

  private String withFreePorts(String text) {
    return PORT.matcher(text)
        .replaceAll(port -> ports.computeIfAbsent(port.group(), unused -> ":" + FreePort.take()));
  }

  private String asOnThePage(String output) {
    String text = output.replace("127.0.0.", "10.0.0.").replaceAll("\\./(etc|usr|var)/", "/$1/");
    for (Map.Entry<String, String> port : ports.entrySet()) {
      text = text.replace(port.getValue(), port.getKey());
    }
    return text.stripTrailing() + "\n";
  }
}
