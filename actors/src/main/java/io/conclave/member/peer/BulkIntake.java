package io.conclave.member.peer;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.Piece;
import io.conclave.raft.codec.PeerMessageCodec;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.Sizes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reassembles Raft messages that peers have split into pieces; whole messages pass through. The
 * pieces of a message must arrive in order, or the message is dropped. At most one message of each
 * peer is incomplete at a time. Not thread-safe.
 */
public final class BulkIntake {
  private final Map<MemberId, Unfinished> unfinished = new HashMap<>();

  private record Unfinished(Boot boot, long transmission, List<Bytes> pieces) {
    private boolean isContinuedBy(Origin origin, Piece piece) {
      return boot.equals(origin.boot())
          && transmission == piece.transmission()
          && pieces.size() == piece.part();
    }

    private int length() {
      return pieces.stream().mapToInt(Bytes::length).sum();
    }
  }

  /**
   * Returns the Raft message if the envelope holds a whole one, or the last missing piece of one.
   *
   * @throws MalformedData if the pieces do not form a valid message
   */
  public Optional<RaftMessage> add(PeerEnvelope envelope) {
    return switch (envelope.message()) {
      case PeerMessage.Raft whole -> Optional.of(whole.message());
      case Piece piece -> join(envelope.origin(), piece).map(PeerMessageCodec::decode);
      default -> Optional.empty();
    };
  }

  private Optional<Bytes> join(Origin origin, Piece piece) {
    Unfinished begun = unfinished.remove(origin.member());
    Unfinished message =
        piece.part() == 0
            ? new Unfinished(origin.boot(), piece.transmission(), new ArrayList<>())
            : begun;
    if (message == null
        || !message.isContinuedBy(origin, piece)
        || message.length() + piece.bytes().length() > Sizes.MESSAGE_MAX) {
      return Optional.empty();
    }
    message.pieces().add(piece.bytes());
    if (message.pieces().size() == piece.parts()) {
      return Optional.of(Bytes.join(message.pieces()));
    }
    unfinished.put(origin.member(), message);
    return Optional.empty();
  }
}
