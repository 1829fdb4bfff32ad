package io.conclave.testkit.sim;

/**
 * The events that a run counts: injected faults and rarely taken code paths. An event that occurs
 * in none of the runs has not been tested.
 */
public enum CountedEvent {
  PROCESS_KILLED("fault: process killed"),
  POWER_LOST("fault: power lost"),
  ALL_DOWN("fault: all down at once"),
  AMBUSHED("fault: struck at a chosen moment"),
  ISOLATED("fault: one member cut off"),
  PARTITIONED("fault: partition"),
  PAUSED("fault: pause"),
  TRANSFER_ORDERED("fault: leadership transfer ordered"),
  LEADER_SUSPECTED("fault: leader suspected"),
  DISK_FULL("fault: full disk"),
  LINK_SLOW("fault: slow link"),
  DISK_STALLED("fault: slow disk"),
  JOURNAL_DISK_HUNG("fault: hanging journal disk"),
  DATA_DISK_HUNG("fault: hanging data disk"),
  VOLUME_FILLED("fault: volumes filled by the store"),
  VALUE_FILE_DAMAGED("fault: damaged value file"),
  ALL_DISKS_FULL("fault: all disks nearly full"),
  KEY_SPACE_SLOW("fault: slow key space"),
  SYNC_FAILED("fault: failed sync"),
  SNAPSHOT_FAILED("fault: failed snapshot"),
  SNAPSHOT_DAMAGED("fault: damaged snapshot"),
  RECORD_LOST("fault: lost record"),
  TAIL_LOST("fault: journal cut back under a synced record"),
  DISK_WIPED("fault: wiped disk"),
  OLD_COPY_STARTED("fault: old copy of a disk"),
  CLONE_STARTED("fault: clone of a disk"),
  CLOCK_SET("fault: wall clock set"),
  FOUNDER_LATE("fault: founder started late"),
  MESSAGE_DROPPED("fault: message dropped"),
  VALUE_STEP_CRASHED("fault: crash between two steps on value files"),
  VALUE_WRITE_FAILED("fault: failed write of a value file"),
  VALUE_SYNC_FAILED("fault: failed sync of a value file"),
  ACTORS_RESTARTED("fault: actors restarted within their process"),
  WRITE_WAITED("write waited for room"),
  TORN_TAIL("torn tail"),
  RECOVERED_SNAPSHOT("recovered from a snapshot"),
  RECOVERED_OLDER_SNAPSHOT("recovered from the older snapshot"),
  RECOVERED_CHANGE("recovered a configuration change behind a snapshot"),
  DAMAGE_FOUND("damage found at a start"),
  SEGMENT_DELETED("journal segment deleted"),
  LEADER_ELECTED("leader elected"),
  LEADERSHIP_HANDED_OVER("leadership handed over"),
  LEADER_REMOVED_ITSELF("leader removed itself"),
  TAIL_OVERWRITTEN("conflicting tail overwritten"),
  SNAPSHOT_SAVED("snapshot saved"),
  SNAPSHOT_INSTALLED("snapshot installed"),
  SNAPSHOT_ADOPTED_LATE("snapshot of another member found by its name in the journal"),
  SNAPSHOT_STALE("stale snapshot dropped"),
  SNAPSHOT_GONE("snapshot gone while it was fetched"),
  SNAPSHOT_RESUMED("snapshot transfer resumed"),
  SNAPSHOT_WANTED("snapshot wanted to return disk space"),
  VALUE_FILE_TORN("value file torn"),
  VALUE_DIRECTORY_REVERTED("creation or deletion of a value file lost"),
  VALUES_REWRITTEN("values rewritten"),
  VALUE_FILE_DELETED("value file deleted"),
  VALUES_RECEIVED("values of another member's snapshot copied"),
  VALUES_ABANDONED("copying the values of a snapshot failed"),
  VALUES_REQUESTED("damaged values requested from a peer"),
  MEMBER_ADDED("member added"),
  LEARNER_PROMOTED("learner promoted"),
  STANDBY_ADDED("standby added"),
  STANDBY_PROMOTED("standby promoted on request"),
  MEMBER_REMOVED("member removed"),
  URLS_CHANGED("peer URLs changed"),
  REMOVED_STOPPED("removed member stopped"),
  REMOVAL_TOLD("removal told by a peer"),
  CLIENT_GAVE_UP("client out of patience"),
  PROPOSAL_REPEATED("proposal repeated"),
  PROPOSAL_UNKNOWN("proposal of unknown outcome"),
  PROPOSAL_REFUSED("proposal refused"),
  READ_SERVED("linearizable read served"),
  KEY_EXPIRED("key expired"),
  HOLDER_RECONNECTED("lease holder reconnected"),
  RENEWAL_BYPASSED_LOG("renewal sent to the leader beside the log"),
  WATCH_BEGUN("watch of v3 begun"),
  WATCH_PROGRESS("watch of v3 told how far it is"),
  WATCH_COMPACTED("watch of v3 lost behind the history"),
  COMPACTED_BY_AGE("history compacted for the retention"),
  COMPACTED_FOR_SPACE("history compacted for lack of space"),
  MESSAGE_IN_PIECES("message sent in pieces"),
  MEETING("boot of a peer believed"),
  DATA_DIR_REFUSED("other data dir refused"),
  OLD_COPY_REFUSED("old copy refused"),
  CLONE_REFUSED("clone refused"),
  LOST_WRITES_REFUSED("lost writes refused");

  private final String text;

  CountedEvent(String text) {
    this.text = text;
  }

  @Override
  public String toString() {
    return text;
  }
}
