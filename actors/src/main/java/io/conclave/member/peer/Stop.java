package io.conclave.member.peer;

import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.Holdings;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;

/** The reason to end the process after a dispute, with the remedies that keep the data first. */
record Stop(IdentityRefusal why, String message) {

  private static final String OTHERS_FOLLOW =
      " With --auto-join, the others then join it; otherwise stop them first,"
          + " and add them again.";

  /** Explains a lost dispute. {@code newest} names the objector with the newest data. */
  static Stop refused(Dispute lost, Holdings own, String newest) {
    boolean repeatsRestore =
        lost.why() == IdentityRefusal.REMOVED
            && own.isOnlyRestoredByFlags()
            && !lost.contact().sharedLog();
    String advice;
    if (lost.why() == IdentityRefusal.REMOVED && !repeatsRestore) {
      advice =
          "Its files are intact. If it has served clients apart from that member, they hold writes"
              + " that the cluster lacks: save them with 'conclavectl backup --data-dir DIR"
              + " --backup-dir COPY' before you delete the directory.";
    } else if (lost.why().objection() != Objection.OLDER_STATE
        && (!own.newest().exists() || own.isOnlyRestoredByFlags())) {
      advice =
          (own.newest().exists()
                  ? "This member has only the data of its --restore-from"
                  : "This member began on an empty directory and has no data of clients")
              + ": check the volume and --data-dir, and start it on its latest data directory. If"
              + " that is lost and the other members have a quorum, remove this member and add it"
              + " again with an empty directory. Without a quorum, start member "
              + newest
              + " with --force-new-cluster."
              + OTHERS_FOLLOW
              + (own.newest().exists()
                  ? " To return to the backup instead, restore all members with a new"
                      + " --initial-cluster-token."
                  : " To begin an empty store instead, stop that member, and empty the directories"
                      + " of the others again.");
    } else {
      advice =
          "Its files are intact: check the volume, and start this member on its latest data"
              + " directory, if that still exists. If copies from different times were put back,"
              + " start member "
              + newest
              + " with --force-new-cluster, because it has the newest copy that this member has"
              + " seen."
              + OTHERS_FOLLOW
              + " Forcing this member instead gives up the writes that it lacks. To continue with"
              + " the data of a running quorum, move this directory aside, remove this member and"
              + " add it again.";
    }
    return new Stop(
        repeatsRestore ? IdentityRefusal.OTHER_DATA_DIR : lost.why(),
        "Member %s refuses this member: %s. %s".formatted(lost.objector(), lost.text(), advice));
  }

  /** The log has no name for a member that an operator added, so the peer URL is given too. */
  static String nameOf(MemberId id, Membership membership) {
    return membership
        .member(id)
        .map(member ->
            (member.name().isEmpty() ? id.toString() : member.name())
                + " ("
                + String.join(",", member.peerUrls())
                + ")")
        .orElse(id.toString());
  }

  static Stop secondCluster(List<MemberId> others) {
    return new Stop(
        IdentityRefusal.OTHER_DATA_DIR,
        "This member stops with its files intact, because it would be a second cluster beside that"
            + " of the members "
            + others
            + ". To continue with their data, move this directory aside, remove this member and add"
            + " it again. To keep this member's data in service instead, stop them, and start this"
            + " member once without and then with --force-new-cluster.");
  }

  static Stop yielded(List<MemberId> winners) {
    return new Stop(
        IdentityRefusal.OTHER_DATA_DIR,
        "This member stops with its files intact, because a forced start has made a second cluster,"
            + " and the side of the members "
            + winners
            + " continues: see \"Which side continues\" in docs/recovery.md. With --auto-join, it"
            + " joins that side. Otherwise move this directory aside, remove this member and add it"
            + " again. To keep this member's data in service instead, stop them, start this member"
            + " once without and then with --force-new-cluster, and write a key.");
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
             + " add it again with an empty directory. \"A member was overruled\" in"
             + " docs/recovery.md brings back the keys that they lack.")
            .formatted(majority));
  }
}
