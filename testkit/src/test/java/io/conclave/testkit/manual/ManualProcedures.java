package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.loopback.FreePort;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Runs the procedures of the manual that need several machines. Each page has a script in {@code
 * resources/manual}, which does what the prose says and checks the results. It takes the commands
 * from the page, by their names in {@link ManualCommands}.
 */
final class ManualProcedures {
  private static final Pattern PORT = Pattern.compile("(?<=:)\\d{4,5}\\b");

  /** Matches the first slash of a file's path, but not that of a key. */
  private static final Pattern ROOT_DIRECTORY =
      Pattern.compile("(?<=[ =])/(?=(backup|data|etc|home|mnt|opt|run|srv|tmp|usr|var)\\b)");

  /** The sections that are no procedure for these machines. The first one needs systemd. */
  private static final List<String> OTHER_SECTIONS =
      List.of(
          "migrate/debian-s-etcd-",
          "archive/buckets-",
          "backup/formats-and-other-ways-",
          "cluster/members-that-replace-themselves-");

  private final Path tree;
  private final Path scripts;
  private final Path home;
  private final Map<String, String> ports = new HashMap<>();

  ManualProcedures(Path home) {
    this(ShellScript.root(), home);
  }

  /** Takes the pages, the scripts and {@code deploy/} from this source tree. */
  ManualProcedures(Path tree, Path home) {
    this.tree = tree;
    this.scripts = tree.resolve("testkit/src/test/resources/manual");
    this.home = home;
  }

  /**
   * Runs the scripts of these pages in one shell, and fails if they omit a command of the pages.
   *
   * @param preparation shell commands that run first
   */
  void follow(String preparation, List<String> pages) throws IOException, InterruptedException {
    var script = new StringBuilder(preparation).append('\n');
    for (String page : pages) {
      script.append(Files.readString(scripts.resolve(page + ".sh")));
    }
    run(script.toString(), stepsOf(pages));
  }

  /** Returns the names of the commands in the sections of these pages. */
  List<String> stepsOf(List<String> pages) throws IOException {
    return ManualCommands.of(tree).keySet().stream()
        .filter(name -> pages.contains(name.substring(0, name.indexOf('/'))))
        .filter(name -> !name.contains("/top-"))
        .filter(name -> OTHER_SECTIONS.stream().noneMatch(name::startsWith))
        .toList();
  }

  /** Runs a script after {@code production.sh}, and fails if it omits one of the named commands. */
  void run(String script, Collection<String> steps) throws IOException, InterruptedException {
    for (Map.Entry<String, String> command : ManualCommands.of(tree).entrySet()) {
      Path file = home.resolve("commands").resolve(command.getKey());
      Files.createDirectories(file.getParent());
      Files.writeString(file, onThisMachine(command.getValue()) + "\n");
    }
    String whole = Files.readString(scripts.resolve("production.sh")) + script;
    Path file = Files.writeString(home.resolve("procedures"), withFreePorts(whole));
    Map<String, String> variables =
        Map.of("DEPLOY", tree + "/deploy", "JAVA_OPTS", LaunchCommand.quickJavaOpts(), "TZ", "UTC");
    ShellScript.Outcome outcome = ShellScript.run(List.of(file.toString()), home, variables);
    assertEquals(0, outcome.exitCode(), outcome::output);
    List<String> omitted = new ArrayList<>(steps);
    omitted.removeAll(Files.readAllLines(home.resolve("followed")));
    assertEquals(List.of(), omitted, "no script in " + scripts + " runs these commands");
  }

  /**
   * Gives the members loopback addresses, makes the paths of files relative, and turns buckets into
   * directories.
   */
  private String onThisMachine(String command) {
    String local = command.replace("10.0.0.", "127.0.0.").replace("s3://", "buckets/");
    return withFreePorts(ROOT_DIRECTORY.matcher(local).replaceAll(""));
  }

  private String withFreePorts(String text) {
    return PORT.matcher(text)
        .replaceAll(
            port -> ports.computeIfAbsent(port.group(), _ -> Integer.toString(FreePort.take())));
  }
}
