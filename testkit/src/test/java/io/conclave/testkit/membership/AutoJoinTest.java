package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.member.peer.Pins;
import io.conclave.member.recovery.Wait;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs members that keep one command line with {@code --auto-join} for their whole life. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
class AutoJoinTest {
  @TempDir private Path home;

  @Test
  @ExpectsRepair("files_set_aside")
  void onlyAMinorityWithTheSecretIsReplaced() throws Exception {
    Path secret = Files.writeString(home.resolve("secret"), "the secret of all members\n");
    Path other = Files.writeString(home.resolve("other"), "the secret of a stranger");
    String[] flags = {"--auto-join", "--auto-join-secret-file=" + secret};
    try (var cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home)) {
      MemberProcess first = cluster.member(1);
      MemberProcess second = cluster.member(2);
      MemberProcess third = cluster.member(3);
      cluster.start(first, flags);
      cluster.start(second, flags);
      awaitReason(cluster, first, "all initial members: " + third.name() + " does not respond");
      cluster.start(third, flags);
      cluster.awaitReady(cluster.members());
      Keys.of(third).set("acknowledged", "1");
      cluster.awaitFact("the stored progress of its peers", () -> hasSharedLogWithAll(third));

      third.kill();
      Path old = Files.move(third.dataDirectory(), home.resolve("old"));
      cluster.start(third, "--auto-join", "--auto-join-secret-file=" + other);
      awaitReason(cluster, third, "must prove itself");
      Files.writeString(other, Files.readString(secret));
      awaitVoter(cluster, third);
      cluster.awaitFact("the security event", () -> first.log().contains("replaced a member"));

      third.kill();
      DurableFiles.deleteTree(third.dataDirectory());
      Files.move(old, third.dataDirectory());
      // The replaced member learns of its removal before the others have a leader.
      second.kill();
      cluster.awaitFact("no leader", () -> !ProcessCluster.leads(first, ProcessCluster.PATIENCE));
      cluster.start(third, flags);
      awaitReason(cluster, third, Wait.REJOIN_LACKS_LEADER.advice());
      cluster.start(second, flags);
      awaitVoter(cluster, third);
      Members.of(first).remove(third);
      assertEquals(OptionalInt.of(0), third.awaitExit(ProcessCluster.PATIENCE), third::logTail);
      cluster.start(third, flags);
      assertEquals(OptionalInt.of(0), third.awaitExit(ProcessCluster.PATIENCE), third::logTail);
      Members.of(first).add(third);
      cluster.start(third, flags);
      awaitVoter(cluster, third);
      assertTrue(
          DurableFiles.list(third.dataDirectory()).stream()
              .anyMatch(kept -> Files.exists(kept.resolve("member/identity"))));

      // An old copy of a current member joins without a supervisor.
      second.kill();
      IdentityTest.copy(second.dataDirectory(), old);
      cluster.start(second, flags);
      awaitVoter(cluster, second);
      Keys.of(second).set("newer", "1");
      second.kill();
      DurableFiles.deleteTree(second.dataDirectory());
      Files.move(old, second.dataDirectory());
      cluster.start(second, flags);
      cluster.awaitFact("the new id", () -> second.log().contains("joining cluster"));
      awaitVoter(cluster, second);
      cluster.awaitDiagnosis(first, second.name() + " set its files aside");

      // A waiting member creates no directory, so its data can be moved back.
      second.kill();
      third.kill();
      Files.move(third.dataDirectory(), old);
      cluster.start(third, flags);
      awaitReason(cluster, third, "waiting for a quorum");
      Files.move(old, third.dataDirectory());
      assertEquals(OptionalInt.of(1), third.awaitExit(ProcessCluster.PATIENCE), third::logTail);
      assertTrue(third.log().contains("is no longer empty"), third::logTail);
      cluster.start(third, flags);
      awaitVoter(cluster, third);

      third.kill();
      for (MemberProcess lost : List.of(second, third)) {
        DurableFiles.deleteTree(lost.dataDirectory());
        cluster.start(lost, flags);
      }
      awaitReason(cluster, second, "waiting for a quorum");
      awaitReason(cluster, third, "waiting for a quorum");
      first.terminate();
      cluster.start(first, flags[0], flags[1], "--force-new-cluster");
      awaitVoter(cluster, second);
      awaitVoter(cluster, third);
    }
  }

  private static void awaitReason(ProcessCluster cluster, MemberProcess member, String reason)
      throws Exception {
    cluster.awaitFact(reason, () -> ProcessCluster.ask(member, "/readyz").contains(reason));
    assertEquals("ok\n", ProcessCluster.ask(member, "/livez"));
  }

  private static void awaitVoter(ProcessCluster cluster, MemberProcess member) throws Exception {
    cluster.awaitFact(
        member.name() + " to vote",
        () -> ProcessCluster.ask(member, "/readyz/non_learner").equals("ok\n"));
    assertEquals(Optional.of("1"), Keys.of(member).firstAnswer("acknowledged"));
  }

  /** Until then, the member does not take a single peer's word for its removal. */
  private static boolean hasSharedLogWithAll(MemberProcess member) {
    try {
      Bytes file = Bytes.adopt(Files.readAllBytes(member.dataDirectory().resolve("member/pins")));
      return Pins.decode(file.slice(Integer.BYTES, file.length())).byMember().values().stream()
              .filter(pin -> pin.now().index() > 0)
              .count()
          == 2;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
