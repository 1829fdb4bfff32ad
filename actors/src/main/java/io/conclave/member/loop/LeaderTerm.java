package io.conclave.member.loop;

import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Role;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * The decisions of a leader that are only valid in its own term. Unlike proposals, their commands
 * are appended at once or not at all, and are never forwarded to a later leader.
 */
final class LeaderTerm implements LeaseKeeper.Leader {
  private final RaftCore core;
  private final Consumer<Input> step;
  private final Consumer<Request.Reader> reads;
  private final long term;
  private final VersionPolicy versions;
  private final RandomGenerator random;
  private final LeaseKeeper leases;
  private LogPosition applied = LogPosition.ORIGIN;
  private long appendedIndex;

  /**
   * @param core the core, which must be the leader now
   * @param step passes an input to {@code core}
   * @param reads starts a linearizable read
   * @param random the source of the secret of tokens
   */
  LeaderTerm(
      RaftCore core,
      Consumer<Input> step,
      Consumer<Request.Reader> reads,
      LeaseTiming timing,
      VersionPolicy versions,
      RandomGenerator random) {
    this.random = random;
    this.versions = versions;
    this.core = core;
    this.step = step;
    this.reads = reads;
    this.term = core.term();
    this.leases = new LeaseKeeper(this, timing);
  }

  /** Whether the member still leads this term. */
  boolean isCurrent() {
    return core.role() == Role.LEADER && core.term() == term;
  }

  LeaseKeeper leases() {
    return leases;
  }

  /** Appends what is due. Call it at each tick and after entries were applied. */
  void advance(MemberLoop.Applied now) {
    applied = now.position();
    if (hasAppliedOwnEntries() && now.tree().storage().isJumpDue()) {
      jump(now.tree());
    } else if (hasAppliedOwnEntries()) {
      versions.dueRaise(now.tree()).ifPresent(version -> append(new Command.RaiseVersion(version)));
      if (now.tree().wantsTokenSecret()) {
        byte[] key = new byte[TokenSecret.KEY_BYTES];
        random.nextBytes(key);
        append(new Command.SetTokenSecret(Bytes.adopt(key)));
      }
    }
    leases.advance(now.tree());
  }

  /** No founder has published its version yet, so the leader's own decides what the jump does. */
  private void jump(KeySpace tree) {
    if (append(new Command.RaiseVersion(versions.published()))) {
      long distance = Jump.targetAfter(tree.index(), core.now().wallTime()) - tree.index();
      append(new Command.SkipIndexes(distance));
    }
  }

  /** Advances cluster time and the clock of the leases together; see {@link Request.SkipTime}. */
  void skipTime(long until, long wallMillis, MemberLoop.Applied now) {
    long millis = until - now();
    if (millis > 0 && leases.skip(millis)) {
      step.accept(new Input.TimePassed(millis, wallMillis));
      advance(now);
    }
  }

  @Override
  public long now() {
    return core.now().clusterTime();
  }

  /** A read that outlives the term is dropped: another leader may have confirmed it. */
  @Override
  public void read(Request.Reader reader) {
    reads.accept(
        new Request.Reader() {
          @Override
          public void applied(KeySpace tree, LogPosition position) {
            if (isCurrent()) {
              reader.applied(tree, position);
            }
          }

          @Override
          public void failed(Failure why) {
            reader.failed(why);
          }
        });
  }

  @Override
  public boolean append(Command command) {
    long before = core.lastPosition().index();
    step.accept(
        new Input.Propose(term, new Proposal(RequestId.NONE, CommandCodec.encode(command))));
    boolean accepted = core.lastPosition().index() > before;
    if (accepted) {
      appendedIndex = core.lastPosition().index();
    }
    return accepted;
  }

  @Override
  public long lastIndex() {
    return core.lastPosition().index();
  }

  @Override
  public long appliedIndex() {
    return applied.index();
  }

  /** Includes the empty entry that began the term, and so all entries of earlier terms. */
  @Override
  public boolean hasAppliedOwnEntries() {
    return applied.term() == term && applied.index() >= appendedIndex;
  }
}
