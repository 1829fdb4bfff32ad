package io.conclave.net.clients;

import io.conclave.metrics.Metrics;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The clients of one server, and the limits that they share. A connection looks its client up once,
 * so a request does not touch the table. Thread-safe.
 */
public final class ClientTable {
  static final int ROWS_MAX = 10_000;
  static final Duration SAMPLE = Duration.ofSeconds(5);

  /** How long a client that holds nothing stays, unless the table is more than half full. */
  static final Duration IDLE = Duration.ofMinutes(10);

  private final Map<ClientId, Client> clients = new ConcurrentHashMap<>();
  private final Map<Limit, SharedLimit> limits = new ConcurrentHashMap<>();
  private final LongSupplier nanoTime;
  private long olderSampleNanos;
  private long newerSampleNanos;

  public ClientTable(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.olderSampleNanos = nanoTime.getAsLong();
    this.newerSampleNanos = olderSampleNanos;
  }

  /** Returns the row of a client, which is that of {@link ClientId#OTHERS} if there is no room. */
  public Client client(ClientId id) {
    long now = nanoTime();
    boolean fits = clients.size() < ROWS_MAX || clients.containsKey(id);
    Client client =
        clients.computeIfAbsent(fits ? id : ClientId.OTHERS, key -> new Client(key, now));
    client.markActive(now);
    return client;
  }

  /** Creates a limit with the usual reserve. */
  public SharedLimit newLimit(Limit kind, long max) {
    return newLimit(kind, max, SharedLimit.usualReserve(kind, max));
  }

  SharedLimit newLimit(Limit kind, long max, long reserve) {
    var limit = new SharedLimit(this, kind, max, reserve);
    limits.put(kind, limit);
    return limit;
  }

  /** Samples the rates and drops idle clients. Must be called every second. */
  public synchronized void sweep() {
    long now = nanoTime();
    if (now - newerSampleNanos < SAMPLE.toNanos()) {
      return;
    }
    olderSampleNanos = newerSampleNanos;
    newerSampleNanos = now;
    limits.values().forEach(SharedLimit::sweep);
    for (Client client : List.copyOf(clients.values())) {
      Duration kept = clients.size() > ROWS_MAX / 2 ? SAMPLE : IDLE;
      if (client.sample(now) >= kept.toNanos()) {
        clients.remove(client.id());
        client.markRemoved();
      }
    }
  }

  public synchronized ClientReport report() {
    long now = nanoTime();
    double seconds = Math.max(1, (now - olderSampleNanos) / 1e9);
    Map<Limit, ClientReport.Use> uses = new EnumMap<>(Limit.class);
    limits.forEach(
        (kind, limit) -> uses.put(kind, new ClientReport.Use(limit.used(), limit.max())));
    return new ClientReport(
        clients.values().stream()
            .map(client -> client.row(now, seconds))
            .filter(ClientTable::hasActivity)
            .toList(),
        uses);
  }

  /** A connection passes through the row of its bare address before its user is known. */
  private static boolean hasActivity(ClientReport.Row row) {
    return row.requests() + row.calls() + row.refusals() > 0 || !row.held().isEmpty();
  }

  /** Registers the metrics of the limits. They name no client, because anybody may read them. */
  public void showIn(Metrics metrics) {
    for (Limit kind : Limit.values()) {
      metrics.clientLimit.read(kind.label(), () -> sum(SharedLimit::max, kind));
      metrics.clientLimitUsed.read(kind.label(), () -> sum(SharedLimit::used, kind));
      metrics.clientRefusals.read(kind.label(), () -> sum(SharedLimit::refusals, kind));
    }
    metrics.watchesRefused.read(
        () -> sum(SharedLimit::refusals, Limit.WATCH_BYTES, Limit.WATCHERS, Limit.WATCHER_BYTES));
  }

  private long sum(ToLongFunction<SharedLimit> value, Limit... kinds) {
    return Stream.of(kinds)
        .flatMap(kind -> Stream.ofNullable(limits.get(kind)))
        .mapToLong(value)
        .sum();
  }

  Collection<Client> all() {
    return clients.values();
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }
}
