package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.faults.SystemdHost;
import io.conclave.testkit.faults.SystemdHosts;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the tarball's {@code compose.yaml} under Docker, with the commands of {@code containers.md}.
 */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs({
  Program.HOST_TREE,
  Program.CGROUPS,
  Program.NAMESPACES,
  Program.DNSMASQ,
  Program.CC,
  Program.COMPOSE
})
final class ComposeTest {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```\\w*\n(docker compose .*?)^```");

  @Test
  void theClusterSurvivesALostVolumeAndAReboot() throws Exception {
    String page = Files.readString(ShellScript.root().resolve("docs/start/containers.md"));
    List<String> blocks = BLOCK.matcher(page).results().map(block -> block.group(1)).toList();
    assertEquals(2, blocks.size(), "the page has the start, and the replacement of a volume");
    try (var hosts = SystemdHosts.boot(1)) {
      SystemdHost host = hosts.host(1);
      Packages.shareWith(hosts);
      hosts.share(Program.COMPOSE.path(), "docker-compose");
      host.run("install -D -t .docker/cli-plugins /share/docker-compose; systemctl enable docker");
      host.run(Packages.PREPARE_DOCKER);

      host.run(blocks.get(0));
      assertAllMembersHaveTheKey(host);

      host.run(blocks.get(1));
      assertAllMembersHaveTheKey(host);

      host.reboot();
      assertAllMembersHaveTheKey(host);
    }
  }

  private static void assertAllMembersHaveTheKey(SystemdHost host) throws Exception {
    for (int port : List.of(2379, 22379, 32379)) {
      assertEquals(
          "greeting\nhello", host.await("etcdctl --endpoints 127.0.0.1:" + port + " get greeting"));
    }
    host.await("docker compose exec conclave-1 conclavectl doctor | grep '^Healthy: 3 of 3'");
  }
}
