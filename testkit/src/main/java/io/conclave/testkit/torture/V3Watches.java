package io.conclave.testkit.torture;

import io.conclave.net.grpc.EtcdError;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/**
 * Watches the keys of all v3 clients while another client compacts the history. All watches must
 * receive the same revisions in the same order, each one whole and once, and only those of writes
 * that were not refused.
 */
final class V3Watches implements Workload {
  private static final int WATCHERS = 3;
  private static final int COMPACTION_PAUSE_MILLIS_MAX = 2_000;
  private static final int LAST_WRITES_MAX = 50;

  private final List<URI> members;
  private final Duration timeout;
  private final Pace pace;
  private final long seed;
  private final V3Ledger ledger;
  private final List<WatchLog> logs = Stream.generate(WatchLog::new).limit(WATCHERS).toList();
  private final List<IdleWatchClient> idle = new ArrayList<>();
  private final Queue<String> seen = new ConcurrentLinkedQueue<>();
  private final AtomicLong compactions = new AtomicLong();

  /**
   * @param snapshotsInstalled how many snapshots of a leader the member of this number installed
   */
  V3Watches(
      List<URI> members,
      Duration timeout,
      Pace pace,
      long seed,
      V3Ledger ledger,
      IntToLongFunction snapshotsInstalled) {
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.pace = pace;
    this.seed = seed;
    this.ledger = ledger;
    for (int number = 0; number < members.size(); number++) {
      int member = number;
      idle.add(
          new IdleWatchClient(
              members.get(member), () -> snapshotsInstalled.applyAsLong(member), pace));
    }
  }

  @Override
  public String name() {
    return "v3 watches and compactions";
  }

  @Override
  public List<Runnable> clients() {
    List<Runnable> clients = new ArrayList<>(idle);
    for (int number = 0; number < WATCHERS; number++) {
      long own = seed * 1_000 + 800 + number;
      clients.add(new V3WatchClient(members, logs.get(number), ledger, seen::add, own));
    }
    clients.add(this::compact);
    return clients;
  }

  /**
   * Writes a last group, and ends the watches when all have received it. The read that follows this
   * write must report the same revision. Leases may still expire in between, so the write is
   * repeated until that is the case.
   */
  @Override
  public Optional<String> settle() throws IOException, InterruptedException {
    KeyGroup group = KeyGroup.named("last");
    try (var connections = new MemberConnections(members, timeout)) {
      String problem = "";
      for (int i = 0; i < LAST_WRITES_MAX; i++) {
        String prefix = "last-" + i + "-";
        V3Response write =
            V3Response.of(connections.exchangeWithRetries(n -> group.put(prefix + n, 0)));
        if (!write.isOk()) {
          return Optional.of("the last v3 write failed: " + write);
        }
        V3Response read = V3Response.of(connections.exchangeWithRetries(unused -> group.range("")));
        List<KeyGroup.Entry> found = KeyGroup.Entry.ofRange(read.body());
        if (found.isEmpty() || found.getFirst().revision() < write.revision()) {
          return Optional.of(
              "a read after the write of revision %d returned %s"
                  .formatted(write.revision(), read));
        }
        ledger.read(group, read.revision(), found);
        if (read.revision() == write.revision()) {
          ledger.applied(group, found.getFirst().value(), write.revision());
          return WatchLog.awaitAll(logs, write.revision());
        }
        problem =
            "a read after the write of revision %d reports revision %d"
                .formatted(write.revision(), read.revision());
      }
      return Optional.of(problem);
    } finally {
      logs.forEach(WatchLog::end);
    }
  }

  @Override
  public long acknowledged() {
    return compactions.get();
  }

  @Override
  public Optional<String> details() {
    return Optional.of(WatchLog.summary(logs));
  }

  @Override
  public List<String> violations() {
    List<String> violations = new ArrayList<>(seen);
    violations.addAll(ledger.violations(WatchLog.runs(logs)));
    violations.addAll(WatchCheck.check(ledger.acknowledged(), WatchLog.runs(logs)));
    idle.forEach(client -> violations.addAll(client.violations()));
    return violations;
  }

  @Override
  public void saveHistory(Path directory) throws IOException {
    Files.write(
        directory.resolve("v3-writes.txt"),
        ledger.acknowledged().stream().map(KeyEvent::toString).toList());
    WatchLog.save(logs, directory, "v3-watch-");
  }

  /** Mostly compacts at an older revision, so that most watches can resume after a fault. */
  private void compact() {
    Random random = new Random(seed * 1_000 + 900);
    KeyGroup unused = KeyGroup.named("unused");
    long older = 1;
    try (var client = new V3Client(members, timeout, random)) {
      while (Pace.sleep(Duration.ofMillis(random.nextInt(COMPACTION_PAUSE_MILLIS_MAX)))
          && !pace.hasEnded()) {
        int member = random.nextInt(members.size());
        V3Response read = client.call(member, unused.range(""));
        if (read.isOk()) {
          ledger.read(unused, read.revision(), KeyGroup.Entry.ofRange(read.body()));
          long revision = random.nextInt(3) == 0 ? read.revision() : older;
          older = read.revision();
          WireRequest request = V3Requests.post("kv/compaction", "{'revision':%d}", revision);
          if (client.call(member, request, EtcdError.COMPACTED).isOk()) {
            compactions.incrementAndGet();
          }
        }
      }
    }
  }
}
