package io.conclave.testkit.manual;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The manual's commands do what its pages say: those in blocks that are marked as {@code sh}, and
 * all those of the pages that {@link ManualProcedures} follows.
 */
@Tag("campaign")
@Needs({Program.CURL, Program.ANY_OPENSSL})
@Tag("ecosystem")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class ManualTest {
  private static final Pattern COMMANDS = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
  private static final Pattern TRANSCRIPT = Pattern.compile("```console\n(.*?)```", Pattern.DOTALL);
  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z");

  private static final List<String> PAGES =
      List.of(
          "docs/operate/backup.md",
          "docs/reference/command-line.md",
          "docs/operate/dump-and-load.md",
          "docs/operate/history.md",
          "docs/operate/monitoring.md",
          "docs/operate/setup.md",
          "docs/operate/tls.md",
          "docs/reference/v2.md");

  /** Matches a table row with a kind of user and the keys that it may read and write. */
  private static final Pattern RIGHTS =
      Pattern.compile("\n\\| ([^|]+) \\| `(/.*)` \\| `?(.*?)`? ?\\|");

  /** A script that ends at the first command that fails, unless that is what it wants. */
  private static final String CAREFUL =
      """
      set -e
      curl() { command curl --fail-with-body -sS "$@"; }
      conclavectl() { command conclavectl --timeout 60s --total-timeout 120s "$@"; }
      refused() { if "$@"; then echo "allowed: $*"; exit 1; fi; }
      """;

  private static final String NAMES =
      """
      A=http://127.0.0.1:2379/v2/auth
      K=http://127.0.0.1:2379/v2/keys
      """;

  /** The requests that each client in the table of rights needs, and one that it must not make. */
  private static final Map<String, String> REQUESTS =
      Map.of(
          "Patroni, scope `main`",
          """
          curl -u $U:p "$K/service/main/initialize?prevExist=false" -XPUT -d value=1
          curl -u $U:p "$K/service/main/leader?prevExist=false" -XPUT -d value=a -d ttl=30
          curl -u $U:p "$K/service/main/leader?prevValue=a" -XPUT -d value=a -d ttl=30
          curl -u $U:p "$K/service/main/members/a" -XPUT -d value=a -d ttl=30
          curl -u $U:p "$K/service/main/?recursive=true"
          curl -u $U:p "$K/service/main/leader?prevValue=a" -XDELETE
          refused curl -u $U:p "$K/service/other/leader" -XPUT -d value=a
          """,
          "confd with prefix `/web`",
          """
          curl -u root:R00t "$K/web/port" -XPUT -d value=80
          curl -u $U:p "$K/web?recursive=true&sorted=true&quorum=true"
          refused curl -u $U:p "$K/web/port" -XPUT -d value=81
          """,
          "a lock service below `/locks`",
          """
          curl -u $U:p "$K/locks/one" -XPOST -d value=me -d ttl=30
          curl -u $U:p "$K/locks/one?recursive=true&sorted=true"
          refused curl -u $U:p "$K/other"
          """);

  @TempDir private Path home;

  /**
   * The pages share a member. The README comes first, because it shows the revisions of a new
   * store.
   */
  @Test
  void theReadmePrintsWhatItShowsAndTheCommandsOfThePagesSucceed() throws Exception {
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of());
      member.awaitReady();
      assertPrintsWhatTheReadmeShows(member);
      assertAll(PAGES.stream().map(page -> () -> follow(member, page)));
    }
  }

  /** Runs the commands of the README's transcripts, and compares their output but for the times. */
  private void assertPrintsWhatTheReadmeShows(MemberProcess member) throws Exception {
    List<String> lines =
        TRANSCRIPT
            .matcher(page("README.md"))
            .results()
            .flatMap(block -> block.group(1).lines())
            .toList();
    var commands = new StringBuilder();
    var shown = new StringBuilder();
    for (String line : lines) {
      if (line.startsWith("$ ")) {
        commands.append(line.substring(2)).append('\n');
      } else {
        shown.append(line).append('\n');
      }
    }
    String printed = type(member, commands.toString());
    assertTrue(printed.contains("To undo this undo"), printed);
    assertEquals(TIME.matcher(shown).replaceAll("TIME"), TIME.matcher(printed).replaceAll("TIME"));
  }

  private void follow(MemberProcess member, String page) throws Exception {
    List<String> commands = commandsOf(page);
    assertFalse(commands.isEmpty(), page);
    for (String block : commands) {
      type(member, block);
    }
  }

  @Test
  @Needs({Program.ETCDCTL, Program.GPG, Program.GPG_AGENT})
  void aProductionClusterIsArchivedRestoredAndResized() throws Exception {
    new ManualProcedures(home)
        .follow("start_cluster", List.of("archive", "archive-copy", "backup", "cluster"));
  }

  @Test
  @Needs({Program.ETCD, Program.ETCDCTL})
  void aProductionClusterMovesFromEtcdAndBack() throws Exception {
    new ManualProcedures(home).follow("", List.of("migrate"));
  }

  @Test
  void aTenantIsSetUpFoundRestoredAndRemoved() throws Exception {
    List<String> commands = commandsOf("docs/operate/tenants.md");
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of("--access-log=" + home.resolve("access.log"), "--bcrypt-cost=4"));
      member.awaitReady();
      String script =
          """
          conclavectl() { command conclavectl --command-timeout 60s "$@"; }
          conclavectl user add root:R00t
          conclavectl auth enable
          export ETCDCTL_USER=root:R00t
          %s
          conclavectl user add blue-login:p
          conclavectl user grant-role blue-login blue
          blue() { ETCDCTL_USER=blue-login:p conclavectl "$@"; }
          conclavectl put /blue0 other
          refused blue get /blue0
          blue put /blue/a 1
          %s
          since=$(conclavectl get /blue/a -w fields | sed -n 's/"ModRevision" : //p')
          blue del --prefix /blue/
          %s
          [ "$(blue get /blue/a --print-value-only)" = 1 ]
          %s
          refused blue get /blue/a
          [ "$(conclavectl get --prefix / --keys-only)" = /blue0 ]
          """;
      String undo =
          commands
              .get(2)
              .replace("--since 10m", "--since $((since + 1)) --yes")
              .replace("--by blue", "--by blue-login");
      String output =
          type(
              member,
              script
                  .formatted(commands.get(0), commands.get(1), undo, commands.get(3))
                  .replace("/var/log/conclave/", ""));
      assertTrue(output.contains("\"key\":\"/blue0\"}],\"result\":\"refused\""), output);
    }
  }

  @Test
  void usersGetTheirRightsAndALostPasswordIsReplaced() throws Exception {
    List<String> commands = commandsOf("docs/operate/users.md");
    List<MatchResult> rows = RIGHTS.matcher(page("docs/operate/users.md")).results().toList();
    assertEquals(REQUESTS.keySet(), rows.stream().map(row -> row.group(1)).collect(toSet()));
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of("--debug"));
      member.awaitReady();
      type(
          member,
          commands.get(0)
              + NAMES
              + """
              curl $K/app/b -XPUT -d value=by-a-guest
              curl $K/other -XPUT -d value=1
              refused curl -u app:s3same $K/other -XPUT -d value=1
              """
              + commands.get(1)
              + """
              refused curl $K/app/b
              refused curl $K/app/b -XPUT -d value=2
              curl -u app:s3same $K/app/b
              """);
      for (MatchResult row : rows) {
        String user = createUser("client" + rows.indexOf(row), row.group(2), row.group(3));
        type(member, NAMES + user + REQUESTS.get(row.group(1)));
      }
      type(member, "curl http://127.0.0.1:2379/metrics http://127.0.0.1:2379/debug/vars > shown");
      String shown = member.log() + Files.readString(home.resolve("shown"));
      assertTrue(shown.contains(" D | "), "it tells little");
      for (String secret : List.of("by-a-guest", "R00t", "s3same", "$2a$", basic("app:s3same"))) {
        assertFalse(shown.contains(secret), secret);
      }
      member.kill();
      replaceLostPassword(member, commandsOf("docs/recovery.md").getFirst().split("\n"));
      member.start(List.of());
      member.awaitReady();
      type(
          member,
          NAMES + "curl -u root:new $A/users/root\n" + "refused curl -u root:R00t $A/users/root\n");
    }
  }

  /**
   * @param commands the first starts the member where only its owner reaches it
   */
  private void replaceLostPassword(MemberProcess member, String[] commands) throws Exception {
    String usualFlags =
        "--name one --data-dir %s --advertise-client-urls %s --listen-peer-urls %s"
            .formatted(member.dataDirectory(), member.clientUrl(), member.peerUrl());
    String script =
        """
        %s & member=$!
        trap 'kill $member; wait $member || :' EXIT
        until command curl -s http://127.0.0.1:23790/version; do kill -0 $member; sleep 0.1; done
        %s
        """
            .formatted(commands[0].replace("…", usualFlags), commands[1]);
    type(member, script.replace("127.0.0.1:23790", "127.0.0.1:" + FreePort.take()));
  }

  private static String basic(String credentials) {
    return Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns commands that create a user with these rights, and put its name in {@code U}. */
  private static String createUser(String user, String read, String write) {
    String patterns = write.isEmpty() ? "" : "\"" + write + "\"";
    String role =
        "{\"role\":\"%s\",\"permissions\":{\"kv\":{\"read\":[\"%s\"],\"write\":[%s]}}}"
            .formatted(user, read, patterns);
    return """
    U=%1$s
    curl -u root:R00t $A/roles/%1$s -XPUT -d '%2$s'
    curl -u root:R00t $A/users/%1$s -XPUT -d '{"user":"%1$s","password":"p","roles":["%1$s"]}'
    """
        .formatted(user, role);
  }

  /** Runs the commands, all of which must succeed, and returns their output. */
  private String type(MemberProcess member, String commands) throws Exception {
    String url = member.clientUrl().toString();
    String programs = ShellScript.root() + "/deploy/";
    String here = commands.replace("http://127.0.0.1:2379", url).replace("deploy/", programs);
    Path script = Files.writeString(home.resolve("commands"), CAREFUL + here);
    Map<String, String> variables =
        Map.of(
            "PATH",
            programs + "bin:" + System.getenv("PATH"),
            "ETCDCTL_ENDPOINTS",
            url,
            "JAVA_OPTS",
            LaunchCommand.quickJavaOpts());
    ShellScript.Outcome outcome = ShellScript.run(List.of(script.toString()), home, variables);
    assertEquals(0, outcome.exitCode(), () -> here + outcome.output() + member.logTail());
    return outcome.output();
  }

  private static String page(String name) throws IOException {
    return Files.readString(ShellScript.root().resolve(name));
  }

  private static List<String> commandsOf(String page) throws IOException {
    return COMMANDS.matcher(page(page)).results().map(block -> block.group(1)).toList();
  }
}
