package io.conclave.keyspace.state;

import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.PathRights;
import io.conclave.auth.Scope;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.Leases;
import io.conclave.keyspace.tree.Node;

/**
 * Decides whether a caller may execute a command, given the users, roles, leases and keys of one
 * version of the key space. v3 commands follow the rules of etcd 3.4.
 *
 * @param commandVersion selects the rules, because an old log entry must keep its outcome
 */
record Rights(AuthState auth, Leases leases, Directory root, int commandVersion) {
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
                  && (commandVersion < CommandVersion.STRICT_RIGHTS.number
                      || AccessRule.allowsLeases(auth, caller));
          case Command.RevokeUnused revoke -> AccessRule.isRoot(auth, caller);
          case Command.KeepAlive renewal -> true;
          case Command.Compact compact ->
              commandVersion < CommandVersion.STRICT_RIGHTS.number
                  ? AccessRule.allowsLeases(auth, caller)
                  : AccessRule.isRoot(auth, caller);
          case Command.ChangeAuth change -> AccessRule.isRoot(auth, caller);
          case Command.SetQuota quota -> AccessRule.isRoot(auth, caller);
          case Command.AutoCompact compact -> true;
          case Command.OfAgreement step -> true;
          case Command.DiscardHistory discard -> true;
          case Command.SkipIndexes skip -> true;
          case Command.Sync sync -> true;
          case Command.RaiseVersion raise -> true;
          case Command.SetTokenSecret secret -> true;
          case Command.ExpireLeases expiry -> true;
          case Command.Publish publish -> true;
          case Command.SetClusterVersion version -> true;
          case Command.WithCaller twice -> false;
        };
  }

  private boolean allow(Command.WithCaller withCaller, KeyPath key) {
    if (!AccessRule.allowsKey(
        auth, withCaller.caller(), sent(withCaller, key), true, withCaller.recursive())) {
      return false;
    }
    PathRights rights = rightsAt(withCaller, key);
    return rights.equals(PathRights.ALL) || cover(rights, withCaller.command(), key);
  }

  /** Whether {@code rights} cover all keys that a v2 command can compare, change or let expire. */
  private boolean cover(PathRights rights, Command command, KeyPath key) {
    Node node = root.descendantOrNull(key.names());
    boolean mayReplace = rights.writesKey() || node == null || node.fileOrNull() == null;
    boolean writesTree = rights.writesKey() && rights.writesBelow();
    return switch (command) {
      case Command.Set set when set.dir() ->
          set.ttl().equals(Ttl.PERMANENT) ? mayReplace : writesTree;
      case Command.Create create when create.dir() ->
          create.ttl().equals(Ttl.PERMANENT) || writesTree;
      case Command.Update update when node instanceof Directory -> writesTree;
      case Command.CreateInOrder create -> rights.writesBelow();
      case Command.Delete delete ->
          mayReplace && (rights.writesBelow() || !(node instanceof Directory));
      case Command.CompareAndSwap swap -> rights.writesKey() && rights.readsKey();
      case Command.CompareAndDelete delete -> rights.writesKey() && rights.readsKey();
      default -> rights.writesKey();
    };
  }

  /** Returns the outcome of a command without the stored value, if its caller may only write. */
  Outcome visiblePart(Command.WithCaller withCaller, Outcome outcome) {
    if (auth.isEnabled()
        && outcome instanceof Outcome.Changed(KeyEvent event)
        && event.prevNode().filter(previous -> !previous.dir()).isPresent()
        && !rightsAt(withCaller, event.key()).readsKey()) {
      return new Outcome.Changed(
          event.refresh() ? event.withoutValues() : event.with(event.node(), null));
    }
    return outcome;
  }

  private PathRights rightsAt(Command.WithCaller withCaller, KeyPath key) {
    return PathRights.of(
        auth, withCaller.caller(), sent(withCaller, key), true, withCaller.recursive());
  }

  private static Bytes sent(Command.WithCaller withCaller, KeyPath key) {
    return withCaller.slash() && !key.isRoot() ? key.bytes().concat(SLASH) : key.bytes();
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
    return lease == null || AccessRule.allowsAll(auth, caller, lease::firstKeyFrom, write);
  }
}
