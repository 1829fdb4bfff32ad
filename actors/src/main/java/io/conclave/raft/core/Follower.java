package io.conclave.raft.core;

import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesRejected;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.RaftMessage.Heartbeat;
import io.conclave.raft.core.RaftMessage.HeartbeatResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * The follower role: accepts entries and heartbeats from the leader of its term (§5.2, §5.3), and
 * forwards proposals and reads to it. A learner is a follower that never campaigns.
 */
final class Follower extends RoleRules {
  private final List<Proposal> proposals = new ArrayList<>();
  private final long term;
  private final int electionTimeoutTicks;
  private final Suspicion suspicion;
  private int ticksWithoutLeader;

  Follower(MemberState member) {
    super(member);
    this.term = member.term();
    int ticks = member.options.timing().electionTicks();
    this.electionTimeoutTicks = ticks + member.random.nextInt(ticks);
    this.suspicion = new Suspicion(member);
  }

  @Override
  Role role() {
    return Role.FOLLOWER;
  }

  @Override
  void tick() {
    if (member.isVoting()) {
      return; // The candidate cannot have won yet.
    }
    ticksWithoutLeader++;
    suspicion.tick();
    // A sole voter campaigns at once, unless it still has a leader: a leader that has just removed
    // itself needs the acknowledgement of that entry first.
    boolean isAlone = member.isOnlyVoter() && member.leader().isNone();
    boolean due = suspicion.isDue() || isAlone || ticksWithoutLeader >= electionTimeoutTicks;
    if (due && member.isPromotable() && member.abstainTicks == 0) {
      member.becomePreCandidate();
    } else if (ticksWithoutLeader >= electionTimeoutTicks && !member.leader().isNone()) {
      member.becomeFollower(member.term(), MemberId.NONE); // a learner forgets a silent leader, too
    }
  }

  @Override
  void receive(MemberId from, RaftMessage message) {
    switch (message) {
      case AppendEntries append -> {
        onLeaderContact(from);
        onAppend(from, append);
      }
      case Heartbeat heartbeat -> {
        onLeaderContact(from);
        onHeartbeat(from, heartbeat);
      }
      case RaftMessage.TimeoutNow ignored -> onTimeoutNow();
      case RaftMessage.ReadIndexResponse(long term, long question, long index) ->
          member.emit(new Effect.ReadConfirmed(question, index));
      case AppendEntriesResponse ignored -> {}
      case AppendEntriesRejected ignored -> {}
      case HeartbeatResponse ignored -> {}
      case RaftMessage.PreVoteResponse ignored -> {}
      case RaftMessage.RequestVoteResponse ignored -> {}
      case RaftMessage.ReadIndexRequest ignored -> {}
      case RaftMessage.PreVote ignored -> {}
      case RaftMessage.RequestVote ignored -> {}
      case RaftMessage.ForwardedProposals ignored -> {}
      case RaftMessage.ForwardRefused ignored -> {}
    }
  }

  private void onLeaderContact(MemberId from) {
    member.follow(from);
    ticksWithoutLeader = 0;
    suspicion.end();
  }

  private void onAppend(MemberId from, AppendEntries append) {
    RaftLog log = member.log;
    long beforeIndex = append.before().index();
    if (beforeIndex < log.commit()) {
      // A stale message, or the leader does not know this follower's progress yet.
      acknowledge(from, append, log.commit());
      return;
    }
    if (!log.matches(append.before())) {
      LogPosition hint = log.latestWithTermAtMost(beforeIndex, append.before().term());
      member.send(from, new AppendEntriesRejected(member.term(), append.number(), hint));
      return;
    }
    List<LogEntry> accepted = acceptableEntries(append);
    if (accepted.isEmpty() && !append.entries().isEmpty()) {
      return; // the leader probes after a while without a response
    }
    member.appendReceived(accepted);
    long last = beforeIndex + accepted.size();
    log.commitTo(Math.min(append.commit(), last));
    acknowledge(from, append, last);
  }

  /**
   * Returns the prefix of the entries that this follower can accept. With a full disk or log it
   * accepts no new commands. Like a vote, the empty entry of a new leader is always accepted, and
   * so are the uncommitted entries of earlier terms before it: otherwise no read could succeed in
   * the new term. Those are bounded by the limit on one leader's uncommitted entries.
   */
  private List<LogEntry> acceptableEntries(AppendEntries append) {
    if (member.diskHasSpace && !member.snapshots.mustFollowerWait()) {
      return append.entries();
    }
    return append.entries().stream()
        .takeWhile(entry ->
            !(entry.payload() instanceof LogEntry.Payload.Command)
                || entry.term() < append.term() && entry.index() > append.commit())
        .toList();
  }

  private void acknowledge(MemberId leader, AppendEntries append, long index) {
    AppendEntriesResponse response =
        new AppendEntriesResponse(member.term(), append.number(), index);
    member.sendWhenDurable(leader, response, index);
  }

  private void onHeartbeat(MemberId from, Heartbeat heartbeat) {
    member.log.commitTo(Math.min(heartbeat.commit(), member.log.lastIndex()));
    if (heartbeat.round() > 0) {
      member.send(from, new HeartbeatResponse(member.term(), heartbeat.round()));
    }
  }

  private void onTimeoutNow() {
    if (member.mayTakeOver()) {
      member.becomeCandidate(true);
    }
  }

  @Override
  boolean protectsLeader() {
    return !member.leader().isNone()
        && !suspicion.isFounded()
        && ticksWithoutLeader < member.options.timing().electionTicks();
  }

  @Override
  OptionalInt ticksWithoutContact() {
    return member.leader().isNone() ? OptionalInt.empty() : OptionalInt.of(ticksWithoutLeader);
  }

  @Override
  void voted() {
    ticksWithoutLeader = 0;
  }

  @Override
  void suspectLeader() {
    suspicion.begin();
  }

  @Override
  void propose(Proposal proposal) {
    if (member.leader().isNone()) {
      member.emit(new Effect.ProposalRefused(proposal.id(), term, Refusal.NOT_LEADER));
    } else if (proposal.content() instanceof Proposal.Change) {
      forward(List.of(proposal));
    } else {
      proposals.add(proposal);
    }
  }

  @Override
  void read(long question) {
    if (!member.leader().isNone()) {
      member.send(member.leader(), new RaftMessage.ReadIndexRequest(member.term(), question));
    }
  }

  @Override
  void flush() {
    int bytesMax = member.options.batching().messageBytesMax();
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < proposals.size(); i++) {
      int size = proposals.get(i).content().length();
      if (i > from && bytes + size > bytesMax) {
        forward(proposals.subList(from, i));
        from = i;
        bytes = 0;
      }
      bytes += size;
    }
    if (from < proposals.size()) {
      forward(proposals.subList(from, proposals.size()));
    }
    proposals.clear();
  }

  private void forward(List<Proposal> batch) {
    member.send(member.leader(), new RaftMessage.ForwardedProposals(member.term(), batch));
  }

  @Override
  void leave() {
    for (Proposal proposal : proposals) { // not sent yet, so certainly not appended
      member.emit(new Effect.ProposalRefused(proposal.id(), term, Refusal.NOT_LEADER));
    }
    proposals.clear();
  }
}
