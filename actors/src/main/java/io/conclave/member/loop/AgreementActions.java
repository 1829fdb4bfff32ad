package io.conclave.member.loop;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.LoopActions;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.SnapshotMeta;
import java.util.Optional;
import java.util.function.Consumer;

/** Turns the actions of the comparison between members into requests whose results are ignored. */
record AgreementActions(
    Consumer<Request> requests,
    Consumer<Input> core,
    MemberSnapshots snapshots,
    AlarmExchange alarms,
    MemberClock clock,
    long timeoutNanos)
    implements LoopActions {
  /** The check sees its commands in the log, and repeats those that do not appear. */
  private enum Ignored implements Proposer, Request.Reader {
    RESULT;

    @Override
    public boolean repeatsElsewhere() {
      return false;
    }

    @Override
    public void applied(Outcome outcome, LogPosition position) {}

    @Override
    public void applied(KeySpace tree, LogPosition position) {}

    @Override
    public void failed(Failure why) {}
  }

  @Override
  public void propose(Command.OfAgreement command) {
    requests.accept(
        new Request.Propose(
            CommandCodec.encode(command), clock.nanos() + timeoutNanos, Ignored.RESULT));
  }

  @Override
  public void askForCommitIndex() {
    requests.accept(new Request.Read(clock.nanos() + timeoutNanos, Ignored.RESULT));
  }

  @Override
  public Optional<Boolean> doesAnyPeerDispute(MemberId leader) {
    return alarms.doesAnyPeerDispute(leader);
  }

  @Override
  public void step(Input input) {
    core.accept(input);
  }

  @Override
  public void offer(SnapshotMeta snapshot, MemberId to) {
    snapshots.offer(snapshot, to);
  }
}
