package io.conclave.testkit.siege;

import static java.util.stream.Collectors.joining;

import io.conclave.base.Bytes;
import io.conclave.testkit.wire.WireConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The kinds of abusive client behavior that the siege tests a member with. None needs credentials,
 * and many also arise from ordinary clients that malfunction.
 */
enum Mischief {
  DEEP_KEYS(
      "keys at and beyond the limits of length and depth, listed and deleted recursively",
      visit -> {
        String top = "/siege/deep/" + visit.number(1, 9);
        String part = "d".repeat(visit.number(1, 200)) + "/";
        String key = top + "/" + part.repeat(visit.number(1, 1200));
        WireConnection client = visit.connect();
        visit.flood(client, visit.number(1, 40), i -> set(key + i, "value=1&ttl=60"));
        visit.flood(client, visit.number(1, 20), i -> get(top + "?recursive=true&sorted=true"));
        visit.exchange(client, delete(top));
      }),

  ESCAPED_VALUES(
      "values that JSON escaping makes six times as long, with watches that are never read",
      visit -> {
        String key = "/siege/escaped/" + visit.number(1, 9);
        for (int i = visit.number(1, 30); i > 0; i--) {
          visit.send(
              visit.connectWithSmallBuffer(), get(key + "?wait=true&stream=true&recursive=true"));
        }
        String value =
            visit.any(List.of("%01", "<", "%22", "%FF")).repeat(visit.number(1, 200_000));
        WireConnection writer = visit.connect();
        visit.flood(writer, visit.number(1, 30), i -> set(key, "value=" + i + value));
        visit.linger();
      }),

  FAILED_COMPARISONS(
      "failing comparisons with large values, whose error responses are never read",
      visit -> {
        String key = "/siege/compared/" + visit.number(1, 9);
        String value = "v".repeat(visit.number(1, 1_000_000));
        visit.exchange(visit.connect(), set(key, "value=" + value));
        List<WireConnection> clients = new ArrayList<>();
        for (int i = visit.number(1, 16); i > 0; i--) {
          WireConnection client = visit.connectWithSmallBuffer();
          String comparison = set(key, "value=x&prevValue=other" + value.substring(1));
          if (visit.send(client, comparison + set(key, "value=x&prevIndex=1"))) {
            clients.add(client);
          }
        }
        visit.linger();
        for (WireConnection client : clients) {
          visit.read(client, 2);
        }
      }),

  REFRESHES(
      "a large value whose TTL is refreshed thousands of times",
      visit -> {
        String key = "/siege/refreshed/" + visit.number(1, 9);
        WireConnection client = visit.connect();
        visit.exchange(client, set(key, "ttl=100&value=" + "v".repeat(visit.number(100, 300_000))));
        visit.flood(
            client,
            visit.number(100, 3000),
            i -> set(key, "refresh=true&prevExist=true&ttl=" + (100 + i)));
      }),

  UNREAD_ANSWERS(
      "repeated requests for large values, whose responses are never read",
      visit -> {
        String key = "/siege/unread/" + visit.number(1, 9);
        visit.exchange(
            visit.connect(), set(key, "value=" + "u".repeat(visit.number(1, 2_000_000))));
        String query = get(visit.any(List.of(key, key + "?quorum=true", "/?recursive=true")));
        for (int i = visit.number(1, 40); i > 0; i--) {
          visit.send(visit.connectWithSmallBuffer(), query.repeat(visit.number(1, 50)));
        }
        visit.linger();
      }),

  UNREAD_TRIFLES(
      "thousands of small requests, some of them expensive, whose responses are never read",
      visit -> {
        List<String> queries =
            List.of("/metrics", "/health", "/version", "/v2/stats/self", "/v2/stats/store").stream()
                .map(target -> request("GET", target, ""))
                .toList();
        for (int i = visit.number(1, 30); i > 0; i--) {
          visit.send(
              visit.connectWithSmallBuffer(), visit.any(queries).repeat(visit.number(1, 2000)));
        }
        visit.linger();
      }),

  QUORUM_READS(
      "reads that need the leader, thousands at once, half of them abandoned",
      visit -> {
        String query = get("/siege?quorum=true").repeat(visit.number(1, 1000));
        for (int i = visit.number(1, 20); i > 0; i--) {
          WireConnection client = visit.connect();
          visit.send(client, query);
          if (i % 2 == 0) {
            client.reset();
          }
        }
        visit.linger();
      }),

  SLOW_HEADS(
      "long targets and headers whose end comes a byte at a time, or never",
      visit -> {
        List<WireConnection> clients = new ArrayList<>();
        for (int i = visit.number(1, 20); i > 0; i--) {
          WireConnection client = visit.connect();
          clients.add(client);
          String begin = visit.any(List.of("GET /", "GET / HTTP/1.1\r\nHost: localhost\r\nX-A: "));
          visit.send(client, begin + "a".repeat(visit.number(1, 900_000)));
        }
        for (int i = visit.number(10, 300); i > 0; i--) {
          visit.send(visit.any(clients), "a");
          Thread.sleep(2);
        }
      }),

  ENDLESS_HEADS(
      "endless headers, few large or many small ones",
      visit -> {
        String header = "X-%d: " + "h".repeat(visit.number(1, 50_000)) + "\r\n";
        for (int i = visit.number(1, 20); i > 0; i--) {
          WireConnection client = visit.connect();
          boolean taken = visit.send(client, "GET / HTTP/1.1\r\nHost: localhost\r\n");
          for (int sent = 0; taken && sent < 4_000_000; sent += header.length()) {
            taken = visit.send(client, header.formatted(sent));
          }
        }
        visit.linger();
      }),

  CROOKED_TARGETS(
      "targets full of slashes, dots and escapes",
      visit -> {
        String part =
            visit.any(List.of("/", "/a", "/..", "/.", "%2F", "%25", "%", "/%2E%2E", "a?"));
        String target = "/v2/keys/" + part.repeat(visit.number(1, 300_000));
        for (String method : List.of("GET", "PUT", "DELETE", "HEAD", "OPTIONS")) {
          visit.send(visit.connect(), request(method, target, ""));
        }
        visit.exchange(visit.connect(), request("GET", target, ""));
      }),

  SLOW_BODIES(
      "form bodies that are never completed",
      visit -> {
        String length = "Content-Length: " + visit.number(1, 10_000_000) + "\r\n";
        String head = formHead("PUT", "/siege/slow", length);
        String begun = "value=" + "s".repeat(visit.number(1, 1_000_000));
        for (int i = visit.number(1, 30); i > 0; i--) {
          WireConnection client = visit.connect();
          visit.send(client, head);
          visit.send(client, begun);
        }
        visit.linger();
      }),

  ODD_CHUNKS(
      "bodies in chunks of one byte, with invalid or endless chunk sizes",
      visit -> {
        String head =
            formHead("PUT", "/siege/chunks", "Transfer-Encoding: chunked\r\n") + "6\r\nvalue=\r\n";
        String tiny = "1\r\nc\r\n".repeat(visit.number(1, 200_000)) + "0\r\n\r\n";
        visit.exchange(visit.connect(), head + tiny);
        for (String size :
            List.of("7fffffffffffffff", "ffffffffffffffffff", "-1", "", "0x1", "1;")) {
          String odd = size + visit.any(List.of("\r\n", "\n", ";a=b", "e".repeat(100_000)));
          visit.send(visit.connect(), head + odd + "c".repeat(visit.number(1, 100_000)));
        }
        visit.linger();
      }),

  UNWANTED_BODIES(
      "bodies where none is expected, and announced bodies that are never sent",
      visit -> {
        int length = visit.number(1, 20_000_000);
        String body = "b".repeat(Math.min(length, visit.number(1, 2_000_000)));
        for (String line :
            List.of(
                "GET /v2/keys/siege",
                "OPTIONS /v2/keys/",
                "PUT //v2//keys/a",
                "DELETE /v2/keys/siege/x",
                "POST /nowhere",
                "PUT /version",
                "HEAD /health")) {
          String head = line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + length + "\r\n";
          visit.send(visit.connect(), head + "\r\n" + body);
          visit.send(visit.connect(), head + "Expect: 100-continue\r\n\r\n");
        }
        visit.linger();
      }),

  MEDIA_TYPES(
      "media types with parameters by the thousand",
      visit -> {
        String parameter = visit.any(List.of(";a=b", ";", "; q=\"", ";=", ";a=\"\\\"\"", ","));
        String type =
            "application/x-www-form-urlencoded" + parameter.repeat(visit.number(1, 200_000));
        String headers = "Content-Type: " + type + "\r\n" + lengthOf("value=1");
        visit.exchange(visit.connect(), request("PUT", "/v2/keys/siege/type", headers) + "value=1");
      }),

  CROOKED_FORMS(
      "forms and queries of separators, escapes and names that mean nothing",
      visit -> {
        String part =
            visit.any(List.of("&", "=", "%", "a&", "%2", "value=1&", "ttl=1&", "+", ";", "\0"));
        visit.exchange(
            visit.connect(), set("/siege/form", part.repeat(visit.number(1, 1_000_000))));
        visit.exchange(
            visit.connect(), get("/siege?" + part.strip().repeat(visit.number(1, 20_000))));
      }),

  STALLED_WATCHES(
      "watches on everything that are never read, while much is written",
      visit -> {
        for (int i = visit.number(1, 300); i > 0; i--) {
          visit.send(visit.connectWithSmallBuffer(), get("/?wait=true&recursive=true&stream=true"));
        }
        String value = "value=" + "w".repeat(visit.number(1, 300_000));
        visit.flood(visit.connect(), visit.number(10, 200), i -> set("/siege/watched", value + i));
        visit.linger();
      }),

  OLD_WATCHES(
      "watches from the start of the event history, and from before it",
      visit -> {
        visit.flood(visit.connect(), visit.number(1, 1000), i -> set("/siege/old/" + i, "value=o"));
        String watch = "/?wait=true&recursive=true&waitIndex=" + visit.number(1, 100_000);
        for (int i = visit.number(1, 200); i > 0; i--) {
          WireConnection client = visit.connectWithSmallBuffer();
          visit.send(client, get(watch + (i % 2 == 0 ? "&stream=true" : "")).repeat(i));
        }
        visit.linger();
      }),

  WIDE_DELETES(
      "thousands of keys deleted at once, with a watch on many of them",
      visit -> {
        String top = "/siege/wide/" + visit.number(1, 9);
        int keys = visit.number(10, 5000);
        WireConnection writer = visit.connect();
        visit.flood(writer, keys, i -> set(top + "/" + i % 70 + "/" + i, "value=w"));
        for (int i = Math.min(keys, visit.number(1, 500)); i > 0; i--) {
          visit.send(visit.connect(), get(top + "/" + i % 70 + "/" + i + "?wait=true"));
        }
        visit.exchange(writer, delete(visit.any(List.of(top, top, top, "/siege"))));
      }),

  EXPIRING_KEYS(
      "keys by the thousand whose TTLs end together",
      visit -> {
        String top = "/siege/expiring/" + visit.number(1, 9);
        visit.send(
            visit.connectWithSmallBuffer(), get(top + "?wait=true&recursive=true&stream=true"));
        WireConnection writer = visit.connect();
        visit.flood(writer, visit.number(10, 10_000), i -> set(top + "/" + i, "value=e&ttl=1"));
        visit.linger();
      }),

  IN_ORDER_POSTS(
      "keys in order by the thousand, listed sorted",
      visit -> {
        String top = "/siege/queue/" + visit.number(1, 9);
        WireConnection client = visit.connect();
        visit.flood(client, visit.number(10, 5000), i -> form("POST", top, "value=" + i));
        visit.flood(client, visit.number(1, 10), i -> get(top + "?sorted=true&recursive=true"));
      }),

  IDLE_CONNECTIONS(
      "thousands of connections that send nothing or a few bytes, or are half-closed",
      visit -> {
        String word = visit.any(List.of("", "G", "\r\n", "GET / HTTP/1.1\r\n"));
        for (int i = visit.number(10, 5000); i > 0; i--) {
          WireConnection client = visit.connect();
          if (!word.isEmpty()) {
            visit.send(client, word);
          }
          if (i % 3 == 0) {
            client.endOutput();
          }
        }
        visit.linger();
      }),

  TORN_REQUESTS(
      "connections reset in the middle of a request or a response",
      visit -> {
        String whole = set("/siege/torn", "value=" + "t".repeat(visit.number(1, 100_000)));
        for (int i = visit.number(10, 500); i > 0; i--) {
          WireConnection client = visit.connect();
          visit.send(client, whole.substring(0, visit.number(1, whole.length())));
          client.reset();
        }
      }),

  GARBLED_REQUESTS(
      "ordinary requests with some bytes changed",
      visit -> {
        for (int i = visit.number(10, 300); i > 0; i--) {
          byte[] bytes =
              set("/siege/garbled?prevExist=false", "value=1&ttl=5")
                  .getBytes(StandardCharsets.ISO_8859_1);
          for (int changes = visit.number(1, 8); changes > 0; changes--) {
            bytes[visit.number(1, bytes.length) - 1] = (byte) visit.number(1, 255);
          }
          WireConnection client = visit.connect();
          visit.send(client, Bytes.adopt(bytes));
          client.endOutput();
          visit.read(client, 1);
        }
      }),

  CROOKED_MEMBERS(
      "members API: JSON that is deep, long, truncated or about an unknown member",
      visit -> {
        String part = visit.any(List.of("[", "{\"a\":", "\"", "9", "\\u0000", "{\"peerURLs\":["));
        String json = part.repeat(visit.number(1, 200_000));
        String headers = "Content-Type: application/json\r\n" + lengthOf(json);
        for (String line :
            List.of("POST /v2/members", "PUT /v2/members/1", "DELETE /v2/members/zz")) {
          String[] words = line.split(" ");
          visit.exchange(visit.connect(), request(words[0], words[1], headers) + json);
        }
      }),

  PEER_FRAMES(
      "peer port: frames of members that never end",
      visit -> {
        for (int i = visit.number(1, 150); i > 0; i--) {
          int stream = visit.number(1, 3);
          int length = stream == 3 ? 2 << 20 : 200_000;
          String size = "%c%c%c\0".formatted(length & 0xff, length >> 8 & 0xff, length >> 16);
          String frame = "\1cv1" + (char) stream + size;
          visit.send(visit.connectToPeerPort(), frame + "\0".repeat(visit.number(1, length - 1)));
          visit.send(visit.connectToPeerPort(), "\1cv2\0\37\377\377" + "\1".repeat(length / 2));
        }
        visit.linger();
      }),

  PEER_GARBAGE(
      "peer port: whole frames of noise, unknown streams, and HTTP of all sorts",
      visit -> {
        String noise =
            IntStream.range(0, visit.number(1, 5000))
                .mapToObj(i -> Character.toString(visit.number(1, 256) - 1))
                .collect(joining());
        String size = "%c%c\0\0".formatted(noise.length() & 0xff, noise.length() >> 8);
        for (int i = visit.number(1, 50); i > 0; i--) {
          char stream = (char) visit.number(1, 4);
          visit.send(visit.connectToPeerPort(), "\1cv1" + stream + (size + noise).repeat(i));
          visit.send(visit.connectToPeerPort(), "\1cv2" + ("\0\0\0\5\1\1\2" + noise).repeat(i));
          visit.send(visit.connectToPeerPort(), noise);
          visit.send(visit.connectToPeerPort(), "GET /" + "a/".repeat(i * 1000));
          visit.exchange(visit.connectToPeerPort(), request("GET", "/members", ""));
        }
      }),

  V3_UNREAD_ANSWERS(
      "v3: hundreds of calls for large values on one connection, whose responses are never read",
      V3Mischief::unreadResponses),

  V3_STALLED_WATCHES(
      "v3: watches by the thousand that are never read, while much is written",
      V3Mischief::stalledWatches),

  V3_ENDING_LEASES("v3: leases by the thousand that end together", V3Mischief::endingLeases),

  V3_DEEP_TRANSACTIONS(
      "v3: simultaneous transactions whose keys have up to a thousand components",
      ExpandingWrites::deepTransactions),

  V3_DEEP_HISTORY(
      "v3: deep keys that are rewritten beside unread lists, and read at older revisions",
      ExpandingWrites::deepHistory),

  V3_DEEP_DELETES(
      "v3: deletes of ranges with many directories that v2 has made", ExpandingWrites::deepDeletes),

  V3_COPIED_TRANSACTIONS(
      "v3: transactions of long leased keys, and of thousands of puts that keep their values",
      ExpandingWrites::copiedTransactions),

  V3_LARGE_JSON(
      "v3: values of up to 10 MB in JSON, with their previous values", ExpandingWrites::largeJson),

  V3_FRAMES("HTTP/2: small frames of all sorts without end", V3Mischief::frames),

  V3_RESETS("v3: calls that are begun and reset at once", V3Mischief::resets),

  V3_GARBLED("v3: ordinary calls with some bytes changed", V3Mischief::garbled);

  private static final String FORM = "Content-Type: application/x-www-form-urlencoded\r\n";

  private final String description;
  private final Misbehavior behavior;

  /** The behavior of one client. It may end early when a connection breaks. */
  private interface Misbehavior {
    void play(SiegeClient visit) throws IOException, InterruptedException;
  }

  Mischief(String description, Misbehavior behavior) {
    this.description = description;
    this.behavior = behavior;
  }

  void play(SiegeClient visit) throws IOException, InterruptedException {
    behavior.play(visit);
  }

  /** Returns the name used on the command line. */
  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  String description() {
    return description;
  }

  /**
   * Parses command line names; an empty list means all kinds.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  static List<Mischief> parse(List<String> words) {
    Map<String, Mischief> known = new LinkedHashMap<>();
    List.of(values()).forEach(kind -> known.put(kind.word(), kind));
    for (String word : words) {
      if (!known.containsKey(word)) {
        throw new IllegalArgumentException("--only knows " + known.keySet() + ", not " + word);
      }
    }
    return words.isEmpty() ? List.of(values()) : words.stream().map(known::get).toList();
  }

  private static String get(String key) {
    return request("GET", "/v2/keys" + key, "");
  }

  static String delete(String key) {
    return request("DELETE", "/v2/keys" + key + "?recursive=true", "");
  }

  static String set(String key, String form) {
    return form("PUT", key, form);
  }

  private static String form(String method, String key, String form) {
    return formHead(method, key, lengthOf(form)) + form;
  }

  private static String formHead(String method, String key, String length) {
    return request(method, "/v2/keys" + key, length + FORM);
  }

  static String lengthOf(String body) {
    return "Content-Length: " + body.length() + "\r\n";
  }

  /** Returns the complete head of a request. */
  static String request(String method, String target, String headers) {
    return method + " " + target + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n";
  }
}
