package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The XML of docs/apps/java.md starts a member although Spring Boot's parent selects libraries. */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class SpringBootTest {

  private static final String PROGRAM =
      """
      class Host {
        public static void main(String[] flags) throws Exception {
          try (var member = io.conclave.node.RunningMember.start(java.util.List.of(flags))) {
            member.awaitReady(java.time.Duration.ofMinutes(3));
            member.clientUrl().resolve("/metrics").toURL().openStream().transferTo(System.out);
          }
        }
      }
      """;

  @ParameterizedTest
  @ValueSource(strings = {"3.5.16", "4.2.0"})
  void aMemberStartsBelowTheParent(String version, @TempDir Path project) throws Exception {
    var repository =
        new LocalRepository(
            project,
            Map.of(
                "node",
                "node",
                "actors",
                "actors",
                "persistence",
                "persistence",
                "http-api",
                "http-api"));
    String page = Files.readString(LaunchCommand.projectRoot().resolve("docs/apps/java.md"));
    String xml =
        Pattern.compile("```xml\n(.*?)```", Pattern.DOTALL)
            .matcher(page.substring(page.indexOf("\n## Embed it in your program\n")))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    Files.writeString(
        project.resolve("pom.xml"),
        """
        <project>
          <modelVersion>4.0.0</modelVersion>
          <parent>
            <groupId>org.springframework.boot</groupId>
            <artifactId>spring-boot-starter-parent</artifactId>
            <version>%s</version>
            <relativePath/>
          </parent>
          <artifactId>host</artifactId>
          %s
        </project>
        """
            .formatted(version, xml));
    Files.writeString(project.resolve("Host.java"), PROGRAM);
    repository.maven(project, "dependency:build-classpath", "-Dmdep.outputFile=classpath");

    String clients = "http://127.0.0.1:" + FreePort.take();
    String peers = "http://127.0.0.1:" + FreePort.take();
    ShellScript.Outcome outcome =
        ShellScript.run(
            List.of(
                "-c",
                "exec \"$@\"",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                Files.readString(project.resolve("classpath")),
                project.resolve("Host.java").toString(),
                "--data-dir=" + project.resolve("data"),
                "--listen-client-urls=" + clients,
                "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peers,
                "--initial-advertise-peer-urls=" + peers,
                "--initial-cluster=default=" + peers),
            project,
            Map.of());
    assertEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().contains("\netcd_debugging_mvcc_keys_total "), outcome::output);
  }
}
