package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.State;
import io.conclave.display.DecodedValue;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The writes that revert a mistake. The first selected change of a key has its old state, and the
 * last of all its changes has its current state. So the work depends on the number of changes, and
 * not on the number of keys in the prefix.
 */
final class UndoPlan extends Plan {

  final Scope scope;
  final History source;
  final Mistake mistake;

  boolean hasV2Changes;

  /** The parts of the scope in which no change was selected. */
  final List<Scope.Part> unmatched;

  private long directoryTtlsFrom;

  private UndoPlan(Store store, Undo.Request request, ValueSpool values) throws StoreFailure {
    super(store, values, request.expiring());
    this.scope = request.scope();
    this.source = store.past();
    source.requireSupported(request.filter());
    this.mistake = Mistake.resolve(request.filter(), scope, store);

    this.unmatched = new ArrayList<>(scope.parts);
  }

  static UndoPlan make(Store store, Undo.Request request, ValueSpool values)
      throws StoreFailure, IOException {
    UndoPlan plan = new UndoPlan(store, request, values);
    History.Extent extent = plan.source.changesSince(plan.mistake, plan.scope, plan::follow);
    plan.revision = extent.current();
    // A snapshot has the directories themselves.
    plan.directoryTtlsFrom =
        plan.source instanceof SnapshotHistory ? 0 : extent.directoryTtlsFrom();

    plan.steps.values().removeIf(plan::isUnchanged);
    plan.leaveOutDenied(plan.matching(Step::isPending));
    plan.findEndedLeases();
    if (!request.has(Undo.Switch.INCLUDE_LEASED)) {
      new RunningClients(store).leaveAlone(plan.matching(Step::isPending));
    }
    plan.leaveOutExpiring();
    if (!request.has(Undo.Switch.OVERWRITE_CONFLICTS)) {
      plan.matching(step -> step.isPending() && step.conflictAt != 0)
          .forEach(step -> step.state = State.CONFLICT);
    }
    plan.leaveOutTerminating();
    plan.fitIntoTransactions(extent.limits(), new TxnLimits(0, 0));
    return plan;
  }

  @Override
  public Scope scope() {
    return scope;
  }

  /** Whether a step writes a permanent key that may have been in a v2 directory with a TTL. */
  boolean mayLoseTtl(Step step) {
    return step.isPending()
        && !step.isDelete()
        && !step.expiring
        && step.lease == 0
        && step.deletedAt < directoryTtlsFrom
        && step.key.at(0) == '/'
        && !KubernetesKeys.ALL.contains(step.key);
  }

  private boolean follow(Change change) throws StoreFailure, IOException {
    Step step = steps.get(change.key());
    if (step == null) {
      if (!mistake.includes(change) || !scope.contains(change.key())) {
        return true;
      }
      step = firstChange(change);
      unmatched.removeIf(part -> part.contains(change.key()));
    } else if (!mistake.includes(change)) {
      step.conflictAt = change.revision();
    }
    step.mayBeOfV2 = !change.api().equals("v3");
    boolean isV2 = change.api().equals("v2");
    hasV2Changes |= isV2;
    boolean hadTtl = change.prevHasTtl() || (isV2 && change.action().equals("expire"));
    if (change.kv().isEmpty() && hadTtl && !step.hasCurrentTtl) {
      step.expiring |= !step.isDelete() && step.lease == 0; // its directory had the TTL
    }
    Optional<KeyValue> now = change.kv();
    if (now.isEmpty()) {
      step.deletedAt = Math.min(step.deletedAt, change.api().isEmpty() ? 0 : change.revision());
    }
    step.modRevision = now.map(KeyValue::modRevision).orElse(0L);
    step.currentLease = now.map(KeyValue::lease).orElse(0L);
    step.currentBytes = now.map(kv -> kv.value().length()).orElse(0);
    step.hasCurrentTtl = change.hasTtl();
    step.hasSameValue = now.isPresent() ? hasPlannedValue(step, now.get()) : step.isDelete();
    // Short-lived keys must not fill the heap. With a filter, a later change could be a conflict.
    if (mistake.filter().selectsAllFromStart()
        && step.isPending()
        && step.isDelete()
        && !step.exists()) {
      remove(step);
    }
    return true;
  }

  private Step firstChange(Change change) throws StoreFailure, IOException {
    Step step = add(change.key(), "undo longer prefixes one by one");
    Optional<KeyValue> before = change.prevKv();
    if (before.isPresent()) {
      step.valueOrNull = values.add(before.get().value());
      step.lease = before.get().lease();
      step.expiring = change.prevHasTtl();
    } else if (change.kv().map(kv -> kv.version() > 1).orElse(true)) {
      // The key existed, but the history came from an etcd that had compacted that state.
      step.state = State.COMPACTED;
    }
    return step;
  }

  private boolean isUnchanged(Step step) {
    if (!step.isPending() || !step.hasSameValue) {
      return false;
    }
    if (!step.expiring) {
      return step.lease == step.currentLease && !step.hasCurrentTtl;
    }
    // A client that has registered the same value again keeps its own TTL or lease.
    return step.hasCurrentTtl || step.currentLease != 0 || expiring instanceof Expiring.Permanent;
  }

  private void findEndedLeases() throws StoreFailure {
    List<Step> leased = matching(step -> step.isPending() && step.lease != 0);
    Set<Long> alive = leased.isEmpty() ? Set.of() : store.leases();
    leased.forEach(step -> step.expiring = !alive.contains(step.lease));
    steps.values().removeIf(this::isUnchanged);
  }

  private void leaveOutExpiring() {
    for (Step step : matching(step -> step.isPending() && step.expiring)) {
      if (expiring instanceof Expiring.Skip) {
        step.state = step.lease == 0 ? State.HAD_TTL : State.LEASE_ENDED;
      }
      step.lease = 0;
    }
  }

  /**
   * Kubernetes marks an object before it deletes it, and would delete a marked one again. A user
   * who names the key itself gets it anyway, as to put back a finalizer.
   */
  private void leaveOutTerminating() throws StoreFailure, IOException {
    Set<Bytes> named = Set.copyOf(scope.names(Scope.Kind.KEY));
    Set<Bytes> namespaces = new TreeSet<>(scope.names(Scope.Kind.NAMESPACE));
    for (Step step : matching(step -> step.isPending() && !step.isDelete())) {
      if (!KubernetesKeys.ALL.contains(step.key) || named.contains(step.key)) {
        continue;
      }
      if (DecodedValue.of(values.read(step.valueOrNull)).isBeingDeleted()) {
        step.state = State.TERMINATING;
      } else {
        KubernetesKeys.namespaceOf(step.key).map(Bytes::utf8).ifPresent(namespaces::add);
      }
    }
    refuseTerminating(namespaces);
    // The old mark adds nothing to an object that still has one, but would delete a successor.
    for (Step step : matching(step -> step.state == State.TERMINATING && step.exists())) {
      if (store.get(step.key).stream()
          .anyMatch(kv -> DecodedValue.of(kv.value()).isBeingDeleted())) {
        step.state = State.PENDING;
      }
    }
  }

  private void refuseTerminating(Set<Bytes> namespaces) throws StoreFailure {
    for (Bytes name : namespaces) {
      Step own = steps.get(KubernetesKeys.ofNamespace(name));
      if (own != null && own.state == State.TERMINATING) {
        throw new StoreFailure(
            ("Kubernetes was already deleting the namespace %s before the selected changes; undo"
                 + " --namespace %1$s without a revision or time finds the start of the deletion")
                .formatted(TerminalText.of(name)));
      }
    }
  }
}
