package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.loopback.FreePort;
import io.conclave.node.RunningMember;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The caches that the build makes for the launchers. */
@Tag("slow")
final class AotCacheTest {
  /** Makes the JVM exit with code 1 if the cache does not fit, instead of continuing without it. */
  private static final String NEEDED = "-XX:AOTMode=on";

  @TempDir private Path directory;

  @BeforeEach
  void requirePackages() {
    assumeTrue(
        RunningMember.class
            .getProtectionDomain()
            .getCodeSource()
            .getLocation()
            .getPath()
            .endsWith(".jar"),
        "mvn test makes no packages and no cache");
  }

  @ParameterizedTest
  @ValueSource(strings = {"conclave --version", "conclave --proxy on --version", "conclavectl"})
  @Tag("gate")
  void fitWhatTheLaunchersStart(String command) throws Exception {
    Outcome outcome = run(command, "-Xlog:class+load");
    assertEquals(0, outcome.exitCode(), outcome.output());
    assertTrue(
        Pattern.compile("io\\.conclave\\.\\S+ source: shared objects file")
            .matcher(outcome.output())
            .find(),
        "no class comes from the cache");
  }

  /** The JVM loads all classes of a cache at its start, so the help shows which one it has. */
  @ParameterizedTest
  @CsvSource({
    "get --keys-only --endpoints=http://a:1, ETCDCTL_USER, u:p, false",
    "get --endpoints=https://a:1, ETCDCTL_USER, u:p, true",
    "--ca-file a get, ETCDCTL_USER, u:p, true",
    "put --cert=a, ETCDCTL_USER, u:p, true",
    "get -d example.org, ETCDCTL_USER, u:p, true",
    "get, ETCDCTL_ENDPOINTS, https://a:1, true",
    "get, ETCDCTL_CACERT, a, true"
  })
  void aBriefCommandLoadsTlsOnlyIfItsSettingsSuggestIt(
      String line, String variable, String value, boolean loadsTls) throws Exception {
    Outcome outcome =
        run(
            "conclavectl " + line + " --help",
            Map.of("JAVA_OPTS", NEEDED + " -Xlog:class+load", variable, value));
    assertEquals(0, outcome.exitCode(), outcome.output());
    assertTrue(outcome.output().contains(".StoredTable source: shared objects file"));
    assertEquals(loadsTls, outcome.output().contains("sun.security.ssl.ClientHello source"));
  }

  @Test
  void aLookupWithoutTlsOpensNoJar() throws Exception {
    String put =
        "conclavectl put a b --command-timeout 1s --endpoints localhost:" + FreePort.take();
    String log = run(put, "-Xlog:class+init").output();
    assertTrue(log.contains("Initializing 'sun/net/InetAddressCachePolicy'"));
    assertFalse(log.contains("Initializing 'jdk/internal/loader/URLClassPath$JarLoader'"));
  }

  @Test
  void aGetLoadsNeitherASignedJarNorLogback() throws Exception {
    String get = "conclavectl --endpoints http://127.0.0.1:" + FreePort.take() + " get /a";
    String loaded = run(get, "-Xlog:class+load").output();
    assertTrue(loaded.contains("io.conclave.client.ClusterClient source"));
    assertFalse(loaded.contains("org.bouncycastle"));
    assertFalse(loaded.contains("ch.qos.logback"));
  }

  @Test
  @Tag("gate")
  void thatDoesNotFitIsIgnored() throws Exception {
    Path other = Files.writeString(directory.resolve("other.aot"), "of another JDK");
    assertEquals(1, run("conclave --version", NEEDED + " -XX:AOTCache=" + other).exitCode());
    assertEquals(0, run("conclave --version", "-XX:AOTCache=" + other).exitCode());
  }

  private Outcome run(String command, String javaOpts) throws Exception {
    return run(command, Map.of("JAVA_OPTS", javaOpts));
  }

  private Outcome run(String command, Map<String, String> variables) throws Exception {
    List<String> words = new ArrayList<>(List.of(command.split(" ")));
    words.set(0, ShellScript.root().resolve("deploy/bin").resolve(words.getFirst()).toString());
    return ShellScript.run(words, directory, variables);
  }
}
