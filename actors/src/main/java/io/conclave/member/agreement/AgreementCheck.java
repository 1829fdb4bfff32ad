package io.conclave.member.agreement;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.Agreement.Verdict;
import io.conclave.member.agreement.CheckSchedule.AtStart;
import io.conclave.member.recovery.StateRules.Finding;
import io.conclave.member.recovery.StateRules.Vote;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.Role;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * One member's part in comparing the replicated state. A {@link Command.CheckState} in the log
 * makes every member hash its tree at that index and append the hash. Each member then judges
 * itself by the hashes of the voters ({@link Round}), and begins a {@link StateFetch} if it
 * differs. It serves again only after a later check has shown that it agrees.
 *
 * <p>The member's loop calls all methods on its thread.
 */
public final class AgreementCheck {
  private static final int OPEN_ROUNDS_MAX = 16;

  // These times are in election timeouts.
  private static final int PROPOSAL_RETRY = 5;
  private static final int CHECK_RETRY = 30;
  private static final int REPORT_WAIT = 10;
  private static final int START_WAIT = 10;
  private static final int START_WAIT_WITHOUT_LEADER = 3;

  private final RaftCore core;
  private final LoopActions loop;
  private final AgreementPort port;
  private final CheckSchedule schedule;
  private final SnapshotGate gate;
  private final long electionNanos;
  private final long startNanos;

  /** The entries up to this index are replayed, and their checks are over. */
  private final long recoveredIndex;

  private final Deque<Logged> applying = new ArrayDeque<>();
  private final NavigableMap<Long, Round> rounds = new TreeMap<>();
  private Agreement result;
  private Optional<StateFetch> fetch = Optional.empty();

  /** The newest tree that waits for the hash of an earlier one. */
  private Optional<Unhashed> waiting = Optional.empty();

  private boolean isHashing;

  /** Whether this member begins checks until it has a result, whatever the schedule says. */
  private boolean needsResult;

  private long nowNanos;
  private long checkedNanos;
  private long checkedCompaction;
  private long retryNanos;
  private long nextProposalNanos;

  private record Logged(long index, Command.OfAgreement command) {}

  private record Unhashed(long index, KeySpace tree) {}

  /**
   * @param core the member's core, which this class only reads
   */
  public AgreementCheck(
      RaftCore core, LoopActions loop, AgreementPort port, long electionNanos, long nowNanos) {
    this.core = core;
    this.loop = loop;
    this.port = port;
    this.schedule = port.schedule();
    this.electionNanos = electionNanos;
    this.recoveredIndex = core.commitIndex();
    this.result = port.initial();
    this.needsResult = schedule.atStart() != AtStart.OFF || result.problem().isPresent();
    this.nowNanos = nowNanos;
    this.startNanos = nowNanos;
    this.checkedNanos = nowNanos;
    this.retryNanos = nowNanos;
    this.nextProposalNanos = nowNanos;
    this.gate = new SnapshotGate(core, loop, port, electionNanos);
  }

  /**
   * Notes the entries that are about to be applied, and splits them after each check. The key space
   * must report its tree after each part.
   */
  public List<List<LogEntry>> applying(List<LogEntry> entries) {
    List<List<LogEntry>> parts = new ArrayList<>(1);
    int from = 0;
    for (int at = 0; at < entries.size(); at++) {
      LogEntry entry = entries.get(at);
      boolean endsPart = at == entries.size() - 1;
      if (entry.index() > recoveredIndex
          && entry.payload() instanceof LogEntry.Payload.Command(Bytes bytes)
          && CommandCodec.isOfAgreement(bytes)
          && CommandCodec.decode(bytes) instanceof Command.OfAgreement command) {
        applying.add(new Logged(entry.index(), command));
        endsPart |= command instanceof Command.CheckState;
      }
      if (endsPart) {
        parts.add(entries.subList(from, at + 1));
        from = at + 1;
      }
    }
    return parts;
  }

  /** Reports that {@code tree} has applied exactly the entries up to {@code index}. */
  public void applied(KeySpace tree, long index) {
    while (!applying.isEmpty() && applying.peek().index <= index) {
      Logged next = applying.remove();
      switch (next.command) {
        case Command.CheckState() -> {
          if (next.index == index) {
            begin(tree, index);
          }
        }
        case Command.ReportState report -> {
          if (rounds.containsKey(report.index())) {
            rounds.get(report.index()).reported(report);
          }
        }
        case Command.FetchState request -> {
          if (!differs()) {
            StateFetch.serve(request, core, loop);
          }
        }
      }
    }
  }

  private void begin(KeySpace tree, long index) {
    checkedCompaction = tree.changes().compacted();
    nextProposalNanos = nowNanos;
    rounds.put(index, new Round(core.self(), tree.membership()));
    if (rounds.size() > OPEN_ROUNDS_MAX) {
      rounds.pollFirstEntry();
    }
    waiting.ifPresent(skipped -> rounds.remove(skipped.index));
    waiting = Optional.of(new Unhashed(index, tree));
    hashNext();
  }

  private void hashNext() {
    if (!isHashing && waiting.isPresent()) {
      long index = waiting.get().index;
      isHashing = true;
      port.hash(waiting.get().tree, hash -> hashed(index, hash));
      waiting = Optional.empty();
    }
  }

  private void hashed(long index, OptionalLong hash) {
    isHashing = false;
    checkedNanos = nowNanos;
    if (rounds.containsKey(index)) {
      retryNanos = after(CHECK_RETRY);
      hash.ifPresent(own -> {
        var vote = new Vote(own, gate.isCopy());
        loop.propose(rounds.get(index).hashed(index, vote, after(REPORT_WAIT)));
      });
    }
    hashNext();
  }

  /** Passes a snapshot of another member to the core, as soon as it may replace this state. */
  public void snapshotReceived(Input.SnapshotReceived snapshot) {
    gate.arrived(snapshot, result.alarm(), nowNanos);
  }

  /** Whether this member keeps its disputed state, although it needs a snapshot to catch up. */
  public boolean holdsSnapshot() {
    return gate.isHeld();
  }

  /** Reports that a snapshot replaces the tree, so that the open checks no longer describe it. */
  public void snapshotInstalled() {
    if (result.problem().isPresent() || gate.hasKeptFiles()) {
      port.replaced();
    }
    applying.clear();
    rounds.clear();
    waiting = Optional.empty();
    fetch = Optional.empty();
    needsResult |= result.problem().isPresent() || schedule.atStart() != AtStart.OFF;
    retryNanos = nowNanos;
  }

  /**
   * Judges the open checks, and begins a new one if it is due.
   *
   * @param isReady whether the member has caught up since its start
   */
  public void tick(KeySpace tree, boolean isReady, long nanos) {
    nowNanos = nanos;
    judge();
    gate.advance(result.alarm(), nanos);

    fetch = fetch.filter(attempt -> attempt.advance(nanos));
    if (isReady && isPossible(tree) && isDue(tree)) {
      nextProposalNanos = after(PROPOSAL_RETRY);
      loop.propose(new Command.CheckState());
    }
  }

  /** A single member has nobody to compare with, and checks only to end an earlier alarm. */
  private boolean isPossible(KeySpace tree) {
    return tree.supports(CommandVersion.AGREEMENT)
        && (tree.membership().members().size() > 1 || result.problem().isPresent());
  }

  private boolean isDue(KeySpace tree) {
    if (isHashing
        || fetch.isPresent()
        || core.leader().isNone()
        || nowNanos - nextProposalNanos < 0) {
      return false;
    }
    return (needsResult && nowNanos - retryNanos >= 0)
        || (core.role() == Role.LEADER
            && schedule.isDue(
                nowNanos - checkedNanos, tree.changes().compacted() != checkedCompaction));
  }

  /**
   * Adopts the verdict of the newest round that has one. Late reports can still form a majority.
   */
  private void judge() {
    for (Map.Entry<Long, Round> round : rounds.descendingMap().entrySet()) {
      Finding finding =
          round
              .getValue()
              .finding(
                  result.alarm(), loop.doesAnyPeerDispute(core.leader()).orElse(false), nowNanos);
      long index = round.getKey();
      Verdict verdict =
          switch (finding) {
            case NOTHING -> Verdict.UNCHECKED;
            case CONFIRMED, UNOPPOSED -> Verdict.AGREES;
            case DIFFERS -> Verdict.DIFFERS;
            case NO_MAJORITY -> Verdict.NO_MAJORITY;
          };
      if (verdict != Verdict.UNCHECKED) {
        rounds.headMap(index, finding == Finding.CONFIRMED || finding == Finding.DIFFERS).clear();
        adopt(new Agreement(verdict, index));
        if (finding == Finding.CONFIRMED) {
          gate.confirmed(index);
        }
        return;
      }
    }
  }

  private void adopt(Agreement next) {
    if (next.equals(result)) {
      return;
    }
    result = next;
    needsResult = next.problem().isPresent();
    port.publish(next);
    if (!differs()) {
      fetch = Optional.empty();
    } else if (fetch.isEmpty()) {
      fetch = Optional.of(new StateFetch(core, loop, electionNanos, nowNanos));
      StateFetch attempt = fetch.get();
      port.keepFiles(_ -> attempt.filesKept()); // wrong data need not be kept
    }
  }

  /** Whether the core may receive this message of a peer. */
  public boolean admits(RaftMessage message) {
    if (differs() && message instanceof RaftMessage.TimeoutNow) {
      return false;
    }
    return fetch.isEmpty() || fetch.get().admits(message);
  }

  /** Whether this member's state is known to be wrong, so that it must not be passed on. */
  public boolean differs() {
    return result.differs();
  }

  /**
   * Whether peers should share this alarm. A member that cannot catch up may have missed its end.
   */
  public boolean reportsDispute() {
    return result.lacksMajority() && !gate.isHeld();
  }

  /** Whether clients wait for the first check. As in etcd, missing peers do not prevent a start. */
  public boolean delaysStart(KeySpace tree) {
    int timeouts = core.leader().isNone() ? START_WAIT_WITHOUT_LEADER : START_WAIT;
    return schedule.atStart() == AtStart.WAIT
        && result.verdict() == Verdict.UNCHECKED
        && isPossible(tree)
        && nowNanos - startNanos < timeouts * electionNanos;
  }

  private long after(int electionTimeouts) {
    return nowNanos + electionTimeouts * electionNanos;
  }
}
