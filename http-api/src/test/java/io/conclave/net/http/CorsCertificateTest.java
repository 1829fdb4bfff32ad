package io.conclave.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CorsCertificateTest {
  @ParameterizedTest
  @CsvSource({
    "*, '', root",
    "*, https://page.example, ''",
    "*, null, ''",
    "* https://page.example, https://page.example, root",
    "https://page.example, https://page.example, root",
    "'', moz-extension://a, root"
  })
  void aCertificateNamesTheUserOnlyForNamedOrigins(String allowed, String origin, String user) {
    List<String> seen = new ArrayList<>();
    RequestHandler api =
        (request, unused) -> {
          seen.add(ClientAddress.from(request).commonName());
          return Responses.now(Responses.empty(200));
        };
    HttpRequest request =
        new ClientAddress(InetAddress.getLoopbackAddress(), "root")
            .attachTo(HttpRequest.POST("/v2/keys"));
    new Cors(List.of(allowed.split(" ")), UiMode.ON, HostWhitelist.of(List.of()), api)
        .handle(
            origin.isEmpty() ? request : request.addHeader(RawHeader.create("Origin", origin)),
            null)
        .toCompletableFuture()
        .join();
    assertEquals(List.of(user), seen);
  }
}
