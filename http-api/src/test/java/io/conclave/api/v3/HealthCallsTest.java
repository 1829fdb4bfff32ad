package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The service {@code grpc.health.v1.Health}. */
final class HealthCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  private static final String CHECK = "/grpc.health.v1.Health/Check";

  private static Message request(String service) {
    return Message.of("HealthCheckRequest").set("service", service);
  }

  @Test
  void theServerAsAWholeIsServing() throws Exception {
    assertEquals(1, V3.call(CHECK, request("")).number("status"));
    assertEquals("5", V3.client().call(CHECK, request("other")).status());
  }

  @ParameterizedTest
  @CsvSource({"'', 1", "other, 3"})
  void aWatchSendsTheStatus(String service, long status) throws Exception {
    GrpcStream watch = V3.client().open(EtcdApi.ofGrpc("grpc.health.v1.Health/Watch").get());
    watch.send(request(service));
    watch.end();
    assertEquals(status, watch.next().number("status"));
    watch.close();
  }
}
