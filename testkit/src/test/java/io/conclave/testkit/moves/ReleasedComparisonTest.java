package io.conclave.testkit.moves;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.v3.command.GlobalFlags;
import io.conclave.node.flags.Flag;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ReleasedBuild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs the released build and this one side by side, with each variable and each way to start. */
@Order(1)
@Tag("campaign")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Needs({
  Program.CURL,
  Program.ANY_OPENSSL,
  Program.MINIO,
  Program.DNSMASQ,
  Program.NAMESPACES,
  Program.PYTHON_WITH_ETCD
})
final class ReleasedComparisonTest {
  private static final Pattern VARIABLE =
      Pattern.compile(
          "\\b((ETCDCTL|CONCLAVE|AWS)_[A-Z0-9_]+|\\w*JAVA\\w*_OPT(ION)?S|(HTTPS?|NO)_PROXY)\\b");
  private static final Set<String> PAGES_FOR_DEVELOPERS =
      Set.of("ci.md", "releasing.md", "testing.md");

  /** Values of each type that a flag can have, and one of none. */
  private static final List<String> VALUES =
      List.of(
          "stale",
          "true",
          "false",
          "0",
          "1",
          "-1",
          "5000",
          "1.5",
          "5s",
          "7d",
          "8GB",
          "auto",
          "http://127.0.0.1:1");

  /** These variables name files, addresses and other servers, or choose a role. */
  private static final Pattern OF_THE_SITE =
      Pattern.compile(
          "ETCD_(.*(_FILE|_URLS|ADDR|_DIR|_ALLOWED_\\w+)|DISCOVERY.*|RESTORE_FROM|PROXY|AUTH_TOKEN|HOST_WHITELIST)=.*");

  @TempDir private static Path home;
  private static ComparisonServers servers;
  private static Map<String, String> addresses;

  @BeforeAll
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  static void startServers() throws Exception {
    servers = new ComparisonServers(home);
    addresses = servers.start();
  }

  @AfterAll
  static void stopServers() {
    servers.close();
  }

  @Test
  @Tag("gate")
  void eachWayToStartStillWorks() throws Exception {
    assertUnbroken(Use.read("launchers.txt"));
  }

  @Test
  void eachVariableOfTheCommandsStillWorks() throws Exception {
    assertUnbroken(Use.read("variables.txt"));
  }

  @Test
  @Tag("gate")
  void eachDocumentedVariableHasAUse() throws IOException {
    Set<String> documented = new TreeSet<>();
    try (Stream<Path> files = Files.walk(LaunchCommand.projectRoot().resolve("docs"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        if (!PAGES_FOR_DEVELOPERS.contains(page.getFileName().toString())) {
          VARIABLE
              .matcher(Files.readString(page))
              .results()
              .map(MatchResult::group)
              .forEach(documented::add);
        }
      }
    }
    // The help says that each global flag has a variable.
    new CommandLine(new GlobalFlags())
        .getCommandSpec().options().stream()
            .filter(option -> !option.hidden() && !option.usageHelp())
            .forEach(
                option -> documented.add(variableOf("ETCDCTL_", option.names()[0].substring(2))));
    assertTrue(documented.containsAll(List.of("JAVA_OPTS", "ETCDCTL_HEX")), documented::toString);
    for (String file : List.of("launchers.txt", "variables.txt")) {
      for (Use use : Use.read(file)) {
        VARIABLE.matcher(use.line()).results().map(MatchResult::group).forEach(documented::remove);
      }
    }
    assertEquals(Set.of(), documented, "add a valid and a stale value in " + Use.DIRECTORY);
  }

  @Test
  @Tag("gate")
  void aMemberAcceptsEachValueThatTheReleaseAccepted() throws Exception {
    List<String> settings = new ArrayList<>();
    defaults()
        .forEach((name, value) ->
            Stream.concat(Stream.of(value), VALUES.stream())
                .forEach(one -> settings.add(name + "=" + one)));
    List<String> before = MemberVariables.accepted(ReleasedBuild.launcher(), settings, false, home);
    assertTrue(before.size() > settings.size() / 4, before::toString);
    Set<String> refused = new TreeSet<>(before);
    MemberVariables.accepted(current(), before, false, home).forEach(refused::remove);
    assertEquals(Set.of(), refused);
  }

  @Test
  void aMemberServesWithAllDefaultsAndWithAllStaleValues() throws Exception {
    List<Use> uses = new ArrayList<>();
    for (boolean isStale : List.of(false, true)) {
      List<String> settings =
          defaults().entrySet().stream()
              .map(flag -> flag.getKey() + "=" + (isStale ? "stale" : flag.getValue()))
              .filter(OF_THE_SITE.asMatchPredicate().negate())
              .toList();
      String variables =
          MemberVariables.accepted(ReleasedBuild.launcher(), settings, true, home).stream()
              .map(setting -> "'" + setting + "'")
              .collect(Collectors.joining(" "));
      uses.add(new Use(Use.exporting(variables) + "serves conclave", Use.Expected.SUCCESS));
      uses.add(
          new Use(Use.exporting(variables) + "serves \"$BIN/etcd3/etcd\"", Use.Expected.SUCCESS));
    }
    assertUnbroken(uses);
  }

  /** The planted launcher fails with a small heap, and prints too much with a closed input. */
  @Test
  void theComparisonFindsPlantedBugs() throws Exception {
    Path planted = Files.createDirectory(home.resolve("planted")).resolve("conclavectl");
    Files.writeString(
        planted,
        """
        #!/bin/sh
        [ "${JAVA_OPTS-}" != -Xmx12m ] || exit 1
        (exec 3<&0) 2>/dev/null || echo "The input is closed."
        exec '%s' "$@"
        """
            .formatted(LaunchCommand.conclavectl()));
    assertTrue(planted.toFile().setExecutable(true));
    List<Use> uses =
        Use.read("launchers.txt").stream()
            .filter(use -> use.line().matches(".*(API=3|-Xmx12m); conclavectl get /a( <&-)?"))
            .toList();
    var builds = new TwoBuilds(current(), planted.resolveSibling("conclave"), addresses, home);
    List<String> breaks = builds.breaks(uses);
    assertEquals(2, breaks.size(), breaks::toString);
    assertTrue(breaks.getFirst().contains("conclavectl get /a <&-"), breaks::toString);
    assertTrue(breaks.getLast().contains(" JAVA_OPTS=-Xmx12m; conclavectl"), breaks::toString);
  }

  private static void assertUnbroken(List<Use> uses) throws Exception {
    var builds = new TwoBuilds(ReleasedBuild.launcher(), current(), addresses, home);
    assertEquals("", String.join("\n", builds.breaks(uses)));
  }

  private static Path current() throws IOException {
    return LaunchCommand.conclavectl().resolveSibling("conclave");
  }

  /** Returns the variable and the default of each flag, from which the manual is generated. */
  private static Map<String, String> defaults() {
    Map<String, String> defaults = new TreeMap<>();
    for (Flag flag : Flag.values()) {
      defaults.put(variableOf("ETCD_", flag.flagName()), flag.defaultText());
    }
    return defaults;
  }

  private static String variableOf(String prefix, String flag) {
    return prefix + flag.toUpperCase(Locale.ROOT).replace('-', '_');
  }
}
