package io.conclave.ctl.members;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Stands for a member on the loopback address. It responds to every GET with one document, and to
 * gRPC calls from a script. A call succeeds with an empty message if the script is at its end.
 */
public final class ScriptedMember implements AutoCloseable {
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;
  private static final int PREFIX_BYTES = 5;

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final Queue<Response> script = new ConcurrentLinkedQueue<>();
  private final List<Call> calls = new CopyOnWriteArrayList<>();
  private volatile String clusterId = "1";
  private volatile String role = "leader";
  private volatile boolean isCutOff;
  private volatile boolean isLagging;

  record Call(String path, Bytes request) {
    static <Q extends Message> Call of(Rpc<Q, ?> call, Q request) {
      return new Call("/" + call.path(), Protobuf.encode(request));
    }
  }

  private record Response(Status status, Bytes message) {}

  public ScriptedMember() throws IOException {
    Thread.ofVirtual().start(this::accept);
  }

  public String url() {
    return "http://127.0.0.1:" + server.getLocalPort();
  }

  void become(String newRole, String newClusterId) {
    role = newRole;
    clusterId = newClusterId;
  }

  public void thenRespond(Message message) {
    script.add(new Response(Status.OK, Protobuf.encode(message)));
  }

  public void thenFail(Status status) {
    script.add(new Response(status, Bytes.EMPTY));
  }

  /** Hands back each call that allows it, and lets the others wait for ever. */
  public void cutOff() {
    isCutOff = true;
  }

  /** Like {@link #cutOff}, but serves the calls that cannot be handed back. */
  public void lag() {
    isLagging = true;
  }

  public int callCount() {
    return calls.size();
  }

  List<Call> calls() {
    return List.copyOf(calls);
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = server.accept();
        Thread.ofVirtual().start(() -> serve(socket));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      var in = new DataInputStream(socket.getInputStream());
      if (readHead(in).startsWith("PRI")) {
        readHead(in); // The preface of HTTP/2 has two parts.
        serveCalls(in, socket.getOutputStream());
      } else {
        socket.getOutputStream().write(document().getBytes(ISO_8859_1));
      }
    } catch (IOException closed) {
      // The client has left.
    }
  }

  private static String readHead(DataInputStream in) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readUnsignedByte());
    }
    return head.toString();
  }

  /** Returns a response that serves as the list of members and as the diagnosis. */
  private String document() {
    String body =
        "{'self':'a','members':[{'id':'a','name':'a','role':'%s'}]}"
            .formatted(role)
            .replace('\'', '"');
    return String.join(
        "\r\n",
        "HTTP/1.1 200 OK",
        "X-Etcd-Cluster-Id: " + clusterId,
        "Content-Length: " + body.length(),
        "Connection: close",
        "",
        body);
  }

  private void serveCalls(DataInputStream in, OutputStream out) throws IOException {
    writeFrame(out, SETTINGS, 0, 0, new byte[0]);
    String path = "";
    boolean repeats = false;
    while (true) {
      int lengthAndType = in.readInt();
      in.skipNBytes(1);
      int stream = in.readInt();
      byte[] payload = in.readNBytes(lengthAndType >>> 8);
      if ((lengthAndType & 0xff) == HEADERS) { // The client does not compress its headers.
        String block = new String(payload, ISO_8859_1);
        int at = block.indexOf(":path") + ":path".length();
        path = block.substring(at + 1, at + 1 + block.charAt(at));
        repeats = block.contains("client-api-version");
      } else if ((lengthAndType & 0xff) == DATA && payload.length >= PREFIX_BYTES) {
        calls.add(
            new Call(path, Bytes.adopt(Arrays.copyOfRange(payload, PREFIX_BYTES, payload.length))));
        if (repeats && (isCutOff || isLagging)) {
          respond(out, stream, new Response(EtcdError.HANDED_BACK.status(), Bytes.EMPTY));
        } else if (!isCutOff) {
          respond(
              out,
              stream,
              Objects.requireNonNullElse(script.poll(), new Response(Status.OK, Bytes.EMPTY)));
        }
      }
    }
  }

  private static void respond(OutputStream out, int stream, Response response) throws IOException {
    if (response.status().equals(Status.OK)) {
      int length = response.message().length();
      ByteBuffer data = ByteBuffer.allocate(PREFIX_BYTES + length).put((byte) 0).putInt(length);
      writeFrame(out, HEADERS, END_HEADERS, stream, headers(":status", "200"));
      writeFrame(out, DATA, 0, stream, data.put(response.message().unsafeArray()).array());
    }
    String code = Integer.toString(response.status().code().number());
    byte[] trailers = headers("grpc-status", code, "grpc-message", response.status().message());
    writeFrame(out, HEADERS, END_HEADERS | END_STREAM, stream, trailers);
  }

  /** Encodes names and values of up to 126 characters as literals. */
  private static byte[] headers(String... namesAndValues) {
    var block = new ByteArrayOutputStream();
    for (int at = 0; at < namesAndValues.length; at++) {
      if (at % 2 == 0) {
        block.write(0);
      }
      block.write(namesAndValues[at].length());
      block.writeBytes(namesAndValues[at].getBytes(ISO_8859_1));
    }
    return block.toByteArray();
  }

  private static void writeFrame(OutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(9 + payload.length).putInt((payload.length << 8) | type);
    out.write(frame.put((byte) flags).putInt(stream).put(payload).array());
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
