package io.conclave.aot;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.Protobuf;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The gRPC part of the {@link MemberRehearsal}. Without it, the first v3 client would block an
 * event loop for half a second of class loading.
 */
final class GrpcRehearsal {
  /** The calls to make: one method and its request per line. The key is "/a". */
  private static final String CALLS =
      """
      Watch/Watch {"create_request":{"key":"Lw==","range_end":"MA==","start_revision":1,"prev_kv":true}}
      Lease/LeaseGrant {"ID":1,"TTL":60}
      Lease/LeaseKeepAlive {"ID":1}
      KV/Put {"key":"L2E=","value":"MQ==","lease":1}
      KV/Txn {"compare":[{"key":"L2E=","version":1}],"success":[{"request_put":{"key":"L2E="}}]}
      KV/Range {"key":"Lw==","range_end":"MA=="}
      KV/DeleteRange {"key":"L2E="}
      Lease/LeaseRevoke {"ID":1}
      Lease/LeaseRevoke {"ID":1}
      Cluster/MemberList {}
      Maintenance/Status {}
      """;

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  /** Time without data after which a call counts as finished. */
  private static final int SILENCE_MILLIS = 150;

  private GrpcRehearsal() {}

  /** Makes the calls one after the other, and ignores the responses. */
  static void play(URI member) throws IOException, MalformedMessage {
    try (var socket = new Socket(member.getHost(), member.getPort())) {
      socket.setSoTimeout(SILENCE_MILLIS);
      var out = new DataOutputStream(socket.getOutputStream());
      out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
      frame(out, SETTINGS, 0, 0, new byte[0]);
      int stream = 1;
      for (String line : CALLS.lines().toList()) {
        String[] words = line.split(" ");
        call(out, stream, EtcdApi.ofGrpc("etcdserverpb." + words[0]).orElseThrow(), words[1]);
        stream += 2;
        try {
          socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketTimeoutException silent) {
          // The next call is due.
        }
      }
    }
  }

  private static void call(DataOutputStream out, int stream, EtcdApi.Call call, String json)
      throws IOException, MalformedMessage {
    String fields =
        field(":method", "POST")
            + field(":path", "/" + call.path())
            + field("content-type", "application/grpc");
    frame(out, HEADERS, END_HEADERS, stream, fields.getBytes(StandardCharsets.US_ASCII));
    byte[] request = Protobuf.encode(MessageJson.read(call.request(), Bytes.utf8(json))).toArray();
    ByteBuffer message = ByteBuffer.allocate(1 + Integer.BYTES + request.length);
    message.put((byte) 0).putInt(request.length).put(request);
    frame(out, DATA, END_STREAM, stream, message.array());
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
