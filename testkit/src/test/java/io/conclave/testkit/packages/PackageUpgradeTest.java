package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.faults.SystemdHost;
import io.conclave.testkit.faults.SystemdHosts;
import io.conclave.testkit.process.ReleasedBuild;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Installs this build's Debian package over that of the previous release, whose services run. */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs({Program.HOST_TREE, Program.CGROUPS, Program.NAMESPACES, Program.DNSMASQ, Program.CC})
final class PackageUpgradeTest {
  private static final String RUNS = "systemctl show --value -p InvocationID ";

  @TempDir private Path home;

  @Test
  void aMemberThatIsFullUnderItsLimitRestartsWithItsKeysAndSettings() throws Exception {
    Path released = releasedPackage();
    try (var hosts = SystemdHosts.boot(1)) {
      SystemdHost host = hosts.host(1);
      Packages.shareWith(hosts);
      hosts.share(released, "released.deb");
      host.run(
          """
          apt-get install -y /share/released.deb
          echo ETCD_NAME=upgraded >>/etc/default/conclave
          systemctl set-property conclave MemoryMax=512M
          systemctl enable --now conclave
          """);
      host.await("etcdctl endpoint health");
      int keys = FullStore.fill(host);
      System.out.println("The previous release accepts " + keys + " keys in 512 MiB.");
      host.run("systemctl enable --now conclave-archive");
      host.await("conclavectl archive status /var/lib/conclave-archive --max-age 1m");
      String build = host.run("conclave --version");
      String member = host.run(RUNS + "conclave");
      String archiver = host.run(RUNS + "conclave-archive");

      // Until a release is made, this build has the version of the previous one.
      host.run(Packages.INSTALL + " --reinstall");

      assertEquals(keys, FullStore.count(host));
      assertNotEquals(build, host.run("conclave --version"));
      assertNotEquals(member, host.run(RUNS + "conclave"));
      assertNotEquals(archiver, host.run(RUNS + "conclave-archive"));
      host.run("etcdctl member list | grep upgraded");
      host.await("etcdctl del --prefix ''");
      host.await("etcdctl put greeting hello");
      host.await(
          "conclavectl history --archive /var/lib/conclave-archive greeting | grep greeting");
      assertEquals("0", host.run("systemctl show conclave --value -p NRestarts"));

      host.reboot();
      assertEquals("greeting\nhello", host.await("etcdctl get greeting"));
      host.await("systemctl is-active conclave-archive");
    }
  }

  /**
   * Runs the release's own script on a copy of its build, which lacks only the list of licences.
   */
  private Path releasedPackage() throws Exception {
    String copy =
        """
        cp -a "${0%/deploy/bin/*}" checkout
        install -D /dev/null checkout/node/ctl/target/licenses/THIRD-PARTY.txt
        """;
    ShellScript.Outcome copied =
        ShellScript.run(List.of("-ec", copy, ReleasedBuild.launcher().toString()), home, Map.of());
    assertEquals(0, copied.exitCode(), copied.output());
    Packages.make(home.resolve("checkout"), ReleasedBuild.VERSION, home);
    return Packages.only("*.deb", home);
  }
}
