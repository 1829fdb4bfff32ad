package io.conclave.member;

import static io.conclave.member.SingleMember.set;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.keyspace.command.Outcome;
import io.conclave.raft.core.BootstrapEntry;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when a member saves a snapshot, and which entries the journal is asked to keep. */
final class MemberSnapshotTest {
  private static ActorTestKit kit;

  @BeforeAll
  static void startSystem() {
    kit = ActorTestKit.create("MemberSnapshotTest", ConfigFactory.load());
  }

  @AfterAll
  static void stopSystem() {
    kit.shutdownTestKit();
  }

  @Test
  void aSnapshotIsTakenOfTheTreeAsItWasAndAppendsGoOn() {
    MemberRig rig =
        MemberRig.start(kit, "conclave.raft.snapshot { count = 8, catch-up-entries = 2 }");
    rig.confirmUntilReady();
    long index = 0;
    Journal.SaveSnapshot save = null;
    while (save == null) {
      TestProbe<MemberReply<Outcome>> reply = rig.single.propose(set("/a", "v"));
      Journal.Command next = rig.journal.receiveMessage();
      while (next instanceof Journal.Note) {
        next = rig.journal.receiveMessage();
      }
      if (next instanceof Journal.SaveSnapshot found) {
        save = found;
        next = rig.nextAppend();
      }
      rig.confirm((Journal.Append) next);
      index = SingleMember.done(reply).position().index();
    }
    assertTrue(save.snapshot().meta().position().index() >= 8);
    assertTrue(save.snapshot().meta().position().index() <= index);
    assertEquals(save.snapshot().meta().position().index() - 1, save.snapshot().firstKept());
    assertEquals(
        BootstrapEntry.hash(SingleMember.NotedFounding.INITIAL),
        save.snapshot().meta().bootstrapHash());
    long inTree = save.snapshot().tree().index();
    rig.single.propose(set("/b", "v"));
    rig.confirm(rig.nextAppend());
    assertEquals(inTree, save.snapshot().tree().index());
    save.replyTo().tell(new Journal.SnapshotSaved(save.snapshot().meta().position(), 100));
    rig.single.propose(set("/c", "v"));
    rig.confirm(rig.nextAppend());
  }

  @Tag("slow")
  @Test
  @Tag("gate")
  void aFailedSnapshotIsTriedAgainLater() {
    MemberRig rig =
        MemberRig.start(kit, "conclave.raft.snapshot { count = 6, catch-up-entries = 0 }");
    rig.confirmUntilReady();
    int saves = 0;
    while (saves < 2) {
      rig.single.propose(set("/a", "v"));
      Journal.Command next = rig.journal.receiveMessage();
      while (!(next instanceof Journal.Append append)) {
        if (next instanceof Journal.SaveSnapshot save) {
          saves++;
          save.replyTo()
              .tell(new Journal.SnapshotFailed(save.snapshot().meta().position(), "full"));
        }
        next = rig.journal.receiveMessage();
      }
      rig.confirm(append);
    }
  }
}
