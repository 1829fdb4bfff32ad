package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.log.CapturedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AutoJoinFlagsTest {
  @Test
  void theFlagsApplyBesideAConfigurationFile(@TempDir Path home) throws Exception {
    Path file = Files.writeString(home.resolve("etcd.yml"), "name: a\n");
    Path secret = Files.writeString(home.resolve("secret"), "s".repeat(32));
    var flags =
        List.of("--config-file=" + file, "--auto-join", "--auto-join-secret-file=" + secret);
    var log = new CapturedLog().log();
    var start = (CommandLine.Request.Start) CommandLine.read(flags, Map.of(), log);
    assertTrue(
        NodeSettings.from(start.values(), log).autoJoin().orElseThrow().secret().isPresent());
  }
}
