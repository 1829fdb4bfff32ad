package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What one member knows about its ability to take part in commits.
 *
 * @param links its links to the peers that it has met or has waited for long enough
 * @param stuck if it leads, the members with which it makes no progress
 * @param withoutDisk the peers that report a full or hung disk, for a leader that is cut from them
 * @param departure its last attempt to end its own leadership
 * @param awaitsQuorum if it leads, whether entries wait and its commit index has stood still for
 *     long
 * @param behindMillis if it is a learner, the age of the oldest committed write that it may lack
 */
public record Fitness(
    Condition condition,
    Map<MemberId, Link> links,
    Set<MemberId> stuck,
    Set<MemberId> withoutDisk,
    long commitIndex,
    Departure departure,
    boolean awaitsQuorum,
    OptionalLong behindMillis) {
  /** Why a leader leaves. The ordinals are sent to peers. */
  public enum Reason {
    OPERATOR,
    STOPPING,
    STORAGE,
    NO_QUORUM,
    REACH,
    SLOWNESS,
    DISTANCE
  }

  /** Tells the next leader why the leader of {@code term} has left. */
  public record Departure(long term, Reason reason) {
    public static final Departure NONE = new Departure(0, Reason.OPERATOR);
  }

  public Fitness with(Departure next) {
    return new Fitness(
        condition, links, stuck, withoutDisk, commitIndex, next, awaitsQuorum, behindMillis);
  }

  /** The state of a member itself. The ordinals are sent to peers. */
  public enum Condition {
    /** It has had hardly any delay for ten election timeouts. */
    FIT,
    USABLE,
    SLOW,
    /** It is slow, and was paused or busy for at least half of the time. */
    STARVED,
    /** It is starting, or its data differs from the majority's. */
    UNREADY,
    HUNG,
    FULL,
    /** It has not applied what the leader had committed five election timeouts ago. */
    LAGGING;

    public boolean canStore() {
      return this != HUNG && this != FULL;
    }
  }

  /** The state of a link. The ordinals are sent to peers. */
  public enum Quality {
    SOUND,
    /** Messages arrive, but their packets often have to be repeated. */
    LOSSY,
    DROPS_LARGE_PACKETS,
    /** The peer's messages arrive, but no connection to it can be opened. */
    ONE_WAY,
    SILENT;

    public boolean isBroken() {
      return this != SOUND && this != LOSSY;
    }

    /** Returns the name in JSON. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the quality with this name. One of a later release counts as sound. */
    public static Quality of(String text) {
      return Stream.of(values()).filter(one -> one.text().equals(text)).findAny().orElse(SOUND);
    }
  }

  /**
   * A member's view of its link to one peer.
   *
   * @param isInterrupted whether again and again no packet passes for a second or more. The quality
   *     of such a link alternates between lossy and broken.
   * @param error why no connection can be opened, or ""
   * @param roundTripMicros the recent average, or 0 if it is unknown
   */
  public record Link(Quality quality, boolean isInterrupted, String error, long roundTripMicros) {
    private static final Link UNKNOWN = new Link(Quality.SOUND, "", 0);

    /** Creates the view of a link without interruptions. */
    public Link(Quality quality, String error, long roundTripMicros) {
      this(quality, false, error, roundTripMicros);
    }

    public boolean isBroken() {
      return quality.isBroken();
    }

    /** Whether an election or a commit that needs this link may never end. */
    public boolean isUnreliable() {
      return isBroken() || isInterrupted;
    }

    public boolean isFaulty() {
      return quality != Quality.SOUND || !error.isEmpty();
    }

    private boolean isNewsAfter(Link earlier) {
      return quality != earlier.quality || isInterrupted != earlier.isInterrupted;
    }
  }

  public Optional<Link> linkTo(MemberId peer) {
    return Optional.ofNullable(links.get(peer));
  }

  /** Whether the two differ in more than the measurements that change all the time. */
  public boolean isNewsAfter(Fitness earlier) {
    return condition != earlier.condition
        || !stuck.equals(earlier.stuck)
        || awaitsQuorum != earlier.awaitsQuorum
        || !departure.equals(earlier.departure)
        || links.entrySet().stream()
            .anyMatch(link ->
                link.getValue()
                    .isNewsAfter(earlier.links.getOrDefault(link.getKey(), Link.UNKNOWN)));
  }
}
