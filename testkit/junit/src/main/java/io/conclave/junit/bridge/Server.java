package io.conclave.junit.bridge;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * One start of a member.
 *
 * <p>The methods that change the store are meant for the leader. They return false if they have not
 * reached their result yet, for example because of an election, and can be repeated safely.
 */
public interface Server {
  /** Starts members. */
  interface Factory {
    /** Returns a free loopback port that the system does not assign to outgoing connections. */
    int freePort();

    /**
     * Starts a member, and returns before it listens. The calling thread must be a new one, whose
     * context class loader is that of this factory: the member's threads inherit from it.
     *
     * @param mayReach whether messages to the peer at a port are sent; must not block
     * @param log receives each line of the member's log
     * @throws IllegalArgumentException if the member refuses to start
     */
    Server start(List<String> flags, IntPredicate mayReach, Consumer<String> log);
  }

  /**
   * A member's view of itself and its cluster.
   *
   * @param ready whether it has joined a quorum since its start, and serves all APIs
   * @param leader the id of the leader that it knows, or 0
   * @param quorum the number of members that the cluster needs
   */
  record State(
      boolean ready,
      long id,
      long leader,
      long term,
      int quorum,
      long commitIndex,
      long appliedIndex) {}

  /** Returns the member's state; empty before it listens and after it has ended. */
  Optional<State> state();

  /** Returns the reason if the member has ended by itself. */
  Optional<String> failure();

  /** Stops the member gracefully, and returns when it has ended. */
  void stop();

  /** Ends the member without transferring leadership, and returns when it has ended. */
  void kill();

  /** Makes the member ask for votes now, unless it knows a leader. */
  void campaign();

  /** Returns the cluster time in milliseconds; empty if no quorum has confirmed it. */
  OptionalLong clusterTime();

  /** Returns the current revision; empty if no quorum has confirmed it. */
  OptionalLong revision();

  /** Returns the ids of all leases; empty if no quorum has confirmed them. */
  Optional<List<Long>> leases();

  /**
   * Advances cluster time to {@code millis}, and removes the keys and leases that are due by then.
   */
  boolean skipTimeTo(long millis);

  /** Ends a lease, if it exists. */
  boolean revoke(long lease);

  /** Discards the history before {@code revision}, which must not be in the future. */
  boolean compact(long revision);

  /** Disables authentication, and removes all users, roles, leases, keys and history. */
  boolean clear();
}
