package io.conclave.keyspace;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.MemberId;
import java.util.OptionalInt;

/**
 * Decides which command version a member lets its cluster use. Every stored format follows the
 * cluster's command version, so the previous release can read all data until that version rises.
 *
 * @param latest the latest command version that this program reads
 * @param previous the latest command version that the previous release reads
 * @param isHeld whether the member keeps the cluster's version from rising above {@code previous}
 */
public record VersionPolicy(int latest, int previous, boolean isHeld) {
  /** The policy of this build without {@code --hold-version}. */
  public static final VersionPolicy DEFAULT = of(false);

  /** Returns the policy of this build, with or without {@code --hold-version}. */
  public static VersionPolicy of(boolean isHeld) {
    return new VersionPolicy(CommandCodec.VERSION, CommandCodec.PREVIOUS_RELEASE_VERSION, isHeld);
  }

  /** Returns the version up to which the member lets its cluster rise. */
  public int published() {
    return isHeld ? previous : latest;
  }

  /**
   * Returns the version that the member publishes at each start. If its hold is too late, that is
   * the cluster's version, which tells it from a member of the previous release.
   */
  public int publishedIn(KeySpace tree) {
    return isHeldTooLate(tree) ? tree.commandVersion() : published();
  }

  /**
   * Whether {@code member} may be unable to read the cluster's formats, by what it has published.
   * Such a learner stores entries, but exits when it applies them, so it must not get a vote.
   */
  public boolean mayBeTooOld(MemberId member, KeySpace tree) {
    return usesNewFormats(tree) && tree.hasPublishedOlderVersion(member);
  }

  /**
   * Whether a new cluster still waits for its version or its jump. The result is the same with and
   * without a hold, because any other founder may be held.
   */
  public boolean isFounding(KeySpace tree) {
    return tree.isFounding(latest) || tree.isFounding(previous) || tree.storage().isJumpDue();
  }

  /** Returns the version to which this member, as the leader, must raise a new cluster now. */
  public OptionalInt dueRaise(KeySpace tree) {
    int wanted = tree.isFounding(published()) ? published() : previous;
    return tree.wantsVersion(wanted) ? OptionalInt.of(wanted) : OptionalInt.empty();
  }

  /**
   * Whether the member is held, but the cluster's version has already risen above {@code previous}.
   */
  public boolean isHeldTooLate(KeySpace tree) {
    return isHeld && usesNewFormats(tree);
  }

  /** Whether the cluster may have written something that the previous release cannot read. */
  public boolean usesNewFormats(KeySpace tree) {
    return tree.commandVersion() > previous;
  }
}
