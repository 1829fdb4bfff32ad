package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OperatorMistakesTest {
  private final String unused = "http://127.0.0.1:" + FreePort.take();

  @Test
  void compareNamesTheEndpointThatFailedAndTheCause() throws Exception {
    Outcome failed = run("--timeout 60s compare " + unused + " " + unused);
    assertEquals(1, failed.status(), failed::err);
    assertTrue(failed.err().contains(unused + ": Connection refused"), failed::err);
  }

  @Test
  void memberUpdateWithTheArgumentsOfV2NamesTheFlagOfV3() throws Exception {
    assertEquals(
        new Outcome(
            128, "", "Error: too many arguments, did you mean --peer-urls=" + unused + "\n"),
        run("--user root:secret member update abc " + unused));
  }

  private Outcome run(String command) throws Exception {
    return Etcdctl.ours(
        Map.of("ETCDCTL_API", "3", "ETCDCTL_ENDPOINTS", unused), "", SideBySide.words(command));
  }
}
