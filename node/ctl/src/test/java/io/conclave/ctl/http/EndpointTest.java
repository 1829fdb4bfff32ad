package io.conclave.ctl.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.ctl.process.Failure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Endpoints as people type them. */
final class EndpointTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.0.1, http://10.0.0.1:2379",
    "infra1, http://infra1:2379",
    "h, http://h:2379",
    "infra1:4001, http://infra1:4001",
    "localhost:2379/, http://localhost:2379",
    "infra1/etcd, http://infra1:2379/etcd",
    "::1, http://[::1]:2379",
    "[::1], http://[::1]:2379",
    "[::1]:4001, http://[::1]:4001",
    "//infra1:4001, http://infra1:4001",
    "https://infra1:2379, https://infra1:2379",
    "http://infra1, http://infra1:80 http://infra1:2379",
    "https://[fe80::1]/etcd, https://[fe80::1]:443/etcd https://[fe80::1]:2379/etcd"
  })
  void aPortAndASchemeMayBeMissing(String typed, String expected) throws Failure {
    var texts = Endpoint.parseLenient(typed, "http").stream().map(Endpoint::toString).toList();
    assertEquals(expected, String.join(" ", texts));
  }

  @Test
  void whatIsNoneIsNamed() {
    for (String typed : new String[] {"ftp://infra1", "http://[::1", "infra1:port"}) {
      Failure refused =
          assertThrows(Failure.class, () -> Endpoint.parseLenient(typed, "http"), typed);
      assertEquals(true, refused.getMessage().contains("cannot use the endpoint"), typed);
    }
  }
}
