package io.conclave.member.repair;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.key.ValueName;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.NamedValues;
import io.conclave.member.peer.PeerMessage.ValueRequest;
import io.conclave.member.peer.PeerMessage.ValueResponse;
import io.conclave.raft.core.MemberId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The requesting side of the repair protocol. A <em>round</em> requests each damaged value from one
 * peer after another, until one sends bytes with the right checksum. Values that no peer has are
 * left to a later round, which names them again in a newer tree. Values that a reader waits for
 * overtake the round.
 *
 * <p>Only one request is in flight, and its values are written before the next one is sent. This
 * bounds the memory, and Raft's entries wait behind one response at most. The class has no clock
 * and does no I/O of its own. Not thread-safe.
 */
final class ValueFetcher {
  /** The ticks after which a request counts as lost. Each late response doubles them. */
  static final int TIMEOUT_TICKS_MIN = 6;

  private static final int TIMEOUT_TICKS_MAX = 16 * TIMEOUT_TICKS_MIN;
  private static final int REQUEST_KEY_BYTES_MAX = 256 << 10;

  /**
   * Naming values takes a walk through the whole tree. Each walk names at least this fraction of
   * the round, so that the time is linear, and the names take less heap than the handles.
   */
  private static final int WALKS = 16;

  private static final int NAMES_MIN = 16 << 10;
  private static final long NAMED_KEY_BYTES_MAX = 16 << 20;

  private final ValueStore store;
  private final Port port;
  private final Deque<Batch> urgent = new ArrayDeque<>();
  private final Deque<Batch> round = new ArrayDeque<>();

  /** The peers that did not respond in this round. Only urgent values are requested from them. */
  private final Set<MemberId> silent = new HashSet<>();

  private Set<Value> unnamed = Set.of();
  private int namesPerWalk;
  private Sent sentOrNull;
  private long lastId;
  private int waitedTicks;
  private int timeoutTicks = TIMEOUT_TICKS_MIN;

  /** The id of the last request that timed out; 0 after its response has arrived. */
  private long overdueId;

  /** Connects the fetcher to the member's tree, its peers and its report of damage. */
  interface Port {
    KeySpace tree();

    /** Returns the peers that can be asked now, in the order in which to ask them. */
    List<MemberId> peers();

    /** Sends a request, which may be lost. */
    void send(MemberId peer, ValueRequest request);

    /** Reports that a peer has supplied a value of {@code file}. */
    void repaired(String file);
  }

  private record Wanted(ValueName name, DiskValue value) {}

  private record Sent(Batch batch, MemberId peer) {}

  /** Values that fit one response, or a single larger value. */
  private static final class Batch {
    private final List<Wanted> values = new ArrayList<>();
    private final Set<MemberId> failed = new HashSet<>();

    /** The parts of a large value that have arrived. */
    private final List<Bytes> parts = new ArrayList<>();

    private long bytes;
    private long keyBytes;

    private boolean hasRoomFor(Wanted wanted) {
      return bytes + wanted.value.length() <= ValueServer.RESPONSE_BYTES_MAX
          && keyBytes + wanted.name.keyBytes() <= REQUEST_KEY_BYTES_MAX;
    }

    private void add(Wanted wanted) {
      values.add(wanted);
      bytes += wanted.value.length();
      keyBytes += wanted.name.keyBytes();
    }

    private long offset() {
      return parts.stream().mapToLong(Bytes::length).sum();
    }
  }

  /**
   * @param firstId above the ids of an earlier fetcher in this boot, whose responses may still come
   */
  ValueFetcher(ValueStore store, Port port, long firstId) {
    this.store = store;
    this.port = port;
    this.lastId = firstId;
  }

  static Set<Value> identitySet(Collection<? extends Value> values) {
    Set<Value> set = Collections.newSetFromMap(new IdentityHashMap<>(values.size()));
    set.addAll(values);
    return set;
  }

  boolean isInRound() {
    return !round.isEmpty() || !unnamed.isEmpty();
  }

  boolean hasUrgent() {
    return !urgent.isEmpty();
  }

  /** Begins a round for these values. Call it only while there is none. */
  void beginRound(List<DiskValue> damaged) {
    silent.clear();
    unnamed = identitySet(damaged);
    namesPerWalk = Math.max(NAMES_MIN, damaged.size() / WALKS);
    requestNext();
  }

  /** Requests these values before those of the round. */
  void fetchFirst(List<DiskValue> awaited) {
    if (!awaited.isEmpty() && !port.peers().isEmpty()) {
      name(identitySet(awaited), Integer.MAX_VALUE, urgent);
      requestNext();
    }
  }

  /** Moves values from {@code values} to {@code queue}, or discards them if they have no name. */
  private void name(Set<Value> values, int countMax, Deque<Batch> queue) {
    List<Wanted> named = new ArrayList<>();
    long[] keyBytes = {0};
    NamedValues.forEach(
        port.tree(),
        value ->
            named.size() < countMax && keyBytes[0] < NAMED_KEY_BYTES_MAX && values.remove(value),
        (name, value) -> {
          named.add(new Wanted(name, (DiskValue) value));
          keyBytes[0] += name.keyBytes();
        });
    if (named.size() < countMax && keyBytes[0] < NAMED_KEY_BYTES_MAX) {
      values.clear();
    }
    Batch batch = null;
    for (Wanted wanted : named) {
      if (batch == null || !batch.hasRoomFor(wanted)) {
        batch = new Batch();
        queue.add(batch);
      }
      batch.add(wanted);
    }
  }

  void tick() {
    if (sentOrNull != null && ++waitedTicks >= timeoutTicks) {
      silent.add(sentOrNull.peer);
      sentOrNull.batch.failed.add(sentOrNull.peer);
      sentOrNull = null;
      overdueId = lastId;
      requestNext();
    }
  }

  void received(MemberId from, ValueResponse response) {
    if (response.id() == overdueId) {
      overdueId = 0;
      timeoutTicks = Math.min(2 * timeoutTicks, TIMEOUT_TICKS_MAX);
    }
    if (sentOrNull == null || response.id() != lastId || !from.equals(sentOrNull.peer)) {
      return;
    }
    Batch batch = sentOrNull.batch;
    sentOrNull = null;
    silent.remove(from);
    if (response.values().size() != batch.values.size() || !accept(batch, response.values())) {
      batch.failed.add(from);
    }
    if (store.writeRepaired()) {
      requestNext();
    } else {
      abandon();
    }
  }

  /** Repairs the values of a batch. Returns whether the same peer should be asked for the rest. */
  private boolean accept(Batch batch, List<Bytes> received) {
    if (batch.bytes > ValueServer.RESPONSE_BYTES_MAX) {
      if (received.getFirst().isEmpty()) {
        return false;
      }
      batch.parts.add(received.getFirst());
      if (batch.offset() < batch.bytes) {
        return true;
      }
      received = List.of(Bytes.join(batch.parts));
      batch.parts.clear();
    }
    List<Wanted> asked = List.copyOf(batch.values);
    batch.values.clear();
    for (int i = 0; i < asked.size(); i++) {
      DiskValue value = asked.get(i).value;
      String file = value.file();
      if (!store.isDamaged(value)) {
        continue;
      }
      if (value.repair(received.get(i))) {
        port.repaired(file);
      } else {
        batch.values.add(asked.get(i));
      }
    }
    return false;
  }

  private void abandon() {
    urgent.clear();
    round.clear();
    unnamed = Set.of();
  }

  private void requestNext() {
    while (sentOrNull == null && (hasUrgent() || isInRound())) {
      if (hasUrgent()) {
        requestFirstOf(urgent);
      } else if (silent.containsAll(port.peers())) {
        abandon();
      } else if (round.isEmpty()) {
        name(unnamed, namesPerWalk, round);
      } else {
        requestFirstOf(round);
      }
    }
    if (unnamed.isEmpty()) {
      unnamed = Set.of(); // frees its table
    }
  }

  /** Sends the first batch of {@code queue}, or removes it if no value or no peer is left. */
  private void requestFirstOf(Deque<Batch> queue) {
    Batch batch = queue.element();
    batch.values.removeIf(wanted -> !store.isDamaged(wanted.value));
    List<MemberId> untried =
        port.peers().stream().filter(peer -> !batch.failed.contains(peer)).toList();
    Optional<MemberId> peer =
        untried.stream()
            .filter(each -> !silent.contains(each))
            .findFirst()
            .or(() -> queue == urgent ? untried.stream().findFirst() : Optional.empty());
    if (batch.values.isEmpty() || peer.isEmpty()) {
      queue.remove();
      return;
    }
    sentOrNull = new Sent(batch, peer.get());
    waitedTicks = 0;
    List<ValueName> names = batch.values.stream().map(Wanted::name).toList();
    port.send(peer.get(), new ValueRequest(++lastId, batch.offset(), names));
  }
}
