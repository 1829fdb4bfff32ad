package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Runs the policy of a release whose command version is above that of the previous one. */
final class VersionPolicyTest {
  private static final int OLD = CommandCodec.PREVIOUS_RELEASE_VERSION;
  private static final int NEW = OLD + 1;
  private static final VersionPolicy RELEASED = new VersionPolicy(OLD, OLD, false);
  private static final VersionPolicy HELD = new VersionPolicy(NEW, OLD, true);
  private static final VersionPolicy FREE = new VersionPolicy(NEW, OLD, false);
  private static final Membership THREE =
      Membership.of(
          IntStream.rangeClosed(1, 3)
              .mapToObj(id ->
                  new Membership.Member(new MemberId(id), "", List.of("http://m:" + id), false))
              .toList());

  private static KeySpace empty() {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    batch.applyBootstrap(THREE, Stamp.ZERO);
    return batch.seal();
  }

  /** Starts the first members in turn. The first one leads. */
  private static KeySpace start(KeySpace before, VersionPolicy... members) {
    KeySpace tree = before;
    for (int i = 0; i < members.length; i++) {
      var publish =
          new Command.Publish(new MemberId(i + 1), "m", List.of(), members[i].published());
      tree = tree.apply(publish, Stamp.ZERO).after();
      var raise = members[0].dueRaise(tree);
      if (raise.isPresent()) {
        tree = tree.apply(new Command.RaiseVersion(raise.getAsInt()), Stamp.ZERO).after();
      }
    }
    return tree;
  }

  @Test
  void anUpgradeEndsOnlyWithTheLastHold() {
    KeySpace held = start(start(empty(), RELEASED, RELEASED, RELEASED), HELD, HELD, HELD);
    assertFalse(HELD.isHeldTooLate(held));
    assertEquals(OLD, start(held, FREE, FREE, HELD).commandVersion());
    assertEquals(NEW, start(held, FREE, FREE, FREE).commandVersion());
  }

  @Test
  void aQuorumWithAHeldFounderStartsAtThePreviousVersion() {
    for (KeySpace first :
        List.of(empty(), start(empty(), RELEASED, RELEASED).restoredFor(THREE, Jump.NONE))) {
      for (KeySpace tree :
          List.of(start(first, HELD, HELD), start(first, HELD, FREE), start(first, FREE, HELD))) {
        assertEquals(OLD, tree.commandVersion());
        assertFalse(HELD.isFounding(tree));
      }
      assertEquals(NEW, start(first, FREE, FREE).commandVersion());
    }
    assertTrue(FREE.isFounding(start(empty(), HELD)), "requests wait for the second founder");
  }

  @Test
  void aHoldIsTooLateForAFirstStartARestartAndARestoreAfterTheRaise() {
    KeySpace raised = start(empty(), FREE, FREE);
    assertFalse(FREE.isHeldTooLate(raised));
    assertTrue(HELD.isHeldTooLate(start(raised, FREE, FREE, HELD)));
    assertTrue(HELD.isHeldTooLate(start(raised, HELD, HELD, HELD)));
    assertTrue(HELD.isHeldTooLate(start(raised.restoredFor(THREE, Jump.NONE), HELD, HELD)));
  }

  @Test
  void theOutlineOfASnapshotFileHasAFixedVersion() {
    var reader = new TreeCodec.Reader();
    TreeOutline.write(start(empty(), FREE, FREE, FREE), reader::accept);
    assertEquals(10, reader.finish().commandVersion());
  }

  @Test
  void aClusterThatThePreviousReleaseFoundedWithAHoldRisesOnlyToThatRelease() {
    var founder = new VersionPolicy(OLD, 10, true); // A held member of 1.7.0 publishes 10.
    KeySpace founded = start(empty(), founder, founder, founder);
    assertEquals(10, start(founded, HELD, HELD, founder).commandVersion());
    KeySpace upgraded = start(founded, HELD, HELD, HELD);
    assertEquals(OLD, upgraded.commandVersion());
    assertFalse(HELD.isHeldTooLate(upgraded));
  }
}
