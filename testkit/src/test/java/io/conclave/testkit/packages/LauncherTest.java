package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the launchers as copies, and as process 1 with a script in the place of Java. */
@Tag("campaign")
@Tag("ecosystem")
final class LauncherTest {
  /** Makes a release whose Java runs {@code $JAVA}. It handles no signal, like a starting JVM. */
  private static final String RELEASE =
      """
      set -e
      mkdir -p runtime/bin lib
      cp -RP "$DEPLOY/bin" "$DEPLOY"/*.sh "$DEPLOY"/*.options .
      echo 'JAVA_VERSION="25"' >runtime/release
      printf '#!/bin/sh\\neval "$JAVA"\\n' >runtime/bin/java
      chmod +x runtime/bin/java
      """;

  @TempDir private Path home;

  @ParameterizedTest
  @ValueSource(strings = {"conclave", "conclavectl", "etcd3/etcd", "etcd3/etcdctl"})
  void aCopySaysThatItMustBeALink(String launcher) throws Exception {
    Outcome outcome = run("cp \"$DEPLOY/bin/" + launcher + "\" copy; ./copy version");
    assertEquals(1, outcome.exitCode(), outcome.output());
    assertTrue(outcome.output().contains("is a copy and can't find the rest"), outcome.output());
  }

  @ParameterizedTest
  @Needs(Program.NAMESPACES)
  @CsvSource({"conclave, 0", "etcd3/etcd, 0", "conclavectl archive run here, 143"})
  void process1ObeysAStopBeforeJavaHandlesSignals(String command, int exitCode) throws Exception {
    String java = "kill -TERM 1; sleep 60; exit 99";
    Outcome outcome = run(RELEASE + "JAVA='" + java + "' unshare --pid --fork bin/" + command);
    assertEquals(exitCode, outcome.exitCode(), outcome.output());
  }

  @Test
  @Needs(Program.NAMESPACES)
  void process1PassesOnTheExitCode() throws Exception {
    Outcome outcome = run(RELEASE + "JAVA='exit 11' unshare --pid --fork bin/conclave");
    assertEquals(11, outcome.exitCode(), outcome.output());
  }

  private Outcome run(String script) throws Exception {
    return ShellScript.run(
        List.of("-c", script), home, Map.of("DEPLOY", ShellScript.root() + "/deploy"));
  }
}
