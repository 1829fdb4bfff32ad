package io.conclave.member.loop;

import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;
import java.util.Optional;

/** A {@link MemberPort} that does nothing. Tests override the methods that they need. */
class NoOpPort implements MemberPort {
  @Override
  public long diskSpareBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public void compacting(CompactionPolicy.Due due) {}

  @Override
  public void append(JournalEvent event) {}

  @Override
  public void save(Snapshot snapshot) {}

  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    throw new AssertionError("nothing arrives here");
  }

  @Override
  public void discard(SnapshotMeta arrived) {}

  @Override
  public void findSnapshot(SnapshotMeta saved, MemberId to) {}

  @Override
  public boolean wantsSnapshot(KeySpace tree) {
    return false;
  }

  @Override
  public void noteCommit(long commit) {}

  @Override
  public boolean diskHasSpace() {
    return true;
  }

  @Override
  public void apply(List<Attached<Proposer>> entries) {}

  @Override
  public void replace(KeySpace tree, LogPosition position) {}

  @Override
  public void send(MemberId to, RaftMessage message) {}

  @Override
  public void removed() {}

  @Override
  public void stepped(Input input, RaftCore core) {}

  @Override
  public void drained(List<Effect> effects, RaftCore core) {}

  @Override
  public void backlog(Effect.OnBacklog task) {
    throw new UnsupportedOperationException("this member has no store for a backlog");
  }

  @Override
  public boolean backlogHasRoom(KeySpace tree) {
    return true;
  }

  @Override
  public Optional<AlarmReport> ownAlarms() {
    return Optional.empty();
  }

  @Override
  public boolean takeJournalProgress() {
    return false;
  }

  @Override
  public Optional<Fitness.Link> linkTo(MemberId peer) {
    return Optional.empty();
  }

  @Override
  public long deliveriesTo(MemberId peer) {
    return 0;
  }

  @Override
  public AgreementPort agreement() {
    return new NoAgreement();
  }
}
