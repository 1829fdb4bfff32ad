package io.conclave.keyspace.tree;

import static io.conclave.raft.core.Require.require;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.raft.core.Bytes;
import io.conclave.raft.core.MemberId;
import java.util.List;

/**
 * A change of the key space, decided by the request alone; what it does to which tree is told in
 * spec v2-keys §5.
 */
public sealed interface Command {

  /** What a compare-and-swap or compare-and-delete demands of the node; both parts must hold. */
  record Condition(boolean hasPrevValue, Bytes prevValue, long prevIndex) {
    /**
     * @param prevIndex unsigned, 0 for none
     */
    public static Condition index(long prevIndex) {
      return new Condition(false, Bytes.EMPTY, prevIndex);
    }

    public static Condition value(Bytes prevValue) {
      return new Condition(true, prevValue, 0);
    }
  }

  /** Replaces or creates a file, or an empty directory if {@code dir}. */
  record Set(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh) implements Command {}

  /** Creates a file or directory that must not exist. */
  record Create(KeyPath key, Bytes value, boolean dir, Ttl ttl) implements Command {}

  /** Creates a child named by the new index, 20 digits (spec v2-keys §11). */
  record CreateInOrder(KeyPath parent, Bytes value, boolean dir, Ttl ttl) implements Command {}

  /**
   * Changes the value or TTL of an existing node.
   *
   * @param dir the client asked for a directory; on a file that is error 104 (divergence 1)
   */
  record Update(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh)
      implements Command {}

  /** An update under a condition. */
  record CompareAndSwap(
      KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh, Condition condition)
      implements Command {}

  /**
   * @param recursive implies {@code dir}
   */
  record Delete(KeyPath key, boolean dir, boolean recursive) implements Command {}

  record CompareAndDelete(KeyPath key, Condition condition) implements Command {}

  /**
   * Expires what is due at the entry's own stamp, at most {@link KeySpace#EXPIRE_MAX} nodes, in
   * order of their deadline; fewer if their keys are very long. Before {@link
   * KeySpaceBatch#LEASE_CLOCK_VERSION} it also ends leases, as {@link ExpireLeases} does since.
   * Proposed by the leader only.
   */
  record Sync() implements Command {}

  /**
   * A member tells its name, its client URLs and what it can read, at each of its starts.
   *
   * @param commandVersion the latest version of commands that its program reads
   */
  record Publish(MemberId member, String name, List<String> clientUrls, int commandVersion)
      implements Command {
    public Publish {
      clientUrls = List.copyOf(clientUrls);
    }
  }

  /**
   * What a client asks for, with whom it is: rights may have changed since a member looked at them,
   * and that member may have been the last to hear of it. So they are looked at where the command
   * is applied.
   *
   * @param caller a user, a guest or the owner
   * @param slash whether one stood behind the key, which makes a difference to rights
   * @param recursive whether the request said so, likewise
   */
  record Asked(Caller caller, boolean slash, boolean recursive, Command command)
      implements Command {}

  /** What a client of v3 wants to be done with keys, in one step. */
  record Operate(KeyOperation operation) implements Command {}

  /**
   * Begins a lease.
   *
   * @param seconds how long it lasts, if nobody renews it
   */
  record Grant(long lease, long seconds) implements Command {}

  /** Ends a lease, and deletes its keys. */
  record Revoke(long lease) implements Command {}

  /** Renews leases: all that clients have asked for while another one was under way. */
  record KeepAlive(List<Long> leases) implements Command {
    /** The most leases that members put into one entry: some milliseconds of work to apply. */
    public static final int LEASES_MAX = 10_000;

    public KeepAlive {
      leases = List.copyOf(leases);
    }
  }

  /**
   * Sets the clock of leases, and ends those that were due when it was last confirmed. It stops
   * after {@link KeySpace#EXPIRE_MAX} leases or keys. Appended by the leader only.
   */
  record ExpireLeases(LeaseClock clock) implements Command {}

  /** Forgets what v3 keys were before a revision; takes no index. */
  record Compact(long revision) implements Command {
    public Compact {
      require(revision >= 0, "compacted to %d", revision);
    }
  }

  /** Changes users, roles or whether they count; no key. */
  record ChangeAuth(AuthChange change) implements Command {}

  /**
   * Lets a new cluster use commands up to {@code commandVersion} although some founders have never
   * started; takes no index. It is itself a command of that version, so a founder that comes later
   * with an older program stops here, before its tree could differ. Appended by the leader only.
   */
  record RaiseVersion(int commandVersion) implements Command {}

  /** The leader sets or raises the version that all members support, such as {@code 2.3.0}. */
  record SetClusterVersion(String version) implements Command {}
}
