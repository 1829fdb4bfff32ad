package io.conclave.member.repair;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.key.ValueName;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.NamedValues;
import io.conclave.member.peer.PeerMessage.ValueRequest;
import io.conclave.member.peer.PeerMessage.ValueResponse;
import io.conclave.raft.core.Sizes;
import java.util.ArrayList;
import java.util.List;

/** Responds to the requests of a peer's {@link ValueFetcher}. It may block. Not thread-safe. */
final class ValueServer {
  /** Limit on the bytes of the values in one response. A larger value is sent in parts. */
  static final int RESPONSE_BYTES_MAX = Sizes.PIECE_MAX;

  /** The value whose parts are being requested, so that it is read only once; or null. */
  private Parted partedOrNull;

  private record Parted(ValueName name, Bytes bytes) {}

  ValueResponse respond(ValueRequest request, KeySpace tree) {
    List<Bytes> values = new ArrayList<>();
    int room = RESPONSE_BYTES_MAX;
    for (ValueName name : request.names()) {
      Bytes whole = room == 0 ? Bytes.EMPTY : read(name, tree);
      int from = (int) Math.min(request.offset(), whole.length());
      int to = Math.min(whole.length(), from + room);
      if (whole.length() > RESPONSE_BYTES_MAX) {
        partedOrNull = to < whole.length() ? new Parted(name, whole) : null;
      }
      values.add(whole.slice(from, to));
      room -= to - from;
    }
    return new ValueResponse(request.id(), values);
  }

  private Bytes read(ValueName name, KeySpace tree) {
    if (partedOrNull != null && partedOrNull.name.equals(name)) {
      return partedOrNull.bytes;
    }
    try {
      return NamedValues.find(tree, name).map(Value::read).orElse(Bytes.EMPTY);
    } catch (UnreadableValue damagedHereToo) {
      return Bytes.EMPTY;
    }
  }

  /** Frees the value of a transfer that may have been abandoned. */
  void tick() {
    partedOrNull = null;
  }
}
