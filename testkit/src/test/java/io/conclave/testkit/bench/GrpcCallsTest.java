package io.conclave.testkit.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.TxnRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GrpcCallsTest {
  private static final int PREFACE_BYTES = 24;
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  private final GrpcCalls calls =
      new GrpcCalls(
          Target.parse("http://127.0.0.1:1", "", false).calling(Workload.V3_TXN.grpcPath()));

  @Test
  void eachCallIsAStreamOfItsOwnAndNamesItsMethod() throws Exception {
    ByteBuffer first = calls.beginRequest(ByteBuffer.wrap(new byte[] {7}));
    first.position(PREFACE_BYTES);
    assertEquals("SETTINGS 0 0:", frame(first));
    assertEquals("HEADERS 4 1: /etcdserverpb.KV/Txn", frame(first));
    assertEquals("DATA 1 1: 07", frame(first));
    assertFalse(first.hasRemaining());
    assertTrue(calls.feed(ByteBuffer.wrap(answer("0"))));
    ByteBuffer second = calls.beginRequest(ByteBuffer.wrap(new byte[] {8}));
    assertEquals("HEADERS 4 3: /etcdserverpb.KV/Txn", frame(second));
    assertEquals("DATA 1 3: 08", frame(second));
  }

  @Test
  void renewalsShareACallThatStaysOpen() throws Exception {
    GrpcCalls renewals =
        new GrpcCalls(
            Target.parse("http://127.0.0.1:1", "", false)
                .calling(Workload.V3_KEEP_ALIVE.grpcPath()));
    ByteBuffer first = renewals.beginRequest(ByteBuffer.wrap(new byte[] {7}));
    first.position(PREFACE_BYTES);
    assertEquals("SETTINGS 0 0:", frame(first));
    assertEquals("HEADERS 4 1: /etcdserverpb.Lease/LeaseKeepAlive", frame(first));
    assertEquals("DATA 0 1: 07", frame(first));
    byte[] head = encode(new DefaultHttp2Headers().status("200"));
    assertFalse(renewals.feed(frame(HEADERS, END_HEADERS, 1, head)));
    assertTrue(renewals.feed(frame(DATA, 0, 1, new byte[20])));
    assertEquals(Optional.empty(), renewals.failure());
    assertEquals("DATA 0 1: 08", frame(renewals.beginRequest(ByteBuffer.wrap(new byte[] {8}))));

    byte[] trailers = encode(new DefaultHttp2Headers().set("grpc-status", "14"));
    assertTrue(renewals.feed(frame(HEADERS, END_HEADERS | END_STREAM, 1, trailers)));
    assertEquals(Optional.of(Failure.GRPC_STATUS), renewals.failure());
    ByteBuffer anew = renewals.beginRequest(ByteBuffer.wrap(new byte[] {9}));
    assertEquals("HEADERS 4 3: /etcdserverpb.Lease/LeaseKeepAlive", frame(anew));
  }

  @Test
  void anAnswerMayComeInAnyPieces() throws Exception {
    for (int call = 0; call < 3; call++) {
      calls.beginRequest(ByteBuffer.allocate(0));
      byte[] answer = answer("0");
      for (int i = 0; i < answer.length; i++) {
        boolean last = i == answer.length - 1;
        assertEquals(last, calls.feed(ByteBuffer.wrap(answer, i, 1)), "byte " + i);
      }
      assertEquals(Optional.empty(), calls.failure());
    }
  }

  @Test
  void anotherStatusThanOkIsAFailure() throws Exception {
    calls.beginRequest(ByteBuffer.allocate(0));
    assertTrue(calls.feed(ByteBuffer.wrap(answer("14"))));
    assertEquals(Optional.of(Failure.GRPC_STATUS), calls.failure());
  }

  @Test
  void questionsOfTheServerAreAnsweredWithTheNextRequest() throws Exception {
    calls.beginRequest(ByteBuffer.allocate(0));
    assertFalse(calls.feed(frame(SETTINGS, 0, 0, new byte[0])));
    assertTrue(calls.feed(ByteBuffer.wrap(answer("0"))));
    calls.feed(frame(PING, 0, 0, new byte[] {1, 2, 3, 4, 5, 6, 7, 8}));
    ByteBuffer next = calls.beginRequest(ByteBuffer.allocate(0));
    assertEquals("SETTINGS 1 0:", frame(next));
    assertEquals("PING 1 0: 0102030405060708", frame(next));
  }

  @Test
  void aServerWithoutHttp2IsNoticed() {
    calls.beginRequest(ByteBuffer.allocate(0));
    byte[] text = "HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    assertThrows(MalformedResponse.class, () -> calls.feed(ByteBuffer.wrap(text)));
  }

  /** Otherwise the benchmark would measure a transaction that writes nothing. */
  @Test
  void transactionsPutTheKeyThatTheyCompare() throws Exception {
    ByteBuffer framed = new V3Messages(101, 8).all(Workload.V3_TXN).getLast();
    assertEquals(0, framed.get());
    assertEquals(framed.getInt(), framed.remaining());
    var txn = TxnRequest.parse(Bytes.copyOf(framed));
    var compare = txn.compare().getFirst();
    var put = txn.success().getFirst().requestPut().orElseThrow();
    assertEquals("/conclave-bench-v3/d0001/k0000", compare.key().utf8());
    assertEquals(compare.key(), put.key());
    assertEquals(8, put.value().length());
  }

  private byte[] answer(String status) throws Exception {
    Http2Headers head = new DefaultHttp2Headers().status("200").set("content-type", "a/grpc");
    Http2Headers trailers = new DefaultHttp2Headers().set("grpc-status", status);
    return Bytes.copyOf(frame(HEADERS, END_HEADERS, 1, encode(head)))
        .concat(Bytes.copyOf(frame(DATA, 0, 1, new byte[700])))
        .concat(Bytes.copyOf(frame(HEADERS, END_HEADERS | END_STREAM, 1, encode(trailers))))
        .toArray();
  }

  private byte[] encode(Http2Headers headers) throws Exception {
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(1, headers, block);
    return ByteBufUtil.getBytes(block);
  }

  private static ByteBuffer frame(int type, int flags, int stream, byte[] payload) {
    ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
    frame.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream);
    return frame.put(payload).flip();
  }

  /** Type, flags, stream and content of the next frame that the client sends. */
  private String frame(ByteBuffer sent) throws Exception {
    int head = sent.getInt();
    String flagsAndStream = " " + sent.get() + " " + sent.getInt() + ":";
    byte[] payload = new byte[head >>> 8];
    sent.get(payload);
    String hex = payload.length == 0 ? "" : " " + HexFormat.of().formatHex(payload);
    return switch (head & 0xff) {
      case DATA -> "DATA" + flagsAndStream + hex;
      case HEADERS ->
          "HEADERS"
              + flagsAndStream
              + " "
              + decoder.decodeHeaders(1, Unpooled.wrappedBuffer(payload)).path();
      case SETTINGS -> "SETTINGS" + flagsAndStream + hex;
      case PING -> "PING" + flagsAndStream + hex;
      default -> throw new IOException("frame of type " + (head & 0xff));
    };
  }
}
