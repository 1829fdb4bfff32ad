package io.conclave.member.loop;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Fitness.Condition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * One member's current knowledge of the fitness of all members.
 *
 * @param reports the current reports, including its own
 * @param stuck the members with which its leader makes no progress
 * @param isLeftBehind whether it is stuck itself, and gets no new writes
 * @param behindMillis for each learner that has ever reported, the age of the oldest write that it
 *     may lack
 */
public record FitnessTable(
    Map<MemberId, Fitness> reports,
    Set<MemberId> stuck,
    boolean isLeftBehind,
    Map<MemberId, Long> behindMillis) {
  /** Creates the table of a cluster without learners. */
  public FitnessTable(Map<MemberId, Fitness> reports, Set<MemberId> stuck, boolean isLeftBehind) {
    this(reports, stuck, isLeftBehind, Map.of());
  }

  public static final FitnessTable EMPTY = new FitnessTable(Map.of(), Set.of(), false);

  private static final long LONG_MICROS = 250_000;

  public Optional<Fitness> of(MemberId member) {
    return Optional.ofNullable(reports.get(member));
  }

  /** Returns the condition of a member. One that reports none counts as usable. */
  public Condition conditionOf(MemberId member) {
    return of(member).map(Fitness::condition).orElse(Condition.USABLE);
  }

  /** Returns a member's view of its links, which is empty if it has not reported them. */
  public Map<MemberId, Fitness.Link> linksOf(MemberId member) {
    return of(member).map(Fitness::links).orElse(Map.of());
  }

  /** Whether a member reports that it has received nothing from a peer for several seconds. */
  boolean findsSilent(MemberId member, MemberId peer) {
    return link(member, peer).filter(link -> link.quality() == Fitness.Quality.SILENT).isPresent();
  }

  /** Whether a member is starved, or a link that works loses packets or is very long. */
  public boolean delaysReads() {
    return reports.values().stream()
        .anyMatch(report ->
            report.condition() == Condition.STARVED
                || report.links().values().stream()
                    .anyMatch(link ->
                        link.quality() == Fitness.Quality.LOSSY
                            || (!link.isBroken() && link.roundTripMicros() > LONG_MICROS)));
  }

  /**
   * Returns why this member cannot advance although it has a leader.
   *
   * @param commitIndex its present commit index. A commit that the judging member had not seen
   *     disproves a verdict, so a client that has just written does not meet it.
   */
  public Optional<Obstacle> standstill(MemberId self, MemberId leader, long commitIndex) {
    if (isLeftBehind && hasSeen(self, commitIndex)) {
      return Optional.of(Obstacle.UNHEARD);
    }
    return writesWait(leader, commitIndex) ? Optional.of(Obstacle.NO_QUORUM) : Optional.empty();
  }

  /** Whether the leader reports that its entries wait in vain, and no commit has disproved it. */
  public boolean writesWait(MemberId leader, long commitIndex) {
    return of(leader).filter(Fitness::awaitsQuorum).isPresent() && hasSeen(leader, commitIndex);
  }

  private boolean hasSeen(MemberId member, long commitIndex) {
    return of(member).filter(report -> report.commitIndex() >= commitIndex).isPresent();
  }

  /** Returns the voters with a working disk that a member is known to reach, including itself. */
  List<MemberId> reachedBy(MemberId member, List<MemberId> voters) {
    Set<MemberId> withoutDisk = of(member).map(Fitness::withoutDisk).orElse(Set.of());
    return voters.stream()
        .filter(voter -> conditionOf(voter).canStore() && !withoutDisk.contains(voter))
        .filter(voter ->
            voter.equals(member)
                || (link(member, voter).filter(out -> !out.isBroken()).isPresent()
                    && link(voter, member).filter(Fitness.Link::isBroken).isEmpty()))
        .toList();
  }

  /**
   * Returns the round trip from a member to its nearest quorum; empty if that is not known.
   *
   * @param lossMicros is added for a lossy link
   */
  OptionalLong quorumMicros(MemberId member, Membership membership, long lossMicros) {
    LongStream toPeers =
        reachedBy(member, membership.voters()).stream()
            .flatMap(voter -> link(member, voter).stream())
            .mapToLong(link ->
                link.roundTripMicros() + (link.quality() == Fitness.Quality.LOSSY ? lossMicros : 0))
            .filter(micros -> micros > 0);
    return LongStream.concat(LongStream.of(0), toPeers)
        .sorted()
        .skip(membership.quorum() - 1L)
        .findFirst();
  }

  private Optional<Fitness.Link> link(MemberId from, MemberId to) {
    return of(from).flatMap(report -> report.linkTo(to));
  }
}
