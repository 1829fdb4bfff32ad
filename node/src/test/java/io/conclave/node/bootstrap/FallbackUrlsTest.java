package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.net.http.MemberUrl;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class FallbackUrlsTest {
  private static final List<MemberUrl> OLD = MemberUrl.parseList("http://10.0.0.1:2380");
  private static final List<MemberUrl> NEW = MemberUrl.parseList("http://10.0.0.2:2380");
  private static final List<MemberUrl> NAME = MemberUrl.parseList("http://a.invalid:2380");

  @Test
  void advertisedUrlsComeBeforeListenUrls() {
    assertEquals(List.of(NAME.getFirst(), NEW.getFirst()), FallbackUrls.of(OLD, NAME, NEW));
  }

  @Test
  void aNewIpCountsEvenIfTheAdvertisedUrlIsOldOrMissing() {
    assertEquals(NEW, FallbackUrls.of(OLD, OLD, NEW));
    assertEquals(NEW, FallbackUrls.of(OLD, List.of(), NEW));
  }

  @Test
  void anAdvertisedNameOrProxyIsNotBypassed() {
    assertEquals(List.of(), FallbackUrls.of(NAME, NAME, NEW));
    assertEquals(List.of(), FallbackUrls.of(OLD, OLD, MemberUrl.parseList("http://10.0.0.1:9")));
  }

  @Test
  void loopbackIsNoFallbackForRemotePeers() {
    assertEquals(
        List.of(), FallbackUrls.of(OLD, List.of(), MemberUrl.parseList("http://localhost:2380")));
  }

  @Test
  void aWildcardBecomesTheAddressThatReachesThePeer() {
    var local = new MemberUrl("http", "127.0.0.1", "2380");
    assertEquals(
        Optional.of(local), FallbackUrls.seenFrom(local, new MemberUrl("http", "0.0.0.0", "2380")));
  }
}
