package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.commands.Etcdctl.Printed;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests "Revisions after a restore" of docs/operate/backup.md. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
final class RestoreJumpTest {
  @Test
  void eachRestoreOfAFileBeginsAboveTheLastAndEndsTheSessions(@TempDir Path home) throws Exception {
    Path file = home.resolve("saved.db");
    String session;
    long saved;
    try (var source = ProcessCluster.prepare(LaunchCommand.member(), 1, home.resolve("source"))) {
      source.form();
      MemberProcess only = source.member(1);
      session = succeed(only, "lease grant 900").split(" ", -1)[1];
      String service = succeed(only, "lease grant 900").split(" ", -1)[1];
      succeed(only, "put /services/shop here --lease " + service);
      saved = put(only, "old");
      put(only, "saved");
      succeed(only, "snapshot save " + file);
    }

    long seen;
    try (var first = ProcessCluster.prepare(LaunchCommand.member(), 2, home.resolve("first"))) {
      for (MemberProcess member : first.members()) {
        succeed(
            member,
            "snapshot restore %s --name %s --data-dir %s --initial-advertise-peer-urls %s --initial-cluster %s"
                .formatted(
                    file,
                    member.name(),
                    member.dataDirectory(),
                    member.peerUrl(),
                    ProcessCluster.initialCluster(first.members())));
      }
      first.form();
      seen = put(first.member(1), "lost");
      MemberProcess other = first.member(2);
      assertEquals("k\nlost\n", succeed(other, "get k --rev " + seen));
      assertEquals("k\nold\n", succeed(other, "get k --rev " + saved));
      assertTrue(ctl(other, "watch k --rev " + (saved + 3)).output().contains("compacted"));
      assertNotEquals(0, ctl(other, "lease keep-alive --once " + session).status());
      assertEquals("/services/shop\nhere\n", succeed(other, "get /services/shop"));
    }

    try (var second = ProcessCluster.prepare(LaunchCommand.member(), 1, home.resolve("second"))) {
      second.form("--restore-from", file.toString());
      MemberProcess only = second.member(1);
      long written = put(only, "new");
      assertTrue(written > seen);
      assertTrue(ctl(only, "watch k --rev " + (seen + 1)).output().contains("compacted"));
      only.kill();
      second.form("--restore-from", file.toString());
      assertTrue(put(only, "later") < written + 10, "a restart must not jump again");
    }
  }

  private static long put(MemberProcess member, String value) {
    return succeed(member, "put k " + value + " -w fields")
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
    return Etcdctl.printed(
        Map.of("ETCDCTL_API", "3", "ETCDCTL_ENDPOINTS", member.clientUrl().toString()),
        List.of(command.split(" ", -1)));
  }
}
