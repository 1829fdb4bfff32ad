package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.net.grpc.HealthCheckRequest;
import io.conclave.net.grpc.HealthService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The service {@code grpc.health.v1.Health}. */
final class HealthCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  private static HealthCheckRequest request(String service) {
    return new HealthCheckRequest().service(service);
  }

  @Test
  void theServerAsAWholeIsServing() throws Exception {
    assertEquals(1, V3.client().call(HealthService.CHECK, request("")).statusNumber());
    assertEquals("5", V3.client().exchange(HealthService.CHECK, request("other")).status());
  }

  @ParameterizedTest
  @CsvSource({"'', 1", "other, 3"})
  void aWatchSendsTheStatus(String service, long status) throws Exception {
    var watch = V3.client().open(HealthService.WATCH);
    watch.send(request(service));
    watch.end();
    assertEquals(status, watch.next().statusNumber());
    watch.close();
  }
}
