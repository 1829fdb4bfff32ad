package io.conclave.cluster;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.member.Publications;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.MemberId;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Looks up the alarms of another member. Its own report decides. The gossiped status stands in only
 * without one, because releases up to 1.1.0 send no reports.
 */
public final class PeerAlarms {
  private PeerAlarms() {}

  /** Returns the alarms of {@code peer}, or none if nothing current is known of it. */
  public static AlarmReport of(MemberId peer, Publications raft, StatusBoard statuses) {
    return Optional.ofNullable(raft.peerAlarms().get().get(peer))
        .or(() ->
            statuses
                .of(peer)
                .filter(KnownStatus::isCurrent)
                .map(known -> fromStatus(known.status())))
        .orElse(AlarmReport.NONE);
  }

  private static AlarmReport fromStatus(MemberStatus status) {
    return new AlarmReport(
        status.isDiskFull(),
        hasAny(status, Figure.NO_SPACE),
        hasAny(status, Figure.DAMAGED_VALUES, Figure.DIFFERS, Figure.NO_MAJORITY));
  }

  private static boolean hasAny(MemberStatus status, Figure... figures) {
    return Stream.of(figures).anyMatch(figure -> status.get(figure).orElse(0) > 0);
  }
}
