package io.conclave.member.peer;

import java.lang.module.ModuleDescriptor.Version;
import java.util.regex.Pattern;

/**
 * A release of Conclave. Members run only beside their own release and the previous one, although
 * they open the data of all.
 *
 * @param name a version such as {@code 1.7.0}. Any other text, such as {@code development}, is
 *     neither before nor after another release
 */
public record Release(String name) {
  /** The oldest release that may run in a cluster with this one. */
  public static final Release OLDEST_PEER = new Release("1.7.0");

  private static final Pattern VERSION =
      Pattern.compile("(\\d{1,9}(?:\\.\\d{1,9}){2})(?:-[\\w.-]{1,64})?");

  /** Compares two versions without their suffixes. */
  public boolean isBefore(Release other) {
    var own = VERSION.matcher(name);
    var theirs = VERSION.matcher(other.name);
    return own.matches()
        && theirs.matches()
        && Version.parse(own.group(1)).compareTo(Version.parse(theirs.group(1))) < 0;
  }

  public boolean isTooOldForPeer() {
    return isBefore(OLDEST_PEER);
  }

  /** Returns the report of a member that runs this release although it is too old. */
  public String reportTooOld(String member) {
    return ("%s runs Conclave %s, but this release needs peers of %s or later: stop all members"
            + " that are too old, and then start each with the release of the others")
        .formatted(member, name, OLDEST_PEER.name);
  }
}
