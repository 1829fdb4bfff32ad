package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.time.LocalZone;
import io.conclave.display.DecodedValue;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds the last deletion of a Kubernetes namespace. Kubernetes first gives the Namespace object a
 * {@code deletionTimestamp}, then deletes the contents, and the object last.
 */
public final class NamespaceDeletion {
  private final Bytes key;

  /** The oldest change of the deletion that has been seen. */
  private Optional<Change> oldest = Optional.empty();

  /** The revision at which the namespace came back, or 0. */
  private long returnedAt;

  private NamespaceDeletion(Bytes key) {
    this.key = key;
  }

  /**
   * Gives a filter the start of the deletion of the scope's one namespace. If the namespace has
   * come back, the filter ends before that, so that newer objects stay.
   */
  public static ChangeFilter select(
      Store store, Scope scope, ChangeFilter filter, Consumer<String> remarks)
      throws StoreFailure, IOException {
    Bytes name = scope.names(Scope.Kind.NAMESPACE).getFirst();
    var search = new NamespaceDeletion(KubernetesKeys.ofNamespace(name));
    ChangeListRequest request =
        Store.changesOf(KeyRange.of(search.key)).newestFirst(true).values(true);
    Optional<Moment> until = Optional.empty();
    if (filter.until().isPresent()) {
      long last = Math.max(1, store.revisionAt(filter.until().get()));
      request.maxRevision(last);
      until = Optional.of(new Moment.Revision(last));
    }
    long first = store.past().changes(request, search::visit).first();
    boolean hasReturned = search.returnedAt != 0 && until.isEmpty();
    Optional<Change> start = search.oldest.filter(change -> isIntact(change.prevKv()));
    // If it has returned and is missing again, its last deletion lies in a gap.
    if (start.isEmpty() || (hasReturned && store.get(search.key).isEmpty())) {
      throw new StoreFailure(
          "the start of a deletion of the namespace %s was not found; check the name, or give --to. %s"
              .formatted(name.utf8(), store.past().describeStart(first)));
    }
    Change change = start.get();
    if (DecodedValue.of(change.prevKvOrEmpty().value()).isEncrypted()) {
      throw new StoreFailure(
          ("the namespace %s is encrypted, so the start of its deletion cannot be seen; give --to"
                  + " with a revision before the last puts that history %s lists")
              .formatted(name.utf8(), search.key.utf8()));
    }
    remarks.accept(
        "The deletion of the namespace %s began with revision %d%s."
            .formatted(
                name.utf8(),
                change.revision(),
                ChangeListing.time(change, LocalZone.forOutput()).map(", at "::concat).orElse("")));
    if (hasReturned) {
      until = Optional.of(new Moment.Revision(search.returnedAt - 1));
      remarks.accept(
          "It exists again since revision %d. To discard the changes since then too, add --to %d."
              .formatted(search.returnedAt, change.revision() - 1));
    }
    return new ChangeFilter(
        Optional.empty(),
        Optional.of(new Moment.Revision(change.revision())),
        until,
        filter.user(),
        filter.actions());
  }

  /** Receives the changes of the Namespace object, newest first. */
  private boolean visit(Change change) {
    if (oldest.isPresent() && oldest.get().prevKvOrEmpty().modRevision() != change.revision()) {
      return false; // A gap hides the start.
    }
    if (isIntact(change.kv())) {
      returnedAt = change.revision();
      return true;
    }
    oldest = Optional.of(change);
    return !isIntact(change.prevKv());
  }

  private static boolean isIntact(Optional<KeyValue> state) {
    return state.isPresent() && !DecodedValue.of(state.get().value()).isBeingDeleted();
  }
}
