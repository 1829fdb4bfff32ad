package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.recovery.Wait;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.commands.Etcdctl.Printed;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the takeover of docs/operate/two-sites.md, with one voter and two learners. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("campaign")
final class TakeoverTest {
  private static final String FORCE = "--force-new-cluster";

  @TempDir private Path home;

  @Test
  @ExpectsRepair("files_set_aside")
  void aFirstSiteWithTheOnlyWritesContinuesAndTheOtherBecomesItsStandby() throws Exception {
    try (var sites = ProcessCluster.prepare(LaunchCommand.member(), 1, home)) {
      setUp(sites);
      MemberProcess east = sites.member(1);
      List<MemberProcess> west = sites.others(east);
      east.pause();
      takeOver(sites);
      long seen = revision(west.getFirst());
      for (MemberProcess member : west) {
        member.pause();
      }
      east.resume();
      sites.awaitFact("a write", () -> ctl(east, "put order 1").status() == 0);
      try (var watch = start(east, "watch order --rev " + revision(east));
          var ofWest = start(east, "watch order --rev " + (seen + 1))) {
        watch.awaitOutput("order\n1\n");
        for (MemberProcess member : west) {
          member.resume();
        }
        for (MemberProcess member : west) {
          sites.awaitFact(
              "the write", () -> ctl(member, "get order").output().equals("order\n1\n"));
        }
        succeed(east, "put order 2");
        watch.awaitOutput("order\n2\n");
        assertTrue(ofWest.awaitEnd().err().contains("compacted"));
      }
      assertEquals(List.of(east.name()), voters(east));
      assertTrue(ctl(east, "watch order --rev " + (seen + 1)).output().contains("compacted"));
      assertFalse(succeed(east, "overruled list").contains("may have writes"));
    }
  }

  @Test
  @ExpectsRepair("files_set_aside")
  void aWrittenSiteOutlastsAStaggeredStartBesideTheOldOne() throws Exception {
    try (var sites = ProcessCluster.prepare(LaunchCommand.member(), 1, home)) {
      setUp(sites);
      MemberProcess east = sites.member(1);
      List<MemberProcess> west = sites.others(east);
      east.pause();
      takeOver(sites);
      succeed(west.getFirst(), "put order west");
      stop(west);
      east.resume();
      sites.awaitFact("a write", () -> ctl(east, "put order east").status() == 0);
      start(sites, west.getFirst());
      for (MemberProcess member : List.of(east, west.getFirst())) {
        sites.awaitFact(
            "the ways out",
            () -> ctl(member, "doctor").output().contains(Wait.TAKEOVER_UNDECIDED.advice()));
      }
      assertEquals("order\neast\n", succeed(east, "get order"));

      start(sites, west.getLast());
      awaitWait(sites, east, Wait.HOLDS_OVERRULED_WRITES);
      for (MemberProcess member : west) {
        sites.awaitFact(
            "the write", () -> ctl(member, "get order").output().equals("order\nwest\n"));
      }
    }
  }

  @Test
  @ExpectsRepair("files_set_aside")
  void anOverruledSiteDoesNotServeAgainWhileTheOtherIsDown() throws Exception {
    try (var sites = ProcessCluster.prepare(LaunchCommand.member(), 1, home)) {
      setUp(sites);
      MemberProcess east = sites.member(1);
      List<MemberProcess> west = sites.others(east);
      east.pause();
      takeOver(sites);
      succeed(west.getFirst(), "put order west");
      stop(west);
      east.resume();
      sites.awaitFact("a write", () -> ctl(east, "put order east").status() == 0);
      east.kill();
      for (MemberProcess member : west) {
        start(sites, member);
      }
      sites.awaitFact("a leader", () -> ctl(west.getFirst(), "get order").status() == 0);
      // A directory in place of the temporary file makes the first attempts to save the pins fail.
      Path obstacle = Files.createDirectory(east.dataDirectory().resolve("member/pins.tmp"));
      start(sites, east);
      awaitWait(sites, east, Wait.HOLDS_OVERRULED_WRITES);
      sites.awaitFact("a warning", () -> east.log().contains("cannot record that member"));
      stop(west);
      awaitWait(sites, east, Wait.REJOIN_LACKS_LEADER);
      Files.delete(obstacle);
      sites.awaitFact("the stored removal", () -> east.log().contains("recorded that member"));

      east.kill();
      start(sites, east);
      awaitWait(sites, east, Wait.REJOIN_LACKS_LEADER);
      for (MemberProcess member : west) {
        start(sites, member);
      }
      awaitWait(sites, east, Wait.HOLDS_OVERRULED_WRITES);
      sites.awaitFact(
          "the conflict",
          () -> ctl(west.getFirst(), "overruled list").output().contains("may have writes"));
      succeed(west.getFirst(), "overruled give-up");
      sites.awaitFact("a copy", () -> ctl(east, "get order").output().equals("order\nwest\n"));
    }
  }

  @Test
  @ExpectsRepair("files_set_aside")
  void aLearnerIsForcedBeforeTheOtherMissesItsLeader() throws Exception {
    try (var sites = ProcessCluster.prepare(LaunchCommand.member(), 1, home)) {
      setUp(sites);
      MemberProcess forced = sites.member(2);
      MemberProcess other = sites.member(3);
      forced.terminate();
      other.kill();
      start(sites, other, "--election-timeout=6000");
      sites.awaitFact("a leader", () -> ctl(other, "get shared").status() == 0);

      sites.member(1).pause();
      start(sites, forced, FORCE, "--election-timeout=6000");
      sites.awaitFact(
          "two voters",
          () -> {
            forced.requireAlive();
            return voters(forced).equals(List.of(forced.name(), other.name()));
          });
      assertEquals("shared\n1\n", succeed(forced, "get shared"));
    }
  }

  /** The drill runs on a copy beside the real cluster, and includes the loss of a lock. */
  @Test
  @ExpectsRepair("files_set_aside")
  void aDrillLeavesTheClusterAloneAndEndsTheSessionOfALostLock() throws Exception {
    try (var real = ProcessCluster.prepare(LaunchCommand.member(), 1, home.resolve("real"));
        var copy = ProcessCluster.prepare(LaunchCommand.member(), 1, home.resolve("copy"))) {
      real.form("--auto-join");
      succeed(real.member(1), "put config 1");
      Path backup = home.resolve("drill.backup");
      succeed(real.member(1), "backup " + backup);
      long revision = revision(real.member(1));
      setUp(copy, "--restore-from", backup.toString(), "--initial-cluster-token", "drill");
      MemberProcess east = copy.member(1);
      MemberProcess forced = copy.member(2);

      String session = succeed(east, "lease grant 900").split(" ", -1)[1];
      String service = succeed(east, "lease grant 900").split(" ", -1)[1];
      succeed(east, "put /services/shop here --lease " + service);
      succeed(forced, "get /services/shop");
      for (MemberProcess learner : copy.others(east)) {
        learner.terminate();
      }
      succeed(east, "put /job/%x held --lease %s".formatted(Long.parseLong(session, 16), session));
      east.kill();
      start(copy, copy.member(3));
      takeOver(copy);

      assertEquals("", succeed(forced, "get /job --prefix"));
      assertTrue(forced.log().contains("locks and elections are revoked"), forced::logTail);
      assertTrue(ctl(forced, "lease keep-alive --once " + session).status() != 0);
      assertEquals("/services/shop\nhere\n", succeed(forced, "get /services/shop"));
      assertEquals("config\n1\n", succeed(forced, "get config"));
      assertEquals(revision, revision(real.member(1)));
    }
  }

  private static void setUp(ProcessCluster sites, String... firstFlags) throws Exception {
    List<String> flags = new ArrayList<>(List.of("--auto-join", "--max-learners", "3"));
    flags.addAll(List.of(firstFlags));
    sites.form(flags.toArray(String[]::new));
    List<MemberProcess> learners = List.of(sites.prepareOneMore(), sites.prepareOneMore());
    for (MemberProcess learner : learners) {
      succeed(
          sites.member(1),
          "member add %s --learner --peer-urls %s".formatted(learner.name(), learner.peerUrl()));
    }
    for (MemberProcess learner : learners) {
      start(sites, learner);
    }
    succeed(sites.member(1), "put shared 1");
    for (MemberProcess learner : learners) {
      sites.awaitFact("a copy", () -> ctl(learner, "get shared").output().equals("shared\n1\n"));
    }
  }

  private static void takeOver(ProcessCluster sites) throws Exception {
    MemberProcess forced = sites.member(2);
    if (forced.isAlive()) {
      forced.terminate();
    }
    sites.awaitFact(
        "a lost leader",
        () -> ProcessCluster.ask(sites.member(3), "/readyz").contains("no leader"));
    start(sites, forced, FORCE);
    List<String> west = List.of(forced.name(), sites.member(3).name());
    sites.awaitFact("two voters", () -> voters(forced).equals(west));
  }

  private static void start(ProcessCluster sites, MemberProcess member, String... further)
      throws IOException {
    List<String> flags = new ArrayList<>(List.of("--auto-join", "--max-learners", "3"));
    flags.addAll(List.of("--initial-cluster", ProcessCluster.initialCluster(sites.members())));
    flags.addAll(List.of("--initial-cluster-state", "existing"));
    flags.addAll(List.of(further));
    member.start(flags);
  }

  private static void stop(List<MemberProcess> members) throws Exception {
    for (MemberProcess member : members) {
      member.kill();
    }
  }

  private static void awaitWait(ProcessCluster sites, MemberProcess member, Wait state)
      throws Exception {
    sites.awaitFact(
        state.label(), () -> ProcessCluster.ask(member, "/readyz").contains(state.advice()));
  }

  private static List<String> voters(MemberProcess member) {
    return ctl(member, "member list")
        .output()
        .lines()
        .filter(line -> line.endsWith(", false"))
        .map(line -> line.split(", ", -1)[2])
        .sorted()
        .toList();
  }

  private static long revision(MemberProcess member) {
    return succeed(member, "get none -w fields")
        .lines()
        .filter(line -> line.startsWith("\"Revision\""))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .findFirst()
        .orElseThrow();
  }

  private static String succeed(MemberProcess member, String command) {
    Printed printed = ctl(member, command);
    assertEquals(0, printed.status(), printed::output);
    return printed.output();
  }

  private static Printed ctl(MemberProcess member, String command) {
    return Etcdctl.printed(variables(member), List.of(command.split(" ", -1)));
  }

  private static Etcdctl.Running start(MemberProcess member, String command) {
    return new Etcdctl.Running(
        variables(member), InputStream.nullInputStream(), List.of(command.split(" ", -1)));
  }

  private static Map<String, String> variables(MemberProcess member) {
    return Map.of(
        "ETCDCTL_API", "3",
        "ETCDCTL_ENDPOINTS", member.clientUrl().toString(),
        "ETCDCTL_COMMAND_TIMEOUT", "20s",
        "ETCDCTL_DIAL_TIMEOUT", "20s");
  }
}
