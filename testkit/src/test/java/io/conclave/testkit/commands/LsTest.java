package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.junit.ConclaveExtension;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The command {@code ls} through v3. */
@Tag("campaign")
@Tag("portable")
final class LsTest {
  @RegisterExtension static final ConclaveExtension CLUSTER = ConclaveExtension.builder().build();

  @Test
  void lsPrintsThroughV3WhatItPrintsThroughV2() throws Exception {
    for (String step :
        List.of("put /ls/a 1", "set /ls/b/c/d 2", "mkdir /ls/empty", "put /ls/z 3")) {
      assertEquals(0, run(step).status(), step);
    }
    for (String line :
        List.of("/ls", "/ls/", "-p /ls", "--recursive -p /ls", "/ls/a", "/ls/empty")) {
      assertEquals(run("ls --sort " + line, "ETCDCTL_API=2"), run("ls " + line), line);
    }
    assertEquals(4, run("ls /ls/em").status());
    assertEquals(4, run("ls /ls -w json").status());
  }

  @Test
  void aRecursiveLsJoinsSmallAndLargeDirectories() throws Exception {
    var keys = new StringBuilder();
    for (int i = 0; i < 1500; i++) {
      keys.append(
          "/tree/small/%1$d/a/b: v\n/tree/large/%1$d: v\n/tree/mixed/%2$d/%1$d: v\n"
              .formatted(i, i % 7));
    }
    assertEquals(0, Etcdctl.ours(variables(), keys.toString(), words("load - --yes")).status());
    run("mkdir /tree/small/700/empty");
    String line = "ls --recursive --sort -p /tree";
    assertEquals(run(line, "ETCDCTL_API=2"), run(line));
    assertTrue(run(line + " --debug").err().lines().count() < 15);
  }

  @Test
  void lsListsEveryKeyThatTheUserMayReadInSeveralPages() throws Exception {
    try (var store =
        ConclaveCluster.builder()
            .withAdditionalArgs("--enable-v2=false", "--bcrypt-cost=4")
            .start()) {
      String at = "ETCDCTL_ENDPOINTS=" + store.member(0).clientEndpoint();
      String many =
          IntStream.range(1000, 3500)
              .mapToObj(i -> "/many/" + i + "\n")
              .collect(Collectors.joining());
      assertEquals(
          0,
          Etcdctl.ours(variables(at), many.replace("\n", ": v\n"), words("load - --yes")).status());
      for (String step :
          List.of(
              "put plain v",
              "put /many v",
              "put /app/_own v",
              "user add root:r",
              "user add a:a",
              "role add app",
              "role grant-permission app read /app/ --prefix",
              "user grant-role a app",
              "auth enable")) {
        assertEquals(0, run(step, at).status(), step);
      }
      assertEquals(printed(many), run("ls /many/ -u root:r", at));
      assertEquals(printed("/app/\n/many\n/many/\nplain\n"), run("ls -p -u root:r", at));
      assertEquals(printed("/app\n/app/_own\n"), run("ls --recursive -u a:a", at));
      assertEquals(4, run("ls /many -u a:a", at).status());
      assertEquals(1, run("ls", at).status());
    }
  }

  private static Outcome printed(String out) {
    return new Outcome(0, out, "");
  }

  private static Outcome run(String command, String... variables) throws Exception {
    return Etcdctl.ours(variables(variables), "", words(command));
  }

  private static List<String> words(String command) {
    return SideBySide.words("--total-timeout 60s --timeout 60s " + command);
  }

  private static Map<String, String> variables(String... more) {
    Map<String, String> variables = new HashMap<>();
    variables.put("ETCDCTL_ENDPOINTS", CLUSTER.member(0).clientEndpoint().toString());
    for (String variable : more) {
      variables.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);
    }
    return variables;
  }
}
