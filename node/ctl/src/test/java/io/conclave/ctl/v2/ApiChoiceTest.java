package io.conclave.ctl.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.syntax.Option;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ApiChoiceTest {
  private static final String VARIABLE = "ETCDCTL_COMMAND_TIMEOUT";

  @Test
  void aCommandOfBothApisObeysTheTimeoutOfV3() throws Exception {
    assertEquals(60, seconds(Map.of(VARIABLE, "60s"), "member", "list"));
    assertEquals(9, seconds(Map.of(VARIABLE, "60s"), "--total-timeout", "9s", "member", "list"));
    assertEquals(0, seconds(Map.of(VARIABLE, "60s", "ETCDCTL_API", "2"), "member", "list"));
  }

  private static long seconds(Map<String, String> variables, String... words) throws Exception {
    var console = new Console(InputStream.nullInputStream(), System.out, System.err, variables);
    return ApiChoice.parseV2(List.of(words), console)
        .duration(Option.TOTAL_TIMEOUT, Duration.ZERO)
        .toSeconds();
  }
}
