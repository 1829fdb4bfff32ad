package io.conclave.api.v3.response;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.display.DecodedValue;
import io.conclave.display.ValueDiff;
import io.conclave.keyspace.history.ChangeSearch;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.ClientView;
import io.conclave.net.grpc.BrowseCompareRequest;
import io.conclave.net.grpc.BrowseCompareResponse;
import io.conclave.net.grpc.BrowseDiffRequest;
import io.conclave.net.grpc.BrowseDiffResponse;
import io.conclave.net.grpc.BrowseValueRequest;
import io.conclave.net.grpc.BrowseValueResponse;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Builds the responses that show a value or a difference. Its caller checks the permission. */
public final class ValueViews {
  private final ClientView tree;
  private final ResponseBudget budget;

  public ValueViews(ClientView tree, ResponseBudget budget) {
    this.tree = tree;
    this.budget = budget;
  }

  public BrowseValueResponse value(BrowseValueRequest request) throws Refused {
    Value value =
        tree.browser().list(request.key(), Bytes.EMPTY, 1, entry -> true).entries().stream()
            .filter(entry -> entry.key().equals(request.key()))
            .flatMap(entry -> entry.file().stream())
            .findFirst()
            .orElseThrow(() -> new Refused(EtcdError.KEY_NOT_FOUND.status()))
            .content();
    return withMemoryFor(
        value.length(),
        () -> {
          DecodedValue decoded = DecodedValue.of(value.read());
          DecodedValue.View view = decoded.view(request.hex());
          return new BrowseValueResponse()
              .format(decoded.description())
              .text(view.text())
              .hex(view.isHex())
              .incomplete(view.isCut());
        });
  }

  public BrowseDiffResponse diff(BrowseDiffRequest request, PagedHistory history) throws Refused {
    long revision = Math.max(0, request.revision());
    if (revision < history.first()) {
      throw new Refused(EtcdError.COMPACTED.status());
    }
    var query =
        new ChangeSearch.Query(
            KeyRange.of(request.key()),
            KeyRanges.ALL,
            revision,
            revision,
            false,
            0,
            Integer.MAX_VALUE,
            Long.MAX_VALUE,
            false);
    // A transaction can change a key more than once.
    List<ChangeSearch.Change> changes = tree.searchChanges(query).changes();
    if (changes.isEmpty()) {
      throw new Refused(EtcdError.NO_SUCH_CHANGE.status(revision));
    }
    ChangeSearch.Change first = changes.getFirst();
    if (first.before().isEmpty() && first.after().isEmpty()) {
      throw new Refused(EtcdError.COMPACTED.status()); // A large delete has lost its values.
    }
    Value before = valueOf(first.before());
    Value after = valueOf(changes.getLast().after());
    return withMemoryFor(
        (long) before.length() + after.length(),
        () -> new BrowseDiffResponse().lines(ValueDiff.briefly(before.read(), after.read())));
  }

  public BrowseCompareResponse compare(BrowseCompareRequest request) throws Refused {
    Bytes before = request.before();
    Bytes after = request.after();
    return withMemoryFor(
        (long) before.length() + after.length(),
        () ->
            new BrowseCompareResponse().lines(ValueDiff.byField(before, after).orElse(List.of())));
  }

  private static Value valueOf(Optional<ChangeSearch.State> state) {
    return state.isPresent() ? state.get().key().content() : Bytes.EMPTY;
  }

  private <T> T withMemoryFor(long valueBytes, Supplier<T> work) throws Refused {
    long bytes = DecodedValue.workingBytes(valueBytes);
    Reservation reservation =
        budget
            .reserve(bytes)
            .orElseThrow(
                () -> new Refused(EtcdError.EXHAUSTED.status(budget.refusalMessage(bytes))));
    try {
      return work.get();
    } finally {
      reservation.release();
    }
  }
}
