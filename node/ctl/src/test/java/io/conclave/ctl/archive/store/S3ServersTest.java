package io.conclave.ctl.archive.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Runs the store against MinIO and SeaweedFS on the loopback address. */
@Tag("slow")
@Timeout(300)
@Tag("gate")
final class S3ServersTest {
  private static final String SECRET = "archive-secret";
  private static final int TWO_PARTS = S3Upload.PART_BYTES + 1000;

  private final int port = FreePort.take();
  private Process server;
  @TempDir private Path home;

  private Map<String, String> variables() {
    return Map.of(
        "HOME",
        home.toString(),
        "AWS_ENDPOINT_URL",
        "http://127.0.0.1:" + port,
        "AWS_ACCESS_KEY_ID",
        "archive",
        "AWS_SECRET_ACCESS_KEY",
        SECRET);
  }

  private S3Client client() throws IOException {
    return new S3Access(new S3Options(), variables()).client();
  }

  private void start(Program program, String arguments) throws Exception {
    var builder = new ProcessBuilder("sh", "-c", "exec \"$0\" " + arguments, program.command());
    builder.environment().putAll(variables());
    builder
        .environment()
        .putAll(
            Map.of(
                "MINIO_ROOT_USER",
                "archive",
                "MINIO_ROOT_PASSWORD",
                SECRET,
                "MINIO_UPDATE",
                "off",
                "MINIO_BROWSER",
                "off"));
    Path log = home.resolve("log");
    server =
        builder
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try (S3Client client = client()) {
      while (!createBucket(client)) {
        assertTrue(server.isAlive(), Files.readString(log, ISO_8859_1));
        Thread.sleep(100);
      }
    }
  }

  private static boolean createBucket(S3Client client) {
    try {
      if (client.listBuckets().buckets().isEmpty()) {
        client.createBucket(create -> create.bucket("bucket"));
      }
      client.putObject(
          put -> put.bucket("bucket").key("a b/c/nested/file"), RequestBody.fromString("foreign"));
      return true;
    } catch (SdkException starting) {
      return false;
    }
  }

  @AfterEach
  void kill() throws InterruptedException {
    server.destroyForcibly().waitFor();
  }

  @Test
  @Needs(Program.MINIO)
  void minioTakesPartsAndReturnsAfterAnOutage() throws Exception {
    String minio = "server data --quiet --address 127.0.0.1:" + port;
    start(Program.MINIO, minio);
    try (ObjectStore store = Stores.open("s3://bucket/a b/c", variables());
        ObjectStore absent = Stores.open("s3://absent", variables());
        S3Client client = client()) {
      client.createMultipartUpload(create -> create.bucket("bucket").key("a b/c/b.db"));
      Stores.assertContract(store, home, TWO_PARTS);
      assertEquals(
          List.of(),
          client
              .listMultipartUploads(list -> list.bucket("bucket").prefix("a b/c/b.db"))
              .uploads());
      Stores.assertFails("create the bucket", () -> Stores.names(absent, ""));

      Path content = Stores.randomFile(home, 10);
      kill();
      Stores.assertFails("cannot write s3://bucket/a b/c/late", () -> store.put("late", content));
      start(Program.MINIO, minio);
      store.put("late", content);
      Stores.assertHolds(store, "late", content);
    }
  }

  @Test
  @Needs(Program.SEAWEEDFS)
  void seaweedTakesPartsAndListsInPages() throws Exception {
    var weed =
        new StringBuilder(
            "server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false"
                + " -master.peers=none -master.volumeSizeLimitMB=64 -volume.max=30"
                + " -volume.minFreeSpace=0 -filer.localSocket=filer.sock -s3"
                + " -s3.localSocket=s3.sock -s3.port.iceberg=0");
    for (String part : List.of("master", "volume", "filer", "s3")) {
      weed.append(
          " -%1$s.port=%2$s -%1$s.port.grpc=%3$s"
              .formatted(part, part.equals("s3") ? port : FreePort.take(), FreePort.take()));
    }
    start(Program.SEAWEEDFS, weed.toString());
    try (ObjectStore store = Stores.open("s3://bucket/a b/c", variables())) {
      Stores.assertContract(store, home, TWO_PARTS);
      List<String> names =
          IntStream.rangeClosed(1000, 2000).mapToObj(number -> "m" + number).toList();
      Path empty = Stores.randomFile(home, 0);
      for (String name : names) {
        store.put(name, empty);
      }
      assertEquals(names, Stores.names(store, "m"));
      store.delete(names);
      assertEquals(List.of(), Stores.names(store, "m"));
    }
  }
}
