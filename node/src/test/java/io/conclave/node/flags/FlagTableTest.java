package io.conclave.node.flags;

import static java.util.stream.Collectors.flatMapping;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules that hold for every row of {@link Flag}. */
final class FlagTableTest {
  private static final Path MANUAL = Path.of("..", "docs", "reference", "configuration.md");
  private static final String GENERATED =
      "<!-- The tables below are generated from Flag.java: ./dev rewrite -->\n";

  @TempDir private Path directory;

  /** Returns "refused", or the flag's value and the number of warnings. */
  private static String outcome(Flag flag, List<String> arguments, Map<String, String> variables) {
    var log = new CapturedLog();
    try {
      return CommandLine.read(arguments, variables, log.log())
              instanceof Request.Start(FlagValues values)
          ? (values.isGiven(flag) ? values.text(flag) : "not set")
              + ", warnings: "
              + log.lines().stream().filter(line -> line.startsWith("W |")).count()
          : "refused";
    } catch (StartRefused refused) {
      return "refused";
    }
  }

  @Test
  @Tag("gate")
  void aFlagItsVariableAndItsKeyHaveTheSameOutcome() throws IOException {
    Path file = directory.resolve("etcd.yml");
    for (Flag flag : Flag.values()) {
      for (String name :
          flag == Flag.CONFIG_FILE || flag == Flag.VERSION ? List.<String>of() : flag.names()) {
        for (String value : List.of("true", "false", "7s", "http://a:1", "nonsense", "0x10")) {
          // Two flags, because a lone -v would be read as a command line of etcd 0.1.
          String asFlag =
              outcome(flag, List.of("--" + name + "=" + value, "--config-file="), Map.of());
          String setting = name + "=" + value;
          boolean isSkipped = flag.section() == Flag.Section.OLD && asFlag.equals("refused");
          assertEquals(
              isSkipped ? "not set, warnings: 1" : asFlag,
              outcome(flag, List.of(), Map.of(Flag.variableOf(name), value)),
              setting);
          Files.writeString(file, name + ": " + value);
          assertEquals(asFlag, outcome(flag, List.of("--config-file=" + file), Map.of()), setting);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "backend-batch-limit | nonsense | not set, warnings: 0",
        "quota-backend-bytes | -1 | -1, warnings: 0",
        "quota-backend-bytes | 8GB | 8000000000, warnings: 0",
        "quota-backend-bytes | plenty | not set, warnings: 1",
        "auto-compaction-mode | hourly | not set, warnings: 1",
        "unsafe-no-fsync | true | not set, warnings: 1",
        "log-level | nonsense | not set, warnings: 1",
        "log-level | WARN | warn, warnings: 0",
        "experimental-max-learners | 2 | 2, warnings: 0",
        "enable-v2 | nonsense | refused",
        "enable-v2 | '' | not set, warnings: 0",
        "auth-token-ttl | 5m | 300, warnings: 0",
        "discovery-endpoints | a:2379 | refused",
        "experimental-set-member-localaddr | false | not set, warnings: 0",
      })
  void aSettingIsObeyedAcceptedOrRefused(String name, String value, String expected) {
    Flag flag = Flag.named(name).orElseThrow();
    assertEquals(expected, outcome(flag, List.of("--" + name + "=" + value), Map.of()));
  }

  @Test
  void repeatedFeatureGatesAddUp() {
    List<String> flags =
        List.of("--feature-gates=LeaseCheckpoint=true", "--feature-gates=AllBeta=true");
    assertEquals(
        "LeaseCheckpoint=true,AllBeta=true, warnings: 0",
        outcome(Flag.FEATURE_GATES, flags, Map.of()));
  }

  @Test
  void anEnvironmentFileFromWindowsChangesNothing() throws IOException {
    assertEquals(
        "false, warnings: 0",
        outcome(Flag.ENABLE_V2, List.of(), Map.of("\uFEFFETCD_ENABLE_V2", "false\r")));
    String used = Files.createDirectory(directory.resolve("data\r")).toString();
    assertEquals(
        used + ", warnings: 0", outcome(Flag.DATA_DIR, List.of(), Map.of("ETCD_DATA_DIR", used)));
  }

  @Test
  void aPasswordInTheEnvironmentIsNotLogged() throws StartRefused {
    var log = new CapturedLog();
    CommandLine.read(
        List.of(),
        Map.of("ETCD_ROOT_PASSWORD", "hunter2", "ETCD_DISCOVERY_PASSWORD", "hunter2"),
        log.log());
    assertEquals(2, log.lines().size());
    assertFalse(log.lines().toString().contains("hunter2"));
  }

  @Test
  void theProxiesOfEtcd3AreRefusedWithTheAlternative() {
    StartRefused refused =
        assertThrows(
            StartRefused.class,
            () ->
                CommandLine.read(
                    List.of("grpc-proxy", "start"), Map.of(), new CapturedLog().log()));
    assertTrue(refused.getMessage().contains("--proxy on"));
  }

  @Test
  void theManualShowsTheTable() throws IOException {
    String page = Files.readString(MANUAL);
    String expected = page.substring(0, page.indexOf(GENERATED)) + GENERATED + tables();
    if (Boolean.getBoolean("conclave.rewrite")) {
      Files.writeString(MANUAL, expected);
    }
    assertEquals(expected, Files.readString(MANUAL), "run ./dev rewrite");
  }

  /**
   * Returns the generated part of docs/reference/configuration.md: one Markdown table for each
   * section, and one for all flags without effect.
   */
  private static String tables() {
    var page = new StringBuilder();
    for (Flag.Section section : Flag.Section.values()) {
      String rows =
          FlagHelp.flagsOf(section).stream()
              .filter(flag -> flag.outcome() != FlagOutcome.NO_EFFECT)
              .map(flag ->
                  "| `--%s` | %s | %s |\n"
                      .formatted(flag.flagName(), defaultCell(flag), descriptionCell(flag)))
              .collect(joining());
      if (!rows.isEmpty()) {
        page.append("\n### ").append(section.title());
        page.append("\n\n| Flag | Default | Description |\n|---|---|---|\n").append(rows);
      }
    }
    page.append("\n### Flags without effect\n\n| Flags | Reason or alternative |\n|---|---|\n");
    Stream.of(Flag.values())
        .filter(flag -> flag.outcome() == FlagOutcome.NO_EFFECT)
        .sorted(Comparator.comparing(Flag::flagName))
        .collect(
            groupingBy(
                Flag::description,
                LinkedHashMap::new,
                flatMapping(flag -> flag.names().stream(), joining(", --", "--", ""))))
        .forEach((reason, names) ->
            page.append("| %s | %s |\n".formatted(markdown(names), markdown(reason))));
    return page.toString();
  }

  private static String defaultCell(Flag flag) {
    if (!flag.outcome().isObeyed() || flag.defaultText().isEmpty()) {
      return "";
    }
    return flag.defaultText().equals(flag.etcd3DefaultText())
        ? "`" + flag.defaultText() + "`"
        : "etcd 2: `%s`<br>etcd 3: `%s`".formatted(flag.defaultText(), flag.etcd3DefaultText());
  }

  private static String descriptionCell(Flag flag) {
    String text = markdown(FlagHelp.description(flag));
    return flag.choices().isEmpty()
        ? text
        : text + " Values: `" + String.join("`, `", flag.choices()) + "`.";
  }

  private static String markdown(String text) {
    return text.replaceAll("[<*|_]", "\\\\$0").replaceAll("--[a-zA-Z0-9-]+", "`$0`");
  }
}
