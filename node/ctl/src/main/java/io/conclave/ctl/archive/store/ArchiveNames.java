package io.conclave.ctl.archive.store;

import java.util.regex.Pattern;

/** Tells the files of an archive from those of other programs in the same store. */
public final class ArchiveNames {
  /** The groups are the timeline's number and id, a revision, a time or revision, and the kind. */
  public static final Pattern TIMELINE_FILE =
      Pattern.compile("(\\d{4,9})(?:_([0-9a-f]{16}))?-(\\d{12,19})-([\\dTZ.]{12,20})\\.([a-z]+)");

  /** The group is the retention in seconds. */
  public static final Pattern RETENTION = Pattern.compile("keep-([1-9]\\d{0,10})s");

  private ArchiveNames() {}

  static boolean matches(String name) {
    return TIMELINE_FILE.matcher(name).matches() || RETENTION.matcher(name).matches();
  }
}
