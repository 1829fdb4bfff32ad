package io.conclave.testkit.sim;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Retention;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.MemberId;

/**
 * The automatic compaction of a run. It follows from the seed without a random draw, which would
 * alter the other runs.
 */
enum SimCompaction {
  /** The members keep all history. */
  NONE,
  /** The leader compacts by age. */
  BY_AGE,
  /** The members have little heap, quota or disk for the history, and each has another limit. */
  FOR_SPACE,

  /** One member has little heap, quota and disk, and the others have plenty. */
  ONE_IS_SHORT;

  private static final long AMPLE_BYTES = 1L << 40;
  private static final long GUARANTEED_BYTES = 2_000;

  static SimCompaction of(long seed) {
    return switch (Math.floorMod(seed, 40)) {
      case 33, 35 -> FOR_SPACE;
      case 34 -> ONE_IS_SHORT;
      case 37 -> BY_AGE;
      default -> NONE;
    };
  }

  CompactionPolicy policyOf(MemberId member) {
    Retention retention = this == BY_AGE ? new Retention.Periodic(1000) : Retention.UNLIMITED;
    TreeLimit limit = new TreeLimit(limitOf(member, 0, 30_000), AMPLE_BYTES);
    return new CompactionPolicy(retention, limit, limitOf(member, 1, 4_000), GUARANTEED_BYTES);
  }

  long diskSpareBytesOf(MemberId member) {
    return limitOf(member, 2, 40_000);
  }

  /** Gives each third member, or only the first, the small limit. */
  private long limitOf(MemberId member, int remainder, long smallBytes) {
    boolean isSmall =
        this == FOR_SPACE && member.value() % 3 == remainder
            || this == ONE_IS_SHORT && member.value() == 1;
    return isSmall ? smallBytes : AMPLE_BYTES;
  }

  /**
   * Checks a compaction that a member proposes with this tree.
   *
   * @param diskWasFull whether any disk has been full, which makes its member short of space too
   */
  void checkProposal(KeySpace tree, boolean diskWasFull) {
    boolean othersAreQuorum = tree.membership().voters().size() > tree.membership().quorum();
    SafetyChecker.check(
        this != ONE_IS_SHORT
            || diskWasFull
            || !othersAreQuorum
            || tree.commandVersion() < CommandCodec.VERSION,
        "one member that is short of space compacts the history of all");
  }

  /** Whether the history of {@code tree} is within the limits of the member or of a quorum. */
  boolean fits(MemberId member, KeySpace tree) {
    return hasRoom(member, tree)
        || tree.membership().voters().stream().filter(voter -> hasRoom(voter, tree)).count()
            >= tree.membership().quorum();
  }

  private boolean hasRoom(MemberId member, KeySpace tree) {
    return policyOf(member).due(tree, false, 0, diskSpareBytesOf(member)).isEmpty();
  }
}
