package io.conclave.testkit.torture;

import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.Rpc;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.JsonLines;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.JsonStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A gRPC connection to one member. It takes requests and returns responses in the form of the JSON
 * gateway, so that the same clients and checks work with both protocols.
 */
final class GrpcChannel implements AutoCloseable {
  private final GrpcClient client;

  /**
   * @param timeout how long a call waits for its next response
   * @throws NotSent if there is no connection
   */
  GrpcChannel(URI member, Duration timeout) throws NotSent {
    try {
      client = new GrpcClient(member, timeout, Http2CodecUtil.DEFAULT_WINDOW_SIZE);
    } catch (IOException e) {
      throw new NotSent(e);
    }
  }

  /** Sends the header of etcd's Go client, to which a member that cannot serve hands calls back. */
  void takeCallsBack() {
    client.setHeader("client-api-version", "3.5");
  }

  /** Makes a call that has one response. */
  JsonResponse exchange(WireRequest request) throws IOException {
    Call call = start(request, true);
    JsonNode result = MissingNode.getInstance();
    for (var line = call.next(); line.isPresent(); line = call.next()) {
      if (line.get().has("error")) {
        return new JsonResponse(500, 0, line.get().path("error"));
      }
      result = line.get().path("result");
    }
    return new JsonResponse(200, 0, result);
  }

  /**
   * Sends all messages in the body of {@code request}.
   *
   * @param last whether the client then closes its side of the stream
   */
  Call start(WireRequest request, boolean last) throws IOException {
    Rpc<?, ?> method = EtcdApi.ofGateway(request.target().substring("/v3/".length())).orElseThrow();
    try {
      List<Message> messages =
          new MessageJson(false).all(method.request(), request.body().orElseThrow());
      return new Call(client.start(method, messages, last));
    } catch (MalformedMessage e) {
      throw new IllegalArgumentException("the client made a malformed request", e);
    } catch (IOException e) {
      throw new NotSent(e);
    }
  }

  @Override
  public void close() {
    client.close();
  }

  /**
   * Opens a streamed response, through gRPC or the JSON gateway.
   *
   * @param timeout how long {@link JsonStream#next} waits
   * @param grpc whether to send this request of the v3 gateway as a gRPC call instead
   */
  static JsonStream openStream(URI member, WireRequest request, Duration timeout, boolean grpc)
      throws IOException {
    return grpc
        ? new GrpcChannel(member, timeout).start(request, false)
        : new JsonLines(WireConnection.open(member, timeout), request);
  }

  /** One call. Its responses appear as the lines of a streamed call of the gateway. */
  final class Call implements JsonStream {
    private final GrpcStream<?> responses;

    private Call(GrpcStream<?> responses) {
      this.responses = responses;
    }

    @Override
    public Optional<JsonNode> next() throws IOException {
      try {
        return responses.nextOrEnd().map(Call::line);
      } catch (GrpcClient.ErrorStatus status) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.putObject("error").put("code", status.code()).put("message", status.getMessage());
        return Optional.of(line);
      }
    }

    private static JsonNode line(Message response) {
      JsonBytes json = new JsonBytes(256).raw("{\"result\":");
      MessageJsonWriter.write(json, response);
      return JsonResponse.parse(json.raw('}').toByteString().utf8String());
    }

    /** Closes the whole connection. */
    @Override
    public void close() {
      GrpcChannel.this.close();
    }
  }
}
