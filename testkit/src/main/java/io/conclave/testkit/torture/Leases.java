package io.conclave.testkit.torture;

import io.conclave.testkit.torture.LeaseHistory.Kind;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Clients that hold v3 leases. A lease must not end while its holder keeps renewing it, nor before
 * its TTL has passed. An abandoned or revoked lease must end together with all its keys.
 */
final class Leases implements Workload {
  /** One holder asks for each of these TTLs. The shortest leases are most at risk in a fault. */
  private static final List<Integer> TTL_SECONDS = List.of(2, 3, 3, 5);

  private final List<URI> members;
  private final Duration timeout;
  private final Pace pace;
  private final long seed;
  private final V3Ledger ledger;
  private final LongSupplier millis;
  private final AtomicLong ids = new AtomicLong();
  private final Queue<LeaseHistory> granted = new ConcurrentLinkedQueue<>();

  /**
   * @param millis the monotonic time since the run began, as in its timeline
   */
  Leases(
      List<URI> members,
      Duration timeout,
      Pace pace,
      long seed,
      V3Ledger ledger,
      LongSupplier millis) {
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.pace = pace;
    this.seed = seed;
    this.ledger = ledger;
    this.millis = millis;
  }

  @Override
  public String name() {
    return "v3 leases";
  }

  @Override
  public List<Runnable> clients() {
    List<Runnable> clients = new ArrayList<>();
    for (int ttl : TTL_SECONDS) {
      long own = seed * 1_000 + 200 + clients.size();
      clients.add(new LeaseHolder(this, ledger, members, timeout, pace, ttl, own));
    }
    return clients;
  }

  @Override
  public long acknowledged() {
    return granted.size();
  }

  @Override
  public Optional<String> details() {
    return Optional.of(
        "%d revoked, %d undecided because the holder stalled"
            .formatted(
                granted.stream().filter(lease -> lease.has(Kind.REVOKING)).count(),
                granted.stream().filter(LeaseHistory::isUndecided).count()));
  }

  @Override
  public List<String> violations() {
    return granted.stream().flatMap(lease -> lease.violation().stream()).toList();
  }

  @Override
  public void saveHistory(Path directory) throws IOException {
    Files.write(
        directory.resolve("v3-leases.txt"),
        granted.stream().flatMap(lease -> lease.lines().stream()).toList());
  }

  long nextId() {
    return ids.incrementAndGet();
  }

  long millis() {
    return millis.getAsLong();
  }

  LeaseHistory granted(long id, long ttlMillis) {
    LeaseHistory lease = new LeaseHistory(id, ttlMillis);
    granted.add(lease);
    return lease;
  }
}
