package io.conclave.raft.core;

import io.conclave.base.Bytes;

/**
 * A command or membership change for the leader to append to the log.
 *
 * @param id identifies this attempt; a retry gets a new id
 */
public record Proposal(RequestId id, Content content) {
  /** The payload of a proposal. */
  public sealed interface Content {
    /** Size in bytes that counts against limits. */
    default int length() {
      return 0;
    }
  }

  /** A key space command, encoded by the key space's codec. */
  public record Command(Bytes bytes) implements Content {
    @Override
    public int length() {
      return bytes.length();
    }
  }

  /**
   * A single-step change of the configuration.
   *
   * @param strict whether the leader must refuse to remove a voter unless a quorum of the remaining
   *     voters responds, whatever its own options are. A strict addition is the second step of a
   *     replacement, so the limit on standbys does not apply to it
   */
  public record Change(Membership.Change change, boolean strict) implements Content {}

  /** Creates the proposal of a command. */
  public Proposal(RequestId id, Bytes command) {
    this(id, new Command(command));
  }
}
