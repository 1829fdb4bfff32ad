package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs scripts with bash as their shell, BSD's awk, and stand-ins for the other tools of macOS. */
@Tag("campaign")
@Needs({Program.BSD_AWK, Program.BASH, Program.CURL, Program.OPENSSL})
@Tag("ecosystem")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class BsdToolsTest {
  private static final List<String> TOOLS =
      List.of(
          "awk",
          "date",
          "find",
          "grep",
          "mktemp",
          "openssl",
          "readlink",
          "sed",
          "stat",
          "timeout",
          "wc");

  @TempDir private Path home;

  @BeforeEach
  void installTools() throws Exception {
    Path tools = Files.createDirectory(home.resolve("tools"));
    Path standIn = Path.of("src/test/resources/scripts/bsd-tool").toAbsolutePath();
    for (String tool : TOOLS) {
      // A copy cannot be executed while the child of another test still has it open for writing.
      Files.createSymbolicLink(tools.resolve(tool), standIn);
    }
  }

  @Test
  void theLocalClusterAnnouncesItsLeader() throws Exception {
    String output =
        run(
            """
            : >out
            $SH "$DEPLOY/bin/conclave-cluster" --members 1 --port "$CLUSTER_PORT" >out 2>&1 &
            trap 'kill $! || :; wait; cat out' EXIT
            trap exit TERM
            until grep -q leads out; do
              kill -0 $!
              sleep 0.2
            done
            """);
    assertTrue(output.contains("infra1 leads in term"), output);
  }

  @Test
  void certificatesAreUsableAndARenewalKeepsTheHosts() throws Exception {
    run(
        "$SH \"$DEPLOY/tls/make-certificates\" . --member m=m.test --member m --client c --revoke"
            + " c");
    var member = TlsFiles.of(home + "/m.crt", home + "/m.key", home + "/ca.crt").read();
    assertTrue(
        member.chain().getFirst().getSubjectAlternativeNames().contains(List.of(2, "m.test")));
    try (var file = Files.newInputStream(home.resolve("ca.crt"))) {
      var ca = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
      assertTrue(ca.getBasicConstraints() >= 0, "the CA is not marked as one");
    }
  }

  @Test
  void aSetupIsWrittenChangedAndListed() throws Exception {
    String output =
        run(
            """
            setup() { $SH "$DEPLOY/bin/conclave-setup" "$@"; }
            setup create 'a\\tb' --member a=a.test --member 'b=[fd00::2]:3379' --client c
            setup replace 'a\\tb' a
            setup revoke 'a\\tb' c
            setup renew 'a\\tb'
            setup list 'a\\tb'
            """);
    assertTrue(output.contains("Renewed for 365 days: a, b, root."), output);
    assertTrue(output.matches("(?s).*\nc +client +\\d{4}-\\d\\d-\\d\\d +revoked\n.*"), output);
  }

  @Test
  void theQuotaOfAConfigurationFileIsFound() throws Exception {
    Files.writeString(home.resolve("config"), "# ä\r\nQuota-Backend-Bytes:\t'4_294_967_296'");
    assertEquals(
        "14336\n", run("$SH -c '. \"$DEPLOY/heap.sh\"; heap_for_quota $(quota_in_file config)'"));
  }

  /** These two use most of the functions that the demos share. */
  @ParameterizedTest
  @ValueSource(strings = {"kill-leader", "readme-of-etcd-2"})
  void aDemoSucceeds(String name) throws Exception {
    String output = run("ROUNDS=1 LIMIT_MS=60000 $SH \"$DEPLOY/demo/" + name + "\"");
    assertTrue(output.contains("\nOK: "), output);
  }

  private String run(String script) throws Exception {
    Path refusals = Files.createFile(home.resolve("refusals"));
    Map<String, String> variables =
        Map.of(
            "PATH", home.resolve("tools") + ":" + System.getenv("PATH"),
            "GNU_PATH", System.getenv("PATH"),
            "BSD_REFUSALS", refusals.toString(),
            "SH", "bash --posix -O xpg_echo",
            "DEPLOY", ShellScript.root().resolve("deploy").toString(),
            "CLUSTER_PORT", Integer.toString(DemoTest.firstOfManyPorts()),
            "JAVA_OPTS", LaunchCommand.quickJavaOpts());
    Outcome outcome = ShellScript.run(List.of("-euc", script), home, variables);
    assertEquals("", Files.readString(refusals));
    assertEquals(0, outcome.exitCode(), outcome::output);
    return outcome.output();
  }
}
