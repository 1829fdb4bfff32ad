package io.conclave.member.loop;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.Origin;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.ReadBarrier;
import io.conclave.raft.core.Refusal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Tracks this member's pending proposals and linearizable reads, and makes sure that each gets a
 * result.
 */
final class Requests {
  private static final Failure TOO_MANY = new Failure.Refused(Refusal.OVERLOADED);
  private static final Failure HANDED_BACK = new Failure.HandedBack();

  private final ProposalTracker<Proposer> proposals;
  private final ReadBarrier<Request.Reader> reads;

  /** Proposals that were passed to the key space, which completes them unless it fails. */
  private final Deque<Applying> applying = new ArrayDeque<>();

  /** Proposals that a new cluster cannot take until a quorum of its founders has started. */
  private final List<Request.Propose> awaitingFounders = new ArrayList<>();

  // The number of reads that had arrived before each of the last two retries.
  private long readsAtLastRetry;
  private long readsAtEarlierRetry;

  private record Applying(long lastIndex, List<Proposer> waiting) {}

  /**
   * @param self this member, whose boot goes into the ids of attempts and the numbers of ReadIndex
   *     requests
   * @param proposalBytesMax limit on pending commands, including timed-out ones that are still
   *     being sent to the leader; all other limits are enforced by the caller
   * @param applied index of the last entry in the tree
   */
  Requests(Origin self, long proposalBytesMax, long applied) {
    this.proposals = new ProposalTracker<>(self.member(), self.boot().nonce(), proposalBytesMax);
    this.reads = new ReadBarrier<>(self.boot().counter(), applied);
  }

  /**
   * @param tree the applied tree, which shows the command version that all members support
   */
  void propose(Request.Propose request, KeySpace tree) {
    if (awaitsFounders(request, tree)) {
      awaitingFounders.add(request);
      return;
    }
    Optional<String> refusal =
        switch (request.content()) {
          case Proposal.Command(Bytes command) -> CommandCodec.refusal(command, tree);
          case Proposal.Change change -> refusal(change, tree);
        };
    if (refusal.isPresent()) {
      request.failed(new Failure.NotYet(refusal.get()));
    } else if (request.content() instanceof Proposal.Command(Bytes command)
        && CommandCodec.isUrgent(command)) {
      proposals.proposeBeyondLimit(request.content(), request.proposer(), request.deadlineNanos());
    } else if (!proposals.propose(request.content(), request.proposer(), request.deadlineNanos())) {
      request.failed(TOO_MANY);
    }
  }

  /** Before its jump, a restored cluster would issue revisions that clients have already seen. */
  private static boolean awaitsFounders(Request.Propose request, KeySpace tree) {
    return tree.storage().isJumpDue()
        || (request.content() instanceof Proposal.Command(Bytes command)
            && CommandCodec.awaitsFounders(command, tree));
  }

  /** Returns why {@code proposed} has to wait for a later command version. */
  private static Optional<String> refusal(Proposal.Change proposed, KeySpace tree) {
    return proposed.change() instanceof Membership.Change.Demote
            && !tree.supports(CommandVersion.DEMOTION)
        ? Optional.of(tree.unsupportedVersionMessage(CommandVersion.DEMOTION.number))
        : Optional.empty();
  }

  /** Proposes what waited for the founders, if {@code tree} shows that the wait is over. */
  void applied(KeySpace tree) {
    if (!awaitingFounders.isEmpty()) {
      for (Request.Propose request : takeAwaitingFounders(each -> !awaitsFounders(each, tree))) {
        if (request.proposer().isAbandoned()) {
          request.failed(new Failure.NotTaken(false, false));
        } else {
          propose(request, tree);
        }
      }
    }
  }

  private List<Request.Propose> takeAwaitingFounders(Predicate<Request.Propose> wanted) {
    List<Request.Propose> taken = awaitingFounders.stream().filter(wanted).toList();
    awaitingFounders.removeIf(wanted);
    return taken;
  }

  void read(Request.Read request) {
    reads.register(request.reader(), request.deadlineNanos());
  }

  /** Passes the proposal attempts and the ReadIndex request that are due to the core. */
  void attempt(Consumer<Input> core) {
    proposals.dropAbandoned(Proposer::isAbandoned).forEach(Requests::reportFailure);
    proposals.attempts().forEach(core);
    attemptReads(core);
  }

  /** Like {@link #attempt}, but holds all proposals. */
  void attemptReads(Consumer<Input> core) {
    reads.nextRequest().ifPresent(core);
  }

  /**
   * Keeps the proposals that could be handed back from their next attempt, until {@link #retry}.
   */
  void postponeRepeatable() {
    proposals.postpone(Proposer::repeatsElsewhere);
  }

  /**
   * Hands back the requests whose clients repeat them elsewhere. A proposal that may still be
   * applied stays. So does a read that has not waited from one {@link #retry} to the next, because
   * it may need no new entry.
   */
  void handBack() {
    proposals.withdraw(Proposer::repeatsElsewhere).forEach(each -> each.failed(HANDED_BACK));
    reads
        .withdraw(readsAtEarlierRetry, Request.Reader::repeatsElsewhere)
        .forEach(each -> each.failed(HANDED_BACK));
  }

  void roleChanged(Effect.RoleChanged change) {
    proposals.roleChanged(change);
    reads.roleChanged(change);
  }

  void refused(Effect.ProposalRefused refused) {
    proposals.refused(refused).ifPresent(Requests::reportFailure);
  }

  private static void reportFailure(ProposalTracker.Failed<Proposer> failed) {
    failed.reply().failed(failed.failure());
  }

  void confirmed(Effect.ReadConfirmed confirmed) {
    reads.confirmed(confirmed);
  }

  /**
   * Retries the proposals that the leader refused temporarily, and ReadIndex requests that may have
   * been lost.
   */
  void retry() {
    proposals.retry();
    reads.retry();
    readsAtEarlierRetry = readsAtLastRetry;
    readsAtLastRetry = reads.registered();
  }

  /** Fails the attempted proposals, whose outcome is unknown after a snapshot replaced the tree. */
  void snapshotInstalled() {
    proposals.snapshotInstalled().forEach(Requests::reportFailure);
  }

  List<Attached<Proposer>> attachReplies(List<LogEntry> entries) {
    List<Attached<Proposer>> attached = proposals.attachReplies(entries);
    List<Proposer> waiting = new ArrayList<>();
    for (Attached<Proposer> each : attached) {
      each.reply().ifPresent(waiting::add);
    }
    if (!waiting.isEmpty()) {
      applying.add(new Applying(entries.getLast().index(), waiting));
    }
    return attached;
  }

  /**
   * Completes the reads that this tree may serve. A restored tree serves none before its jump: its
   * revision is below those that clients have seen, and it has leases that the jump revokes.
   */
  void completeReads(MemberLoop.Applied applied) {
    long index = applied.position().index();
    while (!applying.isEmpty() && applying.peek().lastIndex() <= index) {
      applying.poll();
    }
    reads.applied(index);
    if (!applied.tree().storage().isJumpDue()) {
      reads.ready().forEach(reader -> reader.applied(applied.tree(), applied.position()));
    }
  }

  /**
   * Fails the requests whose deadline has passed.
   *
   * @param isDiskFull whether they have waited because this member's disk is full
   */
  void expire(long nowNanos, boolean isDiskFull) {
    UnaryOperator<Failure> explained =
        why -> isDiskFull && why instanceof Failure.NotTaken ? new Failure.DiskFull() : why;
    proposals
        .expire(nowNanos)
        .forEach(late -> late.reply().failed(explained.apply(late.failure())));
    takeAwaitingFounders(request -> nowNanos - request.deadlineNanos() >= 0)
        .forEach(request -> request.failed(new Failure.NotTaken(false, false)));
    reads
        .expire(nowNanos)
        .forEach(reader -> reader.failed(explained.apply(new Failure.NotTaken(false, false))));
  }

  /**
   * Fails the reads that need entries after {@code lastIndex}. The disk is nearly full, so this
   * member accepts no more entries.
   *
   * @param quorumHasRoom whether the others can serve them. Most clients move there after a
   *     timeout, so their reads wait
   */
  void failReadsForLackOfSpace(long lastIndex, boolean quorumHasRoom) {
    Failure why = quorumHasRoom ? new Failure.DiskFull() : new Failure.Refused(Refusal.NO_SPACE);
    reads
        .abandonAfter(lastIndex, reader -> !quorumHasRoom || reader.movesAfterError())
        .forEach(reader -> reader.failed(why));
  }

  /** Fails all requests, because the member is stopping. */
  void abandon() {
    Failure stopped = new Failure.Stopped();
    applying.forEach(batch -> batch.waiting().forEach(each -> each.failed(stopped)));
    applying.clear();
    takeAwaitingFounders(any -> true).forEach(request -> request.failed(stopped));
    proposals.abandon().forEach(each -> each.failed(stopped));
    reads.abandon().forEach(reader -> reader.failed(stopped));
  }
}
