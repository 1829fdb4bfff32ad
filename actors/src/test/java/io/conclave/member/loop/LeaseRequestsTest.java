package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerMessage.LeaseRequest;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower whose client renews a lease of 6 s. */
final class LeaseRequestsTest {
  private static final long LEASE = 7;
  private static final long MILLI = LeaseTiming.NANOS_PER_MILLI;

  private final Requests requests =
      new Requests(
          new Origin(7, new MemberId(1), new Incarnation(1, 1), new Boot(1, 7), 1), 1 << 20, 0);
  private final List<LeaseRequest> sent = new ArrayList<>();
  private final List<Object> results = new ArrayList<>();
  private final LeaseRequests leases =
      new LeaseRequests(requests, (unused, next) -> sent.add(next), new LeaseTiming(100, 1_000), 0);
  private KeySpace tree = KeySpace.initial(10);

  private void renew(int commandVersion) {
    tree = tree.apply(new Command.RaiseVersion(commandVersion), Stamp.ZERO).after();
    tree = tree.apply(new Command.Grant(LEASE, 6), Stamp.ZERO).after();
    follow(new MemberId(2));
    leases.tick(tree, 0);
    Request.LeaseCaller caller =
        new Request.LeaseCaller() {
          @Override
          public void responded(LeaseResponse response) {
            results.add(response);
          }

          @Override
          public void failed(Failure why) {
            results.add(why);
          }
        };
    leases.take(new Request.Leases(true, List.of(LEASE), 7_000 * MILLI, caller), tree, 0);
  }

  private void follow(MemberId leader) {
    var change = new Effect.RoleChanged(Role.FOLLOWER, 2, leader);
    requests.roleChanged(change);
    leases.roleChanged(change);
  }

  private void refuseForLackOfSpace() {
    List<Input> attempts = new ArrayList<>();
    requests.attempt(attempts::add);
    var id = ((Input.Propose) attempts.getFirst()).proposal().id();
    requests.refused(new Effect.ProposalRefused(id, 2, Refusal.NO_SPACE));
  }

  @Test
  void aRenewalThatIsLostIsRepeatedAndGetsOneResponse() {
    renew(CommandVersion.LEASE_CLOCK.number);
    leases.tick(tree, 249 * MILLI);
    assertEquals(1, sent.size());
    leases.tick(tree, 250 * MILLI);
    leases.tick(tree, 500 * MILLI);
    assertEquals(2, sent.size());
    var response = new LeaseResponse(sent.getFirst().id(), List.of(6L), 9);
    sent.forEach(unused -> leases.received(response));
    leases.abandon();
    assertEquals(List.of(response), results);
  }

  @Test
  void aRenewalThatTheKeeperConfirmsIsNotProposed() {
    renew(CommandVersion.LEASE_CLOCK.number);
    var response = new LeaseResponse(sent.getFirst().id(), List.of(6L), 9);
    leases.received(response);
    leases.tick(tree, 500 * MILLI);
    List<Input> attempts = new ArrayList<>();
    requests.attempt(attempts::add);
    assertEquals(List.of(), attempts);
    assertEquals(List.of(response), results);
  }

  @Test
  void aRenewalIsUnconfirmedOnlyIfTheLogRefusesItToo() {
    renew(CommandVersion.LEASE_CLOCK.number);
    var unconfirmed =
        new LeaseResponse(sent.getFirst().id(), List.of(LeaseResponse.UNCONFIRMED), 9);
    leases.received(unconfirmed);
    leases.tick(tree, MILLI);
    refuseForLackOfSpace();
    leases.tick(tree, 2 * MILLI);
    assertEquals(2, sent.size());
    assertEquals(List.of(), results);
    leases.received(unconfirmed);
    assertEquals(List.of(unconfirmed), results);
  }

  @Test
  void aLeaderWithoutALeaseClockGetsNoRequest() {
    renew(CommandVersion.LEASE.number);
    leases.tick(tree, 500 * MILLI);
    refuseForLackOfSpace();
    leases.tick(tree, 1_000 * MILLI);
    assertEquals(List.of(), sent);
    assertEquals(List.of(new Failure.Refused(Refusal.NO_SPACE)), results);
  }

  @Test
  void aMemberWithoutALeaderReleasesItsClientAfterAThirdOfTheTtl() {
    renew(CommandVersion.LEASE_CLOCK.number);
    follow(MemberId.NONE);
    leases.tick(tree, 1_999 * MILLI);
    assertEquals(List.of(), results);
    leases.tick(tree, 2_000 * MILLI);
    assertEquals(List.of(new Failure.Unknown(false, true)), results);
  }
}
