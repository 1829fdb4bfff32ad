package io.conclave.api.v3;

import io.conclave.base.UnreadableValue;
import io.conclave.collection.LazyList;
import io.conclave.net.grpc.Message;
import io.conclave.net.http.ValueReads;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;

/**
 * The previous values in the response to a write. Overwriting or deleting a damaged key is the
 * remedy for the damage, so such a write succeeds, and its response omits the previous key.
 */
final class PreviousValues {
  private PreviousValues() {}

  /** Whether a response has previous values that may be on disk. */
  static boolean areIn(Message response) {
    return response.isLazy()
        && switch (response.type().name()) {
          case "PutResponse", "DeleteRangeResponse" -> true;
          case "TxnResponse" ->
              response.messages("responses").stream()
                  .anyMatch(part -> areIn(part.message(nameOf(part)).orElseThrow()));
          default -> false;
        };
  }

  /** Reads all previous values, and returns the response without those that fail. Blocks. */
  static Message withoutUnreadable(Message response) {
    return switch (response.type().name()) {
      case "PutResponse" -> isReadable(response) ? response : response.without("prev_kv");
      case "DeleteRangeResponse" ->
          response.without("prev_kvs").setAll("prev_kvs", readable(response.messages("prev_kvs")));
      case "TxnResponse" ->
          response
              .without("responses")
              .setAll(
                  "responses",
                  LazyList.map(
                      response.messages("responses"), PreviousValues::partWithoutUnreadable));
      default -> response;
    };
  }

  private static Message partWithoutUnreadable(Message part) {
    String name = nameOf(part);
    return Message.of("ResponseOp")
        .set(name, part.message(name).map(PreviousValues::withoutUnreadable));
  }

  private static String nameOf(Message part) {
    return List.of("response_range", "response_put", "response_delete_range").stream()
        .filter(name -> part.message(name).isPresent())
        .findFirst()
        .orElse("response_txn");
  }

  private static List<Message> readable(List<Message> keys) {
    if (!(keys instanceof LazyList)) {
      return keys.stream().filter(PreviousValues::isReadable).toList();
    }
    BitSet kept = new BitSet();
    int position = 0;
    for (Message key : keys) {
      kept.set(position++, isReadable(key));
    }
    return new LazyList<>(kept.cardinality(), () -> select(keys.iterator(), kept));
  }

  private static Iterator<Message> select(Iterator<Message> all, BitSet kept) {
    return new Iterator<>() {
      private int position;

      @Override
      public boolean hasNext() {
        return position < kept.length();
      }

      @Override
      public Message next() {
        Message next = all.next();
        while (!kept.get(position++)) {
          next = all.next();
        }
        return next;
      }
    };
  }

  private static boolean isReadable(Message message) {
    try {
      message.withValuesOrNull(ValueReads.UNCACHED);
      return true;
    } catch (UnreadableValue unreadable) {
      return false;
    }
  }
}
