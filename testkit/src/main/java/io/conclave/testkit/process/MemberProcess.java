package io.conclave.testkit.process;

import io.conclave.testkit.wire.Readiness;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Runs a member as a child process, with free ports and a directory for its data and its log. The
 * process can be terminated, killed or paused, and restarted on the same data. Not thread-safe.
 */
public final class MemberProcess implements AutoCloseable {
  /** Generous enough for any successful start, even on a busy machine. */
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);

  private static final Duration END_TIMEOUT = Duration.ofMinutes(1);
  private static final int LOG_TAIL_CHARS = 4000;

  private final LaunchCommand command;
  private final Map<String, String> environment;
  private final String name;
  private final Path home;
  private final FreePorts ports;
  private final TracedRepairs repairs;
  private volatile Process process;

  private MemberProcess(
      LaunchCommand command,
      Map<String, String> environment,
      String name,
      Path home,
      FreePorts ports) {
    this.ports = ports;
    this.command = command;
    this.environment = Map.copyOf(environment);
    this.name = name;
    this.home = home;
    this.repairs = new TracedRepairs(home.resolve("repairs.log"));
  }

  /** Creates a member without starting it. All its files will be below {@code home}. */
  public static MemberProcess prepare(LaunchCommand command, String name, Path home)
      throws IOException {
    return prepare(command, Map.of(), name, home);
  }

  /**
   * Creates a member with environment variables in addition to those of this process. A shutdown
   * hook kills the member, so it outlives this JVM only if the JVM is killed.
   */
  public static MemberProcess prepare(
      LaunchCommand command, Map<String, String> environment, String name, Path home)
      throws IOException {
    return prepare(command, environment, name, home, FreePorts.take());
  }

  /** Creates a member on the given ports. */
  public static MemberProcess prepare(
      LaunchCommand command,
      Map<String, String> environment,
      String name,
      Path home,
      FreePorts ports) {
    MemberProcess member = new MemberProcess(command, environment, name, home, ports);
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(member::close));
    return member;
  }

  /**
   * Starts the process on its existing data, without waiting until it is ready.
   *
   * @param arguments flags besides its name, URLs and data directory
   */
  public void start(List<String> arguments) throws IOException {
    if (isAlive()) {
      throw new IllegalStateException(name + " runs already");
    }
    ProcessBuilder builder =
        new ProcessBuilder(command.fill(name, dataDirectory(), clientUrl(), peerUrl(), arguments));
    // The build sets this for tests. The tools in deploy/bin pass the user's variables on.
    if (Boolean.getBoolean("conclave.ignore-etcd-variables")) {
      builder.environment().keySet().removeIf(variable -> variable.startsWith("ETCD_"));
    }
    builder.environment().putAll(environment);
    repairs.attachTo(builder);
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()));
    process = builder.start();
  }

  /**
   * Waits up to some minutes until the member serves clients.
   *
   * @return its X-Etcd-Index
   */
  public long awaitReady() throws TimeoutException, InterruptedException {
    return awaitReady(Duration.ZERO, READY_TIMEOUT);
  }

  /**
   * Waits until the member serves clients.
   *
   * @param settle how long its index must stay unchanged
   * @return its X-Etcd-Index
   * @throws TimeoutException if it is not ready in time; the message includes the end of its log
   */
  public long awaitReady(Duration settle, Duration timeout)
      throws TimeoutException, InterruptedException {
    try {
      return Readiness.await(clientUrl(), settle, timeout, this::requireAlive);
    } catch (TimeoutException e) {
      TimeoutException withLog = new TimeoutException(e.getMessage() + logTail());
      withLog.initCause(e);
      throw withLog;
    }
  }

  /** Returns the value of the member's {@code --name} flag. */
  public String name() {
    return name;
  }

  /** Whether the process was started and has not ended. */
  public boolean isAlive() {
    return process != null && process.isAlive();
  }

  public URI clientUrl() {
    return secured(ports.clientUrl());
  }

  public URI peerUrl() {
    return secured(ports.peerUrl());
  }

  private URI secured(URI plain) {
    return URI.create(plain.toString().replaceFirst("http", command.scheme()));
  }

  /** Returns the data directory, which the member creates itself. */
  public Path dataDirectory() {
    return home.resolve("data");
  }

  /** Returns the process id, which is valid only while the process runs. */
  public long pid() {
    return process.pid();
  }

  /**
   * Checks that the process is running.
   *
   * @throws IllegalStateException if it is not; the message includes the end of its log
   */
  public void requireAlive() {
    if (!isAlive()) {
      String end = process == null ? "was not started" : "ended with " + process.exitValue();
      throw new IllegalStateException(name + " " + end + logTail());
    }
  }

  /** Kills the process without cleanup or flush (SIGKILL), and waits for its end. */
  public void kill() throws InterruptedException {
    process.destroyForcibly();
    awaitEnd();
  }

  /**
   * Requests a graceful stop (SIGTERM) and waits for it.
   *
   * @return the exit code
   * @throws IllegalStateException if the process does not end within a minute; it is then killed
   */
  public int terminate() throws InterruptedException {
    process.destroy();
    awaitEnd();
    return process.exitValue();
  }

  /**
   * Waits until the process exits by itself.
   *
   * @return the exit code; empty if it still runs after {@code timeout}
   */
  public OptionalInt awaitExit(Duration timeout) throws InterruptedException {
    boolean hasEnded = process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    repairs.relay();
    return hasEnded ? OptionalInt.of(process.exitValue()) : OptionalInt.empty();
  }

  /**
   * Suspends the process (SIGSTOP), like a stalled machine, and waits until all its threads have
   * stopped. The wait is needed because only one thread handles the signal, once it is scheduled.
   */
  public void pause() throws IOException, InterruptedException {
    signal("STOP");
    while (isRunning()) {
      requireAlive();
      Thread.sleep(1);
    }
  }

  /** Whether any thread of the process is not stopped; false on systems without {@code /proc}. */
  private boolean isRunning() throws IOException {
    Path threads = Path.of("/proc", Long.toString(pid()), "task");
    if (!Files.exists(threads)) {
      return false;
    }
    try (Stream<Path> all = Files.list(threads)) {
      return all.anyMatch(thread -> !isStopped(thread.resolve("stat")));
    }
  }

  /**
   * Reads a thread's state. It follows the name, which is in parentheses and may contain anything.
   */
  private static boolean isStopped(Path stat) {
    try {
      String text = Files.readString(stat, StandardCharsets.ISO_8859_1);
      return text.startsWith(" T", text.lastIndexOf(')') + 1);
    } catch (IOException ended) {
      return true;
    }
  }

  /** Resumes the process after {@link #pause} (SIGCONT). */
  public void resume() throws IOException, InterruptedException {
    signal("CONT");
  }

  /** Returns the member's standard output and error, over all starts. */
  public String log() {
    try {
      // A kill can cut a character, for which Files.readString would refuse the whole log.
      return Files.exists(logFile())
          ? new String(Files.readAllBytes(logFile()), StandardCharsets.UTF_8)
          : "";
    } catch (IOException e) {
      return "its log cannot be read: " + e;
    }
  }

  /** Describes the member's distinct repairs over all starts, and any damage that needs one. */
  public List<String> repairs() {
    return repairs.all().stream()
        .distinct()
        .map(line -> name + " needed a repair: " + line)
        .toList();
  }

  /** The end of the log, for messages about failures. */
  public String logTail() {
    String log = log();
    String end = log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
    return "\nEnd of the log of " + name + ":\n" + end;
  }

  /** Kills the process if it runs, and keeps its files. */
  @Override
  public void close() {
    if (process != null) {
      // onExit waits for the pid, which another process may have got since this one ended.
      if (process.isAlive()) {
        process.destroyForcibly().onExit().join();
      }
      repairs.relay();
    }
  }

  private void awaitEnd() throws InterruptedException {
    if (!process.waitFor(END_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      process.destroyForcibly().waitFor();
      throw new IllegalStateException(name + " did not end in " + END_TIMEOUT + logTail());
    }
    repairs.relay();
  }

  private void signal(String signal) throws IOException, InterruptedException {
    requireAlive();
    Process kill = new ProcessBuilder("sh", "-c", "kill -" + signal + " " + pid()).start();
    if (kill.waitFor() != 0) {
      throw new IOException("cannot send SIG" + signal + " to " + name);
    }
  }

  private Path logFile() {
    return home.resolve("member.log");
  }
}
