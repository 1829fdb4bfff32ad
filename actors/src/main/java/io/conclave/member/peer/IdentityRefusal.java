package io.conclave.member.peer;

import io.conclave.member.recovery.DirectoryRules.Objection;

/**
 * Why a greeting is refused. It is sent between members as its ordinal, so only append constants
 * and never reorder them.
 */
public enum IdentityRefusal {
  /** The greeting names another cluster. */
  OTHER_CLUSTER(false),
  /** The cluster ids are equal, but the bootstrap entries differ. */
  OTHER_FIRST_ENTRY(false),
  /** The member was removed; its process ends by itself with exit code 0. */
  REMOVED(true),
  /** The data dir was wiped, or swapped with another member's. */
  OTHER_DATA_DIR(true),
  /** The data dir is a copy made before a start that a peer has already seen. */
  OLD_COPY(true),
  /** Another copy of the data dir has made the same start, and may still run. */
  CLONE(true),
  /** Data that the member is known to have had on disk is gone. */
  LOST_WRITES(true),
  /** The receiver already knows more member ids than any cluster can have. */
  TOO_MANY_MEMBERS(false);

  private final boolean endsProcess;

  IdentityRefusal(boolean endsProcess) {
    this.endsProcess = endsProcess;
  }

  /**
   * Whether this reason can end a process that has data; {@link Disputes} decides whether it does.
   */
  public boolean endsProcess() {
    return endsProcess;
  }

  Objection objection() {
    return switch (this) {
      case OTHER_DATA_DIR -> Objection.OTHER_DIRECTORY;
      case OLD_COPY, CLONE, LOST_WRITES -> Objection.OLDER_STATE;
      case REMOVED -> Objection.REMOVED;
      case OTHER_CLUSTER, OTHER_FIRST_ENTRY, TOO_MANY_MEMBERS -> Objection.NOT_A_MEMBER;
    };
  }
}
