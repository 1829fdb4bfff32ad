package io.conclave.testkit.process;

import io.conclave.node.RunningMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A command line template for starting a member. {@code {name}}, {@code {data}}, {@code {client}}
 * and {@code {peer}} stand for the member's name, data directory and URLs. A word {@code {args}}
 * stands for any number of further flags.
 *
 * @param scheme scheme of the member's URLs: http or https
 */
public record LaunchCommand(List<String> words, String scheme) {
  private static final String FIRST_COMPILER_ONLY = "-XX:TieredStopAtLevel=1";
  private static final List<String> FLAGS =
      List.of(
          "--name",
          "{name}",
          "--data-dir",
          "{data}",
          "--listen-client-urls",
          "{client}",
          "--advertise-client-urls",
          "{client}",
          "--listen-peer-urls",
          "{peer}",
          "--initial-advertise-peer-urls",
          "{peer}",
          "--initial-cluster",
          "{name}={peer}",
          "{args}");

  public LaunchCommand {
    words = List.copyOf(words);
  }

  /** Creates a command whose URLs use plain HTTP. */
  public LaunchCommand(List<String> words) {
    this(words, "http");
  }

  /** Returns this command with mutual TLS on the client and peer ports. */
  public LaunchCommand secured(Certificates certificates) {
    List<String> longer = new ArrayList<>(words);
    longer.addAll(certificates.flags());
    return new LaunchCommand(longer, "https");
  }

  /**
   * Returns the command for this build's member: the classes and the Java installation of this JVM,
   * with the launcher's JVM flags. The system property {@code conclave.command} substitutes another
   * program that takes the same flags, given as space-separated words. The property {@code
   * conclave.launcher} names the {@code bin/conclave} of an installed release, which then runs with
   * its own Java.
   */
  public static LaunchCommand member() throws IOException {
    return member(List.of());
  }

  /**
   * Like {@link #member()}, with further JVM flags, such as settings that have no member flag. They
   * are not passed to a substituted program.
   */
  public static LaunchCommand member(List<String> jvmFlags) throws IOException {
    List<String> words = new ArrayList<>();
    String replacement = System.getProperty("conclave.command", "");
    String launcher = System.getProperty("conclave.launcher", "");
    if (!replacement.isBlank()) {
      words.addAll(List.of(replacement.strip().split(" +")));
    } else if (!launcher.isBlank()) {
      return member(Path.of(launcher), jvmFlags);
    } else {
      words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      words.addAll(launcherOptions());
      words.addAll(isQuickStart() ? lazyCompilation() : List.of());
      words.addAll(testOptions(jvmFlags));
      words.addAll(classPath());
      words.add("io.conclave.node.Main");
    }
    words.addAll(FLAGS);
    return new LaunchCommand(words);
  }

  /** Like {@link #member(List)}, for the {@code bin/conclave} of another build. */
  public static LaunchCommand member(Path launcher, List<String> jvmFlags) {
    return installed(launcher)
        .under(List.of("env", "JAVA_OPTS=" + String.join(" ", testOptions(jvmFlags))));
  }

  private static List<String> testOptions(List<String> jvmFlags) {
    List<String> options = new ArrayList<>();
    options.add("-Xms32m"); // a test may choose a maximum below the usual minimum
    options.add("-Xmx256m");
    options.addAll(quickStart());
    options.addAll(jvmFlags);
    return options;
  }

  /**
   * Returns the command for an installed member of any build.
   *
   * @param launcher the executable, which takes the member's flags
   */
  public static LaunchCommand installed(Path launcher) {
    List<String> words = new ArrayList<>(List.of(launcher.toString()));
    words.addAll(FLAGS);
    return new LaunchCommand(words);
  }

  /** Asks {@code deploy/jdk.sh} for a member's options on this version of Java. */
  private static List<String> launcherOptions() throws IOException {
    String script =
        """
        . "$CONCLAVE_DEPLOY/jdk.sh"
        lines() { printf '%s\\n' "$@"; }
        with_options lines jvm.options
        """;
    var builder = new ProcessBuilder("sh", "-euc", script).redirectErrorStream(true);
    builder.environment().put("CONCLAVE_DEPLOY", projectRoot().resolve("deploy").toString());
    builder.environment().put("CONCLAVE_JDK", System.getProperty("java.home"));
    Process shell = builder.start();
    try (var output = shell.inputReader()) {
      List<String> lines = output.lines().toList();
      if (shell.waitFor() != 0) {
        throw new IOException("deploy/jdk.sh failed: " + lines);
      }
      return lines;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException(interrupted);
    }
  }

  /**
   * Returns the flag that disables C2, if requested. It does not pay off for short-lived members.
   */
  private static List<String> quickStart() {
    return isQuickStart() ? List.of(FIRST_COMPILER_ONLY) : List.of();
  }

  private static boolean isQuickStart() {
    return Boolean.getBoolean("conclave.quick-start");
  }

  /** Returns the {@code JAVA_OPTS} for short-lived members that a script starts on this Java. */
  public static String quickJavaOpts() {
    return (FIRST_COMPILER_ONLY + " " + String.join(" ", lazyCompilation())).strip();
  }

  /**
   * Returns the flags that keep this Java from compiling all methods that the AOT cache lists. That
   * takes more than a second, and a test's member needs few of them.
   */
  private static List<String> lazyCompilation() {
    return Runtime.version().feature() == 25
        ? List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTReplayTraining")
        : List.of();
  }

  /**
   * Returns the class path flags: the member's jar and AOT cache, as in the launchers, if this JVM
   * runs from jars; otherwise this JVM's class path.
   */
  private static List<String> classPath() throws IOException {
    Path jar = projectRoot().resolve("node/target/node.jar");
    if (codeOf(RunningMember.class).endsWith(".jar") && Files.exists(jar)) {
      return List.of(
          "-XX:AOTCache=" + jar.resolveSibling("node.aot"),
          "-Xlog:aot=off",
          "-Xlog:cds=off",
          "-classpath",
          jar.toString());
    }
    String own =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    return List.of("-classpath", own);
  }

  /** Returns the {@code conclavectl} of this build, or the one beside {@code conclave.launcher}. */
  public static Path conclavectl() throws IOException {
    String launcher = System.getProperty("conclave.launcher", "");
    return launcher.isBlank()
        ? projectRoot().resolve("deploy/bin/conclavectl")
        : Path.of(launcher).resolveSibling("conclavectl");
  }

  /** Returns this command prefixed by another one, such as a tracer with its flags. */
  public LaunchCommand under(List<String> runner) {
    List<String> longer = new ArrayList<>(runner);
    longer.addAll(words);
    return new LaunchCommand(longer, scheme);
  }

  List<String> fill(String name, Path data, URI client, URI peer, List<String> arguments) {
    List<String> filled = new ArrayList<>();
    for (String word : words) {
      if (word.equals("{args}")) {
        filled.addAll(arguments);
      } else {
        filled.add(
            word.replace("{name}", name)
                .replace("{data}", data.toString())
                .replace("{client}", client.toString())
                .replace("{peer}", peer.toString()));
      }
    }
    return filled;
  }

  /** Finds the project root above this build's classes, regardless of the working directory. */
  public static Path projectRoot() throws IOException {
    String classes = codeOf(LaunchCommand.class);
    Path directory = Path.of(URI.create(classes));
    while (!Files.exists(directory.resolve("deploy/jvm.options"))) {
      directory = directory.getParent();
      if (directory == null) {
        throw new IOException("no deploy/jvm.options above " + classes);
      }
    }
    return directory;
  }

  /** The URI of the jar or directory that the class is from. */
  private static String codeOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation().toString();
  }
}
