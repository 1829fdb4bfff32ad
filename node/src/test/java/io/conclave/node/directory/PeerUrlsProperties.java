package io.conclave.node.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.http.MemberUrl;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the way of a peer URL from a request to the file, and back at the next start. */
final class PeerUrlsProperties {
  private static final List<String> PARTS =
      List.of(
          "a",
          "B",
          "1",
          "127.0.0.1",
          "::1",
          ".",
          "_",
          "[",
          "]",
          ":",
          ",",
          "%",
          "@",
          "=",
          " ",
          "\n",
          "/",
          "?",
          "\0",
          "\u0085",
          "\u2003",
          "\u00e9",
          "\ud83d",
          "\ude00");

  private final Random random = new Random(1);

  @TempDir private Path directory;

  @Test
  void everyAcceptedUrlIsReadBackUnchanged() throws IOException {
    var stored = new TreeMap<MemberId, List<String>>();
    var expected = new TreeMap<MemberId, List<MemberUrl>>();
    for (int round = 0; round < 20; round++) {
      for (int member = 1; member <= 64; member++) {
        List<MemberUrl> urls = MemberUrl.parse(List.of(acceptedUrl(), acceptedUrl()));
        expected.put(new MemberId(member), urls);
        stored.put(new MemberId(member), urls.stream().map(MemberUrl::toString).toList());
      }
      new PeerUrls(stored).write(directory);
      PeerUrls read = PeerUrls.read(directory).orElseThrow();
      expected.forEach((member, urls) -> assertEquals(urls, read.of(member)));
    }
  }

  @Test
  void noStoredTextFailsTheReader() {
    for (int round = 0; round < 5000; round++) {
      String text = url();
      List<MemberUrl> read = MemberUrl.parseStored(List.of(text, "http://valid:1"));
      assertTrue(read.contains(new MemberUrl("http", "valid", "1")), text);
    }
  }

  private String acceptedUrl() {
    String url = url();
    while (MemberUrl.problemOf(List.of(url)).isPresent()) {
      url = url();
    }
    return url;
  }

  private String url() {
    var host = new StringBuilder();
    random.ints(random.nextInt(4), 0, PARTS.size()).forEach(part -> host.append(PARTS.get(part)));
    return (random.nextBoolean() ? "http://" : "HTTPS://")
        + (random.nextBoolean() ? host : "[" + host + "]")
        + ":"
        + random.nextInt(100_000);
  }
}
