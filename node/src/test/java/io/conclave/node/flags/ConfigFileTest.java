package io.conclave.node.flags;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigFileTest {
  private static final String CLEAN =
      """
      name: a
      listen-client-urls: https://127.0.0.1:2379,https://10.0.0.1:2379
      log-outputs: [stderr, stdout]
      max-request-bytes: 8000000
      experimental-watch-progress-notify-interval: 5s
      client-transport-security:
        cert-file: a.crt
        client-cert-auth: true
      peer-transport-security:
        cert-file: a.crt
        allowed-cn: [a, b]
      """;

  private final CapturedLog log = new CapturedLog();
  @TempDir private Path directory;

  private Path write(byte[] content) throws IOException {
    return Files.write(directory.resolve("etcd.yml"), content);
  }

  private Map<Flag, String> read(byte[] content) throws Exception {
    return ConfigFile.read(write(content), log.log()).values();
  }

  private Map<Flag, String> read(String text) throws Exception {
    return read(text.getBytes(UTF_8));
  }

  private FlagValues values(String text, Map<String, String> environment, String... flags)
      throws Exception {
    List<String> arguments = new ArrayList<>(List.of(flags));
    arguments.add("--config-file=" + write(text.getBytes(UTF_8)));
    return ((Request.Start) CommandLine.read(arguments, environment, log.log())).values();
  }

  private List<String> warnings() {
    return log.lines().stream().filter(line -> line.startsWith("W |")).toList();
  }

  @Test
  void keysAndSectionsAreTranslatedToFlags() throws Exception {
    assertEquals(
        Map.of(
            Flag.NAME, "a",
            Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:2379,https://10.0.0.1:2379",
            Flag.LOG_OUTPUTS, "stderr,stdout",
            Flag.MAX_REQUEST_BYTES, "8000000",
            Flag.WATCH_PROGRESS_NOTIFY_INTERVAL, "5s",
            Flag.CERT_FILE, "a.crt",
            Flag.CLIENT_CERT_AUTH, "true",
            Flag.PEER_CERT_FILE, "a.crt",
            Flag.PEER_CERT_ALLOWED_CN, "a,b"),
        read(CLEAN));
    assertEquals(List.of(), log.lines());
  }

  @Test
  void lineEndsAndEncodingsChangeNothing() throws Exception {
    Map<Flag, String> clean = read(CLEAN);
    String windows = "\uFEFF" + CLEAN.replace("\n", "\r\n");
    assertEquals(clean, read(windows));
    assertEquals(clean, read(windows.getBytes(UTF_16LE)));
    assertEquals(clean, read(CLEAN.strip()));
  }

  @Test
  void invalidBytesAreRefused() {
    byte[] latin1 = "data-dir: /Z\u00fcrich\n".getBytes(ISO_8859_1);
    String problem = assertThrows(StartRefused.class, () -> read(latin1)).getMessage();
    assertTrue(problem.contains("is not valid UTF-8"), problem);
  }

  @Test
  void theSpellingsOfYamlChangeNothing() throws Exception {
    String text =
        """
        ---
        # A comment.
        Name: 'a' # another
        wal-dir:
        cors: ""
        discovery: ~
        cipher-suites: []
        listen-client-urls: >
          https://127.0.0.1:2379,
          https://10.0.0.1:2379
        log-outputs:
          - stderr
          - "stdout"
        max-request-bytes: 8e+06
        experimental-watch-progress-notify-interval: 5s
        client-transport-security:
          cert-file: &certificate a.crt
          key-file:
          client-cert-auth: yes
        peer-transport-security:
          cert-file: *certificate
          allowed-cn: a,b
        socket-options:
        ---
        """;
    assertEquals(read(CLEAN), read(text));
    assertEquals(List.of(), log.lines());
  }

  @Test
  void jsonMayBeIndentedWithTabs() throws Exception {
    assertEquals(
        Map.of(Flag.NAME, "a", Flag.PEER_AUTO_TLS, "true"),
        read("{\n\t\"name\": \"a\",\n\t\"peer-transport-security\": {\"auto-tls\": true}\n}"));
    assertEquals(Map.of(Flag.NAME, "a"), read("{name: a}"));
  }

  @Test
  void wordsStayTextAndDurationsMayBeNanoseconds() throws Exception {
    FlagValues values =
        values("name: 010\nproxy: off\nwatch-progress-notify-interval: 5000000000", Map.of());
    assertEquals("010", values.text(Flag.NAME));
    assertEquals("off", values.text(Flag.PROXY));
    assertEquals(Duration.ofSeconds(5), values.duration(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "# nothing\n", "---\n", "{}"})
  void anEmptyFileIsWarnedOf(String text) throws Exception {
    assertEquals(Map.of(), read(text));
    assertEquals(1, warnings().size());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "name: a~~\tdata-dir: d | line 3: found character '\\t(TAB)'",
        "name: a~data-dir: \"d | line 2: found unexpected end of stream",
        "name: a~ data-dir: d | line 2: mapping values are not allowed here",
        "ETCD_NAME=a~ETCD_DATA_DIR=d | line 1: expected lines of the form 'key: value'",
        "name: a~snapshot-count: many | line 2: invalid value \"many\" for snapshot-count",
        "name:~  first: a | line 2: name must be a single value",
        "peer-transport-security: true | line 1: peer-transport-security must be a section",
        "name: a~cors: *~ | line 2: ",
        "name: *missing | line 1: ",
        "{~\"name\": \"a\"~\"debug\": true} | line 3: Unexpected character",
      })
  void aMalformedFileIsRefusedWithLineAndCause(String text, String problem) {
    String message =
        assertThrows(StartRefused.class, () -> read(text.replace('~', '\n'))).getMessage();
    assertTrue(message.contains("etcd.yml, " + problem), message);
    assertEquals(1, message.lines().count(), message);
  }

  @Test
  void aMissingOrHugeFileIsRefused() {
    Path missing = directory.resolve("missing");
    assertTrue(
        assertThrows(StartRefused.class, () -> ConfigFile.read(missing, log.log()))
            .getMessage()
            .contains("missing"));
    assertTrue(
        assertThrows(StartRefused.class, () -> read(new byte[2 << 20]))
            .getMessage()
            .contains("larger"));
  }

  @Test
  void anUnknownKeyIsWarnedOf() throws Exception {
    assertEquals(Map.of(Flag.NAME, "a"), read("other:\n  name: b\nname: a\n"));
    assertEquals(1, warnings().size());
    assertTrue(
        warnings().getFirst().endsWith("line 1: the key other is unknown and has no effect"));
  }

  @Test
  void aMisplacedTlsKeyAppliesUnlessItsSectionSetsIt() throws Exception {
    assertEquals(
        Map.of(Flag.TRUSTED_CA_FILE, "ca.crt", Flag.CLIENT_CERT_AUTH, "true"),
        read(
            "trusted-ca-file: ca.crt\n"
                + "client-transport-security: {client-cert-auth: true}\n"
                + "client-cert-auth: false"));
    assertEquals(1, warnings().size());
  }

  @Test
  void theFileReplacesFlagsAndVariablesButNoRestriction() throws Exception {
    FlagValues values =
        values(
            "name: a\ntls-min-version: TLS1.3",
            Map.of("ETCD_SNAPSHOT_COUNT", "5", "ETCD_PEER_CERT_ALLOWED_CN", "member"),
            "--name=b",
            "--tls-min-version=TLS1.2",
            "--ui=off");
    assertEquals("a", values.text(Flag.NAME));
    assertEquals("TLS1.3", values.text(Flag.TLS_MIN_VERSION));
    assertFalse(values.isGiven(Flag.SNAPSHOT_COUNT));
    assertEquals("member", values.text(Flag.PEER_CERT_ALLOWED_CN));
    assertEquals("off", values.text(Flag.UI));
    assertEquals(3, warnings().size(), warnings().toString());
  }

  @Test
  void aFileCannotLiftARestrictionThatAFlagRequests() throws Exception {
    FlagValues values =
        values(
            "enable-v2: true\nclient-transport-security: {client-cert-auth: false}",
            Map.of("ETCD_ENABLE_V2", "false"),
            "--client-cert-auth");
    assertFalse(values.isOn(Flag.ENABLE_V2));
    assertTrue(values.isOn(Flag.CLIENT_CERT_AUTH));
  }

  @Test
  void aFileDoesNotLeadAMemberAwayFromItsData() throws Exception {
    Path data = directory.resolve("data");
    Map<String, String> environment = Map.of("ETCD_DATA_DIR", data.toString());
    String elsewhere = "data-dir: " + directory.resolve("other");
    assertEquals(directory.resolve("other"), values(elsewhere, environment).dataDirectory());
    Files.createFile(Files.createDirectories(data.resolve("member")).resolve("identity"));
    assertEquals(data, values("name: a", environment).dataDirectory());
    assertThrows(StartRefused.class, () -> values(elsewhere, environment));
  }

  @Test
  void aFileSwitchesOnTheConventionsOfEtcd3() throws Exception {
    FlagValues values = values("listen-client-urls: http://0.0.0.0:2379", Map.of());
    NodeSettings settings = NodeSettings.from(values, log.log());
    assertTrue(values.followsEtcd3());
    assertTrue(settings.strictReconfigCheck());
    assertEquals("default=http://localhost:2380", settings.initialCluster().toString());
    assertEquals("[http://localhost:2379]", settings.advertiseClientUrls().toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"08", "0o17", "0x1F", "1_000", "1:30", "1e3", "no", "${HOME}"})
  void aValueKeepsItsSpelling(String name) throws Exception {
    assertEquals(Map.of(Flag.NAME, name), read("name: " + name));
  }

  @ParameterizedTest
  @ValueSource(strings = {"~", "null", "Null", "NULL"})
  void everySpellingOfNullLeavesAKeyUnset(String nothing) throws Exception {
    assertEquals(Map.of(), read("name: " + nothing));
  }

  @Test
  void aSectionMayBeMergedAndTheLastOfARepeatedKeyCounts() throws Exception {
    String text =
        """
        client-transport-security: &tls
          cert-file: a.crt
          key-file: a.key
        peer-transport-security:
          <<: *tls
          key-file: b.key
        """;
    assertEquals(
        Map.of(
            Flag.CERT_FILE, "a.crt",
            Flag.KEY_FILE, "a.key",
            Flag.PEER_CERT_FILE, "a.crt",
            Flag.PEER_KEY_FILE, "b.key"),
        read(text));
  }

  /** SnakeYAML Engine 3.0.1 fails if its buffer ends inside a surrogate pair. */
  @Test
  void anEmojiMayStandAnywhere() throws Exception {
    for (int column = 1_020; column < 1_030; column++) {
      assertEquals(Map.of(Flag.NAME, "a"), read("#".repeat(column) + "\ud83d\ude00\nname: a"));
    }
  }
}
