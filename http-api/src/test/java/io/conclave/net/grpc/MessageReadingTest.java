package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Valid but unusual encodings of requests, in protobuf and in JSON. */
final class MessageReadingTest {
  private static Message decode(String type, String hex) throws MalformedMessage {
    return Protobuf.decode(
        EtcdApi.type(type), Bytes.adopt(HexFormat.of().parseHex(hex.replace(" ", ""))));
  }

  private static Message parse(String type, String json) throws MalformedMessage {
    return MessageJson.read(EtcdApi.type(type), Bytes.utf8(json));
  }

  private static List<String> setFields(Message message) {
    return message.type().fields().stream()
        .filter(field -> message.valueOrNull(field) != null)
        .map(MessageType.Field::name)
        .toList();
  }

  @Test
  void theLastMemberOfAOneofCounts() throws MalformedMessage {
    assertEquals(List.of("request_put"), setFields(decode("RequestOp", "0a00 1200")));
    assertEquals(List.of("request_range"), setFields(decode("RequestOp", "1200 2200 0a00")));
    assertEquals(List.of("progress_request"), setFields(decode("WatchRequest", "0a00 1200 1a00")));
    assertEquals(List.of("key", "lease"), setFields(decode("Compare", "2005 1a0161 3a0162 4001")));
    assertEquals(
        List.of("cancel_request"),
        setFields(parse("WatchRequest", "{\"create_request\":{},\"cancel_request\":{}}")));
  }

  @Test
  void twoOccurrencesOfAMessageFieldAreMerged() throws MalformedMessage {
    Message leader = decode("ResignRequest", "0a05 0a0161 1801 0a02 1807").message("leader").get();
    assertEquals("a", leader.bytes("name").utf8());
    assertEquals(7, leader.number("rev"));
    Message create = decode("WatchRequest", "0a02 2800 0a02 2801").message("create_request").get();
    assertEquals(List.of(0L, 1L), create.numbers("filters"));
  }

  @Test
  void aMemberOfAOneofIsNotMergedAcrossAnotherMember() throws MalformedMessage {
    Message operation = decode("RequestOp", "1203 0a0161 0a00 1203 120162");
    assertEquals(List.of("value"), setFields(operation.message("request_put").get()));
  }

  @Test
  void unknownGroupsAreSkippedWithTheirContent() throws MalformedMessage {
    Message range = decode("RangeRequest", "0a0161 a306 0a0162 ab06 1801 ac06 a406 3801");
    assertEquals(List.of("key", "serializable"), setFields(range));
    assertEquals("a", range.bytes("key").utf8());
  }

  @Test
  void unbalancedGroupsAndWrongWireTypesAreRefused() {
    for (String hex : List.of("a306", "a406", "a306 ac06", "0b 0c", "1001", "1a00", "0000")) {
      assertThrows(MalformedMessage.class, () -> decode("RangeRequest", hex), hex);
    }
  }

  @Test
  void groupsAreNestedNoDeeperThanMessages() throws MalformedMessage {
    int depth = ReadLimits.DEPTH_MAX;
    String deepest = "a306".repeat(depth) + "a406".repeat(depth);
    assertEquals(List.of(), setFields(decode("RangeRequest", deepest)));
    var refusal =
        assertThrows(
            MalformedMessage.class, () -> decode("RangeRequest", "a306" + deepest + "a406"));
    assertTrue(refusal.getMessage().contains("nested deeper"), refusal.getMessage());
  }

  @Test
  void base64MayHaveLineEndsButNoOtherJunk() throws MalformedMessage {
    assertEquals(
        "foob", parse("PutRequest", "{\"key\":\"Zm9v\\r\\nYg==\\n\"}").bytes("key").utf8());
    assertThrows(MalformedMessage.class, () -> parse("PutRequest", "{\"key\":\"Zm 9v\"}"));
  }

  @Test
  void jsonNullIsAnEmptyRequest() throws MalformedMessage {
    assertEquals(List.of(), setFields(parse("RangeRequest", " null ")));
    assertEquals(
        2, MessageJson.readAll(EtcdApi.type("WatchRequest"), Bytes.utf8("null {}")).size());
  }

  @Test
  void theLastValueOfARepeatedJsonNameCounts() throws MalformedMessage {
    Message add = parse("MemberAddRequest", "{\"peerURLs\":[\"a\"],\"peerURLs\":[\"b\"]}");
    assertEquals(List.of("b"), add.texts("peerURLs"));
    assertEquals(List.of(), setFields(parse("PutRequest", "{\"lease\":1,\"lease\":null}")));
  }
}
