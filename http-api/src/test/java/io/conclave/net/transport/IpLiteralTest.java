package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class IpLiteralTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "127.0.0.1",
        "255.255.255.255",
        "127.1",
        "127.0.65535",
        "2130706433",
        "010.0.0.1",
        "::1",
        "[::1]",
        "fe80::1%1",
        "::ffff:127.0.0.1"
      })
  void anAddressIsParsedAsByTheJdk(String text) throws Exception {
    assertEquals(Optional.of(InetAddress.getByName(text)), IpLiteral.parse(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "localhost",
        "256.0.0.1",
        "127.0.65536",
        "4294967296",
        "1.2.3.4.5",
        "1.2.3.",
        "1..2",
        "0x7f.1",
        "-1",
        "0000000127.0.0.1",
        "[127.0.0.1]",
        "127.0.0.1:80",
        "localhost:80",
        ":",
        "[::1",
        "::1]",
        "::1%",
        "::g"
      })
  void namesAndMalformedAddressesAreRejected(String text) {
    assertEquals(Optional.empty(), IpLiteral.parse(text));
  }
}
