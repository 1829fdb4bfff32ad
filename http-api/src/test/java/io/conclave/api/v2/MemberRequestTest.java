package io.conclave.api.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.api.v2.MemberRequest.Invalid;
import io.conclave.api.v2.MemberRequest.Valid;
import io.conclave.base.Bytes;
import io.conclave.net.http.RequestBody;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership.Change;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing of requests that change members, and the order of the checks. */
final class MemberRequestTest {
  private static final String JSON = "application/json";
  private static final String URLS = "{\"peerURLs\":[\"http://a:1\"]}";

  @Test
  void urlsAreSortedAndKeptTwice() {
    assertEquals(
        List.of("http://b:3", "http://b:3", "http://z:9"),
        addedUrls("{\"peerURLs\":[\"http://z:9\",\" http://b:3\",\"HTTP://b:3\"]}"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        " { \"PEERurls\" : [ \"http://a:1\" ] } ",
        "{\"name\":\"ignored\",\"peerURLs\":[\"http://a:1\"],\"clientURLs\":[\"x\"],\"id\":{}}",
        "{\"peerURLs\":[\"http://other:1\"],\"peerurls\":[\"http://a:1\"]}",
        "{\"peerURLs\":[\"\\u0068ttp://a:1\"]}"
      })
  void namesMayBeInAnyCaseAndOthersDontCount(String body) {
    assertEquals(List.of("http://a:1"), addedUrls(body));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "`` | unexpected end of JSON input",
        "` ` | unexpected end of JSON input",
        "{ | unexpected end of JSON input",
        "{\"peerURLs\":[\"http:// | unexpected end of JSON input",
        "x | invalid character 'x' looking for beginning of value",
        "}{ | invalid character '}' looking for beginning of value",
        "[] | found an array instead of an object with peerURLs",
        "1 | found a number instead of an object with peerURLs",
        "{\"peerURLs\":\"x\"} | found a string instead of the array peerURLs",
        "{\"peerURLs\":{},\"peerurls\":[]} | found an object instead of the array peerURLs",
        "{\"peerURLs\":[1]} | found a number instead of a URL in peerURLs",
        "{\"peerURLs\":[true]} | found a boolean instead of a URL in peerURLs",
        "null | no valid URLs given",
        "{} | no valid URLs given",
        "{\"peerURLs\":null} | no valid URLs given",
        "{\"peerURLs\":[]} | no valid URLs given",
        "{\"peerURLs\":[null]} | `URL scheme must be http or https: `",
        "{\"peerURLs\":[\".\"]} | URL scheme must be http or https: .",
        "{\"peerURLs\":[\"a:1\"]} | URL scheme must be http or https: a:1",
        "{\"peerURLs\":[\"ftp://a:1\"]} | URL scheme must be http or https: ftp://a:1",
        "{\"peerURLs\":[\"http://a:1/\"]} | URL must not contain a path: http://a:1/",
        "{\"peerURLs\":[\"http://a\"]}"
            + " | URL address does not have the form \"host:port\": http://a",
        "{\"peerURLs\":[\"http://a:1:2\"]}"
            + " | URL address does not have the form \"host:port\": http://a:1:2",
        "{\"peerURLs\":[\"http://ok:1\",\"bad\"]} | URL scheme must be http or https: bad",
      })
  void aBodyIsRefused(String body, String message) {
    Invalid expected = new Invalid(400, message);
    assertEquals(expected, add(body));
    assertEquals(expected, MemberRequest.update("1", JSON, RequestBody.of(Bytes.utf8(body))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"peerURLs\":[\"http://a:1\"]} x",
        "{\"peerURLs\":[\"http://a:1\"]}{}",
        "{'peerURLs':[]}",
        "{\"peerURLs\":[\"\u0001\"]}",
        "tru",
        "\0\0\0{\0",
        "[[["
      })
  void whatIsNoJsonIsRefused(String body) {
    assertEquals(400, ((Invalid) add(body)).status());
  }

  @Test
  void deepNestingIsRefused() {
    assertEquals(400, ((Invalid) add("[".repeat(50_000))).status());
  }

  @Test
  void aBodyHasAMostLength() {
    String blanks = " ".repeat(MemberRequest.BODY_BYTES_MAX - URLS.length());
    assertEquals(List.of("http://a:1"), addedUrls(URLS + blanks));
    assertEquals(
        new Invalid(413, "the request body is larger than 65536 bytes"), add(URLS + blanks + " "));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "application/json; charset=utf-8",
        "Application/JSON",
        "application/x-www-form-urlencoded"
      })
  void theContentTypeIsExactlyJson(String type) {
    Invalid expected = new Invalid(415, "Bad Content-Type " + type + ", accept application/json");
    assertEquals(expected, MemberRequest.add(type, RequestBody.of(Bytes.utf8("x"))));
    assertEquals(expected, MemberRequest.update("1", type, RequestBody.of(Bytes.utf8("x"))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"xyz", "-1", "+1", "0x1", "11112222333344445", "1/", "leader"})
  void anIdIsReadFirst(String id) {
    Invalid expected = new Invalid(404, "No such member: " + id);
    assertEquals(expected, MemberRequest.update(id, "", RequestBody.of(Bytes.utf8("x"))));
    assertEquals(expected, MemberRequest.remove(id));
  }

  @Test
  void anIdIsHexOfEitherCase() {
    MemberId id = new MemberId(0x8e9e05c52164694dL);
    assertEquals(new Valid(new Change.Remove(id)), MemberRequest.remove("8E9E05c52164694d"));
    assertEquals(
        new Valid(new Change.UpdatePeerUrls(id, List.of("http://a:1"))),
        MemberRequest.update("08e9e05c52164694d", JSON, RequestBody.of(Bytes.utf8(URLS))));
  }

  private static List<String> addedUrls(String body) {
    return ((Change.Add) ((Valid) add(body)).change()).member().peerUrls();
  }

  private static MemberRequest add(String body) {
    return MemberRequest.add(JSON, RequestBody.of(Bytes.utf8(body)));
  }
}
