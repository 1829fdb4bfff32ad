package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.loopback.FreePort;
import io.conclave.node.RunningMember;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ShellScript;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the brief commands and their errors through the launcher, whose short class path lacks most
 * libraries. A command that runs in the JVM of a test has them all.
 */
@Tag("campaign")
@Tag("gate")
final class BriefFallbacksTest {
  private static final String DOWN = "http://127.0.0.1:" + FreePort.take();
  private static final List<MemberProcess> MEMBERS = new ArrayList<>();

  @TempDir private static Path home;

  @BeforeAll
  static void startMembers() throws Exception {
    URL code = RunningMember.class.getProtectionDomain().getCodeSource().getLocation();
    assumeTrue(code.getPath().endsWith(".jar"), "mvn test makes no packages and no cache");
    for (int i = 0; i < 3; i++) {
      Path own = Files.createDirectory(home.resolve("m" + i));
      MEMBERS.add(MemberProcess.prepare(LaunchCommand.member(), "m" + i, own));
    }
    String grpcOnly = "http://127.0.0.1:" + FreePort.take();
    MEMBERS
        .get(0)
        .start(List.of("--listen-client-urls", grpcOnly, "--listen-client-http-urls", url(0)));
    MEMBERS.get(1).start(List.of("--enable-v2=false"));
    MEMBERS.get(2).start(List.of());
    MEMBERS.get(0).awaitReady();
    MEMBERS.get(2).awaitReady();
    for (String url : List.of(grpcOnly, url(1), url(2))) {
      var variables = Map.of("ETCDCTL_ENDPOINTS", url, "ETCDCTL_COMMAND_TIMEOUT", "120s");
      for (String key : List.of("/greeting", "/app/db", "plain")) {
        assertEquals(0, Etcdctl.ours(variables, "of " + key, List.of("put", key)).status());
      }
    }
  }

  private static String url(int member) {
    return MEMBERS.get(member).clientUrl().toString();
  }

  @AfterAll
  static void stopMembers() {
    MEMBERS.forEach(MemberProcess::close);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no gRPC    | --no-sync get greeting         | 0 | of /greeting
          no gRPC    | --no-sync get /missing         | 4 | Key not found
          no gRPC    | --no-sync get /app             | 1 | is a directory
          no gRPC    | --no-sync ls /app              | 0 | /app/db
          no gRPC    | --no-sync set /new value       | 0 | value
          no gRPC    | --no-sync rm /missing          | 4 | Key not found
          no gRPC    | get /greeting                  | 1 | ETCDCTL_API=2
          no v2      | get /greeting                  | 0 | of /greeting
          no v2      | member list                    | 0 | m1
          no v2      | ls /                           | 0 | /greeting
          no v2      | ls /missing                    | 4 | Key not found
          no v2      | get --quorum /greeting         | 4 | ETCDCTL_API=3
          both       | get plain                      | 0 | of plain
          both       | get /a /b                      | 0 | of /app/db
          both       | get --prefx /a                 | 1 | mean --prefix?
          both       | get --help                     | 0 | --prefix
          first down | get plain                      | 0 | of plain
          first down | put /new value                 | 0 | OK
          first down | del /missing                   | 0 | 0
          first down | endpoint status -w json        | 1 | dbSize
          """)
  void aCommandFindsItsClasses(String server, String line, int status, String printed)
      throws Exception {
    String endpoints =
        switch (server) {
          case "no gRPC" -> url(0);
          case "no v2" -> url(1);
          case "both" -> url(2);
          default -> DOWN + "," + url(2);
        };
    ShellScript.Outcome outcome = run(endpoints, line);
    assertEquals(status, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().contains(printed), outcome::output);
  }

  /** Each of these classes takes a command several milliseconds (ADR 5). */
  @ParameterizedTest
  @ValueSource(strings = {"get plain --prefix --limit 1", "put a b", "del a", "endpoint health"})
  void aCommonCommandInitializesNoCostlyClass(String line) throws Exception {
    ShellScript.Outcome outcome = run(url(2), line + " --command-timeout 120s");
    assertEquals(0, outcome.exitCode(), outcome::output);
    String log = Files.readString(home.resolve("path"));
    assertTrue(log.contains("Initializing 'io/conclave/ctl/grpc/Client'"));
    for (String name :
        List.of("math/BigDecimal", "lang/runtime/ObjectMethods", "lang/runtime/SwitchBootstraps")) {
      assertFalse(log.contains("Initializing 'java/" + name + "'"), name);
    }
  }

  private static ShellScript.Outcome run(String endpoints, String line) throws Exception {
    ShellScript.Outcome outcome =
        ShellScript.run(
            List.of("-c", "exec \"$0\" " + line, LaunchCommand.conclavectl().toString()),
            home,
            Map.of(
                "ETCDCTL_ENDPOINTS",
                endpoints,
                "JAVA_OPTS",
                "-Xlog:class+path,class+init:file=path"));
    assertTrue(
        Files.readString(home.resolve("path")).contains("brief.jar"),
        "the launcher has not chosen the short class path");
    return outcome;
  }
}
