package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.process.Console;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.commands.CommandRecording.Outcome;
import io.conclave.testkit.commands.CommandRecording.Step;
import io.conclave.testkit.golden.ExpectedDifferences;
import io.conclave.testkit.golden.ReplayResult;
import io.conclave.testkit.golden.ReplayResult.Mismatch;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.waiting.Deadline;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the commands of a recording with our command line, and compares their output. Commands that
 * wait for signals run as processes, from their launcher; the others run in this JVM, which is
 * quicker.
 */
final class CommandReplay implements AutoCloseable {
  private static final Pattern WATCHERS = Pattern.compile("\"watchers\":(\\d+)");
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int POLL_MILLIS = 20;

  /** Begins the reason of a step that also may come out as recorded. */
  private static final String MAY_DIFFER = "may differ";

  /**
   * Long timeouts, so that a busy machine causes no difference. A step's own options override them.
   */
  private static final List<String> PATIENT =
      List.of("--timeout", "60s", "--total-timeout", "120s");

  private final CommandRecording recording;
  private final Members members;
  private final Path home;
  private final CommandPlaceholders placeholders;
  private final Map<String, Background> background = new HashMap<>();
  private final long startNanos = System.nanoTime();
  private boolean wasLate;

  /** The members that the commands are sent to. */
  interface Members {
    /** Client URLs of all that run, by their numbers from 1 on. */
    List<URI> clientUrls();

    /** Returns the data directory of the first member, if it is a process. */
    default Optional<Path> dataDirectory() {
      return Optional.empty();
    }

    /**
     * @param what {@code TERM}, {@code KILL} or {@code start}, after which it is ready
     */
    void control(int number, String what) throws Exception;
  }

  /** A process that goes on while other commands run. */
  private record Background(Step step, Process process, Path out, Path err, int[] read) {
    /** Returns the output that has not been read yet. */
    String unread() throws IOException {
      String all = Files.readString(out);
      return all.substring(read[0]);
    }
  }

  /**
   * @param home an empty directory for this recording alone
   */
  CommandReplay(
      CommandRecording recording, Members members, Path home, CommandPlaceholders placeholders)
      throws IOException {
    this.recording = recording;
    this.members = members;
    this.home = home;
    this.placeholders = placeholders;
    Files.createDirectory(home.resolve("cwd"));
  }

  ReplayResult replay(ExpectedDifferences expected) throws Exception {
    List<Mismatch> mismatches = new ArrayList<>();
    int matched = 0;
    int listed = 0;
    long written = 0;
    Optional<Deadline> ofPrevious = Optional.empty();
    for (Step step : recording.steps()) {
      if (step.isAboutHealth() && step.expects(0)) {
        Deadline.after(PATIENCE).await("a leader", this::allThatRunAreHealthy);
      }
      // A step that fails as recorded may be meant to reach its timeout.
      Optional<Deadline> own =
          step.timeLimit()
              .filter(limit -> step.has("expect") && step.expects(0))
              .map(Deadline::after);
      Outcome got = play(step);
      if (mismatches.isEmpty()) {
        wasLate = Stream.concat(own.stream(), ofPrevious.stream()).anyMatch(Deadline::hasPassed);
      }
      // The next step may read a key whose TTL this one has set.
      ofPrevious = own.filter(limit -> step.describe().contains("-ttl"));
      if (step.has("expect")) {
        long lagSeconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        List<String> differences = CommandRecording.differences(step, got, lagSeconds);
        Optional<String> reason = expected.reason(recording.scenario(), step.number());
        boolean same = differences.isEmpty();
        if (reason.isPresent() && !same) {
          listed++;
          if (got.status().orElse(0) != 0 && step.expects(0)) {
            placeholders.skip(written + 1, step.index().orElse(0));
          }
        } else if (same && reason.filter(why -> !why.startsWith(MAY_DIFFER)).isEmpty()) {
          matched++;
        } else {
          reason.ifPresent(why -> differences.add("matches, but is listed as different: " + why));
          mismatches.add(new Mismatch(step.number(), step.describe(), differences));
        }
      }
      written = step.index().orElse(written);
    }
    return new ReplayResult(recording.scenario(), matched, listed, mismatches);
  }

  /**
   * Returns whether the first step that differed has outlasted a TTL or timeout of the recording.
   * The machine may then be the cause.
   */
  boolean wasLate() {
    return wasLate;
  }

  private boolean allThatRunAreHealthy() {
    return members.clientUrls().stream().noneMatch(url -> ask(url, "/health").contains("false"));
  }

  private Outcome play(Step step) throws Exception {
    if (step.has("program")) {
      return program(step);
    }
    if (step.has("read")) {
      Background from = background.get(step.text("read"));
      return Outcome.printed(placeholders.hide(lines(from, step), from.step()));
    }
    if (step.has("stop")) {
      Background one = background.remove(step.text("stop"));
      signal(one.process(), step.text("signal"));
      return end(one, step);
    }
    if (step.has("wait")) {
      return end(background.remove(step.text("wait")), step);
    }
    if (step.has("path")) {
      Path path = Path.of(placeholders.fill(step.text("path")));
      int mode = Files.exists(path) ? (int) Files.getAttribute(path, "unix:mode") & 0777 : 0;
      return Outcome.printed("%04o".formatted(mode));
    }
    if (step.has("control")) {
      members.control((int) step.number("server", 1), step.text("control"));
    } else if (step.has("put")) {
      for (long i = 0; i < step.number("times", 1); i++) {
        put(step.text("put"), step.text("form"));
      }
    } else if (step.has("file")) {
      Files.writeString(Path.of(placeholders.fill(step.text("file"))), step.text("text"));
    } else if (step.has("sleepMs")) {
      // As recorded: until a TTL has passed, or members have noticed that one is gone.
      Thread.sleep(step.number("sleepMs", 0));
    } else {
      throw new IllegalArgumentException("not understood: " + step.line().text());
    }
    return Outcome.NOTHING;
  }

  private Outcome program(Step step) throws Exception {
    List<String> arguments = step.arguments().stream().map(placeholders::fill).toList();
    Map<String, String> variables = new HashMap<>();
    recording.variables().forEach((name, value) -> variables.put(name, placeholders.fill(value)));
    step.variables().forEach((name, value) -> variables.put(name, placeholders.fill(value)));
    boolean signals = arguments.stream().anyMatch(word -> word.matches("(exec-)?watch|--forever"));
    if (step.text("program").equals("etcdctl") && !signals) {
      return inThisJvm(step, arguments, variables);
    }
    // A member may still count the watch of a command that was just ended.
    long running = background.values().stream().filter(one -> one.process().isAlive()).count();
    Deadline.after(PATIENCE).await("watches of ended commands to go", () -> watchers() <= running);
    int before = watchers();
    Background started = start(step, arguments, variables);
    if (!step.has("background")) {
      return end(started, step);
    }
    background.put(step.text("background"), started);
    if (step.has("waitFor") && step.text("waitFor").equals("watcher")) {
      Deadline.after(PATIENCE)
          .await("another watcher", () -> watchers() > before || !started.process().isAlive());
    } else if (step.has("waitFor")) {
      URI url = URI.create(placeholders.fill(step.text("waitFor")));
      Deadline.after(PATIENCE)
          .await(url + " to be ready", () -> ask(url, "/health").contains("true"));
    }
    return Outcome.NOTHING;
  }

  private Outcome inThisJvm(Step step, List<String> arguments, Map<String, String> variables)
      throws InterruptedException, ExecutionException {
    var in =
        new ByteArrayInputStream((step.has("stdin") ? step.text("stdin") : "").getBytes(UTF_8));
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    List<String> words = new ArrayList<>(PATIENT);
    words.addAll(arguments);
    var console =
        new Console(
                in,
                new PrintStream(out, false, UTF_8),
                new PrintStream(err, true, UTF_8),
                variables)
            .named(Console.Name.ETCDCTL);
    var status = new CompletableFuture<Integer>();
    Thread thread =
        Thread.ofPlatform().daemon().start(() -> status.complete(Conclavectl.run(words, console)));
    Optional<Integer> ended = Optional.empty();
    try {
      ended = Optional.of(status.get(step.patience().toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException late) {
      thread.interrupt();
    }
    return outcome(step, ended, out.toString(UTF_8), err.toString(UTF_8));
  }

  private Outcome outcome(Step step, Optional<Integer> status, String out, String err) {
    return new Outcome(
        status,
        Optional.of(placeholders.hide(out, step)),
        Optional.of(placeholders.hide(err, step)));
  }

  private Background start(Step step, List<String> arguments, Map<String, String> variables)
      throws IOException {
    Path out = home.resolve(step.number() + ".out");
    Path err = home.resolve(step.number() + ".err");
    // A shell's background process would otherwise ignore SIGINT.
    List<String> words = new ArrayList<>(List.of("env", "--default-signal=INT"));
    words.add(Path.of("../deploy/bin").toRealPath().resolve(step.text("program")).toString());
    if (step.text("program").equals("etcdctl")) {
      words.addAll(PATIENT);
    }
    words.addAll(arguments);
    var builder = TestProcess.builder(words).directory(home.resolve("cwd").toFile());
    builder.environment().putAll(variables);
    builder.redirectInput(Redirect.from(Path.of("/dev/null").toFile()));
    builder.redirectOutput(out.toFile()).redirectError(err.toFile());
    return new Background(step, builder.start(), out, err, new int[1]);
  }

  private Outcome end(Background one, Step step) throws IOException, InterruptedException {
    boolean ended = one.process().waitFor(step.patience().toMillis(), TimeUnit.MILLISECONDS);
    if (!ended) {
      one.process().destroyForcibly().waitFor();
    }
    Optional<Integer> status = ended ? Optional.of(one.process().exitValue()) : Optional.empty();
    return outcome(one.step(), status, one.unread(), Files.readString(one.err()));
  }

  private static void signal(Process process, String signal)
      throws IOException, InterruptedException {
    if (process.isAlive()) {
      new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid()).start().waitFor();
    }
  }

  /** The next lines that it prints; fewer if it ends before. */
  private static String lines(Background from, Step step) throws Exception {
    int count = (int) step.number("lines", 1);
    var deadline = Deadline.after(PATIENCE);
    while (true) {
      boolean last = !from.process().isAlive() || deadline.hasPassed();
      String unread = from.unread();
      int end = 0;
      for (int i = 0; i < count && unread.indexOf('\n', end) >= 0; i++) {
        end = unread.indexOf('\n', end) + 1;
      }
      if (last || unread.substring(0, end).lines().count() == count) {
        from.read()[0] += end;
        return unread.substring(0, end);
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** How many watches all members together know of. */
  private int watchers() {
    int count = 0;
    for (URI url : members.clientUrls()) {
      Matcher watchers = WATCHERS.matcher(ask(url, "/v2/stats/store"));
      count += watchers.find() ? Integer.parseInt(watchers.group(1)) : 0;
    }
    return count;
  }

  private void put(String target, String form) throws IOException {
    WireConnection.exchange(
        members.clientUrls().getFirst(), WireRequest.form("PUT", target, form), PATIENCE);
  }

  private static String ask(URI url, String target) {
    try {
      return WireConnection.exchange(url, WireRequest.get(target), PATIENCE).body().utf8();
    } catch (IOException unreachable) {
      return "";
    }
  }

  @Override
  public void close() {
    background.values().forEach(one -> one.process().destroyForcibly());
  }
}
