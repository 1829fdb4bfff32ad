package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.RealEtcd;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An etcd may require a password for v2 while its v3 refuses every login. */
@Tag("campaign")
@Needs(Program.ETCD)
final class SeparateAuthTest {
  @Test
  void thePipedPasswordAppliesOnceV2RequiresOne(@TempDir Path home) throws Exception {
    try (MemberProcess etcd = RealEtcd.V3_4.member("etcd", home)) {
      etcd.start(List.of("--enable-v2"));
      etcd.awaitReady();
      assertEquals("pw\nvalue\n", run(etcd, "-u root set /key"));

      run(etcd, "user add root:pw");
      run(etcd, "auth enable");
      assertEquals("Password: \nvalue\n", run(etcd, "-u root set /key"));
    }
  }

  private static String run(MemberProcess etcd, String command) throws Exception {
    Outcome outcome =
        Etcdctl.ours(
            Map.of(
                "ETCDCTL_API", "2",
                "ETCDCTL_ENDPOINTS", etcd.clientUrl().toString(),
                "ETCDCTL_USER", "app",
                "ETCDCTL_PASSWORD", "other"),
            "pw\nvalue",
            List.of(("--total-timeout 60s --timeout 60s " + command).split(" ")));
    assertEquals(0, outcome.status(), outcome::err);
    return outcome.out();
  }
}
