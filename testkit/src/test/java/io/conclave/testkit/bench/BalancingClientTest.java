package io.conclave.testkit.bench;

import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.SETTINGS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.PutResponse;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The test's thread plays the server, frame by frame. */
final class BalancingClientTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final int PREFACE_BYTES = 24;
  private static final int END_STREAM_AND_HEADERS = 5;
  private static final int END_HEADERS = 4;
  private static final int REFUSED_STREAM = 7;

  private final ServerSocket server;
  private final BalancingClient client;

  BalancingClientTest() throws IOException {
    server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    server.setSoTimeout((int) PATIENCE.toMillis());
    client = new BalancingClient(List.of(URI.create("http://127.0.0.1:" + server.getLocalPort())));
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
  }

  @Test
  void aConnectionGetsNoCallBeforeTheServersFirstFrame() throws Exception {
    try (Socket socket = accept()) {
      var early = assertThrows(ExecutionException.class, put(Duration.ofMillis(200))::get);
      assertTrue(early.toString().contains("no member took"), early.toString());
      write(socket, SETTINGS, 0, 0, new byte[0]);
      var call = put(PATIENCE);
      respond(socket, readCall(socket));
      call.get();
    }
  }

  @Test
  void aRefusedCallIsRepeated() throws Exception {
    var call = put(PATIENCE);
    try (Socket socket = greet()) {
      byte[] error = ByteBuffer.allocate(4).putInt(REFUSED_STREAM).array();
      write(socket, RST_STREAM, 0, readCall(socket), error);
      respond(socket, readCall(socket));
      call.get();
    }
  }

  @Test
  void goAwayLetsAnAcceptedCallEndAndMovesALaterOne() throws Exception {
    var accepted = put(PATIENCE);
    try (Socket old = greet()) {
      int last = readCall(old);
      var later = put(PATIENCE);
      assertEquals(last + 2, readCall(old));
      write(old, GO_AWAY, 0, 0, ByteBuffer.allocate(8).putInt(last).array());
      try (Socket fresh = greet()) {
        respond(fresh, readCall(fresh));
        later.get();
      }
      respond(old, last);
      accepted.get();
      // This returns once the client has closed the connection.
      old.getInputStream().readAllBytes();
    }
  }

  @Test
  void aCallThatMayHaveBeenProcessedFails() throws Exception {
    var call = put(PATIENCE);
    try (Socket socket = greet()) {
      readCall(socket);
    }
    var lost = assertThrows(ExecutionException.class, call::get);
    assertTrue(lost.toString().contains("ended without a status"), lost.toString());
  }

  private Future<PutResponse> put(Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    var call = new FutureTask<>(() -> client.call(KvService.PUT, new PutRequest().key("k"), end));
    Thread.ofPlatform().daemon().start(call);
    return call;
  }

  private Socket accept() throws IOException {
    Socket socket = server.accept();
    socket.setSoTimeout((int) PATIENCE.toMillis());
    socket.getInputStream().skipNBytes(PREFACE_BYTES);
    return socket;
  }

  private Socket greet() throws IOException {
    Socket socket = accept();
    write(socket, SETTINGS, 0, 0, new byte[0]);
    return socket;
  }

  /** Reads up to the next request's message, and returns its stream. */
  private static int readCall(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    while (true) {
      int lengthAndType = in.readInt();
      in.skipNBytes(1);
      int stream = in.readInt();
      in.skipNBytes(lengthAndType >>> 8);
      if ((byte) lengthAndType == DATA) {
        return stream;
      }
    }
  }

  private static void respond(Socket socket, int stream) throws IOException {
    // In HPACK, these are ":status: 200" and "grpc-status: 0".
    byte[] headers = {(byte) 0x88};
    byte[] trailers = ("\0\013grpc-status\001" + "0").getBytes(StandardCharsets.US_ASCII);
    write(socket, HEADERS, END_HEADERS, stream, headers);
    write(socket, DATA, 0, stream, new byte[5]);
    write(socket, HEADERS, END_STREAM_AND_HEADERS, stream, trailers);
  }

  private static void write(Socket socket, int type, int flags, int stream, byte[] payload)
      throws IOException {
    var frame = ByteBuffer.allocate(9 + payload.length).putInt(payload.length << 8 | type);
    socket.getOutputStream().write(frame.put((byte) flags).putInt(stream).put(payload).array());
  }
}
