package io.conclave.api.v3.response;

import io.conclave.base.UnreadableValue;
import io.conclave.collection.LazyList;
import io.conclave.net.grpc.DeleteRangeResponse;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutResponse;
import io.conclave.net.grpc.ResponseOp;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.reading.ValueReads;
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
        && switch (response) {
          case PutResponse put -> true;
          case DeleteRangeResponse delete -> true;
          case TxnResponse txn ->
              txn.responses().stream().anyMatch(part -> areIn(responseIn(part)));
          default -> false;
        };
  }

  /** Reads all previous values, and returns the response without those that fail. Blocks. */
  static Message withoutUnreadable(Message response) {
    return switch (response) {
      case PutResponse put -> isReadable(put) ? put : put.withoutPrevKv();
      case DeleteRangeResponse delete ->
          delete.withoutPrevKvs().prevKvs(readable(delete.prevKvs()));
      case TxnResponse txn ->
          txn.withoutResponses()
              .responses(
                  LazyList.map(
                      txn.responses(),
                      part -> KeyMessages.asPart(withoutUnreadable(responseIn(part)))));
      default -> response;
    };
  }

  private static Message responseIn(ResponseOp part) {
    return switch (part.responseCase()) {
      case RESPONSE_RANGE -> part.responseRangeOrEmpty();
      case RESPONSE_PUT -> part.responsePutOrEmpty();
      case RESPONSE_DELETE_RANGE -> part.responseDeleteRangeOrEmpty();
      case RESPONSE_TXN, NOT_SET -> part.responseTxnOrEmpty();
    };
  }

  private static List<KeyValue> readable(List<KeyValue> keys) {
    if (!(keys instanceof LazyList)) {
      return keys.stream().filter(PreviousValues::isReadable).toList();
    }
    BitSet kept = new BitSet();
    int position = 0;
    for (KeyValue key : keys) {
      kept.set(position++, isReadable(key));
    }
    return new LazyList<>(kept.cardinality(), () -> select(keys.iterator(), kept));
  }

  private static Iterator<KeyValue> select(Iterator<KeyValue> all, BitSet kept) {
    return new Iterator<>() {
      private int position;

      @Override
      public boolean hasNext() {
        return position < kept.length();
      }

      @Override
      public KeyValue next() {
        KeyValue next = all.next();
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
