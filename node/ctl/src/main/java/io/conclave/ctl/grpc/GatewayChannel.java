package io.conclave.ctl.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.Exchange;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.json.JsonFactories;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.MessageType.Field;
import io.conclave.net.grpc.MessageType.Kind;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status.Code;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/**
 * Carries calls through the JSON gateway, for an endpoint behind a proxy for HTTP/1. Each call is
 * one POST, so a stream takes only one request.
 */
final class GatewayChannel implements Channel {
  private static final int STRING_BYTES_MAX = 128 << 20;
  private static final JsonFactory JSON =
      JsonFactories.builder()
          .streamReadConstraints(JsonFactories.limits().maxStringLength(STRING_BYTES_MAX).build())
          .build();
  private static final Part SUCCESS = end(Code.OK.number(), "");

  private final Address address;
  private final ClusterClient http;
  private final Map<String, String> headers = new HashMap<>();

  /** The parts that have arrived. An empty element stands for the failure. */
  private final BlockingQueue<Optional<Part>> parts = new LinkedBlockingQueue<>();

  /** Keeps the reader from queueing more than one part. */
  private final Semaphore room = new Semaphore(1);

  private @Nullable Rpc<?, ?> unsent;
  private @Nullable Thread reader;
  private volatile @Nullable IOException failure;

  GatewayChannel(Address address, ConnectionSettings settings) {
    this.address = address;
    this.http =
        new ClusterClient(
            List.of(address.url()),
            new ClusterClient.Settings(
                settings.dialTimeout(),
                Duration.ZERO,
                STRING_BYTES_MAX,
                settings.tls(),
                Optional.empty()));
  }

  @Override
  public Address address() {
    return address;
  }

  @Override
  public boolean isUsable() {
    return failure == null;
  }

  @Override
  public synchronized void begin(Rpc<?, ?> call, List<String> metadata) {
    unsent = call;
    headers.clear();
    headers.put("Content-Type", "application/json");
    for (int i = 0; i < metadata.size(); i += 2) {
      String name = metadata.get(i);
      headers.put(
          name.equals("token") ? "Authorization" : "Grpc-Metadata-" + name, metadata.get(i + 1));
    }
  }

  @Override
  public synchronized void send(Message request, boolean isLast) throws IOException {
    Rpc<?, ?> call = unsent;
    unsent = null;
    if (failure != null) {
      throw failure;
    }
    if (call == null || call.gatewayPaths().isEmpty()) {
      throw new IOException("this request needs gRPC: name a member instead of a proxy");
    }
    var json = new ByteArrayOutputStream();
    try (JsonGenerator generator = JSON.createGenerator(ObjectWriteContext.empty(), json)) {
      write(generator, request);
    }
    String target = address.path() + "/v3/" + call.gatewayPaths().getFirst();
    var post = new Request("POST", target, Map.copyOf(headers), Bytes.adopt(json.toByteArray()));
    // Interrupting a virtual thread closes its socket, even while a proxy holds the headers back.
    reader = Thread.ofVirtual().name("gateway-reader").start(() -> exchange(call, post));
  }

  /** Writes a request. The server's writer needs Pekko, which a command must not load. */
  private static void write(JsonGenerator json, Message message) {
    json.writeStartObject();
    for (Field field : message.type().fields()) {
      Object value = message.valueOrNull(field);
      if (value != null) {
        json.writeName(field.name());
        write(json, field.kind(), value);
      }
    }
    json.writeEndObject();
  }

  private static void write(JsonGenerator json, Kind kind, Object value) {
    if (value instanceof List<?> list) {
      json.writeStartArray();
      for (Object each : list) {
        write(json, kind, each);
      }
      json.writeEndArray();
      return;
    }
    switch (kind) {
      case MESSAGE -> write(json, (Message) value);
      case BYTES -> json.writeBinary(((Bytes) value).unsafeArray());
      case STRING -> json.writeString(((Bytes) value).utf8());
      case BOOL -> json.writeBoolean((Long) value != 0);
      case UINT64 -> json.writeString(Long.toUnsignedString((Long) value));
      case INT64, UINT32, ENUM -> json.writeNumber((Long) value);
    }
  }

  private void exchange(Rpc<?, ?> call, Request post) {
    try (Exchange exchange = http.open(post);
        JsonParser parser = JSON.createParser(ObjectReadContext.empty(), exchange.body())) {
      if (exchange.status() != 200) {
        deliver(readRefusal(parser, exchange.status()));
      } else if (call.streams()) {
        deliver(readStream(call, parser));
      } else {
        deliver(readMessage(call, parser));
        deliver(SUCCESS);
      }
    } catch (IOException | MalformedMessage | InterruptedException failed) {
      fail(new IOException(failed.getMessage(), failed));
    } catch (JacksonException failed) {
      fail(new IOException(JsonFactories.checked(failed).getMessage(), failed));
    }
  }

  /** Delivers the results of a stream, and returns its end. */
  private Part readStream(Rpc<?, ?> call, JsonParser parser)
      throws IOException, MalformedMessage, InterruptedException {
    while (parser.nextToken() != null) {
      if (!"result".equals(parser.nextName())) {
        return readError(parser)
            .orElseThrow(() -> new IOException("the response has neither a result nor an error"));
      }
      deliver(readMessage(call, parser));
      parser.nextToken();
    }
    return SUCCESS;
  }

  private static Part readMessage(Rpc<?, ?> call, JsonParser parser) throws MalformedMessage {
    parser.nextToken();
    return new Part(
        Map.of(), Channel.framed(MessageJson.readResponse(call.response(), parser)), 0, false);
  }

  private static Part readRefusal(JsonParser parser, int status) {
    Code code =
        status >= 500 ? Code.UNAVAILABLE : status == 404 ? Code.UNIMPLEMENTED : Code.UNKNOWN;
    Part ofProxy = end(code.number(), "the endpoint responded with HTTP status " + status);
    try {
      return readError(parser).orElse(ofProxy);
    } catch (StreamReadException | StreamConstraintsException notJson) {
      return ofProxy;
    }
  }

  /** Finds the code and the message of an error, whose nesting depends on the version of etcd. */
  private static Optional<Part> readError(JsonParser parser) {
    int code = 0;
    String message = "";
    while (parser.nextToken() != null && !parser.streamReadContext().inRoot()) {
      if (parser.hasToken(JsonToken.PROPERTY_NAME)) {
        switch (parser.currentName()) {
          case "code", "grpc_code" -> code = parser.nextIntValue(0);
          case "message" -> message = String.valueOf(parser.nextStringValue());
          default -> {}
        }
      }
    }
    return code == 0 ? Optional.empty() : Optional.of(end(code, message));
  }

  private static Part end(int code, String message) {
    String encoded = URLEncoder.encode(message, UTF_8).replace("+", "%20");
    return new Part(
        Map.of("grpc-status", Integer.toString(code), "grpc-message", encoded),
        Bytes.EMPTY,
        0,
        true);
  }

  private void deliver(Part part) throws InterruptedException {
    room.acquire();
    parts.add(Optional.of(part));
  }

  /** The gateway connects only when it sends, so a refused connection fails the call. */
  @Override
  public boolean mayHaveSent() {
    IOException why = failure;
    return !(why != null && why.getCause() instanceof NoResponse none && !none.maybeDone());
  }

  @Override
  public boolean hasPart() {
    return !parts.isEmpty();
  }

  @Override
  public Part receive() throws IOException {
    try {
      Part part = parts.take().orElseThrow(() -> fail(new IOException("the call has failed")));
      room.release();
      return part;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw fail(new IOException("interrupted", interrupted));
    }
  }

  @Override
  public synchronized IOException fail(IOException why) {
    IOException first = failure == null ? why : failure;
    failure = first;
    parts.add(Optional.empty());
    if (reader != null) {
      reader.interrupt();
    }
    return first;
  }
}
