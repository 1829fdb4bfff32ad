package io.conclave.diagnosis;

import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.StatusGap;
import io.conclave.member.peer.Fitness.Link;
import io.conclave.raft.core.DiskState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Everything that is known about one member, as input to {@link Diagnosis}.
 *
 * @param name the member's name; empty if it has never started
 * @param isLearner whether the member has no vote
 * @param runs whether the member responded, or another member is in contact with it
 * @param status the newest known status, which may be old
 * @param gap the reason if the status is missing, incomplete or out of date
 * @param anonymousAccess the member's {@link AccessWarning}, if it was asked and has one
 * @param isStuck whether the leader makes no progress with the member
 * @param links its links by the peers' ids, as far as they are known
 * @param behindSeconds for a learner, the age of the oldest write that it may lack
 */
public record MemberReport(
    String id,
    String name,
    boolean isLearner,
    boolean runs,
    Optional<KnownStatus> status,
    Optional<StatusGap> gap,
    Contact contact,
    Optional<String> anonymousAccess,
    boolean isStuck,
    Map<String, Link> links,
    OptionalLong behindSeconds) {
  /**
   * The result of a request to the member's client URLs.
   *
   * @param url the first URL that responded; empty if none did
   * @param problems one error message for each URL that failed
   * @param clockAhead how far the member's clock is ahead of this machine's, to about a second
   * @param tlsAdvice the cause and remedy for each URL that failed because of TLS
   */
  public record Contact(
      String url, List<String> problems, Optional<Duration> clockAhead, List<String> tlsAdvice) {
    /** No request was sent. */
    public static final Contact NONE = new Contact("", List.of(), Optional.empty(), List.of());

    public boolean responded() {
      return !url.isEmpty();
    }

    /** Whether a URL failed for another reason than TLS. */
    public boolean hasSilentUrl() {
      return problems.size() > tlsAdvice.size();
    }

    /** Whether requests were sent, and all of them failed. */
    public boolean failed() {
      return !responded() && !problems.isEmpty();
    }
  }

  public boolean isStarted() {
    return !name.isEmpty();
  }

  boolean votes() {
    return isStarted() && !isLearner;
  }

  /** Returns the name to display: the member's name, or its id if it has never started. */
  public String title() {
    return isStarted() ? name : id;
  }

  /** Returns the sorted titles of some members, separated by commas; empty if there are none. */
  public static String titles(List<MemberReport> members, Predicate<MemberReport> isMeant) {
    return members.stream()
        .filter(isMeant)
        .map(MemberReport::title)
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /** Returns the status if the member runs and the status is young enough to judge it by. */
  public Optional<MemberStatus> current() {
    return status.filter(known -> runs && known.isCurrent()).map(KnownStatus::status);
  }

  /** Returns a figure of the {@link #current} status. */
  public OptionalLong current(Figure figure) {
    return current().map(known -> known.get(figure)).orElse(OptionalLong.empty());
  }

  /** Returns the state of the disk in the {@link #current} status. */
  public DiskState disk() {
    return current().map(MemberStatus::disk).orElse(DiskState.UNKNOWN);
  }

  /** Returns a figure of the newest status, however old that is. */
  public OptionalLong lastKnown(Figure figure) {
    return status.map(known -> known.status().get(figure)).orElse(OptionalLong.empty());
  }

  /** Returns the last known version; empty if there is none. */
  public String version() {
    return status.map(known -> known.status().version()).orElse("");
  }
}
