package io.conclave.member;

import io.conclave.member.recovery.ForcedStart;
import io.conclave.member.recovery.Holdings;
import io.conclave.raft.core.Membership;

/**
 * Decides whether this member may begin a new log, and durably records that it has one. Without
 * that record, an empty journal could belong to a new member or to one that lost all its data.
 */
public interface Founding {
  /** The way in which a member with an empty journal starts. */
  sealed interface Beginning {
    /**
     * The member is an initial member of a new cluster.
     *
     * @param initial the log's first configuration, which is the same on all its members and
     *     contains this one
     */
    record NewCluster(Membership initial) implements Beginning {}

    /** The cluster exists and sends this member its log; until then it has no configuration. */
    record Join() implements Beginning {}

    /** The member has had a journal before, so an empty one means that data was lost. */
    record AlreadyBegun() implements Beginning {}
  }

  Beginning beginning();

  /** Returns the {@link Holdings#restoreFlags} of the data directory. */
  long restoreFlags();

  /**
   * Whether the member continues alone because the others are lost for good. It is true at most
   * until {@link #formed} is called, so that members that join later are kept.
   */
  boolean forcesNewCluster();

  /** Returns how the member is forced, if it {@link #forcesNewCluster}. */
  ForcedStart.Options forcing();

  /**
   * Records that the log exists on disk; durable when it returns. Called before the member sends
   * anything that depends on the log, and again at every later start.
   */
  void formed();
}
