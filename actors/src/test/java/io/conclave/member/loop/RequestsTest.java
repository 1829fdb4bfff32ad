package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Proposals that wait for the founders of a new cluster, for an upgrade, or for the key space. */
final class RequestsTest {
  private static final MemberId SELF = new MemberId(1);

  private record Client(boolean isAbandoned, List<Failure> failures) implements Proposer {
    @Override
    public void applied(Outcome outcome, LogPosition position) {
      throw new AssertionError("nothing is applied in this test");
    }

    @Override
    public void failed(Failure why) {
      failures.add(why);
    }
  }

  @Test
  void ofAllChangesOnlyADemotionNeedsACommandVersion() {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    var member = new Membership.Member(SELF, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    batch.apply(
        new Command.Publish(SELF, "one", List.of(), CommandVersion.V2_KEYS.number), Stamp.ZERO);
    KeySpace old = batch.seal();
    Requests requests =
        new Requests(new Origin(7, SELF, new Incarnation(1, 1), new Boot(1, 7), 1), 1 << 20, 0);
    MemberId other = new MemberId(2);
    List<Failure> failures = new ArrayList<>();
    for (Proposal.Change change :
        List.of(
            new Proposal.Change(
                new Membership.Change.Add(
                    Membership.Member.standby(other, List.of("http://b:2380"))),
                false),
            new Proposal.Change(new Membership.Change.Promote(other), false),
            new Proposal.Change(new Membership.Change.Remove(other), true),
            new Proposal.Change(new Membership.Change.Demote(other), false))) {
      requests.propose(new Request.Propose(change, 100, new Client(false, failures)), old);
    }

    Failure notYet =
        new Failure.NotYet(old.unsupportedVersionMessage(CommandVersion.DEMOTION.number));
    assertEquals(List.of(notYet), failures);
  }

  @Test
  void aSnapshotDoesNotFailWhatTheKeySpaceIsAboutToAnswer() {
    Requests requests =
        new Requests(new Origin(7, SELF, new Incarnation(1, 1), new Boot(1, 7), 1), 1 << 20, 0);
    requests.roleChanged(new Effect.RoleChanged(Role.FOLLOWER, 2, new MemberId(2)));
    Client client = new Client(false, new ArrayList<>());
    var command = CommandCodec.encode(new Command.Sync());
    requests.propose(new Request.Propose(command, 100, client), KeySpace.initial(10));
    List<Input> attempts = new ArrayList<>();
    requests.attempt(attempts::add);
    var id = ((Input.Propose) attempts.getFirst()).proposal().id();
    requests.attachReplies(
        List.of(
            new LogEntry(
                new LogPosition(2, 1), id, Stamp.ZERO, new LogEntry.Payload.Command(command))));
    requests.snapshotInstalled();
    assertEquals(List.of(), client.failures());
    requests.abandon();
    assertEquals(List.of(new Failure.Stopped()), client.failures());
  }

  @Test
  void aWriteIsDroppedIfItsClientLeftBeforeTheClusterWasFounded() {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    var member = new Membership.Member(SELF, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    KeySpace founding = batch.seal();
    Requests requests =
        new Requests(new Origin(7, SELF, new Incarnation(1, 1), new Boot(1, 7), 1), 1 << 20, 0);
    requests.roleChanged(new Effect.RoleChanged(Role.LEADER, 2, SELF));
    List<Failure> failures = new ArrayList<>();
    for (boolean gone : List.of(true, false)) {
      var grant = CommandCodec.encode(new Command.Grant(1, 60));
      requests.propose(new Request.Propose(grant, 100, new Client(gone, failures)), founding);
    }

    Command publish = new Command.Publish(SELF, "one", List.of(), CommandCodec.VERSION);
    requests.applied(founding.apply(publish, Stamp.ZERO).after());

    List<Input> attempts = new ArrayList<>();
    requests.attempt(attempts::add);
    assertEquals(1, attempts.size());
    assertEquals(List.of(new Failure.NotTaken(false, false)), failures);
  }

  @Test
  void onlyWhatCanNeverBeAppliedIsHandedBack() {
    Requests requests = following();
    List<String> back = new ArrayList<>();
    List<Input> attempts = new ArrayList<>();
    propose(requests, new Repeater("sent", back));
    propose(requests, new Repeater("refused", back));
    requests.attempt(attempts::add);
    var refused = ((Input.Propose) attempts.getLast()).proposal().id();
    requests.refused(new Effect.ProposalRefused(refused, 2, Refusal.OVERLOADED));
    propose(requests, new Repeater("postponed", back));
    requests.postponeRepeatable();
    requests.attempt(attempts::add);
    propose(requests, new Repeater("held", back));
    Client other = new Client(false, new ArrayList<>());
    propose(requests, other);
    requests.read(new Request.Read(100, new Repeater("read", back)));

    requests.handBack();
    assertEquals(List.of("held", "refused", "postponed"), back);
    requests.retry();
    requests.handBack();
    assertEquals(3, back.size(), "the read may still be confirmed");
    requests.retry();
    requests.handBack();
    assertEquals(List.of("held", "refused", "postponed", "read"), back);
    requests.expire(100, true);
    assertEquals(List.of(new Failure.DiskFull()), other.failures());
    assertEquals("sent has failed", back.getLast());
  }

  @Test
  void aWriteThatWasHeldDuringASilenceIsDroppedIfItsClientHasLeft() {
    Requests requests = following();
    Client gone = new Client(true, new ArrayList<>());
    propose(requests, gone);
    requests.roleChanged(new Effect.RoleChanged(Role.FOLLOWER, 3, new MemberId(3)));
    List<Input> attempts = new ArrayList<>();
    requests.attempt(attempts::add);
    assertEquals(List.of(), attempts);
    assertEquals(List.of(new Failure.NotTaken(false, false)), gone.failures());
  }

  private static Requests following() {
    Requests requests =
        new Requests(new Origin(7, SELF, new Incarnation(1, 1), new Boot(1, 7), 1), 1 << 20, 0);
    requests.roleChanged(new Effect.RoleChanged(Role.FOLLOWER, 2, new MemberId(2)));
    return requests;
  }

  private static void propose(Requests requests, Proposer client) {
    var command = CommandCodec.encode(new Command.Sync());
    requests.propose(new Request.Propose(command, 100, client), KeySpace.initial(10));
  }

  private record Repeater(String name, List<String> back) implements Proposer, Request.Reader {
    @Override
    public void applied(Outcome outcome, LogPosition position) {
      throw new AssertionError(name);
    }

    @Override
    public void applied(KeySpace tree, LogPosition position) {
      throw new AssertionError(name);
    }

    @Override
    public void failed(Failure why) {
      back.add(why instanceof Failure.HandedBack ? name : name + " has failed");
    }

    @Override
    public boolean repeatsElsewhere() {
      return true;
    }
  }
}
