package io.conclave.testkit.torture;

import io.conclave.testkit.linear.History;
import io.conclave.testkit.linear.LinearizabilityChecker;
import io.conclave.testkit.linear.LinearizabilityChecker.Verdict;
import io.conclave.testkit.linear.Operation;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A workload of keys that several clients read and write concurrently; each key must be a
 * linearizable register. A slot moves to a new key after {@link #OPERATIONS_EACH} operations, so
 * that each history stays short enough to check.
 */
final class Registers implements Workload {
  private static final int OPERATIONS_EACH = 1_000;
  private static final int CONFIGURATIONS_MAX = 500_000;
  private static final int V2_SLOTS = 4;
  private static final int V3_SLOTS = 2;
  private static final int CLIENTS_PER_SLOT = 3;

  /** Number of register clients of both APIs together. */
  static final int CLIENTS = CLIENTS_PER_SLOT * (V2_SLOTS + V3_SLOTS);

  private final String name;
  private final String directory;
  private final int slots;
  private final ClientFactory factory;
  private final History history = new History();
  private final AtomicIntegerArray begun;
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong handedBack = new AtomicLong();
  private final Map<String, Long> indexes = new ConcurrentHashMap<>();
  private final Queue<String> seen = new ConcurrentLinkedQueue<>();

  private interface ClientFactory {
    Runnable create(Registers registers, int number, int slot);
  }

  private Registers(String name, String directory, int slots, ClientFactory factory) {
    this.name = name;
    this.directory = directory;
    this.slots = slots;
    this.factory = factory;
    this.begun = new AtomicIntegerArray(slots);
  }

  /** Single keys of the v2 API. */
  static Registers v2(List<URI> members, Duration timeout, Pace pace, long seed) {
    return new Registers(
        "registers",
        "/torture",
        V2_SLOTS,
        (registers, number, slot) ->
            new RegisterClient(
                registers, number, slot, new MemberConnections(members, timeout), pace, seed));
  }

  /** Groups of keys that v3 transactions change together. */
  static Registers v3(List<URI> members, Duration timeout, Pace pace, long seed, V3Ledger ledger) {
    return new Registers(
        "v3 transactions",
        KeyGroup.ROOT,
        V3_SLOTS,
        (registers, number, slot) ->
            new TransactionClient(registers, ledger, number, slot, members, timeout, pace, seed));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<Runnable> clients() {
    List<Runnable> clients = new ArrayList<>();
    for (int number = 0; number < CLIENTS_PER_SLOT * slots; number++) {
      clients.add(factory.create(this, number, number % slots));
    }
    return clients;
  }

  @Override
  public long acknowledged() {
    return acknowledged.get();
  }

  @Override
  public Optional<String> details() {
    return directory.equals(KeyGroup.ROOT)
        ? Optional.of(handedBack + " writes handed back")
        : Optional.empty();
  }

  @Override
  public List<String> violations() {
    List<String> violations = new ArrayList<>(seen);
    history.byKey().forEach((key, operations) -> check(key, operations, violations));
    return violations;
  }

  @Override
  public void saveHistory(Path directory) throws IOException {
    Files.write(
        directory.resolve(name.replace(' ', '-') + ".txt"),
        history.operations().stream().map(Operation::toString).toList());
  }

  /** The key that the next operation on this slot uses. */
  String key(int slot) {
    return directory + "/register-" + slot + "-" + begun.getAndIncrement(slot) / OPERATIONS_EACH;
  }

  History history() {
    return history;
  }

  void acknowledge() {
    acknowledged.incrementAndGet();
  }

  void countHandedBackWrite() {
    handedBack.incrementAndGet();
  }

  /** Returns the value of a client's write. Every tenth is large enough for a value file. */
  static String value(String client, long write) {
    return client + "-" + write + (write % 10 == 9 ? "-".repeat(1 << 10) : "");
  }

  /** Checks that all responses report the same index for a value, which is written only once. */
  void sawIndex(String value, long index) {
    Long before = indexes.putIfAbsent(value, index);
    if (before != null && before != index) {
      violate("value " + value + " is at index " + before + " and at index " + index);
    }
  }

  void violate(String what) {
    seen.add(what);
  }

  private static void check(String key, List<Operation> operations, List<String> violations) {
    switch (LinearizabilityChecker.check(operations, CONFIGURATIONS_MAX)) {
      case Verdict.Linearizable() -> {}
      case Verdict.NotLinearizable(Operation stuckAt, int explained) ->
          violations.add(
              "%s is not linearizable: after %d of %d operations nothing explains %s"
                  .formatted(key, explained, operations.size(), stuckAt));
      case Verdict.GaveUp(int configurations) ->
          violations.add("%s: not decided within %d configurations".formatted(key, configurations));
    }
  }
}
