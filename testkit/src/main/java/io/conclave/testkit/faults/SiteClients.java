package io.conclave.testkit.faults;

import io.conclave.testkit.process.Polling;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/** The clients of a {@link SiteRun}: a writer of new keys that holds a lease, and two mirrors. */
final class SiteClients implements AutoCloseable {
  static final String DIRECTORY = "/sites";

  private static final Duration WRITE_PAUSE = Duration.ofMillis(20);
  private static final Duration RENEWAL_PAUSE = Duration.ofMillis(100);

  private final List<Mirror> mirrors;
  private final Thread writer;

  /** Held during each write, and guards the fields below. */
  private final ReentrantLock turn = new ReentrantLock(true);

  /** The acknowledged writes that the cluster must still have. */
  private final Map<String, Write> written = new HashMap<>();

  private final AtomicInteger failures = new AtomicInteger();
  private volatile List<Host> usable;
  private volatile long longestPauseNanos;
  private volatile boolean isClosed;
  private long newestRevision;
  private int sent;
  private int acknowledged;
  private int listsBefore;
  private String lease = "";
  private String violation = "";

  private record Write(long revision, long nanos) {}

  SiteClients(List<Host> hosts) {
    usable = hosts;
    mirrors = List.of(new Mirror(true, this::anyHost), new Mirror(false, this::anyHost));
    writer = Thread.ofPlatform().daemon().start(this::write);
  }

  static void check(boolean holds, String violation) {
    if (!holds) {
      throw new IllegalStateException("violation: " + violation);
    }
  }

  void use(List<Host> hosts) {
    usable = hosts;
  }

  private Host anyHost() {
    List<Host> hosts = usable;
    return hosts.get(ThreadLocalRandom.current().nextInt(hosts.size()));
  }

  private Optional<JsonResponse> call(WireRequest request) {
    Optional<JsonResponse> response =
        HostedCluster.send(anyHost().url(Host.CLIENT_PORT), request)
            .map(JsonResponse::of)
            .filter(JsonResponse::isDone);
    if (response.isEmpty()) {
      failures.incrementAndGet();
    }
    return response;
  }

  private void write() {
    long renewedNanos = System.nanoTime();
    while (!isClosed) {
      turn.lock();
      try {
        String key = DIRECTORY + "/" + sent++;
        long begunNanos = System.nanoTime();
        call(V3Requests.post("kv/put", "{'key':'%s'}", V3Requests.encode(key)))
            .ifPresent(put -> record(key, put.body().at("/header/revision").asLong()));
        longestPauseNanos = Math.max(longestPauseNanos, System.nanoTime() - begunNanos);
        if (!lease.isEmpty() && System.nanoTime() - renewedNanos >= RENEWAL_PAUSE.toNanos()) {
          renewedNanos = System.nanoTime();
          call(V3Requests.post("lease/keepalive", "{'ID':'%s'}", lease));
        }
      } finally {
        turn.unlock();
      }
      LockSupport.parkNanos(WRITE_PAUSE.toNanos());
    }
  }

  private void record(String key, long revision) {
    if (revision <= newestRevision) {
      violation = "the revision fell from %d to %d".formatted(newestRevision, revision);
    }
    newestRevision = revision;
    acknowledged++;
    written.put(key, new Write(revision, System.nanoTime()));
  }

  /** Begins a time in which no client may notice anything but a pause. */
  void beginPeriod() {
    turn.lock();
    try {
      lease =
          call(V3Requests.post("lease/grant", "{'TTL':5}"))
              .orElseThrow()
              .body()
              .path("ID")
              .asString();
      failures.set(0);
      longestPauseNanos = 0;
      listsBefore = lists();
    } finally {
      turn.unlock();
    }
  }

  /** Returns the duration of the slowest write since {@link #beginPeriod}. */
  long longestPauseMillis() {
    return Duration.ofNanos(longestPauseNanos).toMillis();
  }

  void requireUndisturbed() {
    turn.lock();
    try {
      Optional<JsonResponse> left = call(V3Requests.post("lease/timetolive", "{'ID':'%s'}", lease));
      check(failures.get() == 0, failures + " requests have failed");
      check(left.orElseThrow().body().path("TTL").asLong() > 0, "a renewed lease has ended");
      check(lists() == listsBefore, "a watch had to list again");
      lease = "";
    } finally {
      turn.unlock();
    }
  }

  private int lists() {
    return mirrors.stream().mapToInt(Mirror::lists).sum();
  }

  /**
   * Checks that a member has the writes from before a time, and that the mirrors come to equal it.
   *
   * @return the number of later writes that it lacks, which are then forgotten
   */
  int verify(Host host, long safeNanos) throws IOException, InterruptedException, TimeoutException {
    turn.lock();
    try {
      check(violation.isEmpty(), violation);
      Map<String, Long> stored = Mirror.list(host).keys();
      int before = written.size();
      written
          .entrySet()
          .removeIf(write ->
              !stored.containsKey(write.getKey()) && write.getValue().nanos - safeNanos > 0);
      written.forEach((key, write) ->
          check(
              stored.getOrDefault(key, 0L) == write.revision, "the write of " + key + " is lost"));
      for (Mirror mirror : mirrors) {
        // A write that has timed out may still arrive, so the keys are read again.
        Polling.await(
            () -> mirror + " to equal the keys of " + host.name(), () -> mirror.equalsKeysOf(host));
      }
      return before - written.size();
    } finally {
      turn.unlock();
    }
  }

  String summary() {
    return "acknowledged writes: %d; lists of the watchers: %d".formatted(acknowledged, lists());
  }

  @Override
  public void close() {
    isClosed = true;
    mirrors.forEach(Mirror::close);
    LockSupport.unpark(writer);
  }
}
