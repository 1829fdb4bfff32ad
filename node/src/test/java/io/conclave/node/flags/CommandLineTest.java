package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CommandLineTest {
  private final CapturedLog log = new CapturedLog();

  private Request read(Map<String, String> environment, String... arguments) throws StartRefused {
    return CommandLine.read(List.of(arguments), environment, log.log());
  }

  private FlagValues values(Map<String, String> environment, String... arguments)
      throws StartRefused {
    return ((Request.Start) read(environment, arguments)).values();
  }

  /** Returns the usage error without the pointer to the help, with which all of them end. */
  private String misused(String... arguments) throws StartRefused {
    String problem = ((Request.Misused) read(Map.of(), arguments)).problem();
    String end = " See 'etcd --help'.";
    assertTrue(problem.endsWith(end), problem);
    return problem.substring(0, problem.length() - end.length()).replaceFirst("\\.$", "");
  }

  private String refused(Map<String, String> environment, String... arguments) {
    return assertThrows(StartRefused.class, () -> read(environment, arguments)).getMessage();
  }

  @Test
  void everyFlagHasItsDefault() throws StartRefused {
    FlagValues values = values(Map.of());
    assertEquals("default", values.text(Flag.NAME));
    assertEquals(10000, values.number(Flag.SNAPSHOT_COUNT));
    assertFalse(values.isOn(Flag.DEBUG));
    assertEquals("off", values.text(Flag.PROXY));
    assertEquals(
        "http://localhost:2379,http://localhost:4001",
        MemberUrl.join(values.urls(Flag.LISTEN_CLIENT_URLS)));
    for (Flag flag : Flag.values()) {
      assertFalse(values.isGiven(flag), flag.flagName());
      if (!flag.defaultText().isEmpty()) {
        assertEquals(
            Optional.empty(), flag.kind().problemOf(flag, flag.defaultText()), flag.flagName());
      }
    }
  }

  @Test
  void namesAreThoseOfEtcd() {
    assertEquals("experimental-gRPC-addr", Flag.EXPERIMENTAL_GRPC_ADDR.flagName());
    assertEquals("ETCD_EXPERIMENTAL_GRPC_ADDR", Flag.EXPERIMENTAL_GRPC_ADDR.variable());
    assertEquals("initial-advertise-peer-urls", Flag.INITIAL_ADVERTISE_PEER_URLS.flagName());
    assertEquals("ETCD_LISTEN_PEER_URLS", Flag.LISTEN_PEER_URLS.variable());
  }

  @Test
  void theLastOfSeveralCountsButAllAreChecked() throws StartRefused {
    assertEquals("c", values(Map.of(), "--name", "a", "-name=b", "--name", "c").text(Flag.NAME));
    assertEquals(
        "invalid value \"x\" for flag -proxy: invalid value",
        misused("--proxy", "x", "--proxy", "on"));
  }

  @Test
  void valuesAreTakenAsTheyStand() throws StartRefused {
    FlagValues values =
        values(
            Map.of(), "--name", "\"a b\"", "--cors=", "--wal-dir", "${env:HOME}", "--ca-file=@x");
    assertEquals("\"a b\"", values.text(Flag.NAME));
    assertTrue(values.isGiven(Flag.CORS));
    assertEquals("", values.text(Flag.CORS));
    assertEquals("${env:HOME}", values.text(Flag.WAL_DIR));
    assertEquals("@x", values.text(Flag.CA_FILE));
  }

  @ParameterizedTest
  @CsvSource({"1,true", "t,true", "TRUE,true", "0,false", "f,false", "False,false"})
  void booleansAreWrittenAsInGo(String text, boolean on) throws StartRefused {
    assertEquals(on, values(Map.of(), "--debug=" + text).isOn(Flag.DEBUG));
  }

  @ParameterizedTest
  @CsvSource({
    "0,0",
    "5000,5000",
    "0x10,16",
    "010,8",
    "0b11,3",
    "9223372036854775807,9223372036854775807"
  })
  void numbersAreWrittenAsInGo(String text, long number) throws StartRefused {
    assertEquals(number, values(Map.of(), "--snapshot-count", text).number(Flag.SNAPSHOT_COUNT));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--snapshot-count=abc | invalid value \"abc\" for flag -snapshot-count: parse error",
        "--snapshot-count=-1 | invalid value \"-1\" for flag -snapshot-count: parse error",
        "--snapshot-count=+1 | invalid value \"+1\" for flag -snapshot-count: parse error",
        "--max-wals= | invalid value \"\" for flag -max-wals: parse error",
        "--max-wals=9223372036854775808 | invalid value \"9223372036854775808\" for flag -max-wals:"
            + " value out of range",
        "--proxy=ON | invalid value \"ON\" for flag -proxy: invalid value",
        "--debug=maybe | invalid boolean value \"maybe\" for -debug: parse error",
        "--peers=x | invalid value \"x\" for flag -peers: flag \"-peers\" is no longer supported",
        "--addr=127.0.0.1: | invalid value \"127.0.0.1:\" for flag -addr: bad port in address"
            + " specification",
        "--addr=localhost:1 | invalid value \"localhost:1\" for flag -addr: bad IP in address"
            + " specification",
        "--peer-addr=1.2.3:4 | invalid value \"1.2.3:4\" for flag -peer-addr: bad IP in address"
            + " specification",
        "--listen-client-urls=x | invalid value \"x\" for flag -listen-client-urls: URL scheme must"
            + " be http or https: x",
        "--nosuch | flag provided but not defined: -nosuch",
        "--lisen-client-urls=x | flag provided but not defined: -lisen-client-urls; did you mean"
            + " --listen-client-urls?",
      })
  void misuseIsAnsweredInOneLine(String argument, String problem) throws StartRefused {
    assertEquals(problem, misused(argument));
  }

  /** A file for docker's --env-file that was written for a shell. */
  @Test
  void quotesAroundAVariableAreWarnedOf() throws StartRefused {
    assertEquals("\"a\"", values(Map.of("ETCD_NAME", "\"a\"")).text(Flag.NAME));
    assertEquals(
        "W | node: the quotes in ETCD_NAME=\"a\" count as a part of the value: a shell takes them"
            + " away, but docker's --env-file does not",
        log.lines().getFirst());
  }

  @Test
  void theFirstProblemIsReported() throws StartRefused {
    assertEquals(
        "invalid value \"x\" for flag -max-wals: parse error",
        misused("--max-wals=x", "--nosuch", "foo"));
  }

  @Test
  void anArgumentThatIsNoFlagIsRefused() {
    assertEquals(
        "error verifying flags, 'foo' is not a valid flag. See 'etcd --help'.",
        refused(Map.of(), "--name", "s", "foo", "bar"));
    assertEquals(
        "error verifying flags, 'extra' is not a valid flag. See 'etcd --help'.",
        refused(Map.of(), "--version", "extra"));
  }

  @Test
  void helpNamesEveryFlag() throws StartRefused {
    String help = ((Request.Print) read(Map.of(), "--name", "x", "-h")).text();
    for (Flag flag : Flag.values()) {
      assertTrue(help.contains("--" + flag.flagName() + "="), flag.flagName());
    }
    assertTrue(help.lines().allMatch(line -> line.length() <= 110));
  }

  @Test
  void versionBeginsAsEtcdsAndIgnoresVariables() throws StartRefused {
    var version = (Request.Print) read(Map.of("ETCD_SNAPSHOT_COUNT", "abc"), "-version=true");
    List<String> lines = version.text().lines().toList();
    assertEquals("etcd Version: 3.5.33", lines.get(0));
    assertTrue(lines.get(1).startsWith("Conclave Version: "), lines.get(1));
    assertTrue(lines.get(2).matches("Git SHA: ([0-9a-f]{7,40}|unknown)"), lines.get(2));
    assertEquals(5, lines.size());
  }

  @Test
  void withoutV3TheVersionIsThatOfEtcd2() throws StartRefused {
    for (Request request :
        List.of(
            read(Map.of(), "--version", "--v3=off"), read(Map.of("ETCD_V3", "off"), "--version"))) {
      assertTrue(((Request.Print) request).text().startsWith("etcd Version: 2.3.8\n"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "InitialCorruptCheck=true,Other=true | unrecognized feature gate: Other",
        "InitialCorruptCheck | missing bool value for InitialCorruptCheck",
        "InitialCorruptCheck=yes | invalid value of InitialCorruptCheck=yes",
        "SetMemberLocalAddr=true | SetMemberLocalAddr is not supported",
        "AllAlpha=true | SetMemberLocalAddr is not supported"
      })
  void badFeatureGatesAreRefused(String gates, String problem) throws StartRefused {
    String message = misused("--feature-gates=" + gates);
    assertTrue(message.contains("for flag -feature-gates: " + problem), message);
  }

  @Test
  void aVariableStandsInForAFlag() throws StartRefused {
    Map<String, String> environment =
        Map.of("ETCD_NAME", "e", "ETCD_CORS", "", "ETCD_DEBUG", "true", "PATH", "/bin");
    FlagValues values = values(environment, "--name", "flag");
    assertEquals("flag", values.text(Flag.NAME));
    assertTrue(values.isOn(Flag.DEBUG));
    assertFalse(values.isGiven(Flag.CORS));
    assertEquals(
        List.of(
            "I | node: recognized and used environment variable ETCD_DEBUG=true",
            "I | node: recognized environment variable ETCD_NAME, but unused: shadowed by"
                + " corresponding flag "),
        log.lines());
  }

  @Test
  void ofSeveralBadVariablesTheLastByNameIsTold() {
    Map<String, String> environment =
        Map.of("ETCD_PROXY", "maybe", "ETCD_ELECTION_TIMEOUT", "abc", "ETCD_NAME", "e");
    String message = assertThrows(StartRefused.class, () -> read(environment)).getMessage();
    assertEquals("invalid value \"maybe\" for ETCD_PROXY: invalid value", message);
  }

  @Test
  void aServiceIsNotRestartedForABadVariableButForAMissingFile() {
    StartRefused bad = assertThrows(StartRefused.class, () -> read(Map.of("ETCD_DEBUG", "maybe")));
    assertEquals(List.of(1, 2), List.of(bad.exitCode(), bad.exitCodeOfService()));
    StartRefused missing =
        assertThrows(StartRefused.class, () -> read(Map.of("ETCD_CONFIG_FILE", "/no/such/file")));
    assertEquals(List.of(1, 1), List.of(missing.exitCode(), missing.exitCodeOfService()));
  }

  @Test
  void anUnknownVariableIsWarnedOf() throws StartRefused {
    values(Map.of("ETCD_NOSUCH", "1", "ETCDCTL_PEERS", "x", "ETCD_UNSUPPORTED_ARCH", "arm64"));
    assertEquals(List.of("W | node: unrecognized environment variable ETCD_NOSUCH=1"), log.lines());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ETCD_SNAPSHOT_COUNT=abc | invalid value \"abc\" for ETCD_SNAPSHOT_COUNT: parse error",
        "ETCD_DEBUG=maybe | invalid value \"maybe\" for ETCD_DEBUG: parse error",
      })
  void aBadVariableIsRefused(String variable, String text) {
    String[] parts = variable.split("=");
    assertEquals(text, refused(Map.of(parts[0], parts[1])));
  }

  @Test
  void ignoredFlagsAreWarnedOfInTheirOrder() throws StartRefused {
    String[] ignored = {"config", "cluster-active-size", "vv"};
    values(Map.of(), Arrays.stream(ignored).map(name -> "-" + name + "=5").toArray(String[]::new));
    assertEquals(
        Arrays.stream(ignored)
            .map(n -> "W | node: flag \"-" + n + "\" is no longer supported - ignoring.")
            .toList(),
        log.lines());
  }

  @ParameterizedTest
  @CsvSource({
    "ETCD_ENABLE_V2, false, 3.7.1",
    "ETCD_V2_DEPRECATION, gone, 3.7.1",
    "ETCD_ENABLE_V2, nonsense, 3.5.33",
    "ETCD_REPORTED_VERSION, 3.6.14, 3.6.14"
  })
  void thePrintedVersionFollowsTheSettings(String variable, String value, String version)
      throws StartRefused {
    var printed = (Request.Print) read(Map.of(variable, value), "--version");
    assertTrue(printed.text().startsWith("etcd Version: " + version + "\n"), printed.text());
  }

  @ParameterizedTest
  @CsvSource({"3.7", "v3.7.1", "2.3.8", "3.07.1", "3.8.0-rc.1", "3.99999999999.0"})
  void aVersionThatClientsCannotUseIsRefused(String version) throws StartRefused {
    assertTrue(misused("--reported-version=" + version).contains("such as 3.7.1"));
  }
}
