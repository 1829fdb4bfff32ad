package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Calls a slow member and a healthy one at fixed rates, for one measurement. Each call has its own
 * thread and is timed from when it was due, so a stall neither lowers the load nor hides itself.
 */
final class SlowMemberClients {
  /** A call that fails counts as having taken at least this long. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final int READS_PER_SECOND = 10;
  private static final int KEYS = 100;
  private static final int LEASE_SECONDS = 600;
  private static final int WINDOW_BYTES = 4 << 20;

  /** The kinds of latency that are measured. */
  enum Call {
    OTHER_PUT("put at another member"),
    OTHER_READ("read at another member"),
    PUT("put at that member"),
    READ("read at that member"),
    EVENT("watch event at that member"),
    RENEWAL("lease renewal at that member");

    final String label;

    Call(String label) {
      this.label = label;
    }
  }

  private interface Request {
    void send(long dueNanos) throws IOException, InterruptedException;
  }

  private final Map<Call, LatencyRecorder> latencies = new EnumMap<>(Call.class);

  /** The puts whose events have not arrived, by the due time with which their values begin. */
  private final Map<Long, CountDownLatch> awaitedEvents = new ConcurrentHashMap<>();

  private int failures;

  private SlowMemberClients() {}

  /** Sends half of the puts to each member, and returns when all calls have ended. */
  static SlowMemberClients run(URI slowUrl, URI otherUrl, int putsPerSecond, Duration length)
      throws IOException, InterruptedException {
    var clients = new SlowMemberClients();
    try (var slow = new GrpcClient(slowUrl, ProcessCluster.PATIENCE, WINDOW_BYTES);
        var other = new GrpcClient(otherUrl, ProcessCluster.PATIENCE, WINDOW_BYTES)) {
      clients.send(slow, other, putsPerSecond, length);
    }
    return clients;
  }

  synchronized double p90Millis(Call call) {
    return Objects.requireNonNull(latencies.get(call)).nanosAt(0.9) / 1e6;
  }

  synchronized int failures() {
    return failures;
  }

  private void send(GrpcClient slow, GrpcClient other, int putsPerSecond, Duration length)
      throws IOException, InterruptedException {
    long lease =
        other.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(LEASE_SECONDS)).id();
    read(slow); // The slow member then knows the lease.
    var create = new WatchCreateRequest().key("/watched/").rangeEnd("/watched0");
    var watch =
        slow.start(WatchService.WATCH, List.of(new WatchRequest().createRequest(create)), false);
    if (!watch.next().created()) {
      throw new IOException("the watch was not created");
    }
    Thread.startVirtualThread(() -> receive(watch));
    Tasks.runAll(
        List.of(
            () ->
                pace(Call.OTHER_PUT, putsPerSecond / 2, length, due -> put(other, "/other/", due)),
            () -> pace(Call.PUT, putsPerSecond / 2, length, due -> put(slow, "/slow/", due)),
            () -> pace(Call.OTHER_READ, READS_PER_SECOND, length, due -> read(other)),
            () -> pace(Call.READ, READS_PER_SECOND, length, due -> read(slow)),
            () -> pace(Call.EVENT, READS_PER_SECOND, length, due -> putAndAwaitEvent(other, due)),
            () -> pace(Call.RENEWAL, READS_PER_SECOND, length, due -> renew(slow, lease))));
  }

  /**
   * Picks a random moment in each interval, so that the calls meet all phases of a periodic fault.
   */
  private void pace(Call call, int perSecond, Duration length, Request request)
      throws InterruptedException {
    long interval = TimeUnit.SECONDS.toNanos(1) / perSecond;
    long begun = System.nanoTime();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (long offset = 0; offset < length.toNanos(); offset += interval) {
        long due = begun + offset + ThreadLocalRandom.current().nextLong(interval);
        TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
        threads.execute(() -> time(call, due, request));
      }
      threads.shutdown();
      if (!threads.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        threads.shutdownNow();
      }
    }
  }

  private void time(Call call, long due, Request request) {
    boolean failed = true;
    try {
      request.send(due);
      failed = false;
    } catch (IOException | InterruptedException e) {
      // The failure is recorded below, and this thread ends.
    } finally {
      record(call, System.nanoTime() - due, failed);
    }
  }

  private synchronized void record(Call call, long nanos, boolean failed) {
    failures += failed ? 1 : 0;
    latencies
        .computeIfAbsent(call, absent -> new LatencyRecorder())
        .record(failed ? Math.max(nanos, TIMEOUT.toNanos()) : nanos);
  }

  private static PutRequest write(String prefix, long due) {
    byte[] value = new byte[TransactionLoad.VALUE_BYTES];
    ThreadLocalRandom.current().nextBytes(value);
    ByteBuffer.wrap(value).putLong(due);
    return new PutRequest().key(prefix + Math.floorMod(due, KEYS)).value(Bytes.adopt(value));
  }

  private static void put(GrpcClient member, String prefix, long due) throws IOException {
    member.call(KvService.PUT, write(prefix, due));
  }

  private static void read(GrpcClient member) throws IOException {
    member.call(KvService.RANGE, new RangeRequest().key("/slow/0"));
  }

  private static void renew(GrpcClient member, long lease) throws IOException {
    var call =
        member.start(
            LeaseService.LEASE_KEEP_ALIVE, List.of(new LeaseKeepAliveRequest().id(lease)), false);
    long ttl = call.next().ttl();
    call.end();
    if (ttl <= 0) {
      throw new IOException("the lease has ended");
    }
  }

  private void putAndAwaitEvent(GrpcClient other, long due)
      throws IOException, InterruptedException {
    var event = new CountDownLatch(1);
    awaitedEvents.put(due, event);
    other.start(KvService.PUT, List.of(write("/watched/", due)), true);
    event.await();
  }

  private void receive(GrpcStream<WatchResponse> watch) {
    try {
      while (true) {
        for (var event : watch.next().events()) {
          CountDownLatch awaited =
              awaitedEvents.remove(event.kvOrEmpty().value().asBuffer().getLong());
          if (awaited != null) {
            awaited.countDown();
          }
        }
      }
    } catch (IOException ended) {
      // The connection closes after the measurement. If the watch ends earlier, the awaited events
      // fail.
    }
  }
}
