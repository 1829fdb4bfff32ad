package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Generates the lease operations of {@link SimClient}s and checks their guarantees. A lease and its
 * keys exist for one TTL from the moment when a renewal was requested. A revoked lease is gone with
 * all its keys, except for those that v2 or the client's next lease has overwritten since.
 */
final class HeldLeases {
  /** Tolerance for the rounding of cluster time to whole milliseconds. */
  private static final long TOLERANCE_MICROS = 2_000;

  private static final long NOT_YET = Long.MAX_VALUE;
  private static final Bytes VALUE = Bytes.utf8("x");

  private final SimClock clock;
  private final List<Held> all = new ArrayList<>();
  private final Map<Integer, Held> current = new HashMap<>();

  HeldLeases(SimClock clock) {
    this.clock = clock;
  }

  /**
   * A client's next command, with the callback that checks its outcome.
   *
   * @param unique whether no other command has the same bytes
   */
  record Step(Command command, boolean unique, Consumer<Outcome> onOutcome) {}

  /** One lease as its client knows it. The {@code ...At} fields are the times of responses. */
  private final class Held {
    private final long id;
    private final long seconds;

    /** The keys that are attached to this lease. */
    private final List<String> keys = new ArrayList<>();

    private long grantedAt = NOT_YET;
    private long keysAt = NOT_YET;
    private long takenAt = NOT_YET;
    private long goneAt = NOT_YET;
    private long aliveUntil;
    private boolean keysRequested;
    private boolean takeRequested;
    private boolean revokeRequested;
    private boolean abandoned;

    /**
     * @param before the client's previous lease, from which the new one takes over a key
     */
    private Held(long id, long seconds, Optional<Held> before) {
      this.id = id;
      this.seconds = seconds;
      keys.addAll(List.of("lease/" + id, "/lease/" + id, taken()));
      before
          .filter(old -> old.keysAt != NOT_YET && !old.takeRequested)
          .ifPresent(old -> {
            old.takeRequested = true;
            keys.add(old.taken());
          });
    }

    private String taken() {
      return "/taken/" + id;
    }

    private boolean isPromised() {
      return !revokeRequested && clock.nowMicros() < aliveUntil - TOLERANCE_MICROS;
    }

    private Step grant() {
      long requestedMicros = clock.nowMicros();
      return new Step(
          new Command.Grant(id, seconds),
          true,
          outcome -> {
            SafetyChecker.check(outcome instanceof Outcome.Done, "granted anew: %s", outcome);
            grantedAt = clock.nowMicros();
            renewedAt(requestedMicros);
          });
    }

    private void renewedAt(long requestedMicros) {
      aliveUntil = Math.max(aliveUntil, requestedMicros + seconds * 1_000_000);
    }

    private Step putKeys() {
      keysRequested = true;
      List<KeyOperation> puts = new ArrayList<>();
      for (String key : keys) {
        puts.add(new Put(Bytes.utf8(key), VALUE, id, false, false, false));
      }
      return new Step(
          new Command.Operate(new Txn(List.of(), puts, List.of())),
          true,
          outcome -> {
            if (outcome instanceof Outcome.Operated) {
              keysAt = clock.nowMicros();
            } else {
              gone();
            }
          });
    }

    private Step renew() {
      long requestedMicros = clock.nowMicros();
      return new Step(
          new Command.KeepAlive(List.of(id)),
          false,
          outcome -> {
            if (((Outcome.Renewed) outcome).seconds().getFirst() == 0) {
              gone();
            } else {
              SafetyChecker.check(goneAt > requestedMicros, "lease %d is back", id);
              renewedAt(requestedMicros);
            }
          });
    }

    private Step take() {
      takeRequested = true;
      return new Step(
          new Command.Set(KeyPath.of(taken()), VALUE, false, Ttl.PERMANENT, false),
          true,
          outcome -> takenAt = clock.nowMicros());
    }

    private Step revoke() {
      revokeRequested = true;
      return new Step(new Command.Revoke(id), true, outcome -> gone());
    }

    private void gone() {
      SafetyChecker.check(!isPromised(), "lease %d has ended early", id);
      goneAt = Math.min(goneAt, clock.nowMicros());
    }

    private void check(long begunMicros, KeySpace tree) {
      boolean there = tree.lease(id).isPresent();
      SafetyChecker.check(!there || goneAt >= begunMicros, "lease %d outlives its end", id);
      SafetyChecker.check(
          there || grantedAt >= begunMicros || !isPromised(), "lease %d ends early", id);
      for (String key : keys) {
        List<KeyValue> found = find(key, tree);
        boolean mayBeTaken = takeRequested && key.equals(taken());
        SafetyChecker.check(
            there || found.stream().noneMatch(one -> one.lease() == id),
            "%s outlives its lease",
            found);
        SafetyChecker.check(
            !there || keysAt >= begunMicros || mayBeTaken || !found.isEmpty(),
            "%s goes before its lease",
            key);
      }
      SafetyChecker.check(
          takenAt >= begunMicros || !find(taken(), tree).isEmpty(),
          "%s goes with a lease that it no longer has",
          taken());
    }
  }

  Step next(int client, RandomGenerator random) {
    Held held = current.get(client);
    if (held == null
        || held.grantedAt == NOT_YET
        || held.goneAt != NOT_YET
        || held.revokeRequested
        || held.abandoned) {
      held = new Held(all.size() + 1L, 1 + random.nextInt(2), Optional.ofNullable(held));
      all.add(held);
      current.put(client, held);
      return held.grant();
    }
    if (!held.keysRequested) {
      return held.putKeys();
    }
    int draw = random.nextInt(10);
    if (draw == 0) {
      return held.revoke();
    } else if (draw == 1 && held.keysAt != NOT_YET && !held.takeRequested) {
      return held.take();
    } else if (draw == 2) {
      held.abandoned = true; // it is left to expire
    }
    return held.renew();
  }

  /**
   * Checks all leases against the result of a linearizable read.
   *
   * @param begunMicros when the read that returned {@code tree} was requested
   */
  void check(long begunMicros, KeySpace tree) {
    all.forEach(held -> held.check(begunMicros, tree));
  }

  /** Checks that no lease is left. Call it when renewals have stopped and all TTLs have passed. */
  void expectEnd(KeySpace tree) {
    SafetyChecker.check(!tree.allLeases().iterator().hasNext(), "leases never end");
    check(clock.nowMicros(), tree);
  }

  private static List<KeyValue> find(String key, KeySpace tree) {
    KeyOperation get = Range.of(KeyRange.of(Bytes.utf8(key)));
    return ((KeyResult.Found) ((Outcome.Operated) tree.read(get)).result()).keys();
  }
}
