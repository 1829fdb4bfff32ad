package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.bench.page.Comparison;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Restarts each member of a cluster, beside calls at a fixed rate, a watch and a lease. */
final class RollingRestart {
  private static final int CALLS_PER_SECOND = 300;
  private static final int WARM_UP_MILLIS = 40_000;
  private static final int RESTART_INTERVAL_MILLIS = 30_000;
  private static final int KEYS = 1000;
  private static final int LEASE_SECONDS = 15;
  private static final String DIRECTORY = "/conclave-bench-v3/rolling";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SLOW = Duration.ofMillis(100);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /** Each probe costs the starting member a TLS handshake. */
  private static final Duration HEALTH_POLL = Duration.ofMillis(250);

  private final BalancingClient client;
  private final int perSecond;
  private final Pace pace;
  private final long lease;
  private final WatchedPuts puts;
  private final List<Double> secondsUntilHealthy = new ArrayList<>();
  private final Map<String, Integer> failures = new TreeMap<>();
  private int calls;
  private int slowCalls;
  private volatile boolean watching = true;

  // The calls that are due between these times of the pace are counted, however late they are sent.
  private volatile long firstStop = Long.MAX_VALUE;
  private volatile long loadEnd = Long.MAX_VALUE;

  /**
   * The calls that were due from the first stop on.
   *
   * @param slowCalls those that took over 100 ms, whether or not they failed
   * @param failures the number of failed calls for each error
   */
  record Result(
      int calls, int slowCalls, Map<String, Integer> failures, List<Double> secondsUntilHealthy) {
    int failedCalls() {
      return failures.values().stream().mapToInt(Integer::intValue).sum();
    }
  }

  private RollingRestart(BalancingClient client, int perSecond)
      throws IOException, InterruptedException {
    this.client = client;
    this.perSecond = perSecond;
    var granted =
        insist(client, LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(LEASE_SECONDS));
    lease = granted.id();
    puts = new WatchedPuts(granted.headerOrEmpty().revision());
    pace = new Pace(perSecond, 1);
  }

  /** Measures the section of the performance page. */
  static Table section(Servers servers, Scale scale, Origin origin)
      throws IOException, InterruptedException {
    servers.useTls();
    int perSecond = scale.count(CALLS_PER_SECOND);
    // Otherwise this JVM would compile its client during the first server's turn only.
    List<MemberProcess> practice = servers.prepare(Side.ETCD, 1);
    Servers.start(practice);
    run(practice, List.of(), perSecond, scale);
    Servers.discard(practice);
    var samples = new Samples(servers.sides(), scale);
    samples.inRounds(
        Comparison.ROUNDS_MIN,
        turn -> {
          List<MemberProcess> cluster = servers.prepare(turn.side, 3);
          Servers.start(cluster);
          Result result = run(cluster, cluster, perSecond, scale);
          Servers.discard(cluster);
          System.err.println(turn.side.label + ": " + result);
          turn.cost("failed calls", result.failedCalls());
          turn.cost("calls over 100 ms, %", 100.0 * result.slowCalls() / result.calls());
          turn.cost(
              "until a restarted member is healthy, s",
              Comparison.median(result.secondsUntilHealthy()));
        });
    return new Table(
        origin,
        "Three members get %d calls a second, and restart in turn.".formatted(perSecond),
        samples.rows());
  }

  /**
   * Puts a healthy cluster under load, and restarts these members after a warm-up.
   *
   * @throws IOException if the watch or the lease did not survive, or a member did not return
   */
  static Result run(
      List<MemberProcess> cluster, List<MemberProcess> restarted, int callsPerSecond, Scale scale)
      throws IOException, InterruptedException {
    try (var client =
        new BalancingClient(cluster.stream().map(MemberProcess::clientUrl).toList())) {
      var run = new RollingRestart(client, callsPerSecond);
      Tasks.runAll(List.of(() -> run.restart(cluster, restarted, scale), run::load, run::watch));
      run.puts.check();
      return new Result(run.calls, run.slowCalls, run.failures, run.secondsUntilHealthy);
    }
  }

  private void restart(List<MemberProcess> cluster, List<MemberProcess> restarted, Scale scale)
      throws IOException, InterruptedException {
    Thread.sleep(scale.millis(WARM_UP_MILLIS));
    firstStop = pace.nanos();
    for (MemberProcess member : restarted) {
      long next = after(scale.millis(RESTART_INTERVAL_MILLIS));
      member.terminate();
      long begun = System.nanoTime();
      member.start(List.of("--initial-cluster", ProcessCluster.initialCluster(cluster)));
      Servers.awaitHealth(member, HEALTH_POLL);
      secondsUntilHealthy.add((System.nanoTime() - begun) / 1e9);
      TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
    }
    loadEnd = pace.nanos();
  }

  private void load() throws IOException, InterruptedException {
    var renewal = new LeaseKeepAliveRequest().id(lease);
    // Each call has a thread, so that a slow member does not delay the calls of the others.
    // Starting platform threads would be too slow for the rate once the cores are busy.
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      pace.send(
          0,
          number -> pace.due(number) < loadEnd,
          number -> {
            long due = System.nanoTime() - pace.nanos() + pace.due(number);
            threads.execute(() -> {
              String error = errorOf(() -> call(number, due + TIMEOUT.toNanos()));
              if (pace.due(number) >= firstStop) {
                count(System.nanoTime() - due, error);
              }
            });
            if (number % perSecond == 0) {
              // A renewal may fail, as long as the lease is alive at the end.
              threads.execute(() ->
                  errorOf(
                      () -> client.call(LeaseService.LEASE_KEEP_ALIVE, renewal, after(TIMEOUT))));
            }
          });
    }
    if (insist(client, LeaseService.LEASE_KEEP_ALIVE, renewal).ttl() <= 0) {
      throw new IOException("the lease expired, although it was renewed every second");
    }
    long end = after(ProcessCluster.PATIENCE);
    while (puts.isBehind() && end - System.nanoTime() > 0) {
      Thread.sleep(RETRY_PAUSE);
    }
    watching = false;
    // This event wakes the watcher.
    insist(client, KvService.PUT, new PutRequest().key(DIRECTORY + "/end"));
  }

  private void call(long number, long end) throws IOException, InterruptedException {
    String key = DIRECTORY + "/" + number / 2 % KEYS;
    // With a strict alternation, one of two members would get all puts.
    if (ThreadLocalRandom.current().nextBoolean()) {
      client.call(KvService.RANGE, new RangeRequest().key(key), end);
    } else {
      byte[] value = new byte[TransactionLoad.VALUE_BYTES];
      ThreadLocalRandom.current().nextBytes(value);
      ByteBuffer.wrap(value).putLong(number);
      var put = new PutRequest().key(key).value(Bytes.adopt(value));
      puts.acknowledge(number, client.call(KvService.PUT, put, end).headerOrEmpty().revision());
    }
  }

  private synchronized void count(long nanos, String error) {
    calls++;
    if (nanos > SLOW.toNanos()) {
      slowCalls++;
    }
    if (!error.isEmpty()) {
      failures.merge(error, 1, Integer::sum);
    }
  }

  /** Resumes the watch after its last event whenever its stream breaks, as etcd's client does. */
  private void watch() throws IOException, InterruptedException {
    while (watching) {
      var create =
          new WatchCreateRequest()
              .key(DIRECTORY + "/")
              .rangeEnd(DIRECTORY + "0")
              .startRevision(puts.watchedRevision() + 1);
      var request = new WatchRequest().createRequest(create);
      WatchResponse last;
      try {
        last = client.send(WatchService.WATCH, request, false, after(TIMEOUT), this::readEvents);
      } catch (IOException broken) {
        Thread.sleep(RETRY_PAUSE);
        continue;
      }
      if (last.canceled()) {
        throw new IOException("the watch was canceled: " + last.cancelReason());
      }
    }
  }

  /** Reads events until the watch is canceled or no longer needed. Returns the last response. */
  private WatchResponse readEvents(GrpcStream<WatchResponse> stream) throws IOException {
    WatchResponse response = stream.next();
    while (watching && !response.canceled()) {
      for (var event : response.events()) {
        puts.see(event.kvOrEmpty().value().asBuffer().getLong(), event.kvOrEmpty().modRevision());
      }
      response = stream.next();
    }
    return response;
  }

  /** Repeats a call that is not measured until it succeeds. */
  private static <Q extends Message, R extends Message> R insist(
      BalancingClient client, Rpc<Q, R> method, Q request)
      throws IOException, InterruptedException {
    long end = after(ProcessCluster.PATIENCE);
    while (true) {
      try {
        return client.call(method, request, after(TIMEOUT));
      } catch (IOException e) {
        if (System.nanoTime() - end > 0) {
          throw e;
        }
        Thread.sleep(RETRY_PAUSE);
      }
    }
  }

  /** Runs a call, and returns its error, which is empty if it succeeded. */
  private static String errorOf(Tasks.Task call) {
    try {
      call.run();
      return "";
    } catch (IOException e) {
      return e.getClass().getSimpleName() + ": " + e.getMessage();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "interrupted";
    }
  }

  private static long after(Duration duration) {
    return System.nanoTime() + duration.toNanos();
  }
}
