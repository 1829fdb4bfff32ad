package io.conclave.ctl.history;

import io.conclave.ctl.time.Neighbours;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.RevisionGetRequest;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** The history that a member of Conclave keeps until it is compacted. */
final class ConclaveHistory implements History {
  private static final int CHANGES_PER_RESPONSE = 5000;

  private final Store store;

  ConclaveHistory(Store store) {
    this.store = store;
  }

  @Override
  public Extent extent(KeyRange keys) throws StoreFailure {
    return extentOf(list(Store.changesOf(keys).txnLimits(true).newestFirst(true).maxRevision(1)));
  }

  @Override
  public long revisionAt(Instant time) throws StoreFailure {
    return store
        .call(HistoryService.REVISION_GET, new RevisionGetRequest().time(time.toEpochMilli()))
        .revision();
  }

  @Override
  public Extent changes(ChangeListRequest request, Visitor visitor)
      throws StoreFailure, IOException {
    boolean newestFirst = request.newestFirst();
    if (request.limit() == 0) {
      request.limit(CHANGES_PER_RESPONSE);
    }
    ChangeListResponse response = list(request.txnLimits(true));
    Extent extent = extentOf(response);
    long end = Store.lastRevision(request, extent.current());
    while (true) {
      for (Change change : response.changes()) {
        if (!visitor.visit(change)) {
          return extent;
        }
      }
      long next = response.nextRevision();
      if (!response.more() || next < extent.first()) {
        return extent;
      }
      ChangeListRequest rest = request.withoutSkip().skip(response.nextSkip()).maxRevision(end);
      response = list(newestFirst ? rest.maxRevision(next) : rest.minRevision(next));
      if (response.firstRevision() > next) {
        throw StoreFailure.compacted();
      }
    }
  }

  @Override
  public Neighbours around(long revision) throws StoreFailure {
    return new Neighbours(
        revision,
        revision == 0
            ? Optional.empty()
            : first(Store.changesOf(KeyRange.ALL).newestFirst(true).maxRevision(revision)),
        first(Store.changesOf(KeyRange.ALL).minRevision(revision + 1)));
  }

  private Optional<Change> first(ChangeListRequest request) throws StoreFailure {
    return list(request.limit(1)).changes().stream().findFirst();
  }

  private ChangeListResponse list(ChangeListRequest request) throws StoreFailure {
    return store.call(HistoryService.CHANGE_LIST, request);
  }

  private static Extent extentOf(ChangeListResponse response) {
    return new Extent(
        response.firstRevision(),
        response.headerOrEmpty().revision(),
        Optional.of(TxnLimits.reportedIn(response)),
        response.directoryTtlsFrom() == 0 ? Long.MAX_VALUE : response.directoryTtlsFrom());
  }
}
