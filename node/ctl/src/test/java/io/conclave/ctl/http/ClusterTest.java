package io.conclave.ctl.http;

import io.conclave.ctl.CtlOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterTest {
  /** The total timeout applies to a watch only until it has the member list. */
  @Test
  void theTotalTimeoutEndsACommandThatStillAsksForTheMembers() throws IOException {
    try (var silent = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {

      var variables = Map.of("ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + silent.getLocalPort());
      List<String> words = List.of("--timeout", "5s", "--total-timeout", "300ms", "watch", "/k");
      CtlOutput.assertContains(CtlOutput.run(4, variables, words), "context deadline exceeded");
    }
  }
}
