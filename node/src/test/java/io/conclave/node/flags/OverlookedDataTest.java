package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.log.CapturedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OverlookedDataTest {
  private final CapturedLog log = new CapturedLog();
  @TempDir private Path home;

  @Test
  void etcdIgnoresAVariableBesideAFile() throws Exception {
    Path file = Files.writeString(home.resolve("etcd.yml"), "data-dir:\nname: " + home + "/a\n");
    assertNoticed("--config-file=" + file, "ETCD_DATA_DIR");
  }

  @Test
  void etcdIgnoresAVariableBehindAByteOrderMark() throws Exception {
    assertNoticed("--name=" + home + "/a", "\uFEFFETCD_DATA_DIR");
  }

  private void assertNoticed(String flag, String variable) throws Exception {
    Map<String, String> variables = Map.of(variable, home + "/own");
    CommandLine.read(List.of(flag), variables, log.log());

    Files.createDirectories(home.resolve("a.etcd/member/snap"));
    String problem =
        assertThrows(
                StartRefused.class, () -> CommandLine.read(List.of(flag), variables, log.log()))
            .getMessage();
    assertTrue(problem.contains(home + "/a.etcd"), problem);
    CommandLine.read(List.of(flag, "--restore-from=" + home + "/a.etcd"), variables, log.log());

    Files.createFile(Files.createDirectories(home.resolve("own/member")).resolve("identity"));
    CommandLine.read(List.of(flag), variables, log.log());
    assertTrue(log.lines().toString().contains(problem));
  }
}
