package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.SnapshotFile;
import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.SnapshotResponse;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The call {@code Snapshot}, with made-up files. */
@Tag("slow")
final class SnapshotCallsTest {
  @RegisterExtension private static final V3Server V3 = new V3Server();

  private static final String PATH = "/v3/maintenance/snapshot";

  private final AtomicInteger openFiles = new AtomicInteger();

  private interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  private void serve(TestServer server, long databaseBytes, Content content) {
    server.serveSnapshots((unused, unused2, unused3) -> {
      openFiles.incrementAndGet();
      return new SnapshotFile() {
        @Override
        public long sizeBytes() {
          return databaseBytes;
        }

        @Override
        public void writeTo(OutputStream out) throws IOException {
          content.writeTo(out);
        }

        @Override
        public void close() {
          openFiles.decrementAndGet();
        }
      };
    });
  }

  private byte[] serveRandom(int databaseBytes) {
    byte[] file = new byte[databaseBytes + SnapshotFile.HASH_BYTES];
    new Random(1).nextBytes(file);
    serve(V3.server(), databaseBytes, out -> out.write(file));
    return file;
  }

  private void serveEndless(TestServer server) {
    serve(
        server,
        Long.MAX_VALUE,
        out -> {
          while (true) {
            out.write(new byte[4096]);
          }
        });
  }

  private static GrpcStream<SnapshotResponse> request(GrpcClient client, boolean reads)
      throws Exception {
    var stream = client.open(MaintenanceService.SNAPSHOT);
    stream.read(reads);
    stream.send(new SnapshotRequest());
    stream.end();
    return stream;
  }

  private static List<SnapshotResponse> received(GrpcStream<SnapshotResponse> stream)
      throws IOException {
    List<SnapshotResponse> messages = new ArrayList<>();
    while (stream.hasNext()) {
      messages.add(stream.next());
    }
    return messages;
  }

  private static void assertIsFile(byte[] file, List<SnapshotResponse> messages) {
    var joined = new ByteArrayOutputStream();
    for (var message : messages) {
      joined.writeBytes(message.blob().toArray());
      assertEquals(
          Math.max(0, file.length - SnapshotFile.HASH_BYTES - joined.size()),
          message.remainingBytes());
      assertEquals("3.5.0", message.version());
    }
    assertArrayEquals(file, joined.toByteArray());
    assertEquals(SnapshotFile.HASH_BYTES, messages.getLast().blob().length());
  }

  @AfterEach
  void everyFileIsClosed() {
    V3.server().await("all files are closed", () -> openFiles.get() == 0);
    V3.server()
        .await("all memory is released", () -> V3.server().metric("etcd_http_answer_bytes") == 0);
  }

  @Test
  void grpcSendsTheDatabaseAndThenItsHash() throws Exception {
    var put = V3.client().call(KvService.PUT, new PutRequest().key("/a"));
    for (int size : List.of(4096, 504 << 10, 5_000_000)) {
      byte[] file = serveRandom(size);
      var stream = request(V3.client(), true);
      assertEquals("0", stream.status());
      var messages = received(stream);
      assertIsFile(file, messages);
      assertEquals(
          put.header().orElseThrow().revision(),
          messages.getFirst().header().orElseThrow().revision());
    }
  }

  @Test
  void theGatewaySendsALineForEachMessage() throws Exception {
    byte[] file = serveRandom(2_000_000);
    List<SnapshotResponse> messages = new ArrayList<>();
    for (String line :
        WireConnection.ask(V3.server().clientPort(), "POST", PATH).text().split("\n")) {
      String result = line.substring("{\"result\":".length(), line.length() - 1);
      messages.add(
          (SnapshotResponse)
              new MessageJson(false).first(SnapshotResponse.TYPE, Bytes.utf8(result)));
    }
    assertIsFile(file, messages);
  }

  @Test
  void aDamagedValueEndsTheCallWithItsError() throws Exception {
    serve(
        V3.server(),
        1 << 20,
        out -> {
          out.write(new byte[600_000]);
          throw new UnreadableValue(UnreadableValue.Reason.DAMAGED, "file 7 is damaged");
        });
    assertEquals("15 etcdserver: file 7 is damaged", request(V3.client(), true).status());
  }

  @Test
  void aFileThatFailsAtItsEndGetsNoHash() throws Exception {
    serve(
        V3.server(),
        4096,
        out -> {
          out.write(new byte[4096 + SnapshotFile.HASH_BYTES]);
          throw new IOException("disk error");
        });
    var stream = request(V3.client(), true);
    assertEquals("14 etcdserver: the snapshot failed: disk error", stream.status());
    assertEquals(1, received(stream).size());
  }

  @Test
  void snapshotsAboveTheLimitAreRefusedUntilOthersAreCanceled() throws Exception {
    serveEndless(V3.server());
    try (GrpcClient stalled = new GrpcClient(V3.server().clientPort())) {
      for (int i = 0; i < SnapshotCalls.CONCURRENT_MAX; i++) {
        request(stalled, false);
      }
      V3.server().await("all have begun", () -> openFiles.get() == SnapshotCalls.CONCURRENT_MAX);
      assertTrue(request(V3.client(), true).status().startsWith("8 etcdserver: this member is"));
      assertEquals(429, WireConnection.ask(V3.server().clientPort(), "POST", PATH).status());
      V3.client().call(KvService.PUT, new PutRequest().key("/meanwhile"));
    }
    everyFileIsClosed();
    serveRandom(4096);
    assertEquals("0", request(V3.client(), true).status());
  }

  @Test
  void aClientThatStopsReadingLosesItsSnapshot() throws Exception {
    try (var server = TestServer.start("conclave.http { v3 = on, idle-timeout = 1s }");
        var client = new GrpcClient(server.clientPort())) {
      AtomicInteger failures = new AtomicInteger();
      serve(
          server,
          64 << 20,
          out -> {
            try {
              for (int i = 0; i < 64; i++) {
                out.write(new byte[1 << 20]);
              }
            } catch (IOException stalled) {
              failures.incrementAndGet();
              throw stalled;
            }
          });
      request(client, false);
      server.await("the writer has failed", () -> failures.get() == 1);
    }
  }

  @Test
  void aStopOfTheMemberBreaksTheJsonResponse() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      serveEndless(server);
      var post =
          HttpRequest.newBuilder(URI.create(server.url() + PATH))
              .POST(HttpRequest.BodyPublishers.noBody());
      try (InputStream body = client.send(post.build(), BodyHandlers.ofInputStream()).body()) {
        assertEquals('{', body.read());
        server.stop();
        assertThrows(IOException.class, () -> body.transferTo(OutputStream.nullOutputStream()));
      }
    }
  }
}
