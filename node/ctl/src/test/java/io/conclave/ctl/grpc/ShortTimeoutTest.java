package io.conclave.ctl.grpc;

import static io.conclave.ctl.CtlOutput.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.CtlOutput;
import io.conclave.ctl.members.ScriptedMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The listener of these tests never responds, like a frozen member. */
@Timeout(60)
final class ShortTimeoutTest {
  @Test
  void theFirstAttemptDoesNotUseUpTheTimeOfTheNextEndpoint() throws IOException {
    try (var frozen = new ServerSocket(0, 9, InetAddress.getLoopbackAddress());
        var member = new ScriptedMember()) {
      String endpoints = "--endpoints=127.0.0.1:" + frozen.getLocalPort() + "," + member.url();
      CtlOutput.run(0, endpoints, "--command-timeout=100ms", "put", "k", "v");
      assertEquals(1, member.callCount());
    }
  }

  @Test
  void aFrozenMemberStillTimesOut() throws IOException {
    try (var frozen = new ServerSocket(0, 9, InetAddress.getLoopbackAddress())) {
      String endpoint = "--endpoints=https://127.0.0.1:" + frozen.getLocalPort();
      String flag = "--insecure-skip-tls-verify";
      assertContains(
          CtlOutput.run(1, endpoint, flag, "--command-timeout=100ms", "put", "k", "v"),
          "context deadline exceeded",
          "no response in time");
    }
  }
}
