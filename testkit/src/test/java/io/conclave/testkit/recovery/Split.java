package io.conclave.testkit.recovery;

import java.util.ArrayList;
import java.util.List;

/**
 * One way in which a cluster gets two sides, which meet when a partition heals. The first machine
 * is one side, and all others are the majority.
 *
 * @param writers the machines at which a client tries to write before the sides meet
 * @param restarted the machines that restart after those writes
 * @param isMisdirected whether the first machine's address leads to the second during the partition
 */
record Split(
    int size,
    Story story,
    Group writers,
    Group restarted,
    Skew skew,
    boolean isMisdirected,
    boolean joinsAutomatically) {
  enum Story {
    /** The majority fails, the operator forces the first member, and the majority returns. */
    LOST_MAJORITY,
    /** The operator forces the first member, although the majority is only cut off. */
    FORCED_IN_PARTITION,
    /** As before, but the majority replaces the forced member, whose volume returns later. */
    FORCED_VOLUME_RETURNS,
    /** A forced member gets new peers, and restarts with the flag while it cannot reach them. */
    FORCE_FLAG_STAYS,
    /** The operator follows the procedure for a lost quorum a second time. */
    FORCED_AGAIN,
    /** The majority was replaced, and starts on the volumes that it had before. */
    REPLACED_VOLUMES_RETURN,
    OLD_COPIES,
    /** All volumes are copies from different moments, and the first is the newest. */
    VOLUME_SNAPSHOTS,
    /** The majority of a restored cluster restarts with its old flags, and without its volumes. */
    RESTORE_FLAG_STAYS,
    RESTORE_FLAG_STAYS_AFTER_REPLACEMENTS,
    RESTORE_FLAG_STAYS_WITH_NEWER_FILE,
    /** The first member lacks its volume, and its flags restore a newer file for it alone. */
    BOTH_FLAGS_STAY,
    RESTORED_WITH_NEW_TOKEN,
    RESTORED_BY_COMMAND;

    boolean beginsRestored() {
      return compareTo(RESTORE_FLAG_STAYS) >= 0;
    }
  }

  enum Group {
    NOBODY,
    FIRST,
    SECOND,
    ALL;

    boolean has(int place) {
      return this == ALL || (this == FIRST && place == 0) || (this == SECOND && place == 1);
    }
  }

  enum Skew {
    NONE,
    /** All clocks were ahead at the first write, and have been corrected since. */
    EARLIER_AHEAD,
    MAJORITY_AHEAD,
    MAJORITY_BEHIND
  }

  static List<Split> all(int size) {
    List<Split> all = new ArrayList<>();
    for (Story story : Story.values()) {
      for (Group writers : Group.values()) {
        for (Group restarted : Group.values()) {
          for (Skew skew : Skew.values()) {
            for (boolean isMisdirected : List.of(false, true)) {
              all.add(new Split(size, story, writers, restarted, skew, isMisdirected, false));
              all.add(new Split(size, story, writers, restarted, skew, isMisdirected, true));
            }
          }
        }
      }
    }
    // With other ids and writes of its own, that member is another cluster (ADR 18, limits).
    all.removeIf(plan -> plan.story == Story.BOTH_FLAGS_STAY && plan.writers.has(0));
    return all;
  }
}
