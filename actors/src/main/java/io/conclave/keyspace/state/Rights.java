package io.conclave.keyspace.state;

import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.Scope;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.tree.Leases;

/**
 * Decides whether a caller may execute a command, given the users, roles and leases of one version
 * of the key space. v3 commands follow the rules of etcd 3.4.
 *
 * @param commandVersion selects the rules, because an old log entry must keep its outcome
 */
record Rights(AuthState auth, Leases leases, int commandVersion) {
  /** From this command version on, a compaction needs root, and a revocation needs a user. */
  static final int STRICT_VERSION = 6;

  private static final Bytes SLASH = Bytes.utf8("/");

  boolean allow(Command.WithCaller withCaller) {
    Caller caller = withCaller.caller();
    return !auth.isEnabled()
        || switch (withCaller.command()) {
          case Command.Set set -> allow(withCaller, set.key());
          case Command.Create create -> allow(withCaller, create.key());
          case Command.CreateInOrder create -> allow(withCaller, create.parent());
          case Command.Update update -> allow(withCaller, update.key());
          case Command.CompareAndSwap swap -> allow(withCaller, swap.key());
          case Command.Delete delete -> allow(withCaller, delete.key());
          case Command.CompareAndDelete delete -> allow(withCaller, delete.key());
          case Command.Operate(KeyOperation operation) -> allow(caller, operation);
          case Command.Grant grant -> AccessRule.allowsLeases(auth, caller);
          case Command.Revoke(long lease) ->
              allowChange(caller, lease)
                  && (commandVersion < STRICT_VERSION || AccessRule.allowsLeases(auth, caller));
          case Command.KeepAlive renewal -> true;
          case Command.Compact compact ->
              commandVersion < STRICT_VERSION
                  ? AccessRule.allowsLeases(auth, caller)
                  : AccessRule.isRoot(auth, caller);
          case Command.ChangeAuth change -> AccessRule.isRoot(auth, caller);
          case Command.AutoCompact compact -> true;
          case Command.DiscardHistory discard -> true;
          case Command.Sync sync -> true;
          case Command.RaiseVersion raise -> true;
          case Command.ExpireLeases expiry -> true;
          case Command.Publish publish -> true;
          case Command.SetClusterVersion version -> true;
          case Command.WithCaller twice -> false;
        };
  }

  private boolean allow(Command.WithCaller withCaller, KeyPath key) {
    Bytes sent = withCaller.slash() && !key.isRoot() ? key.bytes().concat(SLASH) : key.bytes();
    return AccessRule.allowsKey(auth, withCaller.caller(), sent, true, withCaller.recursive());
  }

  /**
   * Checks an operation. Both branches of a transaction are checked, whichever is taken; otherwise
   * a refusal would reveal the result of the comparisons.
   */
  private boolean allow(Caller caller, KeyOperation operation) {
    return switch (operation) {
      case KeyOperation.Range range -> allow(caller, range.keys(), false);
      case KeyOperation.Put put ->
          allow(caller, KeyRange.of(put.key()), true)
              && (!put.previous() || allow(caller, KeyRange.of(put.key()), false))
              && allowChange(caller, put.lease());
      case KeyOperation.DeleteRange(KeyRange keys, boolean previous) ->
          allow(caller, keys, true) && (!previous || allow(caller, keys, false));
      case KeyOperation.Txn txn ->
          txn.compares().stream().allMatch(each -> allow(caller, each.keys(), false))
              && txn.success().stream().allMatch(each -> allow(caller, each))
              && txn.failure().stream().allMatch(each -> allow(caller, each));
    };
  }

  private boolean allow(Caller caller, KeyRange keys, boolean write) {
    return AccessRule.allowsRange(auth, caller, new Scope(keys.key(), keys.end()), write);
  }

  /**
   * Whether {@code caller} may write all keys of a lease. Attaching another key requires this too;
   * otherwise other users could no longer revoke the lease.
   */
  private boolean allowChange(Caller caller, long id) {
    return allowKeysOfLease(caller, id, true);
  }

  /** Whether {@code caller} may read, or write, all keys of a lease. */
  boolean allowKeysOfLease(Caller caller, long id, boolean write) {
    Lease lease = leases.findOrNull(id);
    return lease == null
        || lease.span().map(span -> allow(caller, span, write)).orElse(true)
        || lease.lazyKeys().stream().allMatch(key -> allow(caller, KeyRange.of(key), write));
  }
}
