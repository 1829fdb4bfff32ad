package io.conclave.testkit.soak;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.testkit.wire.WrongResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Rebuilds the keys from the events of a watch that began when there were none. An event that is
 * lost, repeated or out of order contradicts a later event of its key or the next listing, and
 * causes a {@link WrongResponse}.
 */
final class WatchedKeys {
  private final Map<Bytes, KeyValue> keys = new HashMap<>();
  private final Deque<Event> unapplied = new ArrayDeque<>();
  private long revision;

  /** Returns the revision of the last event. */
  long revision() {
    return revision;
  }

  /** Takes the events of one response, which has only whole revisions. */
  void receive(List<Event> events) {
    long least = revision + 1;
    for (Event event : events) {
      revision = event.kvOrEmpty().modRevision();
      WrongResponse.check(revision >= least, "a watch went back to revision " + revision);
      least = revision;
      unapplied.add(event);
    }
  }

  /** Compares the events up to a revision with a listing of all keys at that revision. */
  void compare(long listedRevision, List<KeyValue> listing) {
    while (!unapplied.isEmpty()
        && unapplied.getFirst().kvOrEmpty().modRevision() <= listedRevision) {
      apply(unapplied.removeFirst());
    }
    Set<Bytes> unlisted = new HashSet<>(keys.keySet());
    for (KeyValue listed : listing) {
      KeyValue watched = keys.get(listed.key());
      check(
          watched != null
              && watched.modRevision() == listed.modRevision()
              && unlisted.remove(listed.key()),
          listed.key(),
          listedRevision);
    }
    unlisted.forEach(key -> check(false, key, listedRevision));
  }

  private void apply(Event event) {
    KeyValue now = event.kvOrEmpty();
    boolean isDeletion = event.eventType() == Event.EventType.DELETE;
    KeyValue before = isDeletion ? keys.remove(now.key()) : keys.put(now.key(), now);
    boolean follows =
        before == null
            ? !isDeletion && now.version() == 1
            : (isDeletion || now.version() == before.version() + 1)
                && event.prevKv().stream()
                    .allMatch(previous ->
                        previous.modRevision() == before.modRevision()
                            && previous.value().equals(before.value()));
    check(follows, now.key(), now.modRevision());
  }

  private static void check(boolean agrees, Bytes key, long revision) {
    if (!agrees) {
      throw new WrongResponse(
          "the events of %s contradict its state at revision %d".formatted(key.utf8(), revision));
    }
  }
}
