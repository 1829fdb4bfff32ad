package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.log.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AccessLogFlagsTest {
  private final CapturedLog log = new CapturedLog();

  private long warnings(String part, String... flags) throws StartRefused {
    var start = (CommandLine.Request.Start) CommandLine.read(List.of(flags), Map.of(), log.log());
    assertTrue(AccessLogFlags.of(start.values(), log.log()).isPresent());
    return log.lines().stream()
        .filter(line -> line.startsWith("W | ") && line.contains(part))
        .count();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "--access-log=a --access-log-prefixes=/a/ --access-log-prefixes=/b/|'/a/' has no effect|1",
        "--access-log=a --access-log-prefixes=/a/,/c/*|'/c/*' is no pattern|1",
        "--access-log=False|the file 'False'|1",
        "--access-log=./false --access-log-prefixes=/*/ --access-log-prefixes=/*/|access-log|0"
      })
  void aDoubtfulFlagWarns(String flags, String part, int count) throws StartRefused {
    assertEquals(count, warnings(part, flags.split(" ", -1)));
  }

  @Test
  void aDoubtfulFileWarns(@TempDir Path directory) throws IOException, StartRefused {
    String text = "access-log: false\naccess-log-prefixes: /a/\naccess-log-prefixes: [/b/]\n";
    Path file = Files.writeString(directory.resolve("etcd.yml"), text);
    assertEquals(2, warnings("access-log", "--config-file=" + file));
  }
}
