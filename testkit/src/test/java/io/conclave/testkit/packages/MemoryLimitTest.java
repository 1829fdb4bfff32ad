package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.faults.SystemdHost;
import io.conclave.testkit.faults.SystemdHosts;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Fills members whose memory the kernel limits. The store must be full before the memory is. */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs({Program.HOST_TREE, Program.CGROUPS, Program.NAMESPACES, Program.DNSMASQ, Program.CC})
final class MemoryLimitTest {
  /** Release 1.3.0 accepted this many values of 700 bytes in 512 MiB. */
  private static final int KEYS_IN_512_MIB = 178_000;

  private static SystemdHosts hosts;
  private static SystemdHost host;

  /** The scripts that differ between the two ways of limiting a member. */
  enum Supervisor {
    DOCKER(
        "docker run -d --name member --network host --memory ${mebibytes}m --memory-swap"
            + " ${mebibytes}m etcd",
        "docker exec member",
        "docker exec member sh -c 'cd /sys/fs/cgroup; cat memory.max || cat"
            + " memory/memory.limit_in_bytes' 2>/dev/null",
        "docker inspect -f '{{.State.Pid}} {{.State.OOMKilled}}' member",
        "docker logs member",
        "docker restart -t 120 member"),
    SYSTEMD(
        """
        systemctl set-property --runtime conclave MemoryMax=${mebibytes}M MemorySwapMax=0
        systemctl start conclave
        """,
        """
        group=system.slice/conclave.service
        [ -d /sys/fs/cgroup/$group ] || group=memory/$group
        echo 0 >/sys/fs/cgroup/$group/cgroup.procs
        PATH=/usr/lib/conclave/bin/etcd3:/usr/lib/conclave/bin:$PATH
        """,
        """
        cd /sys/fs/cgroup; group=system.slice/conclave.service
        cat $group/memory.max 2>/dev/null || cat memory/$group/memory.limit_in_bytes
        """,
        "systemctl show conclave -p MainPID,NRestarts",
        "journalctl -u conclave -o cat",
        "systemctl restart conclave");

    private final String start;

    /** Runs the following command, with Conclave's programs, within the member's limit. */
    private final String beside;

    private final String limit;

    /** Prints something else once the member has been killed. */
    private final String identity;

    private final String log;
    private final String restart;

    Supervisor(
        String start, String beside, String limit, String identity, String log, String restart) {
      this.start = start;
      this.beside = beside;
      this.limit = limit;
      this.identity = identity;
      this.log = log;
      this.restart = restart;
    }
  }

  @BeforeAll
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  static void install() throws Exception {
    hosts = SystemdHosts.boot(1);
    host = hosts.host(1);
    Packages.shareWith(hosts);
    host.run(Packages.INSTALL);
    host.run(Packages.PREPARE_DOCKER + Packages.BUILD_IMAGE + "--target etcd -t etcd .");
  }

  @AfterEach
  void removeMember() throws Exception {
    host.run(
        """
        docker rm -f member
        systemctl stop conclave
        rm -rf /var/lib/conclave/*
        journalctl --rotate --vacuum-size=1
        """);
  }

  @AfterAll
  static void discard() throws Exception {
    if (hosts != null) {
      hosts.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMemberIn256MibRefusesWritesAndOpensItsFullStore(Supervisor supervisor) throws Exception {
    String identity = start(supervisor, 256);
    int keys = FullStore.fill(host);
    assertEquals(keys, FullStore.count(host));
    assertEquals(identity, host.run(supervisor.identity));

    host.run(supervisor.restart);
    assertEquals(keys, FullStore.count(host));
  }

  @ParameterizedTest
  @EnumSource
  void aBackupAndAProbeFitBesideAFullMemberIn512Mib(Supervisor supervisor) throws Exception {
    String identity = start(supervisor, 512);
    int keys = FullStore.fill(host);

    host.run(
        supervisor.beside
            + """
             sh -ec '
            etcdctl --dial-timeout 60s snapshot save /tmp/backup.db &
            etcdctl --dial-timeout 60s --command-timeout 60s get --limit 1 --keys-only --from-key ""
            wait $!'
            """);
    assertEquals(keys, FullStore.count(host));
    assertEquals(identity, host.run(supervisor.identity));
    assertTrue(keys >= KEYS_IN_512_MIB, keys + " keys");
  }

  @ParameterizedTest
  @EnumSource
  void theLogAndDoctorSayHowMuchMemoryIsMissing(Supervisor supervisor) throws Exception {
    start(supervisor, 192);
    host.await(supervisor.log + " 2>&1 | grep 'at least 256 MiB'");
    host.await("conclavectl doctor | grep 'at least 256 MiB'");
  }

  /** Starts a member, and returns its {@link Supervisor#identity}. */
  private static String start(Supervisor supervisor, int mebibytes) throws Exception {
    host.run("mebibytes=" + mebibytes + "\n" + supervisor.start);
    assertEquals(
        Long.toString((long) mebibytes << 20),
        host.attempt(supervisor.limit).output(),
        "The limit is not in force. With cgroup v2, the test needs CONCLAVE_HOST_CGROUP.");
    host.await("etcdctl endpoint health");
    return host.run(supervisor.identity);
  }
}
