package io.conclave.ctl.archive.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks credentials and faults against a server that gives prepared responses. */
@Tag("slow")
final class S3StoreTest {
  private final ConcurrentLinkedQueue<HttpHandler> responses = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final Map<String, String> variables = new HashMap<>();
  private HttpServer server;
  @TempDir private Path home;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(
              exchange.getRequestURI()
                  + " "
                  + exchange.getRequestHeaders().entrySet()
                  + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          Objects.requireNonNullElse(responses.poll(), response(200, "<ListBucketResult/>"))
              .handle(exchange);
        });
    server.start();
    variables.put("HOME", home.toString());
    variables.put("AWS_ENDPOINT_URL", "http://127.0.0.1:" + server.getAddress().getPort());
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private static HttpHandler response(int status, String body) {
    return exchange -> {
      exchange.sendResponseHeaders(status, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
      exchange.close();
    };
  }

  private ObjectStore open() throws IOException {
    return Stores.open(
        "s3://bucket/p/", variables, "--s3-access-key=key", "--s3-secret-key=secret");
  }

  private void assertRequestHas(String text, String... flags) throws IOException {
    try (ObjectStore store = Stores.open("s3://bucket", variables, flags)) {
      assertEquals(List.of(), Stores.names(store, ""));
    }
    assertTrue(requests.getLast().contains(text), requests.getLast());
  }

  @Test
  void flagsOverrideVariablesWhichOverrideFiles() throws Exception {
    Path aws = Files.createDirectory(home.resolve(".aws"));
    String profile = "[%1$s]\naws_access_key_id=%1$s\naws_secret_access_key=s\n";
    Files.writeString(
        aws.resolve("credentials"), profile.formatted("default") + profile.formatted("other"));
    Files.writeString(aws.resolve("config"), "[profile other]\nregion=eu-west-3\n");
    assertRequestHas("Credential=default/");
    variables.putAll(Map.of("AWS_ACCESS_KEY_ID", "variable", "AWS_SECRET_ACCESS_KEY", "s"));
    assertRequestHas("Credential=variable/");
    assertRequestHas("Credential=other/", "--s3-profile=other");
    assertRequestHas("/eu-west-3/s3/", "--s3-profile=other");
    assertRequestHas("Credential=flag/", "--s3-access-key=flag");
  }

  @Test
  void aWebIdentityTokenIsExchanged() throws Exception {
    variables.put(
        "AWS_WEB_IDENTITY_TOKEN_FILE", Files.writeString(home.resolve("token"), "jwt").toString());
    variables.put("AWS_ROLE_ARN", "arn:aws:iam::1:role/archive");
    responses.add(
        response(
            200,
            """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
            <AccessKeyId>temporary</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
            <SessionToken>t</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>
            </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
            """));
    assertRequestHas("Credential=temporary/");
    assertTrue(requests.getFirst().contains("WebIdentityToken=jwt"), requests.getFirst());
  }

  @Test
  void wrongSettingsAreRefusedBeforeAnyRequest() throws Exception {
    Stores.assertFails("no credentials", () -> Stores.open("s3://bucket", variables));
    Stores.assertFails("s3://BUCKET", () -> Stores.open("s3:/bucket", variables));
    Stores.assertFails("s3://BUCKET", () -> Stores.open("gs://bucket", variables));
    Stores.assertFails(
        "must be a URL", () -> Stores.open("s3://bucket", variables, "--s3-endpoint=localhost"));
    Path config =
        Files.writeString(
            home.resolve("config"), "[default]\ncredential_source=Ec2InstanceMetadata\n");
    variables.put("AWS_CONFIG_FILE", config.toString());
    Stores.assertFails("never contacted", () -> Stores.open("s3://bucket", variables));
    assertEquals(List.of(), requests);
  }

  @Test
  void aThrottledUploadIsRepeatedWhole() throws Exception {
    try (ObjectStore store = open()) {
      assertEquals(List.of(), Stores.names(store, ""));
      responses.add(response(503, "<Error><Code>SlowDown</Code></Error>"));
      store.put("a", Files.writeString(home.resolve("a"), "payload"));
    }
    assertEquals(2, requests.stream().filter(request -> request.endsWith("payload")).count());
  }

  @Test
  void aBrokenDownloadIsResumed() throws Exception {
    responses.add(exchange -> {
      exchange.sendResponseHeaders(200, 7);
      exchange.getResponseBody().write("pay".getBytes(UTF_8));
      exchange.getResponseBody().flush();
      throw new IOException("The server closes the connection.");
    });
    responses.add(exchange -> {
      exchange.getResponseHeaders().set("Content-Range", "bytes 3-6/7");
      response(206, "load").handle(exchange);
    });
    try (ObjectStore store = open()) {
      Stores.assertHolds(store, "a", Files.writeString(home.resolve("a"), "payload"));
    }
    assertTrue(requests.getLast().contains("bytes=3-"), requests.getLast());
  }

  @Test
  void aDeletionCanBeDeniedAsAWholeOrForOneKey() throws Exception {
    String denied = "<Error><Key>p/a</Key><Code>ObjectLocked</Code></Error>";
    try (ObjectStore store = open()) {
      store.put("a", Stores.randomFile(home, 1));
      for (var refusal :
          List.of(
              response(403, denied),
              response(409, denied),
              response(405, "no XML"),
              response(200, "<DeleteResult>" + denied + "</DeleteResult>"))) {
        responses.add(refusal);
        assertThrows(AccessDeniedException.class, () -> store.delete(List.of("a")));
      }
    }
  }

  @Test
  void aRefusedRepetitionSucceedsOnlyIfTheSameBytesHaveArrived() throws Exception {
    Path file = Files.writeString(home.resolve("a"), "payload");
    HttpHandler locked = response(409, "<Error><Code>Locked</Code></Error>");
    try (ObjectStore store = open()) {
      assertEquals(List.of(), Stores.names(store, ""));
      responses.addAll(List.of(response(504, "timeout"), locked, response(200, "payload")));
      store.put("a", file);
      responses.addAll(List.of(locked, response(200, "another")));
      Stores.assertFails("Locked", () -> store.put("a", file));
    }
  }

  @Test
  void aProxyGetsItsCredentials() throws Exception {
    int port = server.getAddress().getPort();
    variables.put("HTTP_PROXY", "me:pw@127.0.0.1:" + port);
    variables.put("AWS_ENDPOINT_URL", "http://s3.localhost:" + port);
    assertRequestHas("Basic bWU6cHc=", "--s3-access-key=key", "--s3-secret-key=secret");
  }
}
