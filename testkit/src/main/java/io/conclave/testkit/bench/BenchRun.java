package io.conclave.testkit.bench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Executes a {@link BenchPlan}: creates the keys, warms up, measures the targets alternately, and
 * removes the keys.
 */
final class BenchRun {
  private static final Duration FILL_MAX = Duration.ofMinutes(10);
  private static final Duration REMOVE_TIMEOUT = Duration.ofSeconds(60);
  private static final int FILL_CONNECTIONS = 64;
  private static final int GUESS_CONNECTIONS = 16;
  private static final int GUESSES = 10_000;
  private static final int GUESSES_PER_SECOND = 1_000;

  private final BenchPlan plan;
  private final Consumer<String> progress;
  private final V3Messages calls;

  /**
   * Prepares a run.
   *
   * @param progress receives human-readable progress lines
   */
  BenchRun(BenchPlan plan, Consumer<String> progress) {
    this.plan = plan;
    this.progress = progress;
    this.calls = new V3Messages(plan.keys(), plan.valueBytes());
  }

  /**
   * Runs the whole plan, which takes some seconds more than {@link BenchPlan#expected()}.
   *
   * @throws IOException when a target cannot be reached or refuses the keys
   */
  List<Report.Line> measure() throws IOException, InterruptedException {
    createKeys();
    try {
      List<Report.Line> lines = new ArrayList<>();
      for (Row row : plan.rows()) {
        lines.add(measure(row));
      }
      return lines;
    } finally {
      for (Target target : plan.targets()) {
        if (plan.usesV2()) {
          remove(target, V2Requests.removal(target));
        }
        if (plan.usesV3()) {
          int written = // watch workloads write a key per connection
              plan.rows().stream().mapToInt(Row::connections).reduce(plan.keys(), Math::max);
          var removal = new V3Messages(written, plan.valueBytes()).removal();
          remove(target.calling(V3Messages.DELETE), removal);
        }
        if (plan.renewsLeases()) {
          remove(target.calling(V3Messages.REVOKE), calls.revocations());
        }
      }
    }
  }

  /** Creates the keys and leases that the rows need. */
  void createKeys() throws IOException, InterruptedException {
    for (Target target : plan.targets()) {
      if (plan.usesV2()) {
        fill(target);
      }
      if (plan.usesV3()) {
        fill(target.calling(V3Messages.PUT), calls.fill());
      }
      if (plan.renewsLeases()) {
        fill(target.calling(V3Messages.GRANT), calls.grants());
      }
    }
  }

  private Report.Line measure(Row row) throws IOException, InterruptedException {
    progress.accept(row.workload().label() + ", " + row.connectionsLabel());
    for (Target target : plan.targets()) {
      if (!plan.warmUp().isZero()) {
        load(row, target, plan.warmUp(), plan.seed());
      }
    }
    List<List<LoadResult>> results = new ArrayList<>();
    List<List<Double>> processorMicros = new ArrayList<>();
    for (Target target : plan.targets()) {
      results.add(new ArrayList<>());
      processorMicros.add(new ArrayList<>());
    }
    for (int round = 0; round < plan.rounds(); round++) {
      for (int turn = 0; turn < plan.targets().size(); turn++) {
        // A server's background work reaches into the next turn, so the order alternates.
        int i = round % 2 == 0 ? turn : plan.targets().size() - 1 - turn;
        Target target = plan.targets().get(i);
        double before = target.processorSeconds();
        LoadResult result = load(row, target, plan.round(), plan.seed() + 1 + round);
        results.get(i).add(result);
        processorMicros
            .get(i)
            .add((target.processorSeconds() - before) * 1e6 / Math.max(1, result.responses()));
      }
    }
    List<Summary> summaries = new ArrayList<>();
    for (int i = 0; i < results.size(); i++) {
      Target target = plan.targets().get(i);
      summaries.add(
          Summary.of(row, target, results.get(i), processorMicros.get(i), target.residentBytes()));
    }
    return new Report.Line(summaries);
  }

  LoadResult load(Row row, Target target, Duration length, long seed)
      throws IOException, InterruptedException {
    if (row.workload().isWatch()) {
      LoadShape shape = new LoadShape(row.connections(), true, length, plan.timeout());
      return together(List.of(new WatchLoop(target, row.workload(), plan.valueBytes(), shape)));
    }
    LongFunction<RequestSource> requests = requests(row, target);
    int threads = Math.min(plan.threads(), row.connections());
    List<Callable<LoadResult>> loops = new ArrayList<>();
    for (int thread = 0; thread < threads; thread++) {
      int connections =
          row.connections() / threads + (thread < row.connections() % threads ? 1 : 0);
      loops.add(
          new LoadLoop(
              target.calling(row.workload().grpcPath()),
              requests.apply(seed * 31 + thread),
              new LoadShape(connections, row.keepAlive(), length, plan.timeout())));
    }
    if (row.workload() == Workload.PUT_BESIDE_DELETE) {
      fill(target);
      loops.add(() -> deleteAfter(length.dividedBy(2), target));
    }
    if (row.workload() == Workload.GET_BESIDE_GUESSING) {
      loops.add(() -> guess(length, target));
    }
    return together(loops);
  }

  /** Returns a factory that creates an endless request source from a seed. */
  private LongFunction<RequestSource> requests(Row row, Target target) {
    if (row.workload().isV3()) {
      List<ByteBuffer> messages = calls.all(row.workload());
      return seed ->
          new RequestSource.Mix(
              V2Requests.copies(messages), List.of(), 0, new SplittableRandom(seed));
    }
    V2Requests book = V2Requests.of(target, plan.keys(), plan.valueBytes(), row.keepAlive());
    return seed -> book.endless(row.workload(), plan.writePercent(), seed);
  }

  /**
   * Sends wrong passwords from one address and times a first login from another. Neither counts as
   * a request of the round.
   */
  private LoadResult guess(Duration length, Target target)
      throws IOException, InterruptedException {
    InetSocketAddress guesser = new InetSocketAddress("127.0.0.2", 0);
    InetSocketAddress newcomer = new InetSocketAddress("127.0.0.3", 0);
    List<ByteBuffer> guesses = V2Requests.guesses(target, guesser, GUESSES);
    RequestSource passwords =
        new RequestSource.Paced(
            new RequestSource.Mix(guesses, List.of(), 0, new SplittableRandom()),
            GUESSES_PER_SECOND);
    LoadShape many = new LoadShape(GUESS_CONNECTIONS, true, length, plan.timeout());
    Target elsewhere = target.as("", guesser);
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<LoadResult> refusals = thread.submit(new LoadLoop(elsewhere, passwords, many));
      Thread.sleep(length.dividedBy(2));
      // A wrong password takes the same code path as a right one that is new to the server.
      RequestSource login = new RequestSource.Once(V2Requests.guesses(target, newcomer, 1));
      LoadShape once = new LoadShape(1, true, length, plan.timeout());
      long begun = System.nanoTime();
      new LoadLoop(target.as("", newcomer), login, once).call();
      double loginMillis = (System.nanoTime() - begun) / 1e6;
      long tried = refusals.get().failures().values().stream().mapToLong(count -> count).sum();
      progress.accept(
          "%s: %,.0f wrong passwords a second from one address, a first login from another in %.1f ms"
              .formatted(target.label(), tried * 1e3 / length.toMillis(), loginMillis));
    } catch (ExecutionException e) {
      throw new IOException("the clients that send wrong passwords failed", e);
    }
    return new LoadResult(0, new LatencyRecorder(), new LatencyRecorder(), Map.of());
  }

  /** Deletes all keys after a delay. Only a failure of that request counts in the round. */
  private LoadResult deleteAfter(Duration wait, Target target)
      throws IOException, InterruptedException {
    Thread.sleep(wait);
    LoadShape shape = new LoadShape(1, true, REMOVE_TIMEOUT, REMOVE_TIMEOUT);
    LoadResult delete = new LoadLoop(target, V2Requests.removal(target), shape).call();
    progress.accept(
        "deleted all keys of %s in %.1f ms"
            .formatted(target.label(), delete.first().maxNanos() / 1e6));
    return new LoadResult(0, new LatencyRecorder(), new LatencyRecorder(), delete.failures());
  }

  private void fill(Target target) throws IOException, InterruptedException {
    fill(target, V2Requests.of(target, plan.keys(), plan.valueBytes(), true).fill());
  }

  private void fill(Target target, RequestSource keys) throws IOException, InterruptedException {
    progress.accept("writing " + plan.keys() + " keys to " + target.label());
    write(target, keys, plan.timeout());
  }

  /** Sends all requests of a finite source, and fails unless all succeed. */
  static void write(Target target, RequestSource keys, Duration timeout)
      throws IOException, InterruptedException {
    LoadShape shape = new LoadShape(FILL_CONNECTIONS, true, FILL_MAX, timeout);
    LoadResult result = together(List.of(new LoadLoop(target, keys, shape)));
    if (!result.failures().isEmpty()) {
      throw new IOException(
          "could not write the keys to %s: %s"
              .formatted(target.label(), Failure.describe(result.failures())));
    }
  }

  private void remove(Target target, RequestSource once) throws IOException, InterruptedException {
    LoadShape shape = new LoadShape(1, true, REMOVE_TIMEOUT, REMOVE_TIMEOUT);
    LoadResult result = together(List.of(new LoadLoop(target, once, shape)));
    if (!result.failures().isEmpty()) {
      progress.accept("could not remove the keys from " + target.label());
    }
  }

  private static LoadResult together(List<? extends Callable<LoadResult>> loops)
      throws IOException, InterruptedException {
    try (ExecutorService threads = Executors.newFixedThreadPool(loops.size())) {
      List<Future<LoadResult>> futures = new ArrayList<>();
      loops.forEach(loop -> futures.add(threads.submit(loop)));
      LoadResult sum = futures.getFirst().get();
      for (Future<LoadResult> future : futures.subList(1, futures.size())) {
        sum = sum.plus(future.get());
      }
      return sum;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw new IllegalStateException("a client thread failed", e.getCause());
    }
  }
}
