package io.conclave.member.peer;

/**
 * The receiving actor of a message between members. Its path decides which of Artery's connections
 * carries the message (architecture, "Peers"): all lanes but {@link #MEMBER} use the one for large
 * messages.
 *
 * <p>Each boot has its own paths. Artery caches the actor that a path resolved to, even after that
 * actor has stopped. So after a supervised restart, no message would reach an actor under the path
 * of its predecessor.
 */
public enum PeerLane {
  /** Urgent messages: heartbeats, votes and acknowledgements. */
  MEMBER("/user/raft/", "member-"),

  /** All AppendEntries in their order, and whatever else is too large for {@link #MEMBER}. */
  BULK("/user/raft/bulk/", "assembler-"),

  SNAPSHOT_RECEIVER("/user/raft/snapshots/", "receiver-"),
  SNAPSHOT_SENDER("/user/raft/snapshots/", "sender-"),

  /** The repair of damaged values. Members without command version 7 lack this lane. */
  VALUES("/user/raft/bulk/", "values-");

  /**
   * Path of the actor that receives greetings. It is the same for all boots, and is reached by
   * actor selection.
   */
  public static final String GREETINGS_PATH = "/user/raft/peers";

  private final String parent;
  private final String name;

  PeerLane(String parent, String name) {
    this.parent = parent;
    this.name = name;
  }

  /** Returns the path of this lane's receiving actor for {@code boot}. */
  public String path(Boot boot) {
    return parent + name(boot);
  }

  /** Returns the name of that actor, which is the last element of {@link #path}. */
  public String name(Boot boot) {
    return name + boot.counter();
  }
}
