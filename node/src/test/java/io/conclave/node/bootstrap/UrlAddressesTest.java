package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.net.http.MemberUrl;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UrlAddressesTest {
  private static boolean areSame(String some, String others) {
    return new UrlAddresses().areSame(MemberUrl.parseList(some), MemberUrl.parseList(others));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "http://127.0.0.1:1 | http://localhost:1 | true",
        "http://127.0.0.1:1 | http://localhost:2 | false",
        "http://127.0.0.1:1 | https://localhost:1 | false",
        "http://127.0.0.1:1 | http://127.0.0.2:1 | false",
        "http://[::1]:1 | http://[0:0:0:0:0:0:0:1]:1 | true",
        "http://[::1]:1 | http://127.0.0.1:1 | false",
        "http://no-such-host.invalid:1 | http://no-such-host.invalid:1 | true",
        "http://no-such-host.invalid:1 | http://other-host.invalid:1 | false",
      })
  void aNameIsWhatItStandsFor(String one, String other, boolean same) {
    assertEquals(same, areSame(one, other));
    assertEquals(same, areSame(other, one));
  }

  @Test
  void eachUrlHasACounterpartOfItsOwn() {
    String both = "http://127.0.0.1:1,http://127.0.0.2:1";
    assertEquals(true, areSame(both, "http://localhost:1,http://127.0.0.2:1"));
    assertEquals(true, areSame(both, "http://127.0.0.2:1,http://127.0.0.1:1"));
    assertEquals(false, areSame(both, "http://localhost:1,http://127.0.0.1:1"));
    assertEquals(false, areSame(both, "http://127.0.0.1:1"));
  }
}
