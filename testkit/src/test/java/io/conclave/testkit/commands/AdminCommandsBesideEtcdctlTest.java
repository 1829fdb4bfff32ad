package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveExtension;
import io.conclave.node.RunningMember;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.Readiness;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the v3 commands for members, endpoints, snapshots, users and roles with those of etcdctl
 * 3.4. Each tool runs a whole script, which leaves the member as it was. In a script, {@code ''} is
 * an empty word, {@code *} stands for each output format, and what follows {@code <} is the input.
 */
@Tag("slow")
class AdminCommandsBesideEtcdctlTest {
  private static final String CLUSTER =
      """
      member list -w *
      endpoint status -w *
      endpoint status --cluster
      endpoint --cluster hashkv -w *
      endpoint hashkv --rev 99999
      endpoint health -w json
      endpoint health -w fields
      alarm list
      alarm list -w json
      alarm list -w table
      alarm disarm
      alarm disarm -w json
      alarm list x
      defrag
      defrag --cluster
      move-leader
      move-leader zz
      move-leader 12
      member add
      member add x
      member add x http://127.0.0.1:1
      member add x --peer-urls nowhere
      member add x --peer-urls http://127.0.0.1:1/path
      member add x --learner --peer-urls http://127.0.0.1:1,http://127.0.0.1:2
      member update LEARNER
      member update LEARNER --peer-urls http://127.0.0.1:3
      member promote LEARNER
      member remove LEARNER
      member remove
      member remove -- -1
      member remove 11112222333344445
      member remove 12
      """;

  private static final String USERS =
      """
      auth enable
      auth enable now
      user add
      user add :secret
      user add ann:se:cret -w json
      user add ann:again
      user add b:ob --new-user-password secret
      user add cy --no-password -w fields
      user add root --interactive=false < first second
      user add dee < one\\ntwo
      user add dee < \\n
      user passwd ann < new\\nnew
      user passwd nobody --interactive=false < new
      user list -w *
      user list all
      role add
      role add app
      role add app
      role grant-permission app read /a/ --prefix
      ro grant app read /abbreviated
      role grant-permission app ReadWrite '' --prefix
      role grant-permission app write m --from-key
      role grant-permission app write c e
      role grant-permission app read one
      role grant-permission app read c e --prefix
      role grant-permission app read c --prefix --from-key
      role grant-permission app run c
      role grant-permission app read
      role get app -w *
      role get nothing
      role list -w *
      user grant-role ann
      user grant-role ann app
      user get ann -w *
      user get ann --detail
      user get cy
      auth enable
      user list
      user list --user ann:new
      user list --user ann:wrong
      endpoint health --user ann:new -w json
      user get root --user root:first
      auth disable --user root --password first
      role list
      role get root -w json
      user revoke-role root root
      user get root
      role revoke-permission app
      role revoke-permission app one
      role revoke-permission app one
      role revoke-permission app /a/ --prefix
      role revoke-permission app '' --from-key
      role revoke-permission app c e
      user revoke-role ann
      user revoke-role ann app
      user delete
      user delete ann
      user delete b:ob
      user delete cy
      user delete root
      role delete app
      role delete root
      """;

  /** The fields that etcdctl 3.4 does not print, in the formats {@code fields} and {@code json}. */
  private static final String NEWER_FIELDS =
      "\"(StorageVersion|DBSizeInUse|DBSizeQuota|Downgrade\\w+|HashRevision)\" : .*\n"
          + "|,\"(storageVersion|dbSizeQuota|downgradeInfo|hash_revision)\":(\\{}|[^,}]+)";

  @TempDir private static Path home;

  @RegisterExtension
  static final ConclaveExtension SERVER =
      ConclaveExtension.builder().withAdditionalArgs("--bcrypt-cost=4").build();

  private interface Tool {
    Outcome run(List<String> words, String input) throws IOException, InterruptedException;
  }

  @BeforeAll
  static void putLargeValue() throws Exception {
    assertEquals(0, ours("put", "large", "v".repeat(100_000)).status());
  }

  @Test
  @Tag("gate")
  void theCommandsForTheClusterPrintTheSame() throws Exception {
    compare(CLUSTER);
  }

  @Test
  @Tag("gate")
  void theCommandsForUsersAndRolesPrintTheSame() throws Exception {
    compare(USERS);
  }

  @Test
  void theStatusOfASnapshotIsTheSame() throws Exception {
    String file = save("compared.db").toString();
    compare(
        "snapshot status %s -w *\nsnapshot status\nsnapshot status %s.missing\nsnapshot save\n"
                .formatted(file, file)
            + "snapshot save %s.missing/a.db\nsnapshot restore".formatted(file));
  }

  @Test
  void aSnapshotIsPrivateAndReplacesWhatAKilledSaveLeft() throws Exception {
    Path part = Files.write(home.resolve("private.db.part"), new byte[1 << 20]);
    Path file = save("private.db");
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    assertFalse(Files.exists(part));
    assertEquals(0, ours("snapshot", "status", file.toString()).status());
  }

  @Test
  void aFailedSaveKeepsTheOldFile() throws Exception {
    Path file = Files.writeString(home.resolve("old.db"), "old");
    URI dead = FreePorts.take().clientUrl();
    List<String> words = List.of("snapshot", "save", file.toString(), "--command-timeout=200ms");
    assertEquals(5, ours(dead, words, "").status());
    assertEquals("old", Files.readString(file));
    assertFalse(Files.exists(home.resolve("old.db.part")));
  }

  @Test
  void aDamagedSnapshotHasNoStatusAndIsNotRestored() throws Exception {
    Path file = save("damaged.db");
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
    assertTrue(ours("snapshot", "status", file.toString()).err().contains("SHA-256"));
    Path data = home.resolve("damaged");
    assertEquals(1, ours("snapshot", "restore", file.toString(), "--data-dir=" + data).status());
    assertFalse(Files.exists(data));
  }

  @Test
  void aMemberStartsOnARestoredDirectory() throws Exception {
    FreePorts ports = FreePorts.take();
    List<String> flags =
        List.of(
            "--name=r",
            "--data-dir=" + home.resolve("restored"),
            "--wal-dir=" + home.resolve("restored-log"),
            "--initial-cluster=r=" + ports.peerUrl(),
            "--initial-advertise-peer-urls=" + ports.peerUrl());
    List<String> restore = concat(List.of("snapshot", "restore", save("r.db").toString()), flags);
    assertEquals(0, ours(restore, "").status());
    assertTrue(ours(restore, "").err().contains("not empty"));
    List<String> listening =
        List.of(
            "--listen-peer-urls=" + ports.peerUrl(),
            "--listen-client-urls=" + ports.clientUrl(),
            "--advertise-client-urls=" + ports.clientUrl());
    RunningMember restored = RunningMember.start(concat(flags, listening));
    try {
      Readiness.await(ports.clientUrl(), Duration.ZERO, ProcessCluster.PATIENCE, () -> {});
      assertEquals(ours("get", "large"), ours(ports.clientUrl(), List.of("get", "large"), ""));
    } finally {
      restored.close();
      restored.ended().toCompletableFuture().join();
    }
  }

  @Test
  void healthIsOnStandardOutputAndADeadEndpointFailsTheCommand() {
    assertTrue(ours("endpoint", "health").out().contains(" is healthy: successfully committed"));
    URI dead = FreePorts.take().clientUrl();
    Outcome outcome = ours(dead, List.of("endpoint", "health", "--command-timeout=200ms"), "");
    assertEquals(1, outcome.status());
    assertTrue(outcome.err().contains(dead + " is unhealthy: failed to commit proposal"));
  }

  @Test
  void authStatusIsThatOfEtcdctl35() {
    assertTrue(
        ours("auth", "status").out().matches("Authentication Status: false\nAuthRevision: \\d+\n"));
  }

  @Test
  void anOmittedCommandSaysSo() {
    Outcome outcome = ours("check", "datascale", "--load=s");
    assertEquals(4, outcome.status());
    assertTrue(outcome.err().startsWith("Error: datascale is not included"), outcome.err());
  }

  private static Path save(String name) {
    Path file = home.resolve(name);
    assertEquals(
        new Outcome(0, "Snapshot saved at " + file + "\n", ""),
        withoutNoise(ours("snapshot", "save", file.toString())));
    return file;
  }

  private static void compare(String script) throws Exception {
    List<String> lines = new ArrayList<>();
    for (String line : script.lines().toList()) {
      Stream.of("simple", "json", "table", "fields")
          .map(format -> line.replace("*", format))
          .distinct()
          .forEach(lines::add);
    }
    List<Outcome> theirs = play(lines, AdminCommandsBesideEtcdctlTest::theirs);
    // As in etcd, a new member's id follows from its URLs and the current second, and the id of a
    // removed member is refused.
    long second = Instant.now().getEpochSecond();
    while (script.contains("member add") && Instant.now().getEpochSecond() == second) {
      Thread.sleep(20);
    }
    List<Outcome> ours = play(lines, AdminCommandsBesideEtcdctlTest::ours);
    StringBuilder differences = new StringBuilder();
    for (int i = 0; i < lines.size(); i++) {
      if (!theirs.get(i).equals(ours.get(i))) {
        differences.append(
            "%s\n  etcdctl %s\n  ours    %s\n".formatted(lines.get(i), theirs.get(i), ours.get(i)));
      }
    }
    assertTrue(differences.isEmpty(), differences::toString);
  }

  private static List<Outcome> play(List<String> lines, Tool tool) throws Exception {
    List<Outcome> outcomes = new ArrayList<>();
    String learner = "none";
    for (String line : lines) {
      String[] parts = line.replace("LEARNER", learner).split(" < ");
      List<String> words = Stream.of(parts[0].split(" ")).map(w -> w.replace("''", "")).toList();
      Outcome outcome =
          tool.run(words, parts.length > 1 ? parts[1].replace("\\n", "\n") + "\n" : "");
      if (outcome.out().contains(" added to cluster ")) {
        learner = outcome.out().split(" +")[1];
      }
      outcomes.add(withoutNoise(outcome));
    }
    return outcomes;
  }

  /** Removes etcdctl's log, progress, and what depends on the time or on the first script. */
  private static Outcome withoutNoise(Outcome outcome) {
    String out =
        outcome
            .out()
            .replaceAll(NEWER_FIELDS, "")
            .replaceAll("[\\d.]+[µm]?s\\b", "TIME")
            .replaceAll("^Member +\\p{XDigit}+", "Member ID")
            .replaceAll("(?<=CLUSTER=\")(etcd0=[^,]+),(.*)(?=\")", "$2,$1") // ordered by random ids
            .replaceAll("((?:Index|[Rr]evision)\" ?: ?)\\d+", "$1N")
            .replaceAll("(false, \\d+), \\d+, \\d+", "$1, N, N")
            .replaceAll("\\|[ \\d]{12}\\|[ \\d]{20}\\|", "| N | N |");
    String err =
        outcome
            .err()
            .lines()
            .filter(line -> !line.matches("(\\{\"level\"|stty: |saving the snapshot).*"))
            .collect(Collectors.joining("\n"));
    return new Outcome(outcome.status(), out, err);
  }

  private static Outcome theirs(List<String> words, String input)
      throws IOException, InterruptedException {
    Path out = home.resolve("out");
    Path err = home.resolve("err");
    var builder = TestProcess.builder(concat(List.of(Program.ETCDCTL.command()), words));
    builder.environment().putAll(variables(SERVER.member(0).clientEndpoint(), words));
    builder.redirectInput(Files.writeString(home.resolve("in"), input).toFile());
    int status = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start().waitFor();
    return new Outcome(status, Files.readString(out), Files.readString(err));
  }

  private static Outcome ours(String... words) {
    return ours(List.of(words), "");
  }

  private static Outcome ours(List<String> words, String input) {
    return ours(SERVER.member(0).clientEndpoint(), words, input);
  }

  private static Outcome ours(URI endpoint, List<String> words, String input) {
    return Etcdctl.withText(variables(endpoint, words), input, words);
  }

  /** The timeouts are long for the sake of busy machines, unless the command has its own. */
  private static Map<String, String> variables(URI endpoint, List<String> words) {
    boolean hasTimeout = words.stream().anyMatch(word -> word.startsWith("--command-timeout"));
    return Map.of(
        "ETCDCTL_API",
        "3",
        "ETCDCTL_ENDPOINTS",
        endpoint.toString(),
        "ETCDCTL_DIAL_TIMEOUT",
        "60s",
        "ETCDCTL_COMMAND_TIMEOUT",
        hasTimeout ? "" : "60s");
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
