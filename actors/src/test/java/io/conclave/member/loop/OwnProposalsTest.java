package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class OwnProposalsTest {
  private static final KeySpace WITHOUT_VERSION = KeySpace.initial(10);
  private static final KeySpace WITH_VERSION =
      WITHOUT_VERSION.apply(new Command.SetClusterVersion("2.3.0"), Stamp.ZERO).after();

  private final OwnProposals own =
      new OwnProposals(
          new MemberIdentity(
              new MemberId(1), 7, "one", List.of("http://a:2379"), VersionPolicy.DEFAULT),
          5);

  @Test
  void theLeaderPublishesItselfAndThenDecidesTheVersion() {
    Request.Propose publish = own.introduce(at(1, WITHOUT_VERSION), true, 10).orElseThrow();
    assertInstanceOf(Command.Publish.class, CommandCodec.decode(command(publish)));
    assertEquals(15, publish.deadlineNanos());
    applied(publish, 2);
    assertEquals(
        Optional.empty(),
        own.introduce(at(1, WITHOUT_VERSION), true, 10),
        "its own tree does not show it");
    Request.Propose version = own.introduce(at(2, WITHOUT_VERSION), true, 10).orElseThrow();
    assertEquals(new Command.SetClusterVersion("2.3.0"), CommandCodec.decode(command(version)));
    applied(version, 3);
    assertFalse(own.isIntroduced(WITHOUT_VERSION));
    assertEquals(Optional.empty(), own.introduce(at(3, WITH_VERSION), true, 10));
    assertTrue(own.isIntroduced(WITH_VERSION));
  }

  @Test
  void aFollowerWaitsForTheVersion() {
    applied(own.introduce(at(1, WITHOUT_VERSION), false, 10).orElseThrow(), 2);
    assertEquals(Optional.empty(), own.introduce(at(2, WITHOUT_VERSION), false, 10));
    assertFalse(own.isIntroduced(WITHOUT_VERSION));
    assertTrue(own.isIntroduced(WITH_VERSION));
  }

  @Test
  void whatFailedIsProposedAgain() {
    Request.Propose first = own.introduce(at(1, WITHOUT_VERSION), true, 10).orElseThrow();
    assertEquals(Optional.empty(), own.introduce(at(1, WITHOUT_VERSION), true, 10));
    first.failed(new Failure.Unknown(false, false));
    assertTrue(own.introduce(at(1, WITHOUT_VERSION), true, 10).isPresent());
  }

  @Test
  void thereIsOneSyncAtATimeAndNoneWithoutNeed() {
    Command set =
        new Command.Set(KeyPath.of("/a"), Bytes.utf8("v"), false, new Ttl.Seconds(5), false);
    KeySpace expiring = WITH_VERSION.apply(set, Stamp.ZERO).after();
    assertEquals(Optional.empty(), own.sync(at(1, expiring), 4_999, 10));
    Request.Propose sync = own.sync(at(1, expiring), 5_000, 10).orElseThrow();
    assertEquals(new Command.Sync(), CommandCodec.decode(command(sync)));
    applied(sync, 2);
    assertEquals(Optional.empty(), own.sync(at(1, expiring), 5_000, 10));
    assertTrue(own.sync(at(2, expiring), 5_000, 10).isPresent());
  }

  private static MemberLoop.Applied at(long index, KeySpace tree) {
    return new MemberLoop.Applied(tree, new LogPosition(1, index));
  }

  private static void applied(Request.Propose proposal, long index) {
    proposal.proposer().applied(new Outcome.Done(index), new LogPosition(1, index));
  }

  private static Bytes command(Request.Propose request) {
    return ((Proposal.Command) request.content()).bytes();
  }
}
