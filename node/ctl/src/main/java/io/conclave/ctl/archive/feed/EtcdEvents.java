package io.conclave.ctl.archive.feed;

import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import java.util.Optional;

/** Describes the events of a watch as Conclave's history would, but without users. */
public final class EtcdEvents {
  private EtcdEvents() {}

  public static Change change(Event event, long timeMillis) {
    KeyValue state = event.kvOrEmpty();
    boolean isDelete = event.eventType() == Event.EventType.DELETE;
    // etcd reports the state before the revision, even if the revision has deleted the key since.
    Optional<KeyValue> previous = event.prevKv().filter(_ -> isDelete || state.version() > 1);
    return new Change()
        .revision(state.modRevision())
        .time(timeMillis)
        .action(isDelete ? "delete" : "put")
        .api("v3")
        .key(state.key())
        .kv(isDelete ? Optional.empty() : Optional.of(state))
        .valueSize(state.value().length())
        .prevKv(previous)
        .prevValueSize(previous.map(key -> key.value().length()).orElse(0));
  }
}
