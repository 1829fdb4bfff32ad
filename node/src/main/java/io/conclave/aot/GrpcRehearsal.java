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
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The gRPC part of the {@link MemberRehearsal}. Without it, the first v3 client would block an
 * event loop for half a second of class loading.
 */
final class GrpcRehearsal {

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  /** Time without data after which a call counts as finished. */
  private static final int SILENCE_MILLIS = 150;

  private final Socket socket;
  private final DataOutputStream out;
  private int stream = 1;

  private GrpcRehearsal(Socket socket) throws IOException {
    this.socket = socket;
    this.out = new DataOutputStream(socket.getOutputStream());
  }

  /** Makes the calls one after the other, and ignores the responses. */
  static void play(URI member) throws IOException, MalformedMessage {
    try (var socket = new Socket(member.getHost(), member.getPort())) {
      socket.setSoTimeout(SILENCE_MILLIS);
      new GrpcRehearsal(socket).makeCalls();
    }
  }

  private void makeCalls() throws IOException, MalformedMessage {
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    frame(out, SETTINGS, 0, 0, new byte[0]);
    var watch = new WatchCreateRequest().key("/").rangeEnd("0").startRevision(1).prevKv(true);
    call(WatchService.WATCH, new WatchRequest().createRequest(watch));
    call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().id(1).ttl(60));
    call(LeaseService.LEASE_KEEP_ALIVE, new LeaseKeepAliveRequest().id(1));
    call(KvService.PUT, new PutRequest().key("/a").value("1").lease(1));
    call(
        KvService.TXN,
        new TxnRequest()
            .compare(List.of(new Compare().key("/a").version(1)))
            .success(List.of(new RequestOp().requestPut(new PutRequest().key("/a")))));
    // This request also loads the parser of the JSON gateway.
    Bytes range = Bytes.utf8("{\"key\":\"Lw==\",\"range_end\":\"MA==\"}");
    call(KvService.RANGE, (RangeRequest) MessageJson.read(RangeRequest.TYPE, range));
    call(KvService.DELETE_RANGE, new DeleteRangeRequest().key("/a"));
    call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(1));
    call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(1)); // This rehearses an error.
    call(ClusterService.MEMBER_LIST, new MemberListRequest());
    call(MaintenanceService.STATUS, new StatusRequest());
  }

  private <Q extends Message> void call(Rpc<Q, ?> call, Q content) throws IOException {
    String fields =
        field(":method", "POST")
            + field(":path", "/" + call.path())
            + field("content-type", "application/grpc");
    frame(out, HEADERS, END_HEADERS, stream, fields.getBytes(StandardCharsets.US_ASCII));
    byte[] request = Protobuf.encode(content).toArray();
    ByteBuffer message = ByteBuffer.allocate(1 + Integer.BYTES + request.length);
    message.put((byte) 0).putInt(request.length).put(request);
    frame(out, DATA, END_STREAM, stream, message.array());
    stream += 2;
    try {
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (SocketTimeoutException silent) {
      // The next call is due.
    }
  }

  private static String field(String name, String value) {
    return "\0%c%s%c%s".formatted(name.length(), name, value.length(), value);
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] content)
      throws IOException {
    out.writeInt(content.length << Byte.SIZE | type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(content);
  }
}
