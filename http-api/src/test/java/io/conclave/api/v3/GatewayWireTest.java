package io.conclave.api.v3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.testkit.wire.WireConnection;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The chunks, frames, metadata and errors of the JSON gateway of a member that reports 3.7. */
@Tag("slow")
final class GatewayWireTest {
  private static final String WATCH =
      "{'create_request':{'key':'AA==','range_end':'AA==','prev_kv':true}}";
  private static final String ALL = "{'key':'AA==','range_end':'AA=='}";
  private static final String LEADER = "Grpc-Metadata-Hasleader: true\r\n";

  private final TestServer server = TestServer.start("conclave.http { v3 = on, v2 = off }");

  @AfterEach
  void stop() {
    server.close();
  }

  private WireConnection post(String path, String json, String headers) throws IOException {
    return WireConnection.to(server.clientPort())
        .send("POST /v3/" + path + " HTTP/1.1\r\nHost: localhost\r\n" + headers)
        .send("Content-Length: " + json.length() + "\r\n\r\n" + json.replace('\'', '"'));
  }

  private String call(int status, String path, String json, String headers) throws IOException {
    try (var wire = post(path, json, headers)) {
      assertEquals(status, wire.readHead().status());
      return wire.readBody().utf8();
    }
  }

  private static DataInputStream watchOver(Socket socket) throws IOException {
    socket.setSoTimeout(60_000);
    var out = socket.getOutputStream();
    out.write("GET /v3/watch HTTP/1.1\r\nHost: localhost\r\n".getBytes(UTF_8));
    out.write("Connection: upgrade\r\nUpgrade: websocket\r\n".getBytes(UTF_8));
    out.write("Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n".getBytes(UTF_8));
    out.write("Sec-WebSocket-Version: 13\r\n\r\n".getBytes(UTF_8));
    var in = new DataInputStream(socket.getInputStream());
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readUnsignedByte());
    }
    out.write(new byte[] {(byte) 0x81, (byte) (0x80 | WATCH.length()), 0, 0, 0, 0});
    out.write(WATCH.replace('\'', '"').getBytes(UTF_8));
    return in;
  }

  private static void assertOneMessage(WireConnection chunks, DataInputStream frames)
      throws IOException {
    assertEquals(0x81, frames.readUnsignedByte());
    int first = frames.readUnsignedByte();
    int length =
        first == 127 ? (int) frames.readLong() : first == 126 ? frames.readUnsignedShort() : first;
    String frame = new String(frames.readNBytes(length), UTF_8);
    assertTrue(frame.startsWith("{\"result\":") && frame.endsWith("}}"));
    assertEquals(frame + "\n", chunks.readChunk());
  }

  @Test
  void aMessageOfAnySizeIsOneChunkOrFrameAndCountsAsTraffic() throws IOException {
    try (var chunks = post("watch", WATCH, "");
        var socket = new Socket(InetAddress.getLoopbackAddress(), server.clientPort())) {
      chunks.readHead();
      DataInputStream frames = watchOver(socket);
      assertOneMessage(chunks, frames);
      for (int i = 0; i < 30; i++) {
        call(
            200,
            "kv/put",
            "{'key':'aa%02d','value':'%s'}".formatted(i, "YWFh".repeat(i * 1000) + "YQ=="),
            "");
        assertOneMessage(chunks, frames);
      }
      try (var range = post("kv/range", ALL, "")) {
        range.readHead();
        assertTrue(range.readChunk().endsWith("\"count\":\"30\"}"));
      }
      call(200, "kv/deleterange", ALL, "");
      assertOneMessage(chunks, frames);
    }
    long written = 435 * 3000;
    assertEquals(1, server.metric("etcd_network_client_grpc_received_bytes_total") / written);
    assertEquals(5, server.metric("etcd_network_client_grpc_sent_bytes_total") / written);
  }

  @Test
  @Tag("gate")
  void callsThatRequireALeaderEndWithoutOne() throws IOException {
    try (var watch = post("watch", WATCH, LEADER)) {
      watch.readHead();
      watch.readChunk();
      server.loseLeader();
      String error = watch.readBody().utf8();
      assertTrue(error.endsWith("no leader\",\"code\":14}}\n"), error);
      assertEquals(error, call(503, "watch", WATCH, LEADER));
      call(503, "kv/range", "{'key':'YQ==','serializable':true}", LEADER);
    }
  }

  @Test
  void statusesEnumsAndTokensFollowTheReportedVersion() throws IOException {
    String root = "{'name':'root','password':'pw'}";
    call(200, "kv/range", "{'key':'YQ==','sort_order':'unknown'}", "");
    assertEquals(
        501, WireConnection.ask(server.clientPort(), "GET", "/v3/kv/range").head().status());
    call(200, "auth/user/add", root, "");
    call(400, "auth/user/add", root, "");
    call(200, "auth/user/grant", "{'user':'root','role':'root'}", "");
    call(200, "auth/enable", "{}", "");
    String token = call(200, "auth/authenticate", root, "").replaceFirst(".*\"([^\"]+)\"}", "$1");
    call(400, "kv/range", ALL, "");
    call(200, "kv/range", ALL, "Grpc-Metadata-Token: " + token + "\r\n");
    call(200, "kv/range", ALL, "grpc-metadata-authorization: " + token + "\r\n");
  }
}
