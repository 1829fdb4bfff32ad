package io.conclave.aot;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import javax.net.SocketFactory;

/**
 * The gRPC part of the {@link MemberRehearsal}. Without it, the first v3 client would block an
 * event loop for half a second of class loading.
 */
final class GrpcRehearsal {

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;
  private static final short INITIAL_WINDOW_SIZE = 4;
  private static final int WINDOW_BYTES = 1 << 30;

  private static final int TIMEOUT_MILLIS = 10_000;

  /** The usual calls are repeated until the JVM has compiled their code. */
  private static final int ROUNDS = 20;

  private final Http2HeadersEncoder headers = new DefaultHttp2HeadersEncoder();
  private final DataInputStream in;
  private final DataOutputStream out;
  private int stream = 1;

  private GrpcRehearsal(Socket socket) throws IOException {
    this.in = new DataInputStream(socket.getInputStream());
    this.out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
  }

  /** Makes the calls one after the other, and ignores the responses. */
  static void play(URI member, SocketFactory sockets) throws IOException, MalformedMessage {
    try (var socket = sockets.createSocket(member.getHost(), member.getPort())) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      new GrpcRehearsal(socket).makeCalls();
    }
  }

  private void makeCalls() throws IOException, MalformedMessage {
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    frame(
        out,
        SETTINGS,
        0,
        0,
        ByteBuffer.allocate(6).putShort(INITIAL_WINDOW_SIZE).putInt(WINDOW_BYTES).array());
    frame(out, WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(WINDOW_BYTES).array());
    var watch = new WatchCreateRequest().key("/").rangeEnd("0").startRevision(1).prevKv(true);
    call(WatchService.WATCH, new WatchRequest().createRequest(watch));
    call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().id(1).ttl(60));
    for (int round = 0; round < ROUNDS; round++) {
      makeUsualCalls("/registry/pods/" + round);
    }
    // This request also loads the parser of the JSON gateway.
    Bytes range = Bytes.utf8("{\"key\":\"Lw==\",\"range_end\":\"MA==\"}");
    call(KvService.RANGE, (RangeRequest) new MessageJson(false).first(RangeRequest.TYPE, range));
    call(KvService.DELETE_RANGE, new DeleteRangeRequest().key("/registry/pods/0"));
    call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(1));
    call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(1)); // This rehearses an error.
    call(ClusterService.MEMBER_LIST, new MemberListRequest());
    call(MaintenanceService.STATUS, new StatusRequest());
  }

  private void makeUsualCalls(String key) throws IOException {
    var put = new PutRequest().key(key).value("x".repeat(2000));
    var get = new RangeRequest().key(key);
    var exists =
        new Compare()
            .key(key)
            .target(Compare.CompareTarget.MOD)
            .result(Compare.CompareResult.GREATER)
            .modRevision(0);
    call(KvService.PUT, put);
    call(KvService.RANGE, get);
    call(
        KvService.TXN,
        new TxnRequest()
            .compare(List.of(exists))
            .success(
                List.of(
                    new RequestOp().requestPut(new PutRequest().key(key).value("small").lease(1))))
            .failure(List.of(new RequestOp().requestRange(get))));
    call(LeaseService.LEASE_KEEP_ALIVE, new LeaseKeepAliveRequest().id(1));
    // Clients of gRPC send these frames to size their windows.
    frame(out, PING, 0, 0, new byte[Long.BYTES]);
    frame(out, WINDOW_UPDATE, 0, 0, new byte[] {0, 0, 0, 1});
  }

  private <Q extends Message> void call(Rpc<Q, ?> call, Q content) throws IOException {
    frame(out, HEADERS, END_HEADERS, stream, headersOf(call));
    byte[] request = Protobuf.encode(content).toArray();
    ByteBuffer message = ByteBuffer.allocate(1 + Integer.BYTES + request.length);
    message.put((byte) 0).putInt(request.length).put(request);
    frame(out, DATA, END_STREAM, stream, message.array());
    out.flush();
    awaitResponse();
    stream += 2;
  }

  /** Skips frames up to the first message of the newest call, or to its end. */
  private void awaitResponse() throws IOException {
    while (true) {
      int lengthAndType = in.readInt();
      boolean ends = (in.readByte() & END_STREAM) != 0;
      int id = in.readInt();
      in.skipNBytes(lengthAndType >>> Byte.SIZE);
      if (id == stream && (ends || (byte) lengthAndType == DATA)) {
        return;
      }
    }
  }

  private byte[] headersOf(Rpc<?, ?> call) throws IOException {
    var fields =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme("http")
            .authority("localhost")
            .path("/" + call.path())
            .add("content-type", "application/grpc")
            .add("te", "trailers")
            .add("grpc-timeout", TIMEOUT_MILLIS + stream + "m");
    ByteBuf encoded = Unpooled.buffer();
    try {
      headers.encodeHeaders(stream, fields, encoded);
    } catch (Http2Exception invalid) {
      throw new IOException(invalid);
    }
    return ByteBufUtil.getBytes(encoded);
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] content)
      throws IOException {
    out.writeInt(content.length << Byte.SIZE | type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(content);
  }
}
