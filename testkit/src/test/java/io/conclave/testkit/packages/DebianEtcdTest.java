package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.faults.SystemdHost;
import io.conclave.testkit.faults.SystemdHosts;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Moves hosts with Debian's etcd to Conclave and back, with the commands of {@code migrate.md}. The
 * page allows a step to be repeated, so the steps that change files run twice.
 */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs({Program.HOST_TREE, Program.CGROUPS, Program.NAMESPACES, Program.DNSMASQ, Program.CC})
final class DebianEtcdTest {
  private static final String ETCD = "/usr/bin/etcd";
  private static final String CONCLAVE = "/usr/lib/conclave/runtime/bin/java";

  /** Prints the keys with their values and revisions. */
  private static final String KEYS =
      "etcdctl get --prefix /k/ -w fields >fields; grep -E 'Key|Value|(Create|Mod)Revision' fields";

  /** A single host keeps the settings of Debian's package. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void theKeysSurviveBothMoves(int size) throws Exception {
    assertEquals(4, steps("to-conclave").size());
    assertEquals(4, steps("back-to-etcd").size());
    try (var hosts = SystemdHosts.boot(size)) {
      Packages.shareWith(hosts);
      for (SystemdHost host : hosts.all()) {
        host.useQuickJava();
      }
      if (size > 1) {
        configureCluster(hosts.all());
      }
      runTogether(hosts.all(), "systemctl enable --now etcd");
      String keys = write(hosts.host(1), "/k/etcd");
      assertServed(hosts.all(), ETCD, keys);

      moveToConclave(hosts.all(), keys);
      keys = write(hosts.host(1), "/k/conclave");
      hosts.host(size).reboot();
      assertServed(hosts.all(), CONCLAVE, keys);

      moveBack(hosts.all());
      assertServed(hosts.all(), ETCD, keys);
      keys = write(hosts.host(1), "/k/etcd-again");
      hosts.host(size).reboot();
      assertServed(hosts.all(), ETCD, keys);
    }
  }

  private static void moveToConclave(List<SystemdHost> hosts, String keys) throws Exception {
    List<String> steps = steps("to-conclave");
    runInTurn(hosts, "cp /share/conclave.deb " + steps.get(0).replaceFirst("(?s).* ", ""));
    runInTurn(hosts, steps.get(0));
    String diagnosis = hosts.getFirst().attempt(steps.get(3)).output();
    assertTrue(diagnosis.contains("etcd 3.4.23"), diagnosis);
    runInTurn(hosts, steps.get(1));
    runInTurn(hosts, steps.get(2));
    assertServed(hosts, CONCLAVE, keys);
    runInTurn(hosts, steps.get(2));
    diagnosis = hosts.getFirst().await(steps.get(3));
    assertTrue(
        diagnosis.startsWith(hosts.size() == 1 ? "Healthy: a single" : "Healthy: 3 of 3"),
        diagnosis);
  }

  private static void moveBack(List<SystemdHost> hosts) throws Exception {
    List<String> steps = steps("back-to-etcd");
    SystemdHost leader = leader(hosts);
    String stop = steps.get(0);
    String export = steps.get(1);
    String restore = steps.get(2);
    String start = steps.get(3);
    assertRefused(leader, export, "etcd.service is active");
    assertRefused(leader, "runuser -u etcd -- " + export, "Only root");
    runInTurn(hosts.stream().sorted(Comparator.comparing(leader::equals)).toList(), stop);
    assertRefused(leader, restore, "is missing");
    assertRefused(leader, start, "not completely restored");

    leader.run(export + export);
    String files = leader.run("cd /var/lib/etcd; tar -cz back.db back.txt | base64 -w 0");
    leader.run("truncate -s -1 /var/lib/etcd/back.db");
    assertRefused(leader, restore, "is incomplete");
    String copy = "echo " + files + " | base64 -d | tar -xz -C /var/lib/etcd";
    leader.run(copy + "; sed -i 's/ .*/ 1/' /var/lib/etcd/back.txt");
    assertRefused(leader, restore, "would lose writes");
    runInTurn(hosts, copy);

    assertSettingRefused(leader, restore, "ETCD_MAX_LEARNERS=3", "take the learners out");
    assertSettingRefused(leader, restore, "ETCD_INITIAL_CLUSTER=a=http://a:2380", "of its own");
    assertSettingRefused(
        leader,
        restore,
        "ETCD_INITIAL_CLUSTER=voter=http://a:2380,voter=http://b:2380,learner=http://c:2380",
        "Remove the learner");
    runInTurn(hosts, restore + restore);
    // An interruption between the two renames leaves no member directory.
    leader.run("rm -r /var/lib/etcd/default/member; " + restore);
    runTogether(hosts, start);
    runInTurn(hosts, restore + start + "test ! -e /var/lib/etcd/back.db");
  }

  /** Asserts that a command fails with this message, and leaves Conclave's data in its place. */
  private static void assertRefused(SystemdHost host, String command, String message)
      throws Exception {
    SystemdHost.Result result = host.attempt(command);
    assertTrue(result.exitCode() == 1 && result.output().contains(message), result::toString);
    host.run("test -f /var/lib/etcd/default/member/snap");
  }

  private static void assertSettingRefused(
      SystemdHost host, String command, String setting, String message) throws Exception {
    host.run("echo " + setting + " >>/etc/default/etcd");
    assertRefused(host, command, message);
    host.run("sed -i '$d' /etc/default/etcd");
  }

  private static List<String> steps(String section) throws Exception {
    return new GuidePage(Files.readString(ShellScript.root().resolve("docs/start/migrate.md")))
        .steps().stream()
            .filter(step -> step.name().matches(section + "-\\d+"))
            .map(GuidePage.Step::commands)
            .toList();
  }

  private static void configureCluster(List<SystemdHost> hosts) throws Exception {
    String cluster =
        hosts.stream()
            .map(host -> "%1$s=http://%1$s:2380".formatted(host.address()))
            .collect(Collectors.joining(","));
    for (SystemdHost host : hosts) {
      host.write(
          "/etc/default/etcd",
          """
          ETCD_NAME=%1$s
          ETCD_INITIAL_CLUSTER=%2$s
          ETCD_LISTEN_PEER_URLS=http://%1$s:2380
          ETCD_INITIAL_ADVERTISE_PEER_URLS=http://%1$s:2380
          ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
          ETCD_ADVERTISE_CLIENT_URLS=http://%1$s:2379
          """
              .formatted(host.address(), cluster));
    }
  }

  /** Writes a key, and returns all {@link #KEYS}. */
  private static String write(SystemdHost host, String key) throws Exception {
    host.await("etcdctl --command-timeout 60s put " + key + " value");
    String keys = host.await(KEYS);
    assertTrue(keys.contains(key), keys);
    return keys;
  }

  private static void assertServed(List<SystemdHost> hosts, String program, String keys)
      throws Exception {
    for (SystemdHost host : hosts) {
      assertEquals(keys, host.await(KEYS));
      assertEquals(
          program, host.run("readlink /proc/$(systemctl show etcd --value -p MainPID)/exe"));
    }
  }

  private static SystemdHost leader(List<SystemdHost> hosts) throws Exception {
    for (SystemdHost host : hosts) {
      if (host.await("curl -fsS 127.0.0.1:2379/metrics").contains("\netcd_server_is_leader 1")) {
        return host;
      }
    }
    throw new AssertionError("no host has the leader");
  }

  private static void runInTurn(List<SystemdHost> hosts, String script) throws Exception {
    for (SystemdHost host : hosts) {
      host.run(script);
    }
  }

  private static void runTogether(List<SystemdHost> hosts, String script) throws Exception {
    List<Callable<String>> runs = new ArrayList<>();
    hosts.forEach(host -> runs.add(() -> host.run(script)));
    try (var threads = Executors.newCachedThreadPool()) {
      for (Future<String> run : threads.invokeAll(runs)) {
        run.get();
      }
    }
  }
}
