package io.conclave.keyspace.command;

import static io.conclave.base.Require.require;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.raft.core.MemberId;
import java.util.List;

/**
 * A change to the key space, as stored in a Raft log entry. A command is built from the request
 * alone, without reading the tree. The effects of the v2 commands are specified in spec v2-keys §5.
 */
public sealed interface Command {

  /** The condition of a compare-and-swap or compare-and-delete; both parts must hold. */
  record Condition(boolean hasPrevValue, Bytes prevValue, long prevIndex) {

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
   * @param dir whether the client requested a directory; on a file that is error 104 (divergence 1)
   */
  record Update(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh)
      implements Command {}

  /** Updates a file if {@code condition} holds. */
  record CompareAndSwap(
      KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh, Condition condition)
      implements Command {}

  /**
   * Deletes a file or directory.
   *
   * @param recursive whether to delete a directory with its content; implies {@code dir}
   */
  record Delete(KeyPath key, boolean dir, boolean recursive) implements Command {}

  record CompareAndDelete(KeyPath key, Condition condition) implements Command {}

  /**
   * Expires the nodes that are due at the entry's own stamp, in order of their deadlines: at most
   * {@code KeySpace#EXPIRE_MAX}, and fewer if their keys are very long. Before {@code
   * CommandVersion#LEASE_CLOCK} it also expires leases, which {@link ExpireLeases} does from then
   * on. The leader proposes it; an idle member also does to get a new position for a snapshot.
   */
  record Sync() implements Command {}

  /**
   * Publishes a member's name, client URLs and command version. Each member proposes it at every
   * start.
   *
   * @param commandVersion the latest command version that the member's program can read
   */
  record Publish(MemberId member, String name, List<String> clientUrls, int commandVersion)
      implements Command {
    public Publish {
      clientUrls = List.copyOf(clientUrls);
    }
  }

  /**
   * A client's command together with the client's identity, so that permissions are checked when
   * the command is applied. The check by the receiving member is not enough: permissions may have
   * changed since, or that member's tree may have been stale.
   *
   * @param caller a user, a guest or the owner
   * @param slash whether the requested key ended with a slash, which affects permissions
   * @param recursive whether the request was recursive, which also affects permissions
   * @param certificate the common name in the client's certificate, or empty. It is only recorded
   *     in the history, and gives no permission
   */
  record WithCaller(
      Caller caller, boolean slash, boolean recursive, Bytes certificate, Command command)
      implements Command {

    private static final Bytes COMMON_NAME = Bytes.utf8("CN=");

    public WithCaller(Caller caller, boolean slash, boolean recursive, Command command) {
      this(caller, slash, recursive, Bytes.EMPTY, command);
    }

    /** Returns the name under which the history records this command; empty if there is none. */
    public Bytes author() {
      if (caller instanceof Caller.Known known) {
        return known.name();
      }
      return certificate.isEmpty() ? Bytes.EMPTY : COMMON_NAME.concat(certificate);
    }
  }

  /** Executes a v3 put, delete or transaction atomically. */
  record Operate(KeyOperation operation) implements Command {}

  /**
   * Creates a lease.
   *
   * @param seconds the TTL of the lease
   */
  record Grant(long lease, long seconds) implements Command {}

  /** Ends a lease, and deletes its keys. */
  record Revoke(long lease) implements Command {}

  /** Ends those of the leases that have no keys when the command is applied. */
  record RevokeUnused(List<Long> leases) implements Command {
    public RevokeUnused {
      leases = List.copyOf(leases);
    }
  }

  /** Renews leases. It batches all renewals that arrived while the previous batch was in flight. */
  record KeepAlive(List<Long> leases) implements Command {
    /** The most leases that members put into one entry: some milliseconds of work to apply. */
    public static final int LEASES_MAX = 10_000;

    public KeepAlive {
      leases = List.copyOf(leases);
    }
  }

  /**
   * Sets the clock of leases, and ends those that were due when it was last confirmed. It stops
   * after {@code KeySpace#EXPIRE_MAX} leases or keys. Appended by the leader only.
   */
  record ExpireLeases(LeaseClock clock) implements Command {}

  /** Discards the v3 change history before a revision. It takes no store index. */
  record Compact(long revision) implements Command {
    public Compact {
      require(revision >= 0, "invalid compaction revision %d", revision);
    }
  }

  /**
   * A compaction that a member proposes for its retention or for lack of space. It needs no
   * permission, and unlike {@link Compact} it does not make a client's compaction to an earlier
   * revision fail.
   */
  record AutoCompact(long revision) implements Command {}

  /**
   * Drops the v3 changes and the v2 events up to and including {@code index}. Unlike a compaction,
   * it leaves no reference to their values. A member proposes it when it has lost such values and
   * has no peer.
   */
  record DiscardHistory(long index) implements Command {}

  /**
   * Raises the store index by {@code distance}, past the indexes of lost writes. From {@link
   * CommandVersion#ENDED_SESSIONS} on, it then revokes the leases of locks and elections. A forced
   * start removes the other members with it, so it needs nobody's upgrade, and raises the command
   * version itself. A leader proposes it after a restore, and when a forced side yields.
   */
  record SkipIndexes(long distance) implements Command {}

  /** Sets the quota of a prefix, or removes it if the limit is 0. It takes one store index. */
  record SetQuota(Bytes prefix, long limitBytes) implements Command {}

  /** Changes users or roles, or enables or disables auth. It changes no key. */
  record ChangeAuth(AuthChange change) implements Command {}

  /**
   * Lets a new cluster use commands up to {@code commandVersion} although some founders have never
   * started; takes no index. It is itself a command of that version, so a founder that comes later
   * with an older program stops here, before its tree could differ. Only a leader and a forced
   * start append it.
   */
  record RaiseVersion(int commandVersion) implements Command {}

  /**
   * Gives the cluster the key of its {@link io.conclave.auth.TokenSecret}, unless it has one. It
   * takes no store index. Appended by the leader only.
   */
  record SetTokenSecret(Bytes key) implements Command {}

  /** The leader sets or raises the version that all members support, such as {@code 2.3.0}. */
  record SetClusterVersion(String version) implements Command {}

  /** A step of the comparison between members. It changes no key and takes no store index. */
  sealed interface OfAgreement extends Command {}

  /** Makes every member hash its state as of this entry. */
  record CheckState() implements OfAgreement {}

  /** Publishes a member's hash for the {@link CheckState} at the log index {@code index}. */
  record ReportState(MemberId member, long index, long hash) implements OfAgreement {}

  /** Asks the leader to offer a member a snapshot beyond {@code lastIndex}, where its log ends. */
  record FetchState(MemberId member, long lastIndex) implements OfAgreement {}
}
