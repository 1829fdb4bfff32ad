package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.client.DnsCache;
import io.conclave.loopback.FreePort;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.programs.TestProcess;
import java.io.File;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Checks that an embedded member leaves the application around it alone. */
@Order(1)
@Tag("slow")
final class EmbeddedHostTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir private Path home;
  private final String clients = "http://127.0.0.1:" + FreePort.take();
  private final String peers = "http://127.0.0.1:" + FreePort.take();

  @Test
  void noModuleHasAFileThatLibrariesLoadByThemselves() throws Exception {
    URL[] modules =
        Stream.of(RunningMember.class, FreePort.class, DurableFiles.class, DnsCache.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (var ours = new URLClassLoader(modules, null)) {
      assertNotNull(ours.findResource("reference.conf"));
      assertNull(ours.findResource("application.conf"));
      assertNull(ours.findResource("logback.xml"));
      assertNull(ours.findResource("META-INF/services/java.net.spi.InetAddressResolverProvider"));
    }
  }

  @Test
  @Tag("gate")
  void aMemberServesWithoutChangingTheLogAndHasEndedAfterClose() throws Exception {
    var root = rootLogger();
    RunningMember member = RunningMember.start(flags("", "--log-level=debug"));
    try (member;
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      member.awaitReady(PATIENCE);
      assertEquals(URI.create(clients), member.clientUrl());
      HttpRequest debug =
          HttpRequest.newBuilder(member.clientUrl().resolve("/config/local/log"))
              .PUT(BodyPublishers.ofString("{\"Level\":\"DEBUG\"}"))
              .build();
      assertEquals(204, http.send(debug, BodyHandlers.discarding()).statusCode());
      assertFalse(root.isDebugEnabled());
    }
    assertTrue(member.ended().toCompletableFuture().isDone());
    assertEquals(Optional.empty(), member.failure());
    DurableFiles.deleteTree(home.resolve("data"));
    assertEquals(
        "the member was closed",
        assertThrows(MemberEnded.class, () -> member.awaitReady(PATIENCE)).getMessage());
  }

  @Test
  void aClientUrlWithPortZeroIsNotReturned() throws Exception {
    try (var member =
        RunningMember.start(flags("", "--advertise-client-urls=http://127.0.0.1:0"))) {
      var refused = assertThrows(IllegalStateException.class, member::clientUrl);
      assertTrue(refused.getMessage().contains("choose a free port"), refused::getMessage);
    }
  }

  @Test
  @Tag("gate")
  void aMemberWithoutAQuorumIsNotReady() throws Exception {
    try (var member = RunningMember.start(flags(",absent=http://127.0.0.1:" + FreePort.take()))) {
      assertThrows(TimeoutException.class, () -> member.awaitReady(Duration.ofMillis(200)));
    }
  }

  @Test
  void aMalformedConfigurationOfTheHostRefusesTheStart() {
    var host =
        new EmbeddedHost() {
          @Override
          public Config config() {
            return ConfigFactory.parseString("conclave {");
          }
        };
    var refused =
        assertThrows(StartRefused.class, () -> host.run(flags(""), RunningMember.SYSTEM_CLOCKS));
    assertTrue(refused.getMessage().startsWith("correct the configuration"), refused::getMessage);
    assertFalse(Files.exists(home.resolve("data")));
  }

  @Test
  @Tag("gate")
  void aHostWithItsOwnPekkoSettingsAndWithoutLogbackIsUnchanged() throws Exception {
    assertEquals(List.of("ready", "changed {}", "provider local"), hostWithout("logback-"));
  }

  @Test
  @Tag("gate")
  void aMissingClassEndsTheMemberButNotTheHost() throws Exception {
    assertEquals(
        List.of("MemberEnded NoClassDefFoundError", "changed {}", "provider local"),
        hostWithout("logback-|netty-codec-http2-"));
  }

  @Test
  void theStartIsRefusedWithoutTheRightNetty() throws Exception {
    assertEquals(
        List.of("StartRefused ClassNotFoundException", "changed {}", "provider local"),
        hostWithout("logback-|netty-transport-4"));
    assertFalse(Files.exists(home.resolve("data")));
  }

  @Test
  void theStartIsRefusedWhereUnsafeIsDenied() throws Exception {
    assertEquals(
        List.of("StartRefused ExceptionInInitializerError", "changed {}", "provider local"),
        hostWithout("logback-", "--sun-misc-unsafe-memory-access=deny"));
    assertFalse(Files.exists(home.resolve("data")));
  }

  /** Runs {@link HostProgram} without the jars whose names begin with a match, until it exits. */
  private List<String> hostWithout(String jars, String... options) throws Exception {
    String all =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    List<String> classPath = new ArrayList<>();
    classPath.add(Path.of(getClass().getResource("/host").toURI()).toString());
    Stream.of(all.split(File.pathSeparator))
        .filter(entry -> !new File(entry).getName().matches("(" + jars + ").*"))
        .forEach(classPath::add);
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xmx256m", "-classpath"));
    command.addAll(
        List.of(String.join(File.pathSeparator, classPath), HostProgram.class.getName()));
    command.addAll(flags(""));
    Path out = home.resolve("out");
    Path err = home.resolve("err");
    Process host =
        TestProcess.builder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      assertTrue(host.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS), "the host does not exit");
      assertEquals(0, host.exitValue(), Files.readString(err));
      return Files.readAllLines(out);
    } finally {
      host.destroyForcibly();
    }
  }

  private List<String> flags(String otherMembers, String... more) {
    return Stream.concat(
            Stream.of(
                "--data-dir=" + home.resolve("data"),
                "--listen-client-urls=" + clients,
                "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peers,
                "--initial-advertise-peer-urls=" + peers,
                "--initial-cluster=default=" + peers + otherMembers),
            Stream.of(more))
        .toList();
  }

  /** SLF4J holds this lock while another test initializes it, and returns substitutes meanwhile. */
  private static Logger rootLogger() {
    synchronized (LoggerFactory.class) {
      return (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    }
  }
}
