package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.TxnRequest;
import java.io.IOException;
import java.util.List;

/**
 * Reads the values of known keys in few requests and little memory. The sizes of the values are
 * unknown, so it refuses a response that announces too many bytes, and asks for fewer keys.
 */
final class ValuePages implements AutoCloseable {
  private static final int RESPONSE_BYTES_MAX = 4 << 20;
  private static final int KEYS_MAX = 1000;

  private final Client unlimited;
  private final Client limited;
  private int keysMax = KEYS_MAX;
  private int keysPerRequest = 16;

  /** Reads those of some keys that exist. */
  @FunctionalInterface
  interface Read {
    List<KeyValue> send(Client client, List<Bytes> keys) throws CallFailure;
  }

  @FunctionalInterface
  interface Visitor {
    void visit(KeyValue found) throws IOException;
  }

  ValuePages(Store store) throws Failure {
    this.unlimited = store.client();
    this.limited = unlimited.receivingAtMost(RESPONSE_BYTES_MAX);
  }

  /** Reads single keys, which need not be neighbours, in their current state. */
  static List<KeyValue> each(Client client, List<Bytes> keys) throws CallFailure {
    return each(client, keys, false);
  }

  /** Like {@link #each}, but without the values. */
  static List<KeyValue> eachName(Client client, List<Bytes> keys) throws CallFailure {
    return each(client, keys, true);
  }

  private static List<KeyValue> each(Client client, List<Bytes> keys, boolean keysOnly)
      throws CallFailure {
    List<RequestOp> reads =
        keys.stream()
            .map(key -> Store.range(Store.rangeOf(KeyRange.of(key)).keysOnly(keysOnly)))
            .toList();
    return client.call(KvService.TXN, new TxnRequest().success(reads)).responses().stream()
        .flatMap(response -> response.responseRange().orElseThrow().kvs().stream())
        .toList();
  }

  /** Reads keys that were neighbours at a revision. */
  static Read neighboursAt(long revision) {
    return (client, keys) -> {
      var range = new KeyRange(keys.getFirst(), Scope.end(KeyRange.of(keys.getLast())));
      return client.call(KvService.RANGE, Store.rangeOf(range).revision(revision)).kvs();
    };
  }

  void read(List<Bytes> keys, Read read, Visitor visitor) throws StoreFailure, IOException {
    for (int next = 0; next < keys.size(); ) {
      int count = Math.min(keysPerRequest, keys.size() - next);
      List<KeyValue> found;
      try {
        found = read.send(count == 1 ? unlimited : limited, keys.subList(next, next + count));
      } catch (CallFailure failure) {
        askForFewer(count, failure);
        continue;
      }
      long bytes = 1;
      for (KeyValue one : found) {
        bytes += one.encodedBytes();
        visitor.visit(one);
      }
      next += count;
      long fitting = (long) count * RESPONSE_BYTES_MAX / 2 / bytes;
      keysPerRequest = Math.clamp(Math.min(fitting, 2L * keysPerRequest), 1, keysMax);
    }
  }

  private void askForFewer(int refused, CallFailure failure) throws StoreFailure {
    boolean isTooMany =
        failure.is(EtcdError.TOO_MANY_OPERATIONS) || failure.is(EtcdError.REQUEST_TOO_LARGE);
    if (refused == 1 || (!isTooMany && failure.code() != Code.RESOURCE_EXHAUSTED)) {
      throw new StoreFailure(failure);
    }
    keysPerRequest = refused / 2;
    keysMax = isTooMany ? keysPerRequest : keysMax;
  }

  @Override
  public void close() {
    limited.close();
  }
}
