package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the operator commands of {@code etcdctl} v3: members, status, hashes and alarms. */
@Order(2)
@Tag("campaign")
@Needs(Program.ETCDCTL)
@Tag("ecosystem")
class EtcdThreeOperatorTest {
  @TempDir private Path home;

  /** Runs etcdctl and returns its output, including errors. */
  private static String etcdctl(URI at, String... words) {
    List<String> command =
        new ArrayList<>(
            List.of(Program.ETCDCTL.command(), "--command-timeout=60s", "--endpoints=" + at));
    command.addAll(List.of(words));
    ProcessBuilder builder = TestProcess.builder(command).redirectErrorStream(true);
    builder.environment().put("ETCDCTL_API", "3");
    try (var printed = builder.start().getInputStream()) {
      return new String(printed.readAllBytes(), UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String etcdctl(MemberProcess at, String... words) {
    return etcdctl(at.clientUrl(), words);
  }

  private MemberProcess prepare(String name) throws IOException {
    return MemberProcess.prepare(
        LaunchCommand.member(), name, Files.createDirectory(home.resolve(name)));
  }

  /** Starts a member with the flags that {@code member add} has printed. */
  private static void join(MemberProcess member, String added) throws IOException {
    Matcher cluster = Pattern.compile("ETCD_INITIAL_CLUSTER=\"(.*)\"").matcher(added);
    assertTrue(cluster.find(), added);
    member.start(
        List.of("--initial-cluster=" + cluster.group(1), "--initial-cluster-state=existing"));
  }

  private static void assertHas(String part, String printed) {
    assertTrue(printed.contains(part), printed);
  }

  private static String get(URI server, String target) throws IOException {
    return WireConnection.exchange(server, WireRequest.get(target), ProcessCluster.PATIENCE)
        .body()
        .utf8();
  }

  private static String hash(URI at) {
    return etcdctl(at, "endpoint", "hashkv").split(", ")[1];
  }

  @Test
  void aMemberIsAddedUpdatedAndRemoved() throws Exception {
    try (var founding = ConclaveCluster.start(1);
        var joining = prepare("second")) {
      URI first = founding.member(0).clientEndpoint();
      URI second = joining.clientUrl();
      String empty = hash(first);
      assertEquals("OK", etcdctl(first, "put", "/a", "1"));
      assertNotEquals(empty, hash(first));

      String mistyped = "--peer-urls=" + second;
      String added = etcdctl(first, "member", "add", "second", mistyped);
      assertHas(" added to cluster ", added);
      String id = added.split(" +")[1];
      String right = "--peer-urls=" + joining.peerUrl();
      assertHas(" updated in cluster ", etcdctl(first, "member", "update", id, right));
      assertHas("in sync with leader", etcdctl(first, "member", "promote", id));
      join(joining, added.replace(second.toString(), joining.peerUrl().toString()));
      joining.awaitReady();
      // The columns show whether the member is the leader, and whether it is a learner.
      Polling.await(
          () -> "two voters, of which either leads",
          () -> {
            String both =
                etcdctl(first, "endpoint", "status") + etcdctl(second, "endpoint", "status");
            return both.contains(", true, false, ") && both.contains(", false, false, ");
          });
      assertHas("can only promote a learner", etcdctl(first, "member", "promote", id));
      assertEquals("/a\n1", etcdctl(second, "get", "/a"));
      assertEquals(hash(first), hash(second));

      assertHas(" removed from cluster ", etcdctl(first, "member", "remove", id));
      assertEquals(1, etcdctl(first, "member", "list").lines().count());
      String founder = etcdctl(first, "member", "list").split(",")[0];
      assertHas("can only promote a learner", etcdctl(first, "member", "promote", founder));
    }
  }

  @Test
  void aLearnerStaysOneUntilItIsPromotedAndARemovalKeepsTheQuorum() throws Exception {
    try (var cluster = ProcessCluster.prepare(LaunchCommand.member(), 2, home)) {
      cluster.form();
      MemberProcess first = cluster.member(1);
      MemberProcess second = cluster.member(2);
      MemberProcess third = cluster.prepareOneMore();
      String urls = "--peer-urls=" + third.peerUrl();
      String id = etcdctl(first, "member", "add", third.name(), "--learner", urls).split(" +")[1];
      String otherUrls = "--peer-urls=" + FreePorts.take().clientUrl();
      assertHas("too many learner", etcdctl(second, "member", "add", "x", "--learner", otherUrls));
      assertHas("in sync with leader", etcdctl(second, "member", "promote", id));

      cluster.join(third, List.of(first, second));
      cluster.awaitReady(List.of(third));
      assertEquals("OK", etcdctl(third, "put", "/a", "1"));
      assertHas(" updated in cluster ", etcdctl(first, "member", "update", id, urls));
      assertHas(", false, true, ", etcdctl(third, "endpoint", "status"));
      assertHas("is a learner", ProcessCluster.ask(third, "/v2/stats/cluster"));
      String peer = "{peer=\"" + id + "\"} ";
      awaitMetric(cluster, first, "etcd_peer_active" + peer + 1);
      awaitMetric(cluster, first, "conclave_peer_is_learner" + peer + 1);
      cluster.awaitFact(
          "the promotion", () -> etcdctl(third, "member", "promote", id).contains(" promoted in "));
      awaitMetric(cluster, first, "conclave_peer_is_learner" + peer + 0);
      assertHas(", false, false, ", etcdctl(third, "endpoint", "status"));

      third.kill();
      String healthy = etcdctl(second, "endpoint", "status").split(", ")[1];
      for (MemberProcess asked : List.of(first, second)) { // the leader and a follower
        assertHas("etcdserver: unhealthy cluster", etcdctl(asked, "member", "remove", healthy));
      }
      cluster.awaitFact(
          "a refusal that does not wait for the leader's check",
          () -> {
            assertHas("etcdserver: unhealthy cluster", etcdctl(first, "member", "remove", healthy));
            return first.log().contains("can be reached; silent: [" + id + "]");
          });
      assertFalse(first.log().contains("not enough started members"), first.log());
      assertHas(" removed from cluster ", etcdctl(first, "member", "remove", id));
    }
  }

  private static void awaitMetric(ProcessCluster cluster, MemberProcess member, String line)
      throws Exception {
    cluster.awaitFact(line, () -> ProcessCluster.ask(member, "/metrics").contains(line));
  }

  /** This is how kubeadm 1.31 joins control plane nodes. */
  @Test
  void oneMemberGrowsToThreeByPromotingLearners() throws Exception {
    try (var founding = ConclaveCluster.start(1);
        var second = prepare("m2");
        var third = prepare("m3")) {
      URI first = founding.member(0).clientEndpoint();
      for (MemberProcess next : List.of(second, third)) {
        String added =
            etcdctl(
                first, "member", "add", next.name(), "--learner", "--peer-urls=" + next.peerUrl());
        assertHas(" added to cluster ", added);
        String id = added.split(" +")[1];
        join(next, added);
        Polling.await(
            () -> "the promotion",
            () -> {
              String printed = etcdctl(first, "member", "promote", id);
              assertTrue(
                  printed.contains(" promoted in ") || printed.contains("in sync with leader"),
                  printed);
              return printed.contains(" promoted in ");
            });
        next.awaitReady();
        assertEquals("OK", etcdctl(next.clientUrl(), "put", "/a", "1"));
      }
      String listed = etcdctl(first, "member", "list");
      assertEquals(3, listed.lines().filter(line -> line.endsWith(", false")).count(), listed);
    }
  }

  @Test
  void theAlarmLastsWhileWritesAreRefused() throws Exception {
    URI probes = FreePorts.take().clientUrl();
    String[] flags = {"--listen-metrics-urls=" + probes, "--quota-backend-bytes=1048576"};
    try (var etcd = ConclaveCluster.builder().withAdditionalArgs(flags).start()) {
      URI member = etcd.member(0).clientEndpoint();
      assertEquals("", etcdctl(member, "alarm", "list"));
      int keys = 0;
      for (int bytes = 100_000; bytes > 0; bytes /= 4) {
        while (etcdctl(member, "put", "/full/" + keys++, "v".repeat(bytes)).equals("OK")) {
          assertTrue(keys < 100, "more than the limit is stored");
        }
      }
      assertHas("database space exceeded", etcdctl(member, "put", "/full/last", "v"));
      assertHas("alarm:NOSPACE", etcdctl(member, "alarm", "list"));
      assertHas("alarm:NOSPACE", etcdctl(member, "endpoint", "status"));
      assertHas("--quota-backend-bytes", etcdctl(member, "endpoint", "status"));
      assertHas("ALARM NOSPACE", get(probes, "/health"));
      assertHas("\"true\"", get(probes, "/health?exclude=NOSPACE&serializable=true"));
      assertHas("there is still no space", etcdctl(member, "alarm", "disarm"));
      etcdctl(member, "del", "--prefix", "/full/");
      assertEquals("", etcdctl(member, "alarm", "list"));
    }
  }

  @Test
  void withoutV3AMemberIsEtcdTwo() throws Exception {
    try (var etcd = ConclaveCluster.builder().withAdditionalArgs("--v3", "off").start()) {
      URI member = etcd.member(0).clientEndpoint();
      assertHas("\"etcdserver\":\"2.3.8\"", get(member, "/version"));
      assertHas("Error: ", etcdctl(member, "--command-timeout=1s", "put", "/a", "1"));
      assertHas("Key not found", get(member, "/v2/keys/a"));
    }
  }
}
