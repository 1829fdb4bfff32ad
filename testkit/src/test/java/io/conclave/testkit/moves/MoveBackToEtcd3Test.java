package io.conclave.testkit.moves;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.RealEtcd;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Starts a real etcd on the output of {@code backup --for-etcd 3}, and on a restored snapshot, and
 * compares the responses.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Tag("portable")
class MoveBackToEtcd3Test {
  private static final ObjectMapper JSON = JsonMappers.create();

  @TempDir private Path home;

  private String etcdctl;
  private MemberProcess server;
  private String lease;
  private long compacted;

  @ParameterizedTest
  @EnumSource
  void etcdServesTheSameAndGoesOn(RealEtcd release) throws Exception {
    etcdctl = release.etcdctl();
    try (MemberProcess ours = MemberProcess.prepare(LaunchCommand.member(), "m", home("ours"));
        MemberProcess etcd = release.member("m", home("etcd"));
        MemberProcess restored = release.member("m", home("restored"))) {
      start(ours, "--v3=on");
      fill();
      long revision = revision();
      List<String> expected = responses();
      String snapshot = home.resolve("back.db").toString();
      etcdctl("snapshot", "save", snapshot);
      ours.terminate();

      etcdctl(
          "snapshot",
          "restore",
          snapshot,
          "--name=m",
          "--data-dir=" + restored.dataDirectory(),
          "--initial-advertise-peer-urls=" + restored.peerUrl(),
          "--initial-cluster=m=" + restored.peerUrl());
      start(restored, "--enable-v2");
      assertEquals(revision, revision());
      assertEquals(expected, responses());
      restored.terminate();

      String output =
          Etcdctl.expect(
              0,
              "backup",
              "--for-etcd=3",
              "--data-dir=" + ours.dataDirectory(),
              "--backup-dir=" + etcd.dataDirectory());
      assertTrue(output.contains("1 lease, and continues at revision " + revision), output);
      assertTrue(output.contains("The v2 store lacks 1 key with a lease"), output);
      assertTrue(output.contains("can't expire the 1 v2 TTL"), output);
      etcdctl("snapshot", "status", etcd.dataDirectory().resolve("member/snap/db").toString());

      start(etcd, "--enable-v2");
      assertEquals(revision, revision());
      assertEquals(expected, responses());
      assertEquals(Optional.of("2"), Keys.of(etcd).quorumGet("v2"));

      etcdctl("lease", "revoke", lease);
      etcdctl("compact", "--physical", Long.toString(revision + 1));
      etcdctl("defrag");
      String keys = keysAt(0);
      etcd.terminate();
      start(etcd, "--enable-v2");
      assertEquals(revision + 1, revision());
      assertEquals(keys, keysAt(0));
    }
  }

  private Path home(String name) throws IOException {
    return Files.createDirectory(home.resolve(name));
  }

  private void start(MemberProcess member, String flag) throws Exception {
    server = member;
    member.start(List.of(flag));
    member.awaitReady();
  }

  private void fill() throws Exception {
    for (String key : List.of("kept", "/replaced", "/d/1", "/d/2")) {
      etcdctl("put", key, key.repeat(2000));
    }
    Keys.of(server).set("v2", "1");
    compacted = revision();
    etcdctl("compact", Long.toString(compacted));
    lease = etcdctl("lease", "grant", "3600").split(" ")[1];
    etcdctl("put", "--lease", lease, "/replaced", "");
    etcdctl("del", "--prefix", "/d/");
    etcdctl("user", "add", "reader:secret");
    etcdctl("role", "add", "readers");
    etcdctl("role", "grant-permission", "readers", "read", "/d/", "--prefix");
    etcdctl("user", "grant-role", "reader", "readers");
    Keys.of(server).set("v2", "2");
    // A directory takes a revision without changing a key.
    Etcdctl.expect(
        0,
        "--endpoints=" + server.clientUrl(),
        "--timeout=60s",
        "--total-timeout=60s",
        "mkdir",
        "--ttl=3600",
        "/empty");
  }

  private List<String> responses() throws Exception {
    List<String> responses = new ArrayList<>(List.of(keysAt(0), keysAt(compacted)));
    responses.add(etcdctl("lease", "timetolive", "--keys", lease).replaceAll("remaining\\S*", ""));
    responses.add(etcdctl("user", "get", "reader", "--detail"));
    Process watch = launch("watch", "", "--prefix", "--prev-kv", "--rev=" + (compacted + 1));
    try (BufferedReader events = watch.inputReader()) {
      do {
        responses.add(events.readLine());
      } while (!responses.getLast().equals("2"));
    } finally {
      watch.destroyForcibly();
    }
    return responses;
  }

  private long revision() throws Exception {
    return json("get", "none").at("/header/revision").asLong();
  }

  private String keysAt(long revision) throws Exception {
    return json("get", "", "--prefix", "--rev=" + revision).get("kvs").toString();
  }

  private JsonNode json(String... arguments) throws Exception {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--write-out=json");
    return JSON.readTree(etcdctl(all.toArray(String[]::new)));
  }

  private String etcdctl(String... arguments) throws Exception {
    Process process = launch(arguments);
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), arguments[0] + ": " + output);
    return output;
  }

  private Process launch(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(etcdctl));
    command.addAll(List.of("--endpoints=" + server.clientUrl(), "--command-timeout=60s"));
    command.addAll(List.of(arguments));
    var builder = TestProcess.builder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.environment().put("ETCDCTL_API", "3");
    return builder.start();
  }
}
