package io.conclave.ctl.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.process.Console;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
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
      var out = new ByteArrayOutputStream();
      var printed = new PrintStream(out, true, UTF_8);
      var variables = Map.of("ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + silent.getLocalPort());
      var console = new Console(InputStream.nullInputStream(), printed, printed, variables);
      List<String> words = List.of("--timeout", "5s", "--total-timeout", "300ms", "watch", "/k");
      assertEquals(4, Conclavectl.run(words, console));
      assertTrue(out.toString(UTF_8).contains("context deadline exceeded"), out.toString(UTF_8));
    }
  }
}
