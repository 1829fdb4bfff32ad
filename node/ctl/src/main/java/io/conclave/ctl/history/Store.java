package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The requests that {@code history} and {@code undo} send to the cluster. */
public final class Store {
  private static final int CHANGES_PER_RESPONSE = 5000;

  private final Transport transport;

  /** Sends one request of the v3 API. It must not repeat a write that may have been applied. */
  @FunctionalInterface
  public interface Transport {
    /**
     * @param method the name of the call, such as {@code KV/Txn}
     */
    Message call(String method, Message request) throws CallFailure;
  }

  /** Receives changes, and returns whether it wants more. */
  @FunctionalInterface
  interface Visitor {
    boolean visit(Message change) throws StoreFailure, IOException;
  }

  /**
   * The revisions that the history has.
   *
   * @param first the oldest revision whose changes are kept
   */
  record Extent(long first, long current) {}

  public Store(Transport transport) {
    this.transport = transport;
  }

  private Message call(String method, Message request) throws StoreFailure {
    try {
      return transport.call(method, request);
    } catch (CallFailure failure) {
      throw new StoreFailure(failure);
    }
  }

  /** Returns a request about a range; the types of several requests have these two fields. */
  static Message about(String type, KeyRange keys) {
    return Message.of(type).set("key", keys.key()).set("range_end", keys.end());
  }

  static long revisionOf(Message response) {
    return response.message("header").orElseThrow().number("revision");
  }

  Extent extent(KeyRange keys) throws StoreFailure {
    Message response =
        call(
            "History/ChangeList",
            about("ChangeListRequest", keys).set("newest_first", true).set("max_revision", 1));
    return new Extent(response.number("first_revision"), revisionOf(response));
  }

  long revisionAt(Moment moment) throws StoreFailure {
    return switch (moment) {
      case Moment.Revision revision -> revision.number();
      case Moment.Time time ->
          call(
                  "History/RevisionGet",
                  Message.of("RevisionGetRequest").set("time", time.instant().toEpochMilli()))
              .number("revision");
    };
  }

  /**
   * Visits the changes that a {@code ChangeListRequest} selects, and none that are made meanwhile.
   *
   * @return the extent of the history when the search began
   */
  Extent changes(Message request, Visitor visitor) throws StoreFailure, IOException {
    boolean newestFirst = request.flag("newest_first");
    if (request.number("limit") == 0) {
      request.set("limit", CHANGES_PER_RESPONSE);
    }
    Message response = call("History/ChangeList", request);
    Extent extent = new Extent(response.number("first_revision"), revisionOf(response));
    long last = request.number("max_revision");
    long end = last > 0 ? Math.min(last, extent.current) : extent.current;
    while (true) {
      for (Message change : response.messages("changes")) {
        if (!visitor.visit(change)) {
          return extent;
        }
      }
      long next = response.number("next_revision");
      if (!response.flag("more") || next < extent.first) {
        return extent;
      }
      Message rest =
          request
              .without("skip")
              .set("skip", response.number("next_skip"))
              .set("max_revision", end)
              .set(newestFirst ? "max_revision" : "min_revision", next);
      response = call("History/ChangeList", rest);
      if (response.number("first_revision") > next) {
        throw new StoreFailure(EtcdError.COMPACTED.message());
      }
    }
  }

  Message txn(Message request) throws StoreFailure {
    return call("KV/Txn", request);
  }

  /** Returns the key's {@code KeyValue}, or an empty list if it does not exist. */
  List<Message> get(Bytes key) throws StoreFailure {
    return call("KV/Range", about("RangeRequest", KeyRange.of(key))).messages("kvs");
  }

  Set<Long> leases() throws StoreFailure {
    Set<Long> ids = new HashSet<>();
    Message response = call("Lease/LeaseLeases", Message.of("LeaseLeasesRequest"));
    response.messages("leases").forEach(lease -> ids.add(lease.number("ID")));
    return ids;
  }

  long grantLease(long seconds) throws StoreFailure {
    Message request = Message.of("LeaseGrantRequest").set("TTL", seconds);
    return call("Lease/LeaseGrant", request).number("ID");
  }

  boolean mayRead(KeyRange keys) throws StoreFailure {
    return isPermitted("KV/Range", about("RangeRequest", keys).set("count_only", true));
  }

  /**
   * Tests the permission without changing anything: the member checks both branches of a
   * transaction, but never takes the failure branch of one without comparisons.
   */
  boolean mayWrite(KeyRange keys) throws StoreFailure {
    return isPermitted("KV/Txn", Message.of("TxnRequest").setAll("failure", List.of(delete(keys))));
  }

  static Message delete(KeyRange keys) {
    return Message.of("RequestOp").set("request_delete_range", about("DeleteRangeRequest", keys));
  }

  static Message range(Message request) {
    return Message.of("RequestOp").set("request_range", request);
  }

  private boolean isPermitted(String method, Message request) throws StoreFailure {
    try {
      call(method, request);
      return true;
    } catch (StoreFailure failure) {
      if (failure.isDenied()) {
        return false;
      }
      throw failure;
    }
  }
}
