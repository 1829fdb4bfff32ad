package io.conclave.ctl.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectionOptionsTest {
  /** This endpoint never responds, so it confirms no password. */
  @AutoClose private final ServerSocket silent;

  ConnectionOptionsTest() throws IOException {
    silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
  }

  @Test
  void theVariablesOfV3ApplyButTurnOnTlsOnlyIfV3IsPreferred() throws Failure {
    var variables =
        Map.of(
            "ETCDCTL_COMMAND_TIMEOUT",
            "60s",
            "ETCDCTL_INSECURE_SKIP_TLS_VERIFY",
            "true",
            "ETCDCTL_ENDPOINTS",
            "h:1");
    var console = new Console(InputStream.nullInputStream(), System.out, System.err, variables);
    var list = new ConnectionOptions(Arguments.parse(List.of("member", "list")), console);
    assertEquals("[http://h:1]", list.endpoints().toString());
    assertEquals(60, list.settings(false).commandTimeout().toSeconds());
    assertTrue(list.settings(true).tls().isPresent());
    var doctor =
        new ConnectionOptions(Arguments.parse(List.of("doctor", "--total-timeout=9s")), console);
    assertEquals("[https://h:1]", doctor.endpoints().toString());
    assertEquals(9, doctor.settings(true).commandTimeout().toSeconds());
  }

  @ParameterizedTest
  @CsvSource({
    "ls,                 root,    '', piped",
    "ls,                 root:own, other, own",
    "ls -u root,         app,     other, piped",
    "ls --user root,     app,     variable, variable",
    "ls --username root, app,     variable, variable"
  })
  void withV3PreferredThePasswordIsThatOfRelease130(
      String words, String user, String password, String chosen) throws Failure {
    var variables = Map.of("ETCDCTL_API", "3", "ETCDCTL_USER", user, "ETCDCTL_PASSWORD", password);

    assertEquals(
        new Credentials("root", chosen), options(words, variables).credentials().orElseThrow());
  }

  @ParameterizedTest
  @CsvSource({
    "2, 5, 5",
    "2, 1ms, 5",
    "2, -3s, 5",
    "2, 2s, 2",
    "'', 5, 5",
    "'', 1m, 60",
    "3, 1ms, 0"
  })
  void aV2CommandObeysOnlyAUsableTimeoutOfV3(String api, String timeout, int seconds)
      throws Failure {
    var options = options("ls", Map.of("ETCDCTL_API", api, "ETCDCTL_COMMAND_TIMEOUT", timeout));
    assertEquals(seconds, options.settings(false).commandTimeout().toSeconds());
  }

  @Test
  void aMalformedTimeoutIsRefusedIfV3IsPreferred() {
    assertThrows(Failure.class, () -> options("doctor", Map.of("ETCDCTL_DIAL_TIMEOUT", "5")));
  }

  @Test
  void debugNamesTheIgnoredVariablesWithoutAToken() throws Failure {
    var printed = new ByteArrayOutputStream();
    var err = new PrintStream(printed, true, UTF_8);
    var variables = Map.of("ETCDCTL_DIAL_TIMEOUT", "5", "ETCDCTL_AUTH_JWT_TOKEN", "top\nsecret");
    var console = new Console(InputStream.nullInputStream(), err, err, variables);

    new ConnectionOptions(Arguments.parse(List.of("ls", "--debug")), console).reportIgnored();

    assertEquals(
        """
        Ignored: ETCDCTL_AUTH_JWT_TOKEN must be one line of at most 15000 ASCII characters
        Ignored: ETCDCTL_DIAL_TIMEOUT takes a time such as 500ms, 3s or 1m, not '5'
        """,
        printed.toString(UTF_8));
  }

  @ParameterizedTest
  @CsvSource({
    "ls, INSECURE_SKIP_TLS_VERIFY, true, true",
    "ls -u a:b, INSECURE_SKIP_TLS_VERIFY, true, true",
    "ls --insecure-skip-tls-verify, INSECURE_SKIP_TLS_VERIFY, true, false",
    "ls --cacert ca.crt, INSECURE_SKIP_TLS_VERIFY, true, false",
    "ls, INSECURE_TRANSPORT, false, true",
    "set /a 1, INSECURE_TRANSPORT, false, false",
    "ls -u a:b, INSECURE_TRANSPORT, false, false",
    "ls --auth-jwt-token t, INSECURE_TRANSPORT, false, false",
    "ls, CACERT, ca.crt, false"
  })
  void onlyAnInsecureVariableAllowsPlainHttpInsteadOfTls(
      String words, String variable, String value, boolean isAllowed) throws Failure {
    var options = options(words, Map.of("ETCDCTL_API", "3", "ETCDCTL_" + variable, value));
    assertEquals(isAllowed, options.withoutDoubtfulTls().isPresent());
  }

  @Test
  void tlsFilesOfV2ExcludeTheVariablesOfV3(@TempDir Path home) {
    String ofV2 = home.resolve("of-v2.crt").toString();
    String ofV3 = home.resolve("of-v3.crt").toString();
    var variables = new HashMap<>(Map.of("ETCDCTL_CERT", ofV3, "ETCDCTL_KEY", ofV3));

    assertTrue(tlsFailure("ls", variables).contains(ofV3));
    assertTrue(tlsFailure("ls --ca-file " + ofV2, variables).contains(ofV2));
    variables.put("ETCDCTL_CA_FILE", ofV2);
    assertTrue(tlsFailure("ls", variables).contains(ofV2));
  }

  private static String tlsFailure(String words, Map<String, String> variables) {
    return String.valueOf(
        assertThrows(Failure.class, () -> options(words, variables).settings(true)).getMessage());
  }

  private static ConnectionOptions options(String words, Map<String, String> variables)
      throws Failure {
    var out = new PrintStream(new ByteArrayOutputStream(), true, UTF_8);
    var console =
        new Console(new ByteArrayInputStream("piped".getBytes(UTF_8)), out, out, variables);
    return new ConnectionOptions(Arguments.parse(List.of(words.split(" "))), console);
  }

  @ParameterizedTest
  @CsvSource({
    "root,       app,      variable, piped|value, piped,    value",
    "root,       app:own,  variable, piped|value, piped,    value",
    "root,       app,      variable, value,       variable, value",
    "root,       app,      piped,    piped|value, piped,    value",
    "root,       root:own, '',       piped|value, piped,    value",
    "root,       app,      variable, '',          variable, ''",
    "root,       root,     variable, value,       variable, value",
    "root,       root:own, variable, value,       variable, value",
    "root,       '',       variable, value,       variable, value",
    "root:given, app,      variable, value,       given,    value"
  })
  @Tag("gate")
  void theVariablesOfAnotherUserYieldToAPipedPassword(
      String flag, String user, String password, String input, String chosen, String unread)
      throws Failure {
    for (String api : List.of("", "2", "3")) {
      var variables =
          Map.of("ETCDCTL_API", api, "ETCDCTL_USER", user, "ETCDCTL_PASSWORD", password);
      assertChoice(flag, variables, input, chosen, unread);
    }
  }

  private void assertChoice(
      String flag, Map<String, String> variables, String input, String chosen, String unread)
      throws Failure {
    var printed = new ByteArrayOutputStream();
    var out = new PrintStream(printed, true, UTF_8);
    var console =
        new Console(
            new ByteArrayInputStream(input.replace('|', '\n').getBytes(UTF_8)),
            out,
            out,
            variables);
    Arguments arguments =
        Arguments.parse(
            List.of(
                "--endpoints",
                "http://127.0.0.1:" + silent.getLocalPort(),
                "--timeout",
                "200ms",
                "--total-timeout",
                "200ms",
                "-u",
                flag,
                "set",
                "/key"));
    for (int connection = 0; connection < 2; connection++) {
      assertEquals(
          new Credentials("root", chosen),
          new ConnectionOptions(arguments, console).credentials().orElseThrow(),
          variables::toString);
    }
    assertEquals(unread, console.rest().utf8());
    assertEquals(chosen.equals("piped") ? "Password:" : "", printed.toString(UTF_8).strip());
  }
}
