package io.conclave.testkit.siege;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One siege of a member with a small heap. Clients run the kinds of {@link Mischief} in an order
 * drawn from the seed, while a {@link Canary} keeps writing and a {@link CheckingClient} checks
 * reads and events. Once a minute the member is killed and must restart on its data.
 */
final class SiegeRun {
  private static final int BESIEGERS = 6;
  private static final Duration ROUND_MAX = Duration.ofMinutes(1);
  private static final Pattern STACK_TRACE = Pattern.compile("^(.*)\n\tat ", Pattern.MULTILINE);

  private final List<Mischief> kinds;
  private final Duration length;
  private final Random random;
  private final Consumer<String> timeline;
  private final MemberProcess member;
  private final Canary canary;
  private final CheckingClient checker;
  private final long begunNanos = System.nanoTime();

  private final Deque<Mischief> deck = new ArrayDeque<>();
  private final List<Mischief> atWork = new ArrayList<>();
  private final Map<Mischief, Integer> times = new EnumMap<>(Mischief.class);
  private final Map<Mischief, Map<String, Integer>> responses = new EnumMap<>(Mischief.class);
  private final List<String> findings = new ArrayList<>();
  private long residentKilobytes;
  private long longestStartMillis;
  private int starts;

  /**
   * @param heap the options of the JVM that size the member's heap
   * @param waitMax how long a small PUT may take
   * @param timeline receives each finding when it occurs
   * @param route gives the URL at which the checking client reaches the member
   */
  SiegeRun(
      List<Mischief> kinds,
      Duration length,
      long seed,
      List<String> heap,
      Duration waitMax,
      Path home,
      Consumer<String> timeline,
      UnaryOperator<URI> route)
      throws IOException {
    this.kinds = List.copyOf(kinds);
    this.length = length;
    this.random = new Random(seed);
    this.timeline = timeline;
    this.canary = new Canary(waitMax, this::addFinding);
    List<String> flags = new ArrayList<>(heap);
    flags.add("-Xlog:gc:" + home.resolve("gc.log"));
    this.member = MemberProcess.prepare(LaunchCommand.member(flags), "besieged", home);
    this.checker = new CheckingClient(route.apply(member.clientUrl()));
  }

  /**
   * Runs the siege until the time is over or the member has ended.
   *
   * @return the findings in order; empty if the member passed
   */
  List<String> run() throws IOException, InterruptedException {
    try (member;
        checker) {
      start();
      checker.completeRound();
      long endNanos = System.nanoTime() + length.toNanos();
      while (member.isAlive() && System.nanoTime() < endNanos) {
        besiege(Math.min(endNanos, System.nanoTime() + ROUND_MAX.toNanos()));
        if (member.isAlive()) {
          residentKilobytes = Math.max(residentKilobytes, residentKilobytes());
          checker.completeRound();
          member.kill();
          start();
          canary.lost(member).ifPresent(this::addFinding);
          checker.completeRound();
        } else {
          addFinding("the member has ended" + member.logTail());
        }
      }
    } catch (WrongResponse e) {
      addFinding(e.getMessage());
    } catch (TimeoutException | IllegalStateException e) {
      addFinding("the member does not start or serve again: " + e.getMessage());
    }
    member.repairs().forEach(this::addFinding);
    Matcher trace = STACK_TRACE.matcher(member.log());
    if (trace.find()) {
      addFinding("the member has logged an exception: " + trace.group(1));
    }
    return findings();
  }

  /** Returns the report lines: runs and responses per kind, latencies, memory and start times. */
  synchronized List<String> report() {
    List<String> lines = new ArrayList<>();
    times.forEach((kind, count) ->
        lines.add("%-20s %5d  %s".formatted(kind.word(), count, responses.get(kind))));
    lines.add(canary.summary());
    lines.add(checker.summary());
    lines.add("memory of the process: %d MB at most".formatted(residentKilobytes / 1024));
    lines.add("%d starts, the longest took %d ms".formatted(starts, longestStartMillis));
    return lines;
  }

  private void start() throws IOException, TimeoutException, InterruptedException {
    long begun = System.nanoTime();
    member.start(List.of());
    member.awaitReady();
    starts++;
    longestStartMillis = Math.max(longestStartMillis, (System.nanoTime() - begun) / 1_000_000);
  }

  private void besiege(long endNanos) throws InterruptedException {
    Thread.UncaughtExceptionHandler report = (thread, e) -> addFinding("a client failed: " + e);
    Thread.Builder orderly = Thread.ofPlatform().uncaughtExceptionHandler(report);
    Thread canaryThread = orderly.start(() -> canary.run(member));
    var ended = new AtomicBoolean();
    Thread checkerThread = orderly.start(() -> checker.runUntil(ended));
    List<Thread> besiegers = new ArrayList<>();
    for (int i = 0; i < BESIEGERS; i++) {
      besiegers.add(
          Thread.ofVirtual().uncaughtExceptionHandler(report).start(() -> playOn(endNanos)));
    }
    for (Thread besieger : besiegers) {
      besieger.join();
    }
    canaryThread.interrupt();
    canaryThread.join();
    ended.set(true);
    checkerThread.join();
  }

  private void playOn(long endNanos) {
    while (System.nanoTime() < endNanos && member.isAlive()) {
      Mischief kind;
      SiegeClient visit;
      synchronized (this) {
        kind = next();
        visit = new SiegeClient(member, new SplittableRandom(random.nextLong()), endNanos);
        atWork.add(kind);
      }
      try (visit) {
        kind.play(visit);
      } catch (SiegeClient.Misbehaved e) {
        addFinding(e.getMessage());
      } catch (IOException broken) {
        visit.responses().merge("broken off", 1, Integer::sum);
      } catch (InterruptedException e) {
        throw new IllegalStateException("a siege client was interrupted unexpectedly", e);
      }
      synchronized (this) {
        atWork.remove(kind);
        times.merge(kind, 1, Integer::sum);
        Map<String, Integer> sums = responses.computeIfAbsent(kind, none -> new TreeMap<>());
        visit.responses().forEach((response, count) -> sums.merge(response, count, Integer::sum));
      }
    }
  }

  /** Draws the next kind. Each kind is drawn once before any is repeated. */
  private Mischief next() {
    if (deck.isEmpty()) {
      List<Mischief> shuffled = new ArrayList<>(kinds);
      Collections.shuffle(shuffled, random);
      deck.addAll(shuffled);
    }
    return deck.remove();
  }

  private synchronized void addFinding(String what) {
    double seconds = (System.nanoTime() - begunNanos) / 1e9;
    String during = atWork.stream().map(Mischief::word).sorted().distinct().toList().toString();
    findings.add("%.1f s, during %s: %s".formatted(seconds, during, what));
    timeline.accept(findings.getLast());
  }

  private synchronized List<String> findings() {
    return List.copyOf(findings);
  }

  /** Returns the peak resident memory of the member's process. */
  private long residentKilobytes() throws IOException {
    return Files.readAllLines(Path.of("/proc", Long.toString(member.pid()), "status")).stream()
        .filter(line -> line.startsWith("VmHWM:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .findFirst()
        .orElse(0);
  }
}
