package io.conclave.member.loop;

import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Sends this member's alarms to all other members, and collects theirs. Unlike a log entry, a
 * report needs no leader and no disk space. It is repeated in each round, so it may be lost.
 *
 * <p>Reports travel with the keepalives on {@link PeerLane#BULK}, because a message on {@link
 * PeerLane#MEMBER} would suppress the greetings between followers.
 */
final class AlarmExchange {
  /** A report is dropped after this many rounds, so that a member's alarms end when it is gone. */
  private static final int VALID_ROUNDS = 15;

  private final PeerDirectory directory;
  private final MemberPort port;
  private final Map<MemberId, Arrival> arrivals = new HashMap<>();
  private long round;

  private record Arrival(AlarmReport report, long round) {}

  AlarmExchange(PeerDirectory directory, MemberPort port) {
    this.directory = directory;
    this.port = port;
  }

  /** Starts the next round. The loop calls this once per greeting interval. */
  void tick(Membership membership, boolean isDisputed) {
    round++;
    arrivals.values().removeIf(arrival -> round - arrival.round > VALID_ROUNDS);
    port.peerAlarms(reports());
    port.ownAlarms()
        .map(own -> new AlarmReport(own.diskFull(), own.noSpace(), own.corrupt(), isDisputed))
        .ifPresent(report -> send(report, membership));
  }

  /** Records the report in an accepted envelope, and ignores any other message. */
  void received(PeerEnvelope envelope) {
    if (envelope.message() instanceof AlarmReport report) {
      arrivals.put(envelope.origin().member(), new Arrival(report, round));
      port.peerAlarms(reports());
    }
  }

  private void send(AlarmReport report, Membership membership) {
    for (MemberId member : membership.members().keySet()) {
      directory.peer(member).ifPresent(peer -> peer.send(PeerLane.BULK, report));
    }
  }

  /**
   * Returns empty if no peer reports that no majority agrees, but the leader's report is missing.
   */
  Optional<Boolean> doesAnyPeerDispute(MemberId leader) {
    boolean any = arrivals.values().stream().anyMatch(arrival -> arrival.report.disputed());
    return any || arrivals.containsKey(leader) ? Optional.of(any) : Optional.empty();
  }

  /** Returns the latest report of each peer that has sent one lately. */
  Map<MemberId, AlarmReport> reports() {
    Map<MemberId, AlarmReport> reports = new HashMap<>();
    arrivals.forEach((member, arrival) -> reports.put(member, arrival.report));
    return Map.copyOf(reports);
  }
}
