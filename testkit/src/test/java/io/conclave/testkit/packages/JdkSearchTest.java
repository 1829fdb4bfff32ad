package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which JDK the launchers choose, and its options. */
final class JdkSearchTest {
  @TempDir private Path home;
  private Path ofBuild;
  private Path ofUser;

  @BeforeEach
  void install() throws IOException {
    ofBuild = jdk("build", "25.0.1");
    ofUser = jdk("user", "26");
    Files.writeString(
        home.resolve("jdk.properties"), "#comment\njava.home = " + ofBuild + "\nother = x\n");
  }

  @Test
  void theOneOfTheBuildComesFirst() throws Exception {
    assertEquals(ofBuild.toString(), found("jdk.properties", ofUser));
  }

  @Test
  void beforeTheFirstBuildItIsTheUsers() throws Exception {
    assertEquals(ofUser.toString(), found("none.properties", ofUser));
  }

  @Test
  void aNewerOneReplacesWhatIsGoneSinceTheBuild() throws Exception {
    Files.delete(ofBuild.resolve("release"));
    assertEquals(ofUser.toString(), found("jdk.properties", ofUser));
  }

  @Test
  void anOlderOneDoesNotSuitWhoeverNamesIt() throws Exception {
    Path old = jdk("old", "24.0.2");
    assertEquals(ofBuild.toString(), found("jdk.properties", old));
    assertEquals("no", suits(old));
    assertEquals("yes", suits(jdk("oldest", "25")));
  }

  @Test
  void theBuildSkipsAJdkThatCannotStart() throws Exception {
    Map<String, String> variables = Map.of("JAVA_HOME", ofBuild.toString());
    Files.writeString(ofBuild.resolve("bin/java"), "#!/bin/sh\n");
    assertEquals(ofBuild.toString(), sourced("jdk_for_build", variables));
    Files.writeString(ofBuild.resolve("bin/java"), "#!/bin/sh\nexit 126\n");
    String other =
        sourced(
            "jdk_for_build",
            Map.of(
                "JAVA_HOME", ofBuild.toString(), "JAVA25_HOME", System.getProperty("java.home")));
    assertTrue(Files.exists(Path.of(other, "lib/modules")), other);
  }

  @Test
  void aRuntimeWithoutACompilerDoesNotSuit() throws Exception {
    Files.delete(ofUser.resolve("bin/javac"));
    assertEquals("no", suits(ofUser));
  }

  @Test
  void aJdkWithoutAReleaseFileIsAskedForItsVersion() throws Exception {
    Files.delete(ofUser.resolve("release"));
    Files.writeString(
        ofUser.resolve("bin/java"), "echo 'openjdk full version \"25-internal\"' >&2\n");
    assertEquals("no", suits(ofUser), "a stub that starts another Java");
    Files.createFile(Files.createDirectory(ofUser.resolve("lib")).resolve("modules"));
    assertEquals("yes", suits(ofUser));
  }

  @ParameterizedTest
  @CsvSource({
    "25.0.1, ctl, common tuning-aot tuning-ctl ctl",
    "25.0.1, proxy, common tuning-aot tuning-trim proxy",
    "25, jvm, common tuning-aot tuning-trim tuning-jvm jvm",
    "26-ea, jvm, common jvm",
    "27.0.1, ctl, common ctl"
  })
  void theOptionsFitTheVersion(String version, String program, String expected) throws Exception {
    String deploy = ShellScript.root().resolve("deploy").toString();
    String options =
        sourced(
            "with_options echo " + program + ".options",
            Map.of("CONCLAVE_DEPLOY", deploy, "CONCLAVE_JDK", jdk("any", version).toString()));
    assertEquals(expected, options.replace("@" + deploy + "/", "").replace(".options", ""));
  }

  private String found(String properties, Path javaHome) throws Exception {
    return sourced(
        "find_jdk '" + home.resolve(properties) + "' && echo \"$CONCLAVE_JDK\"",
        Map.of("JAVA_HOME", javaHome.toString()));
  }

  private String suits(Path jdk) throws Exception {
    return sourced("if jdk_suits '" + jdk + "'; then echo yes; else echo no; fi", Map.of());
  }

  private String sourced(String commands, Map<String, String> variables) throws Exception {
    String script = ". '" + ShellScript.root().resolve("deploy/jdk.sh") + "'; " + commands;
    Outcome outcome = ShellScript.run(List.of("-euc", script), home, variables);
    assertEquals(0, outcome.exitCode(), outcome::output);
    return outcome.output().strip();
  }

  private Path jdk(String name, String version) throws IOException {
    Path jdk = Files.createDirectories(home.resolve(name));
    Files.writeString(
        jdk.resolve("release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"" + version + "\"\n");
    Files.createDirectories(jdk.resolve("bin"));
    for (String program : List.of("java", "javac")) {
      Path file = Files.createFile(jdk.resolve("bin").resolve(program));
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    return jdk;
  }
}
