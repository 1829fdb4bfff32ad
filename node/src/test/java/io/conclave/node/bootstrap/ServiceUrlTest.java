package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.node.flags.StartRefused;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ServiceUrlTest {
  @ParameterizedTest
  @CsvSource({
    "https://discovery.example/3e86,          https://discovery.example:443, /3e86,            ''",
    "HTTP://disc_1:2379/v2/keys/_etcd/a//?b#c, http://disc_1:2379,            /v2/keys/_etcd/a, ''",
    "http://u:p%40%3a+@[::1]/a,               http://[::1]:80,               /a,               u"
        + " p@:+",
    "http://u@10.0.0.1:3128,                  http://10.0.0.1:3128,          '',               'u '"
  })
  void urlsAreTakenAsPeopleWriteThem(String text, String endpoint, String path, String user)
      throws StartRefused {
    ServiceUrl url = ServiceUrl.parse(text, "--flag");
    assertEquals(endpoint, url.endpoint().toString());
    assertEquals(path, url.path());
    assertEquals(user, url.credentials().map(ServiceUrlTest::words).orElse(""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"h:1/x", "ftp://h/x", "http:///x", "http://a:b%zz@h/x", "http://:80/x", ""})
  void whatIsNoneIsRefused(String text) {
    assertEquals(
        "--flag: " + text + " is not an http or https URL",
        assertThrows(StartRefused.class, () -> ServiceUrl.parse(text, "--flag")).getMessage());
  }

  private static String words(Credentials of) {
    return of.user() + " " + of.password();
  }
}
