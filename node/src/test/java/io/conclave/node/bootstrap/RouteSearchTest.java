package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.conclave.net.http.MemberUrl;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RouteSearchTest {
  private final List<MemberUrl> urls = MemberUrl.parseList("http://a:1,http://b:1,http://c:1");

  @ParameterizedTest
  @CsvSource({"abc,a", "bc,b", "c,c", "'',a"})
  void theFirstUrlThatRespondsIsChosen(String responding, String chosen) {
    assertEquals(chosen, RouteSearch.choose(urls, url -> responding.contains(url.host())).host());
  }

  @Test
  void aPeerThatStartsDuringTheSearchKeepsItsFirstUrl() {
    var probes = new AtomicInteger();
    assertEquals("a", RouteSearch.choose(urls, url -> probes.incrementAndGet() > 1).host());
  }

  @Test
  void aSingleUrlIsNotProbed() {
    assertEquals("a", RouteSearch.choose(urls.subList(0, 1), url -> fail("probed")).host());
  }
}
