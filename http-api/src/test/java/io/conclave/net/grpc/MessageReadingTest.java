package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Valid but unusual encodings of requests, in protobuf and in JSON. */
final class MessageReadingTest {
  private static Message decode(MessageType type, String hex) throws MalformedMessage {
    return Protobuf.decode(type, hex(hex), new ReadLimits(ReadLimits.VALUES_MAX));
  }

  private static Bytes hex(String digits) {
    return Bytes.adopt(HexFormat.of().parseHex(digits.replace(" ", "")));
  }

  private static Message parse(MessageType type, String json) throws MalformedMessage {
    return new MessageJson(false).first(type, Bytes.utf8(json));
  }

  private static List<String> setFields(Message message) {
    return message.type().fields().stream()
        .filter(field -> message.valueOrNull(field) != null)
        .map(MessageType.Field::name)
        .toList();
  }

  @Test
  void theValuesOfARequestAreViewsUnlessItIsPadded() throws MalformedMessage {
    var put =
        new RequestOp()
            .requestPut(new PutRequest().key(hex("61")).value(Bytes.adopt(new byte[2_000])));
    Bytes txn = Protobuf.encode(new TxnRequest().success(List.of(put, put)));
    assertEquals(0, firstValue(txn).retainedBytesBeside(txn));
    Bytes unknownField = hex("7a 8020").concat(Bytes.adopt(new byte[4_096]));
    assertEquals(2_000, firstValue(txn.concat(unknownField)).retainedBytes());
  }

  private static Bytes firstValue(Bytes txn) throws MalformedMessage {
    var request = (TxnRequest) Protobuf.decodeRequest(TxnRequest.TYPE, txn, new ReadLimits(100));
    return request.success().getFirst().requestPut().orElseThrow().value();
  }

  @Test
  void theLastMemberOfAOneofCounts() throws MalformedMessage {
    assertEquals(List.of("request_put"), setFields(decode(RequestOp.TYPE, "0a00 1200")));
    assertEquals(List.of("request_range"), setFields(decode(RequestOp.TYPE, "1200 2200 0a00")));
    assertEquals(
        List.of("progress_request"), setFields(decode(WatchRequest.TYPE, "0a00 1200 1a00")));
    assertEquals(
        List.of("key", "lease"), setFields(decode(Compare.TYPE, "2005 1a0161 3a0162 4001")));
    assertEquals(
        List.of("cancel_request"),
        setFields(parse(WatchRequest.TYPE, "{\"create_request\":{},\"cancel_request\":{}}")));
  }

  @Test
  void twoOccurrencesOfAMessageFieldAreMerged() throws MalformedMessage {
    var leader = ResignRequest.parse(hex("0a05 0a0161 1801 0a02 1807")).leader().get();
    assertEquals("a", leader.name().utf8());
    assertEquals(7, leader.rev());
    var create = WatchRequest.parse(hex("0a02 2800 0a02 2801")).createRequest().get();
    assertEquals(
        List.of(WatchCreateRequest.FilterType.NOPUT, WatchCreateRequest.FilterType.NODELETE),
        create.filters());
  }

  @Test
  void aMemberOfAOneofIsNotMergedAcrossAnotherMember() throws MalformedMessage {
    var operation = RequestOp.parse(hex("1203 0a0161 0a00 1203 120162"));
    assertEquals(List.of("value"), setFields(operation.requestPut().get()));
  }

  @Test
  void unknownGroupsAreSkippedWithTheirContent() throws MalformedMessage {
    var range = RangeRequest.parse(hex("0a0161 a306 0a0162 ab06 1801 ac06 a406 3801"));
    assertEquals(List.of("key", "serializable"), setFields(range));
    assertEquals("a", range.key().utf8());
  }

  @Test
  void unbalancedGroupsAndWrongWireTypesAreRefused() {
    for (String hex : List.of("a306", "a406", "a306 ac06", "0b 0c", "1001", "1a00", "0000")) {
      assertThrows(MalformedMessage.class, () -> decode(RangeRequest.TYPE, hex), hex);
    }
  }

  @Test
  void groupsAreNestedNoDeeperThanMessages() throws MalformedMessage {
    int depth = ReadLimits.DEPTH_MAX;
    String deepest = "a306".repeat(depth) + "a406".repeat(depth);
    assertEquals(List.of(), setFields(decode(RangeRequest.TYPE, deepest)));
    var refusal =
        assertThrows(
            MalformedMessage.class, () -> decode(RangeRequest.TYPE, "a306" + deepest + "a406"));
    assertTrue(refusal.getMessage().contains("nested deeper"), refusal.getMessage());
  }

  @Test
  void theLimitOnValuesFollowsTheSizeOfTransactions() throws MalformedMessage {
    String put = "{\"requestPut\":{\"key\":\"YQ==\",\"value\":\"YQ==\"}}";
    Bytes json = Bytes.utf8("{\"success\":[" + (put + ",").repeat(12_999) + put + "]}");
    long valuesMax = ReadLimits.valuesMax(13_000);
    Bytes wire =
        Protobuf.encode(
            new MessageJson(false).first(TxnRequest.TYPE, json, new ReadLimits(valuesMax)));
    assertEquals(
        13_000,
        ((TxnRequest) Protobuf.decode(TxnRequest.TYPE, wire, new ReadLimits(valuesMax)))
            .success()
            .size());
    assertThrows(
        MalformedMessage.class,
        () -> Protobuf.decode(TxnRequest.TYPE, wire, new ReadLimits(ReadLimits.valuesMax(128))));
  }

  @Test
  void base64MayHaveLineEndsButNoOtherJunk() throws MalformedMessage {
    assertEquals(
        "foob",
        ((PutRequest) parse(PutRequest.TYPE, "{\"key\":\"Zm9v\\r\\nYg==\\n\"}")).key().utf8());
    assertThrows(MalformedMessage.class, () -> parse(PutRequest.TYPE, "{\"key\":\"Zm 9v\"}"));
  }

  @Test
  void jsonNullIsAnEmptyRequest() throws MalformedMessage {
    assertEquals(List.of(), setFields(parse(RangeRequest.TYPE, " null ")));
    assertEquals(2, new MessageJson(false).all(WatchRequest.TYPE, Bytes.utf8("null {}")).size());
  }

  @Test
  void theLastValueOfARepeatedJsonNameCounts() throws MalformedMessage {
    var add =
        (MemberAddRequest)
            parse(MemberAddRequest.TYPE, "{\"peerURLs\":[\"a\"],\"peerURLs\":[\"b\"]}");
    assertEquals(List.of("b"), add.peerUrls());
    assertEquals(List.of(), setFields(parse(PutRequest.TYPE, "{\"lease\":1,\"lease\":null}")));
  }

  @Test
  void integersMayHaveAFractionOfZeroOrAnExponent() throws MalformedMessage {
    for (String number : List.of("30.0", "3e1", "\"3E+1\"", "300e-1")) {
      assertEquals(30, ((PutRequest) parse(PutRequest.TYPE, "{\"lease\":" + number + "}")).lease());
    }
    for (String number : List.of("0.5", "1e19", "1e999999999", "1e-999999999", "\"\"", "true")) {
      assertThrows(
          MalformedMessage.class, () -> parse(PutRequest.TYPE, "{\"lease\":" + number + "}"));
    }
  }

  @Test
  void base64MayBeUrlSafeAndUnpadded() throws MalformedMessage {
    assertEquals(
        "???>>>a", ((PutRequest) parse(PutRequest.TYPE, "{\"key\":\"Pz8_Pj4-YQ\"}")).key().utf8());
  }

  /** A long string takes another way through the parser. */
  @Test
  void aLongValueHasTheSameNotations() throws MalformedMessage {
    int lines = 200_000;
    String expected = "???>>>".repeat(lines) + "a";
    for (String line : List.of("Pz8/Pj4+", "Pz8_Pj4-", "Pz8\\/Pj\\r\\n4\\u002B")) {
      for (String end : List.of("YQ==", "YQ")) {
        String json = "{\"value\": \"" + line.repeat(lines) + end + "\", \"key\":\"Pz8_\"}";
        var put = (PutRequest) parse(PutRequest.TYPE, json);
        assertTrue(expected.equals(put.value().utf8()), line + end);
        assertEquals("???", put.key().utf8());
      }
    }
    for (String junk : List.of("!\"}", " YQ\"}", "YQ==YQ==\"}", "\\u0159Q\"}", "\\\"\"}", "YQ")) {
      String json = "{\"value\":\"" + "Pz8/Pj4+".repeat(lines) + junk;
      assertThrows(MalformedMessage.class, () -> parse(PutRequest.TYPE, json), junk);
    }
    String name = "{\"name\":\"" + "n".repeat(2 << 20) + "\"}";
    assertThrows(MalformedMessage.class, () -> parse(AuthRoleAddRequest.TYPE, name));
  }

  @Test
  void largeRequestsShareOneBudget() throws MalformedMessage {
    var limits = new GrpcServer.Limits(1 << 20, 100_000, new Semaphore(16));
    Bytes wire = Bytes.utf8("\n\0".repeat(60_000)); // empty comparisons
    ReadLimits first = limits.forRequest();
    ReadLimits second = limits.forRequest();
    Protobuf.decode(TxnRequest.TYPE, wire, first);
    var refusal =
        assertThrows(MalformedMessage.class, () -> Protobuf.decode(TxnRequest.TYPE, wire, second));
    assertEquals(EtcdError.TOO_MANY_REQUESTS.status(), refusal.status(EtcdError.INVALID_PLAIN));
    first.release();
    second.release();
    assertEquals(16, limits.parsed().availablePermits());
  }
}
