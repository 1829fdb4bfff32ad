package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.BuildVersion;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.faults.SystemdHost;
import io.conclave.testkit.faults.SystemdHosts;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the Debian package under systemd, and the images under Docker. The tests share one host. The
 * client {@code etcdctl} on that host is Debian's.
 */
@Order(3)
@Tag("campaign")
@Tag("ecosystem")
@Needs({Program.HOST_TREE, Program.CGROUPS, Program.NAMESPACES, Program.DNSMASQ, Program.CC})
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class InstalledPackageTest {
  private static final String VERSION = BuildVersion.conclave();

  private static SystemdHosts hosts;
  private static SystemdHost host;

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  static void install() throws Exception {
    hosts = SystemdHosts.boot(1);
    host = hosts.host(1);
    Packages.shareWith(hosts);
    host.run(Packages.INSTALL + "; cp /etc/default/conclave packaged.default");
  }

  @AfterEach
  void reset() throws Exception {
    host.run(
        """
        systemctl stop 'conclave*'
        systemctl reset-failed
        rm -rf /var/lib/conclave/* /etc/systemd/system/conclave.service.d
        cp packaged.default /etc/default/conclave
        systemctl daemon-reload
        journalctl --rotate --vacuum-size=1
        """);
  }

  @AfterAll
  static void discard() throws Exception {
    if (hosts != null) {
      hosts.close();
    }
  }

  @Test
  @Order(1)
  void theHostCannotReachOrChangeTheMachine() throws Exception {
    assertEquals("", host.run("ip route show default; find /dev -type b"));
    String mounts =
        host.run("findmnt -no OPTIONS -T /proc/sys/kernel; findmnt -no OPTIONS -T /sys");
    assertTrue(mounts.lines().allMatch(options -> options.startsWith("ro,")), mounts);
  }

  @Test
  @Order(2)
  void theInstallationStartsNothing() throws Exception {
    assertEquals("inactive disabled", property("ActiveState") + " " + property("UnitFileState"));
    host.run(
        """
        cd /usr/share
        ls bash-completion/completions/conclavectl doc/conclave/copyright doc/conclave/docs/start/install.md
        ls doc/conclave/licenses/THIRD-PARTY.txt
        """);
    // With this option, Java fails if the AOT cache does not fit the installed jars.
    assertContains(
        "Conclave Version: " + VERSION + "\n",
        host.run("JAVA_OPTS=-XX:AOTMode=on conclave --version"));
    assertEquals(
        "etcdctl version 2.3.8\nconclavectl version " + VERSION, host.run("conclavectl --version"));
  }

  @Test
  @Order(3)
  void theServicesAndTheKeysAreBackAfterAReboot() throws Exception {
    host.run("systemctl enable --now conclave conclave-archive");
    assertEquals(
        "/usr/lib/conclave/runtime/bin/java",
        host.run("readlink /proc/" + property("MainPID") + "/exe"));
    host.await("etcdctl endpoint health");
    host.run("conclavectl --timeout 60s set /greeting hello");

    host.reboot();

    assertEquals("/greeting\nhello", host.await("etcdctl get /greeting"));
    host.await("curl -fsS 127.0.0.1:2382/metrics | grep '^conclave_archive_timeline 1'");
    host.await("conclavectl archive status /var/lib/conclave-archive --max-age 1m");
    host.run("systemctl is-active conclave-archive-verify.timer");
    host.run("systemctl start conclave-archive-verify");
    assertEquals("0", property("NRestarts"));
    host.run("systemctl stop conclave-archive conclave");
    assertEquals("success", property("Result"));
  }

  @Test
  void aPathThatTheUnitHidesIsExplainedWithThePriorityOfAnError() throws Exception {
    host.run(
        "install -d -o conclave /home/data; echo ETCD_DATA_DIR=/home/data >/etc/default/conclave");
    assertNotEquals(0, host.attempt("systemctl start conclave").exitCode());
    assertContains(
        "ProtectHome", host.await("journalctl -u conclave -p err -o cat | grep /home/data"));
  }

  @Test
  void theServiceWritesAnAccessLogWhereTheManualPutsIt() throws Exception {
    host.run("echo ETCD_ACCESS_LOG=/var/log/conclave/access.log >>/etc/default/conclave");
    host.run("systemctl start conclave");
    host.await("etcdctl put logged-key hello");
    assertContains("logged-key", host.await("grep logged-key /var/log/conclave/access.log"));
  }

  /** The journal's own limit is lowered, so that few requests exceed it. */
  @Test
  void theJournalKeepsEveryAccessLineAndTakesNoneForAnError() throws Exception {
    host.write("/run/systemd/journald.conf.d/limit.conf", "[Journal]\nRateLimitBurst=10\n");
    try {
      host.run(
          """
          systemctl restart systemd-journald
          echo ETCD_ACCESS_LOG=stdout >>/etc/default/conclave
          systemctl start conclave
          curl -s 'http://127.0.0.1:2379/v2/keys/counted[1-300]' >/dev/null
          etcdctl get "$(printf '%10000s' | tr ' ' '\\t')last"
          """);
      host.await("journalctl -u conclave -o cat | grep -q 'last\"'");
      assertEquals("300", host.run("journalctl -u conclave -o cat | grep -c /counted"));
      assertEquals("", host.run("journalctl -q -u conclave -p err"));
    } finally {
      host.run("rm -r /run/systemd/journald.conf.d; systemctl restart systemd-journald");
    }
  }

  @Test
  void anInvalidVariableIsNotRetried() throws Exception {
    host.run("echo ETCD_HEARTBEAT_INTERVAL=often >>/etc/default/conclave");
    assertNotEquals(0, host.attempt("systemctl start conclave").exitCode());
    assertEquals("failed 2", property("ActiveState") + " " + property("ExecMainStatus"));
    host.await("journalctl -u conclave -p err -o cat | grep ETCD_HEARTBEAT_INTERVAL");
  }

  @Test
  void theServiceRunsWithMostOfProcHidden() throws Exception {
    host.write("/etc/systemd/system/conclave.service.d/proc.conf", "[Service]\nProcSubset=pid\n");
    host.run("systemctl daemon-reload; systemctl start conclave");
    host.await("etcdctl put greeting hello");
    host.run("test ! -e /proc/" + property("MainPID") + "/root/proc/meminfo");
    assertEquals("0", property("NRestarts"));
    assertEquals("", host.run("journalctl -q -u conclave -p err"));
  }

  @Test
  void bothImagesServe() throws Exception {
    host.run(Packages.PREPARE_DOCKER);
    host.run(Packages.BUILD_IMAGE + "-t conclave .");
    host.run(Packages.BUILD_IMAGE + "--target etcd -t etcd .");
    String run = "docker run -d --name member -e JAVA_OPTS=-XX:AOTMode=on ";

    host.run(
        run
            + "-p 127.0.0.1:2379:2379 -v conclave:/data --read-only --cap-drop ALL --user 1000:0"
            + " conclave");
    host.await("etcdctl put greeting hello");
    stopContainer();

    // The launcher can handle the stop from its first line on, and the JVM only much later.
    host.run(run + "--network none conclave");
    host.run("timeout 120 sh -c 'until pgrep -u 2379 -f -- -classpath; do :; done'");
    stopContainer();

    host.run(run + "--network host etcd");
    host.await("etcdctl put greeting again");
    assertEquals(
        "greeting\nagain",
        host.run(
            "docker exec member etcdctl --command-timeout 60s --dial-timeout 60s get greeting"));
    assertContains("etcdctl version: 3.7.", host.run("docker exec member etcdctl version"));
    stopContainer();
  }

  @Test
  @Order(Integer.MAX_VALUE) // The other tests need the package.
  void aPurgeLeavesOnlyTheData() throws Exception {
    host.run("systemctl enable --now conclave conclave-archive; dpkg --purge conclave");
    assertEquals("", host.run("pgrep -a -u conclave || :"));
    assertEquals("", host.run("find /etc /usr/bin /usr/lib -maxdepth 4 -name 'conclave*'"));
    host.run("test -d /var/lib/conclave/default.etcd/member");
  }

  private static void stopContainer() throws Exception {
    String code = host.run("docker stop -t 120 member >/dev/null; docker wait member");
    assertEquals("0", code, host.run("docker logs member; docker rm -v member"));
  }

  private static String property(String name) throws Exception {
    return host.run("systemctl show conclave --value -p " + name);
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }
}
