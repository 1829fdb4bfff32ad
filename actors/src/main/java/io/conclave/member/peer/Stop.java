package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;
import java.util.List;

/** The reason to end the process after a dispute, with the remedies that keep the data first. */
record Stop(IdentityRefusal why, String message) {
  static Stop beganEmpty(MemberId objector, Dispute refusal) {
    return new Stop(
        refusal.why(),
        ("Member %s refuses this member: %s. This member began on an empty directory and has no"
             + " data of clients: check the volume and --data-dir, and start it on its latest data"
             + " directory. If that is lost and the other members have a quorum, remove this member"
             + " and add it again with an empty directory. Without a quorum, start the member that"
             + " has the data with --force-new-cluster, and add the others again. To begin an empty"
             + " store instead, stop that member, and empty the directories of the others again.")
            .formatted(objector, refusal.text()));
  }

  static Stop refused(MemberId objector, Dispute refusal) {
    return new Stop(
        refusal.why(),
        ("Member %s refuses this member: %s. Its files are intact: check the volume, and start this"
             + " member on its latest data directory, if that still exists. If copies from"
             + " different times were put back, stop all members, start the one with the newest"
             + " copy with --force-new-cluster, and add the others again. The same steps keep the"
             + " data of this directory in service. To continue with the data of a running quorum"
             + " instead, move this directory aside, remove this member and add it again.")
            .formatted(objector, refusal.text()));
  }

  static Stop overruled(List<MemberId> majority) {
    return new Stop(
        IdentityRefusal.OTHER_DATA_DIR,
        ("This member stops with its files intact, because a majority of the members %s was"
             + " restored or set up anew without it. To keep this member's data in service, stop"
             + " them, check their volumes, and start them on their earlier directories; if those"
             + " are lost, start this member with --force-new-cluster, and add the others again. To"
             + " continue with the majority's data instead, first save this directory with"
             + " 'conclavectl backup --data-dir DIR --backup-dir COPY', then remove this member and"
             + " add it again with an empty directory.")
            .formatted(majority));
  }
}
