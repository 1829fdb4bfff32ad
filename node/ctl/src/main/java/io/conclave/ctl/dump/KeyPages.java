package io.conclave.ctl.dump;

import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeResponse;
import java.util.List;

/** Lists the keys of a range without their values, in pages, and all at one revision. */
final class KeyPages {
  /** etcd counts all remaining keys for each page, so the pages are long. */
  private static final int KEYS_PER_PAGE = 10_000;

  private final Store store;
  private KeyRange rest;
  private long revision;
  private boolean hasMore = true;

  /**
   * @param revision the revision to read, or 0 for the current one
   */
  KeyPages(Store store, KeyRange keys, long revision) {
    this.store = store;
    this.rest = keys;
    this.revision = revision;
  }

  /** Returns the revision, once a page has been read. */
  long revision() {
    return revision;
  }

  /** Returns the next page, which is empty at the end. */
  List<KeyValue> next() throws StoreFailure {
    if (!hasMore) {
      return List.of();
    }
    RangeResponse page =
        store.call(
            KvService.RANGE,
            Store.rangeOf(rest).revision(revision).keysOnly(true).limit(KEYS_PER_PAGE));
    revision = revision == 0 ? page.headerOrEmpty().revision() : revision;
    hasMore = page.more() && !page.kvs().isEmpty();
    if (hasMore) {
      rest = new KeyRange(Scope.end(KeyRange.of(page.kvs().getLast().key())), rest.end());
    }
    return page.kvs();
  }
}
