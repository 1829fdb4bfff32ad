package io.conclave.testkit.torture;

import io.conclave.net.grpc.EtcdError;
import io.conclave.testkit.linear.Operation.Action;
import io.conclave.testkit.linear.Operation.Result;
import io.conclave.testkit.torture.KeyGroup.Entry;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import tools.jackson.databind.JsonNode;

/**
 * A v3 client of the registers in one slot. Each register is a {@link KeyGroup}. The client sends
 * one request at a time to a random member: ranges, range deletions, and transactions that set the
 * group unconditionally or compare the value or {@code mod_revision} of one key.
 */
final class TransactionClient implements Runnable {
  private final Registers registers;
  private final V3Ledger ledger;
  private final int number;
  private final int slot;
  private final V3Client client;
  private final Pace pace;
  private final Random random;

  /** The last state of a register that this client saw. */
  private Optional<Entry> known = Optional.empty();

  private long written;

  TransactionClient(
      Registers registers,
      V3Ledger ledger,
      int number,
      int slot,
      List<URI> members,
      Duration timeout,
      Pace pace,
      long seed) {
    this.registers = registers;
    this.ledger = ledger;
    this.number = number;
    this.slot = slot;
    this.pace = pace;
    this.random = new Random(seed * 1_000 + 100 + number);
    this.client = new V3Client(members, timeout, random);
    if (number % 3 != 0) { // Each slot has clients of both kinds.
      client.takeCallsBack();
    }
  }

  @Override
  public void run() {
    try (client) {
      while (pace.next(random)) {
        KeyGroup group = new KeyGroup(registers.key(slot));
        known = known.filter(entry -> entry.group().equals(group));
        operate(group, random.nextInt(100));
      }
    }
  }

  private void operate(KeyGroup group, int choice) {
    String value = Registers.value("t" + number, written++);
    if (choice < 25) {
      perform(group, new Action.Read(), group.range(""));
    } else if (choice < 32) {
      V3Response response = client.call(group.range(",'serializable':true"));
      if (response.isOk()) {
        ledger.read(group, response.revision(), Entry.ofRange(response.body()));
      }
    } else if (choice < 39) {
      perform(group, new Action.Delete(), group.delete());
    } else if (choice < 55 || known.isEmpty()) {
      perform(group, new Action.Set(value), group.put(value, 0));
    } else if (choice < 62) {
      readAtOldRevision(group, known.get());
    } else {
      String target =
          random.nextBoolean()
              ? "'target':'VALUE','value':'%s'".formatted(V3Requests.encode(known.get().value()))
              : "'target':'MOD','mod_revision':%d".formatted(known.get().revision());
      String key = V3Requests.encode(group.key(random.nextInt(KeyGroup.SIZE)));
      String comparison = "{'key':'%s','result':'EQUAL',%s}".formatted(key, target);
      var action = new Action.CompareAndSet(known.get().value(), value);
      perform(group, action, group.putIf(comparison, value));
    }
  }

  private void readAtOldRevision(KeyGroup group, Entry old) {
    V3Response response =
        client.call(group.range(",'revision':" + old.revision()), EtcdError.COMPACTED);
    List<Entry> found = Entry.ofRange(response.body());
    if (response.isOk() && !found.equals(group.entries(old.value(), old.revision()))) {
      registers.violate("a range at the revision of " + old + " returned " + found);
    }
  }

  private void perform(KeyGroup group, Action action, WireRequest request) {
    var pending = registers.history().invoke(number, group.directory(), action);
    V3Response response = client.call(request);
    Result result =
        switch (response.outcome()) {
          case OK -> result(group, action, response);
          case FAIL -> new Result.Failed();
          case UNKNOWN -> new Result.Unknown();
        };
    pending.returned(result);
    if (response.isOk()) {
      registers.acknowledge();
    } else if (response.isHandedBack() && !(action instanceof Action.Read)) {
      registers.countHandedBackWrite();
    }
    String value =
        switch (action) {
          case Action.Set(String set) -> set;
          case Action.CompareAndSet(String unused, String set) -> set;
          case Action.Read unused -> "";
          case Action.Delete unused -> "";
        };
    if (result instanceof Result.Done) {
      ledger.applied(group, value, response.revision());
    }
    if (!value.isEmpty() && result instanceof Result.Done) {
      known = Optional.of(new Entry(group.key(0), value, response.revision()));
    } else if (!value.isEmpty() && !(result instanceof Result.Unknown)) {
      ledger.refused(value, response);
    }
  }

  private Result result(KeyGroup group, Action action, V3Response response) {
    JsonNode body = response.body();
    return switch (action) {
      case Action.Read unused ->
          read(group, response.revision(), body)
              .<Result>map(Result.Value::new)
              .orElseGet(Result.Absent::new);
      case Action.Set unused -> new Result.Done();
      case Action.CompareAndSet unused when body.path("succeeded").asBoolean(false) ->
          new Result.Done();
      case Action.CompareAndSet unused ->
          read(group, response.revision(), body.path("responses").path(0).path("response_range"))
                  .isPresent()
              ? new Result.Mismatch()
              : new Result.Absent();
      case Action.Delete unused -> {
        int deleted = body.path("deleted").asInt(0);
        if (deleted != 0 && deleted != KeyGroup.SIZE) {
          registers.violate("a deletion of " + group + " removed " + deleted + " keys");
        }
        yield deleted == 0 ? new Result.Absent() : new Result.Done();
      }
    };
  }

  /** The value of the register in a range response. */
  private Optional<String> read(KeyGroup group, long revision, JsonNode range) {
    List<Entry> entries = Entry.ofRange(range);
    ledger.read(group, revision, entries);
    known = entries.stream().findFirst();
    return known.map(Entry::value);
  }
}
