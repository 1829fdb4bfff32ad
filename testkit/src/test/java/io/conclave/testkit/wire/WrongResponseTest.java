package io.conclave.testkit.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WrongResponseTest {
  @ParameterizedTest
  @CsvSource({
    "14, etcdserver: no leader, true",
    "8, etcdserver: too many requests, true",
    "2, etcdserver: request timed out, true",
    "2, requested lease not found, false",
    "13, etcdserver: NullPointerException, false",
    "7, etcdserver: permission denied, false",
    "15, etcdserver: a value is damaged, false"
  })
  void onlySomeErrorsAreUnavailability(int code, String message, boolean expected) {
    assertEquals(expected, WrongResponse.isUnavailableCode(code, message));
  }

  @Test
  void aFailedHandlerAndARejectionAreNotUnavailability() {
    assertTrue(WrongResponse.isUnavailableStatus(500, "{\"errorCode\":300}"));
    assertTrue(WrongResponse.isUnavailableStatus(503, ""));
    assertFalse(WrongResponse.isUnavailableStatus(500, "Internal Server Error"));
    assertFalse(WrongResponse.isUnavailableStatus(404, "{\"errorCode\":100}"));
  }

  @Test
  void aResponseMayBreakOffButMustNotBeMalformed() throws IOException {
    WrongResponse.checkUnavailable(failureOf("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{"));
    IOException http = failureOf("200 OK\r\n\r\n");
    assertThrows(WrongResponse.class, () -> WrongResponse.checkUnavailable(http));
    IOException grpc =
        assertThrows(
            IOException.class, () -> GrpcResponse.decode(KvService.RANGE, Bytes.utf8("\nx")));
    assertThrows(WrongResponse.class, () -> WrongResponse.checkUnavailable(grpc));
  }

  private static IOException failureOf(String response) throws IOException {
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client = WireConnection.to(server.getLocalPort())) {
      try (Socket accepted = server.accept()) {
        accepted.getOutputStream().write(response.getBytes(ISO_8859_1));
      }
      return assertThrows(IOException.class, () -> client.readResponse("GET"));
    }
  }
}
