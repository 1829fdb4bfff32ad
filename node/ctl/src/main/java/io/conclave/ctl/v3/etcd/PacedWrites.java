package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** The load of {@code check perf}: clients that together write new keys at a steady rate. */
final class PacedWrites {
  private static final int NAME_BYTES = 240;
  private static final Bytes VALUE = Bytes.adopt(new byte[1024]);

  private final Bytes prefix;
  private final int rate;
  private final PerfResults results = new PerfResults();

  /** The time of the latest write that a client has claimed, in nanoseconds since the start. */
  private final AtomicLong claimed = new AtomicLong();

  private volatile boolean isStopped;

  PacedWrites(Bytes prefix, int rate) {
    this.prefix = prefix;
    this.rate = rate;
  }

  /** Writes until the time is over or the store is full, and waits for the last responses. */
  PerfResults.Verdict run(List<Client> clients, Duration duration) {
    long start = System.nanoTime();
    try (var threads = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
      clients.forEach(client -> threads.execute(() -> write(client, start, duration.toNanos())));
    }
    return results.verdict(rate, secondsSince(start));
  }

  /** Ends the run early. Any thread may call this. */
  void stop() {
    isStopped = true;
  }

  private void write(Client client, long start, long durationNanos) {
    while (!isStopped) {
      // The writes that a stall has prevented are not made up for.
      long due =
          claimed.updateAndGet(
              last -> Math.max(last + 1_000_000_000L / rate, System.nanoTime() - start));
      if (due > durationNanos) {
        return;
      }
      String name = Long.toString(due);
      Bytes key = prefix.concat(Bytes.utf8(name + "-".repeat(NAME_BYTES - name.length())));
      Console.pause(Duration.ofNanos(start + due - System.nanoTime()));
      long sent = System.nanoTime();
      try {
        client.call(KvService.PUT, new PutRequest().key(key).value(VALUE));
        results.succeeded(secondsSince(sent));
      } catch (CallFailure failure) {
        results.failed(failure.text());
        if (failure.is(EtcdError.NO_SPACE)) {
          stop();
        }
      }
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
