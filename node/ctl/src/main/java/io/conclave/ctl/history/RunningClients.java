package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.State;
import io.conclave.keyspace.key.LockNames;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Finds the keys of a plan that belong to running clients. A client does not expect another to
 * write these keys: it would lose its lock or registration without notice, or hold a lock that it
 * has released.
 */
public final class RunningClients {
  private final Store store;

  /** The directories above the previous key, the deepest first. Each is requested only once. */
  private final Deque<Directory> path = new ArrayDeque<>();

  private record Directory(Bytes prefix, boolean hasTtl) {}

  RunningClients(Store store) {
    this.store = store;
  }

  void leaveAlone(List<Step> sorted) throws StoreFailure {
    for (Step step : sorted) {
      step.state = stateOf(step);
    }
  }

  private State stateOf(Step step) throws StoreFailure {
    if (step.currentLease != 0) {
      return State.HELD_BY_LEASE;
    }
    if (step.hasCurrentTtl || (step.mayBeOfV2 && isBelowTtl(step.key))) {
      return State.HELD_BY_TTL;
    }
    if (isLock(step)) {
      return State.LOCK;
    }
    // A lock can have any name, and its release looks like any other delete.
    return step.lease != 0 && !step.expiring ? State.RELEASED : State.PENDING;
  }

  public static boolean isLock(Step step) {
    if (step.lease != 0 || step.expiring) {
      return KubernetesKeys.isLease(step.key) || LockNames.lockOf(step.key, step.lease).isPresent();
    }
    // An ordinary object or namespace of Kubernetes may have any name.
    return KubernetesKeys.ALL.contains(step.key)
        ? KubernetesKeys.isLease(step.key)
        : LockNames.isNamedAsLock(step.key);
  }

  /** Some v2 clients register a directory with a TTL, whose keys have none of their own. */
  private boolean isBelowTtl(Bytes key) throws StoreFailure {
    if (key.at(0) != '/') {
      return false;
    }
    while (!path.isEmpty() && !key.startsWith(path.element().prefix())) {
      path.pop();
    }
    boolean hasTtl = !path.isEmpty() && path.element().hasTtl();
    int from = path.isEmpty() ? 1 : path.element().prefix().length();
    for (int at = from; at < key.length() && !hasTtl; at++) {
      if (key.at(at) == '/') {
        Bytes prefix = key.slice(0, at + 1);
        hasTtl = store.hasTtl(prefix);
        path.push(new Directory(prefix, hasTtl));
      }
    }
    return hasTtl;
  }
}
