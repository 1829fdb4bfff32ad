package io.conclave.cluster;

import java.time.Duration;

/**
 * The newest status that is known of a member.
 *
 * @param age the time since the status arrived, on the monotonic clock of the receiver
 */
public record KnownStatus(MemberStatus status, Duration age) {
  /** A running member's status is replaced several times within this period. */
  private static final Duration CURRENT_FOR = Duration.ofSeconds(15);

  /** Whether the status is young enough to judge the member by it. */
  public boolean isCurrent() {
    return age.compareTo(CURRENT_FOR) <= 0;
  }

  /** Returns a copy without any client's name or address. */
  public KnownStatus anonymous() {
    return new KnownStatus(status.withClients(status.clients().map(ClientSummary::anonymous)), age);
  }
}
