package io.conclave.ctl.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.CtlOutput;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectionOptionsTest {
  private static final List<String> COMMANDS = List.of("set /a 1", "backup file", "doctor");

  @ParameterizedTest
  @CsvSource({
    "CACERT, ca.crt",
    "CA_FILE, ca.crt",
    "CERT, me.crt",
    "INSECURE_SKIP_TLS_VERIFY, true",
    "INSECURE_TRANSPORT, false"
  })
  void eachVariableOfTlsTurnsItOnForEveryCommand(String variable, String value) throws Failure {
    for (String command : COMMANDS) {
      for (String api : List.of("", "2", "3")) {
        var variables = Map.of("ETCDCTL_API", api, "ETCDCTL_" + variable, value);
        assertEquals(
            "[https://h:1]",
            options("--endpoints h:1 " + command, variables).endpoints().toString());
        assertEquals(
            "[https://127.0.0.1:2379, https://127.0.0.1:4001]",
            options(command, variables).endpoints().toString());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "DIAL_TIMEOUT, 5, ETCDCTL_DIAL_TIMEOUT takes a time",
    "KEEPALIVE_TIME, 5, ETCDCTL_KEEPALIVE_TIME takes a time",
    "INSECURE_TRANSPORT, no way, ETCDCTL_INSECURE_TRANSPORT takes true or false",
    "MAX_RECV_BYTES, -1, must not be negative",
    "AUTH_JWT_TOKEN, t\u00f6ken, must be one line",
    "CACERT, missing.crt, missing.crt"
  })
  void anUnusableVariableIsRefused(String variable, String value, String cause) {
    var variables = Map.of("ETCDCTL_API", "2", "ETCDCTL_" + variable, value);
    for (String command : COMMANDS) {
      Failure refusal = assertThrows(Failure.class, () -> options(command, variables).settings());
      CtlOutput.assertContains(String.valueOf(refusal.getMessage()), cause);
    }
  }

  @Test
  void aVariableIsObeyedUnlessAFlagOverridesIt() throws Failure {
    var variables =
        Map.of(
            "ETCDCTL_COMMAND_TIMEOUT", "1ms",
            "ETCDCTL_DIAL_TIMEOUT", "malformed",
            "ETCDCTL_MAX_RECV_BYTES", "1KiB",
            "ETCDCTL_ENDPOINTS", "variable:1");
    var options = options("set /a 1 --timeout 9s -C flag:1", variables);
    assertEquals(1, options.settings().commandTimeout().toMillis());
    assertEquals(9, options.settings().dialTimeout().toSeconds());
    assertEquals(1024, options.settings().options().responseBytesMax());
    assertEquals("[http://flag:1]", options.endpoints().toString());
  }

  @Test
  void aScriptForEtcd2KeepsItsOwnCertificate() {
    for (String api : List.of("", "2")) {
      var variables =
          Map.of("ETCDCTL_API", api, "ETCDCTL_CACERT", "of-v3", "ETCDCTL_CA_FILE", "of-v2");
      Failure missing = assertThrows(Failure.class, () -> options("ls", variables).settings());
      CtlOutput.assertContains(
          String.valueOf(missing.getMessage()), api.isEmpty() ? "of-v3" : "of-v2");
    }
  }

  @Test
  void aTokenOverridesTheUserOfAVariableButNotThatOfAFlag() throws Failure {
    var variables = Map.of("ETCDCTL_AUTH_JWT_TOKEN", "token", "ETCDCTL_USER", "app:pw");
    assertEquals("token", options("doctor", variables).settings().options().token());
    assertEquals(Optional.empty(), options("doctor", variables).credentials());
    assertEquals("", options("doctor -u root:pw", variables).settings().options().token());
  }

  @ParameterizedTest
  @CsvSource({
    "'', doctor,           root,     '',       piped",
    "'', ls,               root:own, '',       own",
    "'', ls,               root,     variable, variable",
    "'', ls -u root,       root:own, '',       own",
    "'', ls -u root,       app:own,  '',       piped",
    "'', ls -u root:given, app,      variable, given",
    "'', ls -u root,       app,      variable, variable",
    "2,  ls -u root,       app,      variable, piped",
    "2,  ls -u root,       root:own, '',       piped",
    "2,  ls -u root,       root,     variable, variable",
    "2,  ls -u root,       '',       variable, variable"
  })
  void thePasswordComesFromTheFlagOrAVariableOrOnePrompt(
      String api, String words, String user, String password, String chosen) throws Failure {
    var variables = Map.of("ETCDCTL_API", api, "ETCDCTL_USER", user, "ETCDCTL_PASSWORD", password);
    Console console = console(variables);
    Arguments arguments = Arguments.parse(List.of(words.split(" ")));
    for (int connection = 0; connection < 2; connection++) {
      assertEquals(
          Optional.of(new Credentials("root", chosen)),
          new ConnectionOptions(arguments, console).credentials());
    }
    assertEquals(chosen.equals("piped") ? "value" : "piped\nvalue", console.rest().utf8());
  }

  private static ConnectionOptions options(String words, Map<String, String> variables)
      throws Failure {
    return new ConnectionOptions(Arguments.parse(List.of(words.split(" "))), console(variables));
  }

  private static Console console(Map<String, String> variables) {
    var out = new PrintStream(new ByteArrayOutputStream(), true, UTF_8);
    return new Console(
        new ByteArrayInputStream("piped\nvalue".getBytes(UTF_8)), out, out, variables);
  }
}
