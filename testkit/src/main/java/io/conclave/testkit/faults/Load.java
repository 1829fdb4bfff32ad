package io.conclave.testkit.faults;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Calls all members, and records the results. Each call has its own thread, so a stall neither
 * lowers the load nor hides itself.
 */
final class Load implements AutoCloseable {
  private static final int INTERVAL_MILLIS = 100;

  final Map<Host, Client> clients = new LinkedHashMap<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
  private final long begunNanos;

  /** One call. Its times are the seconds since the load began. */
  record Call(Host host, boolean isPut, double begun, double ended, boolean succeeded) {
    /** A failed call counts as having taken its whole timeout. */
    double millis() {
      return succeeded ? 1000 * (ended - begun) : HostedCluster.TIMEOUT.toMillis();
    }
  }

  Load(List<Host> hosts) throws IOException {
    for (Host host : hosts) {
      var client = new Client(host);
      clients.put(host, client);
      client.watch();
    }
    begunNanos = System.nanoTime();
  }

  double seconds() {
    return (System.nanoTime() - begunNanos) / 1e9;
  }

  /** Sends each member ten puts and ten reads a second, at random moments. */
  void steadyUntil(double end) throws InterruptedException {
    while (seconds() < end) {
      clients.forEach((host, client) -> {
        callSoon(host, true, client::put);
        callSoon(host, false, client::read);
      });
      Thread.sleep(INTERVAL_MILLIS);
    }
  }

  /** Sends one put at a time, with pauses in which even a slow disk becomes idle. */
  void pausingWhile(BooleanSupplier isNeeded) throws InterruptedException {
    List<Map.Entry<Host, Client>> turns = List.copyOf(clients.entrySet());
    for (int turn = 0; isNeeded.getAsBoolean(); turn++) {
      var next = turns.get(turn % turns.size());
      callSoon(next.getKey(), true, next.getValue()::put);
      Thread.sleep(ThreadLocalRandom.current().nextInt(1000, 2500));
    }
  }

  private void callSoon(Host host, boolean isPut, BooleanSupplier call) {
    threads.execute(() -> {
      LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(INTERVAL_MILLIS * 1_000_000L));
      double begun = seconds();
      boolean succeeded = call.getAsBoolean();
      calls.add(new Call(host, isPut, begun, seconds(), succeeded));
    });
  }

  /** Waits for the open calls, and returns all. */
  List<Call> end() {
    threads.close();
    return List.copyOf(calls);
  }

  @Override
  public void close() {
    clients.values().forEach(Client::close);
    threads.close();
  }
}
