package io.conclave.testkit.moves;

import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.programs.TestProcess;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the values of a member's variables that a build accepts. A process for each value would
 * take an hour, so one process reads the settings for all of them, with the classes of that build.
 */
final class MemberVariables {
  private MemberVariables() {}

  /**
   * Returns the accepted ones among these texts of the form {@code NAME=VALUE}.
   *
   * @param together whether each must also fit those that were accepted before it
   */
  static List<String> accepted(Path launcher, List<String> settings, boolean together, Path home)
      throws IOException, InterruptedException, URISyntaxException {
    Path jar = launcher.toRealPath().resolveSibling("../lib/node.jar");
    if (Files.notExists(jar)) {
      jar = launcher.toRealPath().resolveSibling("../../node/target/node.jar");
    }
    Path own =
        Path.of(MemberVariables.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Path directory = Files.createTempDirectory(home, "variables");
    Files.write(directory.resolve("settings"), settings);
    Path log = directory.resolve("log");
    Process process =
        TestProcess.builder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-classpath",
                jar + File.pathSeparator + own,
                MemberVariables.class.getName(),
                Boolean.toString(together))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      if (process.waitFor() != 0) {
        throw new IOException(Files.readString(log));
      }
    } finally {
      process.destroyForcibly();
    }
    return Files.readAllLines(directory.resolve("accepted"));
  }

  /** Copies the lines of the file {@code settings} that this build accepts to {@code accepted}. */
  public static void main(String[] arguments) throws IOException {
    Map<String, String> earlier = new HashMap<>();
    var accepted = new StringBuilder();
    for (String setting : Files.readAllLines(Path.of("settings"))) {
      Map<String, String> variables = new HashMap<>(earlier);
      String[] parts = setting.split("=", 2);
      variables.put(parts[0], parts[1]);
      if (accepts(variables)) {
        accepted.append(setting).append('\n');
        if (Boolean.parseBoolean(arguments[0])) {
          earlier.putAll(variables);
        }
      }
    }
    Files.writeString(Path.of("accepted"), accepted);
  }

  private static boolean accepts(Map<String, String> variables) {
    try {
      StartupLog log = StartupLog.silent();
      if (CommandLine.read(List.of(), variables, log) instanceof CommandLine.Request.Start start) {
        NodeSettings.from(start.values(), log);
        return true;
      }
      return false;
    } catch (StartRefused refused) {
      return false;
    }
  }
}
