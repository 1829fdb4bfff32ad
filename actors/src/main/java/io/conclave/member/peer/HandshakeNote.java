package io.conclave.member.peer;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.Refused;
import io.conclave.raft.core.MemberId;
import java.util.Base64;
import java.util.Optional;

/**
 * A statement of a member about its own data directory. It travels as the text of a {@link Refused}
 * about the sender itself, because earlier releases ignore that, while they log an error for each
 * handshake of an unknown kind.
 */
sealed interface HandshakeNote {
  /**
   * The witness refuses the sender, which is not behind it. Release 1.1.0 sends this in any case.
   */
  record RefusedToo(MemberId witness) implements HandshakeNote {}

  /** The sender is refused, and has no writes of its own. */
  record Behind() implements HandshakeNote {}

  /** The sender belongs to a majority that continues without the witness. */
  record Overruled(MemberId witness) implements HandshakeNote {}

  record Starts(Lineage lineage) implements HandshakeNote {}

  default Refused from(Origin sender) {
    String text =
        switch (this) {
          case RefusedToo(MemberId witness) -> witness.toString();
          case Behind() -> "behind";
          case Overruled(MemberId witness) -> "overruled " + witness;
          case Starts(Lineage lineage) ->
              "starts " + Base64.getEncoder().encodeToString(lineage.encode().unsafeArray());
        };
    return new Refused(sender.incarnation(), sender.boot(), IdentityRefusal.OTHER_DATA_DIR, text);
  }

  static boolean isIn(Refused message, Origin sender) {
    return message.boot().equals(sender.boot())
        && message.incarnation().equals(sender.incarnation());
  }

  /** Returns empty for a note of a later version. */
  static Optional<HandshakeNote> parse(String text) {
    String[] words = text.split(" ", 2);
    String argument = words[words.length - 1];
    try {
      return Optional.of(
          switch (words[0]) {
            case "behind" -> new Behind();
            case "overruled" -> new Overruled(MemberId.parse(argument));
            case "starts" ->
                new Starts(Lineage.decode(Bytes.adopt(Base64.getDecoder().decode(argument))));
            default -> new RefusedToo(MemberId.parse(text));
          });
    } catch (IllegalArgumentException | MalformedData unknown) {
      return Optional.empty();
    }
  }
}
