package io.conclave.raft.core;

import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesRejected;
import io.conclave.raft.core.RaftMessage.Heartbeat;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * The leader's side of log replication (§5.3): keeps the {@link Progress} of each peer, and sends
 * it entries, heartbeats and snapshot offers.
 */
final class Replication {
  /**
   * Limit on the bytes in flight to all peers together, as a multiple of the limit for one peer.
   */
  private static final int FULL_PEERS_MAX = 4;

  private final MemberState member;
  private final TreeMap<MemberId, Progress> peers = new TreeMap<>();

  /**
   * The voters that confirmed the last round first, enough for a majority. If empty, the next round
   * goes to all peers.
   */
  private List<MemberId> quickest = List.of();

  Replication(MemberState member) {
    this.member = member;
    configure(member.membership(), 0);
  }

  NavigableMap<MemberId, Progress> peers() {
    return java.util.Collections.unmodifiableNavigableMap(peers);
  }

  Optional<Progress> of(MemberId peer) {
    return Optional.ofNullable(peers.get(peer));
  }

  /**
   * Adds new peers and marks removed ones, after the entry at {@code index} changed the
   * configuration.
   */
  void configure(Membership membership, long index) {
    quickest = List.of();
    for (MemberId id : membership.members().keySet()) {
      if (!id.equals(member.self)) {
        // A peer starts as active, so it has one check-quorum interval to respond.
        peers.computeIfAbsent(
            id, peer -> new Progress(member.inflight(peer), member.log.lastIndex() + 1, true));
      }
    }
    peers.forEach((id, progress) -> {
      if (membership.member(id).isEmpty() && !progress.isRemoved()) {
        progress.removedBy(index);
      }
    });
  }

  /** Drops removed peers that were sent their removal, or whose time for that has run out. */
  void tick() {
    peers.values().forEach(Progress::tick);
    int ticksMax = member.options.timing().electionTicks();
    peers.values().removeIf(progress -> progress.tickRemoval(member.log.commit(), ticksMax));
  }

  /**
   * Number of voters that were active since the last quorum check, including this member if it
   * votes.
   */
  long activeVoters() {
    return member.membership().voters().stream().filter(this::isActive).count();
  }

  void endHeartbeatInterval() {
    peers.values().forEach(Progress::endHeartbeatInterval);
  }

  boolean isActive(MemberId id) {
    return id.equals(member.self) || of(id).map(Progress::isRecentlyActive).orElse(false);
  }

  void forgetActivity() {
    peers.values().forEach(Progress::forgetActivity);
  }

  /** Returns the ticks within which a majority has responded, counting this member if it votes. */
  int majoritySilence() {
    long recency =
        Quorum.reachedByMajority(
            member.membership().voters(),
            id ->
                Integer.MAX_VALUE
                    - (id.equals(member.self) ? 0 : of(id).map(Progress::silentTicks).orElse(0)));
    return (int) (Integer.MAX_VALUE - recency);
  }

  /** The highest index that a majority holds durably. */
  long majorityMatch() {
    return Quorum.reachedByMajority(
        member.membership().voters(),
        id ->
            id.equals(member.self)
                ? member.log.persisted()
                : of(id).map(Progress::match).orElse(0L));
  }

  /**
   * The newest round that a majority has acknowledged. This member counts as having acknowledged
   * {@code newest}.
   */
  long majorityRound(long newest) {
    return Quorum.reachedByMajority(
        member.membership().voters(),
        id -> id.equals(member.self) ? newest : of(id).map(Progress::round).orElse(0L));
  }

  boolean isMajorityWith(MemberId peer) {
    List<MemberId> voters = member.membership().voters();
    return Quorum.reachedByMajority(voters, id -> id.equals(member.self) || id.equals(peer) ? 1 : 0)
        == 1;
  }

  /** Remembers the voters that have just formed the majority for {@code round}. */
  void confirmed(long round) {
    quickest =
        peers.keySet().stream()
            .filter(id -> member.membership().isVoter(id) && peers.get(id).round() >= round)
            .toList();
  }

  /**
   * Sends the heartbeat of a round to as few voters as can confirm it. If one of them is down, the
   * next regular heartbeat goes to all peers.
   */
  void heartbeatQuickest(long round) {
    if (quickest.isEmpty()) {
      heartbeat(round);
    }
    quickest.forEach(id -> heartbeat(id, round));
  }

  void heartbeat(long round) {
    peers.keySet().forEach(id -> heartbeat(id, round));
  }

  private void heartbeat(MemberId id, long round) {
    Progress progress = peers.get(id);
    long commit = knownCommit(progress);
    progress.commitSent(commit);
    member.send(id, new Heartbeat(member.term(), round, commit));
  }

  /** The commit index for a heartbeat, capped at the peer's match index. */
  private long knownCommit(Progress progress) {
    return Math.min(progress.match(), member.log.commit());
  }

  void sendAll() {
    peers.forEach(this::send);
    member.backlog.unloadUnused(peers.values());
  }

  private void send(MemberId id, Progress progress) {
    if (isBehindLog(progress)) {
      if (progress.state() != Progress.State.SNAPSHOT) {
        offer(id, progress, member.snapshots.newest());
      }
      return;
    }
    while (progress.mayAppend()) {
      Optional<RaftLog> log = member.backlog.logAt(progress.next());
      if (log.isEmpty()) {
        break;
      }
      List<LogEntry> entries = next(log.get(), progress, sendBudget(progress.inflight()));
      if (entries.isEmpty() && progress.state() != Progress.State.PROBE) {
        break;
      }
      append(id, progress, log.get(), entries);
    }
    progress.compareWith(member.log);
    // Under load, the commit index travels with the next entries, or with the last commit.
    if (member.log.commit() == member.log.lastIndex() || progress.hasWaitingClient()) {
      sendCommit(id, progress);
    }
  }

  /**
   * Sends a commit index that the peer does not know yet. A heartbeat may commit only what the peer
   * has acknowledged. An AppendEntries proves that the logs match, so it also commits the entries
   * that the peer is still writing.
   */
  private void sendCommit(MemberId id, Progress progress) {
    long committed = Math.min(member.log.commit(), progress.next() - 1);
    if (progress.state() == Progress.State.REPLICATE
        && committed > Math.max(progress.match(), progress.sentCommit())) {
      probe(id, progress);
    }
    if (knownCommit(progress) > progress.sentCommit()) {
      heartbeat(id, 0);
    }
  }

  /**
   * Returns how many more bytes may be sent to a peer. Each peer may have one full message in
   * flight, however much is in flight to the others.
   */
  private long sendBudget(Inflight inflight) {
    RaftOptions.Batching limits = member.options.batching();
    if (inflight.messages() >= limits.peerMessagesMax()) {
      return 0;
    }
    long all = 0;
    for (Progress peer : peers.values()) {
      all += peer.inflight().bytes();
    }
    long max = limits.peerBytesMax();
    long left = Math.min(max - inflight.bytes(), FULL_PEERS_MAX * max - all);
    return Math.max(0, Math.max(limits.messageBytesMax() - inflight.bytes(), left));
  }

  /**
   * Returns the entries that may be sent now. An entry larger than {@code budget} waits until
   * nothing else is in flight to this peer. It is then sent regardless of the other peers, because
   * otherwise one stalled peer could block all.
   */
  private List<LogEntry> next(RaftLog log, Progress progress, long budget) {
    boolean alone = progress.inflight().bytes() == 0;
    if (progress.next() > log.lastIndex() || budget == 0 && !alone) {
      return List.of();
    }
    RaftOptions.Batching limits = member.options.batching();
    List<LogEntry> entries =
        log.slice(
            progress.next(),
            log.lastIndex(),
            limits.messageEntriesMax(),
            (int) Math.min(limits.messageBytesMax(), budget));
    return alone || RaftLog.sizeOf(entries.getFirst()) <= budget ? entries : List.of();
  }

  /** Whether the peer's next entry is gone, so that the peer can't even be probed. */
  private boolean isBehindLog(Progress progress) {
    return progress.next() < member.backlog.firstIndex();
  }

  private void append(MemberId id, Progress progress, RaftLog log, List<LogEntry> entries) {
    LogPosition before = log.positionAt(progress.next() - 1);
    long commit = member.log.commit();
    long number = progress.sent(entries, commit);
    member.send(id, new AppendEntries(member.term(), number, before, entries, commit));
  }

  private void offer(MemberId id, Progress progress, Optional<SnapshotMeta> snapshot) {
    if (snapshot.isPresent() && progress.isRecentlyActive()) {
      progress.offered(snapshot.get());
      member.emit(new Effect.OfferSnapshot(id, snapshot.get()));
    }
  }

  /**
   * Repeats each pending snapshot offer. It offers the same snapshot, so that a slow peer can
   * finish, unless the entries after that snapshot have been compacted.
   */
  void offerAgain() {
    peers.forEach((id, progress) -> {
      if (progress.state() == Progress.State.SNAPSHOT) {
        offer(id, progress, isBehindLog(progress) ? member.snapshots.newest() : progress.offer());
      }
    });
  }

  /**
   * Lowest index that a peer will need after its snapshot transfer; {@code Long.MAX_VALUE} if there
   * is no transfer.
   */
  long firstNeeded() {
    long needed = Long.MAX_VALUE;
    for (Progress progress : peers.values()) {
      if (progress.state() == Progress.State.SNAPSHOT) {
        needed = Math.min(needed, progress.next());
      }
    }
    return needed;
  }

  /** See {@link RoleRules#firstLacking}. */
  LongStream firstLacking() {
    return peers.values().stream().flatMapToLong(member.backlog::firstKeptFor);
  }

  /**
   * Probes a peer with an empty AppendEntries, to learn whether the entries or the snapshot sent to
   * it arrived. The probe follows the earlier messages, so its response is conclusive. Nothing is
   * resent until then.
   */
  void probe(MemberId id, Progress progress) {
    member.backlog.logAt(progress.next()).ifPresent(log -> append(id, progress, log, List.of()));
  }

  void rejected(Progress progress, AppendEntriesRejected rejection) {
    LogPosition hint = rejection.hint();
    LogPosition agreed = member.log.latestWithTermAtMost(hint.index(), hint.term());
    boolean compacted = agreed.term() > hint.term(); // they match in the compacted part
    long index = compacted ? agreed.index() - 1 : agreed.index();
    progress.rejected(
        rejection.number(),
        member.backlog.latestWithTermAtMost(Math.min(index, hint.index()), hint.term()));
  }

  /**
   * Returns the recently active voter with the highest match index, as the target of a transfer.
   * Fit voters that have all committed entries come first.
   */
  Optional<MemberId> bestSuccessor() {
    return peers.entrySet().stream()
        .filter(peer -> member.membership().isVoter(peer.getKey()))
        .filter(peer -> peer.getValue().isReachable())
        .max(
            Comparator.comparing(this::isPreferred)
                .thenComparingLong(peer -> peer.getValue().match()))
        .map(Map.Entry::getKey);
  }

  private boolean isPreferred(Map.Entry<MemberId, Progress> peer) {
    return member.isFit.test(peer.getKey()) && peer.getValue().match() >= member.log.commit();
  }
}
