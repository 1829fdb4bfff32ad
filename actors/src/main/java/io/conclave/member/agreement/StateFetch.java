package io.conclave.member.agreement;

import io.conclave.keyspace.command.Command;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.Role;

/**
 * One attempt of a member that differs to get the majority's state.
 *
 * <p>The member ignores new entries, and asks the leader for a snapshot beyond the end of its log.
 * For Raft it is then a follower that has lost messages and installs a snapshot, so it keeps its
 * vote and all that it has acknowledged.
 *
 * <p>The requests are log entries. If the others stop committing them, they need this member for
 * their quorum, and the attempt ends.
 */
final class StateFetch {
  private static final int UNCOMMITTED_REQUESTS_MAX = 3;

  private final RaftCore core;
  private final LoopActions loop;
  private final long intervalNanos;
  private long nextNanos;
  private long leaderCommit;
  private int uncommittedRequests;
  private boolean areFilesKept;

  StateFetch(RaftCore core, LoopActions loop, long intervalNanos, long nowNanos) {
    this.core = core;
    this.loop = loop;
    this.intervalNanos = intervalNanos;
    this.nextNanos = nowNanos;
  }

  /** Takes the next step on the leader: it saves a snapshot that is new enough, or offers it. */
  static void serve(Command.FetchState request, RaftCore core, LoopActions loop) {
    boolean isWaiting =
        core.peers().stream()
            .anyMatch(peer ->
                peer.peer().equals(request.member()) && peer.matchIndex() <= request.lastIndex());
    if (!isWaiting) {
      return;
    }
    if (core.snapshotIndex() > request.lastIndex()) {
      core.describeSnapshot(core.snapshotIndex())
          .ifPresent(snapshot -> loop.offer(snapshot, request.member()));
    } else {
      loop.step(new Input.SnapshotWanted());
    }
  }

  void filesKept() {
    areFilesKept = true;
  }

  /** Observes a message of a peer, and returns whether the core may receive it. */
  boolean admits(RaftMessage message) {
    if (message instanceof RaftMessage.ReadIndexResponse response
        && response.index() > leaderCommit) {
      leaderCommit = response.index();
      uncommittedRequests = 0;
    }
    return !(areFilesKept && message instanceof RaftMessage.AppendEntries);
  }

  /** Takes the next step if it is due. Returns false if the attempt has failed. */
  boolean advance(long nowNanos) {
    if (nowNanos - nextNanos < 0 || !areFilesKept || core.role() == Role.LEADER) {
      return true;
    }
    nextNanos = nowNanos + intervalNanos;
    if (uncommittedRequests++ == UNCOMMITTED_REQUESTS_MAX) {
      return false;
    }
    loop.propose(new Command.FetchState(core.self(), core.lastPosition().index()));
    loop.askForCommitIndex();
    return true;
  }
}
