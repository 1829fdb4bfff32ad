package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

final class ProxyRulesTest {
  private final Properties properties = new Properties();

  private String route(String url, Map<String, String> variables) throws IOException {
    return new ProxyRules(variables, properties)
        .route(URI.create(url))
        .map(route ->
            "%s:%s %s %s"
                .formatted(
                    route.address().getHostString(),
                    route.address().getPort(),
                    route.user(),
                    route.password())
                .strip())
        .orElse("direct");
  }

  private String except(String entry, String host) throws IOException {
    return route("https://" + host, Map.of("HTTPS_PROXY", "p:1", "NO_PROXY", "other, " + entry));
  }

  @Test
  void theSchemeChoosesTheVariable() throws IOException {
    assertEquals("direct", route("https://s3", Map.of("HTTP_PROXY", "p:1")));
    assertEquals("direct", route("http://s3", Map.of("HTTPS_PROXY", "p:1")));
    assertEquals("p:80", route("http://s3", Map.of("HTTP_PROXY", "http://p/")));
    assertEquals("q:2", route("https://s3", Map.of("HTTPS_PROXY", "p:1", "https_proxy", "q:2")));
    assertEquals(
        "[::1]:1 me a@+:b",
        route("https://s3", Map.of("HTTPS_PROXY", "http://me:a%40+:b@[::1]:1")));
  }

  @Test
  void exceptionsCoverDomainsPortsAndNetworks() throws IOException {
    for (String entry :
        List.of("*", "Corp.test", ".corp.test", "*.corp.test", "s3.corp.test:443")) {
      assertEquals("direct", except(entry, "s3.corp.test"), entry);
    }
    for (String entry : List.of("", "orp.test", "s3", "corp.test:80", "0.0.0.0/0", "a:b/c")) {
      assertEquals("p:1", except(entry, "s3.corp.test"), entry);
    }
    for (String host : List.of("localhost", "127.0.0.2", "[::1]", "10.127.0.1", "[fd00::1]")) {
      assertEquals("direct", except("10.0.0.0/9,fd00::/8", host), host);
    }
    assertEquals("p:1", except("10.0.0.0/9,::/0", "10.128.0.1"));
  }

  @Test
  void javasPropertiesTakePrecedence() throws IOException {
    properties.putAll(Map.of("http.proxyHost", "plain", "http.proxyPort", "2"));
    assertEquals("plain:2", route("http://s3", Map.of("HTTP_PROXY", "p:1")));
    assertEquals("p:1", except("", "s3"));
    properties.setProperty("https.proxyHost", "secure");
    assertEquals("secure:443", except("", "s3"));
    properties.setProperty("http.nonProxyHosts", "a|s*");
    assertEquals("direct", except("", "s3"));
  }

  @Test
  void anInvalidProxyIsRefusedWithoutItsPassword() {
    for (String url : List.of("socks5://me:secret@p:1", "https://p", "me:secret%@p", "p:99999")) {
      var refusal =
          assertThrows(IOException.class, () -> route("https://s3", Map.of("HTTPS_PROXY", url)));
      assertFalse(refusal.getMessage().contains("secret"));
    }
  }
}
