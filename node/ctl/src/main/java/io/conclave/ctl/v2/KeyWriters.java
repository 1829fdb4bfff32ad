package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;

/** What a store shows about the APIs through which its keys were written. */
enum KeyWriters {
  /** v2 has written keys, or there is no sign of any write. */
  V2_OR_NONE,
  /** The history is complete, and has only writes of v3. */
  ONLY_V3,
  /** Nothing shows a write through v2, but a part of the history is unknown. */
  V3_LATELY;

  private static final Bytes ALL_KEYS = Bytes.utf8("\0");

  /**
   * Examines a store, given its responses to {@code /v2/stats/store} and {@code /v2/stats/cluster}.
   */
  static KeyWriters of(Client client, Json statistics, Json diagnosis) throws Failure {
    // These signs outlive a compaction. Other counters include v3 or the cluster's own writes.
    if (diagnosis.at("v2Directories").isTrue()
        || statistics.at("compareAndSwapSuccess").number() > 0
        || statistics.at("compareAndDeleteSuccess").number() > 0) {
      return V2_OR_NONE;
    }
    boolean hasV3 = false;
    long lastUnknown = 0;
    var page = new ChangeListResponse();
    do {
      var request =
          new ChangeListRequest()
              .key(ALL_KEYS)
              .rangeEnd(ALL_KEYS)
              .newestFirst(true)
              .maxRevision(page.nextRevision())
              .skip(page.nextSkip());
      page = client.call(HistoryService.CHANGE_LIST, request);
      lastUnknown = Math.max(lastUnknown, page.firstRevision() - 1);
      for (var change : page.changes()) {
        if (change.api().equals("v2")) {
          return V2_OR_NONE;
        }
        if (change.api().isEmpty()) {
          lastUnknown = Math.max(lastUnknown, change.revision());
        } else {
          hasV3 = true;
        }
      }
    } while (page.more());
    if (lastUnknown <= 1) { // An empty store has revision 1.
      return hasV3 ? ONLY_V3 : V2_OR_NONE;
    }
    var anyKey = new RangeRequest().key(ALL_KEYS).rangeEnd(ALL_KEYS).keysOnly(true).limit(1);
    return hasV3 || !client.call(KvService.RANGE, anyKey).kvs().isEmpty() ? V3_LATELY : V2_OR_NONE;
  }
}
