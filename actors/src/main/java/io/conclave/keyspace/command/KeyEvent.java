package io.conclave.keyspace.command;

import io.conclave.keyspace.key.KeyPath;
import java.util.Optional;

/**
 * A v2 event: the body of the response to a v2 request, and for a write also what watchers receive.
 *
 * @param index the store index of the event; for an update of a directory this is not the
 *     modifiedIndex that later reads show
 * @param refresh whether only the TTL was refreshed; a refresh takes an index and a slot in the
 *     history, but no watcher sees it
 * @param created whether the key did not exist before, so that the response status is 201
 */
public record KeyEvent(
    Action action,
    NodeView node,
    NodeView prevNodeOrNull,
    long index,
    boolean refresh,
    boolean created) {

  /** The {@code action} field of the event's JSON. */
  public enum Action {
    GET("get"),
    SET("set"),
    CREATE("create"),
    UPDATE("update"),
    COMPARE_AND_SWAP("compareAndSwap"),
    DELETE("delete"),
    COMPARE_AND_DELETE("compareAndDelete"),
    EXPIRE("expire"),
    /** A write in the history that has lost a value; see {@link #compacted}. v2 never sends it. */
    COMPACTED("compacted"),
    /** A removal in the history that has lost the removed value. v2 never sends it. */
    COMPACTED_REMOVAL("compacted");

    private final String json;

    Action(String json) {
      this.json = json;
    }

    public String json() {
      return json;
    }

    /** Whether the action removes the node and everything below it. */
    public boolean removes() {
      return this == DELETE
          || this == COMPARE_AND_DELETE
          || this == EXPIRE
          || this == COMPACTED_REMOVAL;
    }
  }

  public Optional<NodeView> prevNode() {
    return Optional.ofNullable(prevNodeOrNull);
  }

  /**
   * Returns the event without its value and previous node, for when there is no memory for them.
   */
  public KeyEvent withoutValues() {
    return new KeyEvent(action, node.withoutValue(), null, index, refresh, created);
  }

  /**
   * Returns what the history keeps of this event when a client compacts it: the key, and the value
   * if the key still has it.
   */
  public KeyEvent compacted(boolean isCurrent) {
    Action kept = action.removes() ? Action.COMPACTED_REMOVAL : Action.COMPACTED;
    return new KeyEvent(kept, isCurrent ? node : node.withoutValue(), null, index, false, false);
  }

  public boolean isCompacted() {
    return action == Action.COMPACTED || action == Action.COMPACTED_REMOVAL;
  }

  /** Returns this event with other views of its nodes. */
  public KeyEvent with(NodeView otherNode, NodeView otherPrevNodeOrNull) {
    return new KeyEvent(action, otherNode, otherPrevNodeOrNull, index, refresh, created);
  }

  public KeyPath key() {
    return node.key();
  }
}
