package io.conclave.testkit.torture;

import io.conclave.net.grpc.EtcdError;
import io.conclave.testkit.torture.V3Response.Outcome;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import tools.jackson.databind.node.MissingNode;

/**
 * The connections of one v3 client to all members. Each request goes over gRPC or through the JSON
 * gateway, at random. For one thread.
 */
final class V3Client implements AutoCloseable {
  private final List<URI> members;
  private final Duration timeout;
  private final Random random;
  private final MemberConnections gateways;
  private final Map<Integer, GrpcChannel> channels = new HashMap<>();
  private boolean takesCallsBack;

  V3Client(List<URI> members, Duration timeout, Random random) {
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.random = random;
    this.gateways = new MemberConnections(members, timeout);
  }

  /** Makes this a client like etcd's for Go, which uses only gRPC and gets calls handed back. */
  void takeCallsBack() {
    takesCallsBack = true;
  }

  /** Sends the request once, to a random member. */
  V3Response call(WireRequest request, EtcdError... expected) {
    return call(random.nextInt(members.size()), request, expected);
  }

  /**
   * Sends the request once.
   *
   * @throws WrongResponse for an error that is neither expected nor unavailability
   */
  V3Response call(int member, WireRequest request, EtcdError... expected) {
    try {
      JsonResponse response =
          takesCallsBack || random.nextBoolean()
              ? overGrpc(member, request)
              : gateways.exchange(member, request);
      if (request.target().endsWith("keepalive")
          && response.isDone()
          && response.body().isMissingNode()) {
        return V3Response.of(response); // A member that stops ends its streams without an error.
      }
      return V3Response.checked(response).expect(expected);
    } catch (NotSent e) {
      return new V3Response(Outcome.FAIL, MissingNode.getInstance());
    } catch (IOException e) {
      return new V3Response(Outcome.UNKNOWN, MissingNode.getInstance());
    }
  }

  @Override
  public void close() {
    gateways.close();
    channels.values().forEach(GrpcChannel::close);
  }

  private JsonResponse overGrpc(int member, WireRequest request) throws IOException {
    if (!channels.containsKey(member)) {
      var channel = new GrpcChannel(members.get(member), timeout);
      if (takesCallsBack) {
        channel.takeCallsBack();
      }
      channels.put(member, channel);
    }
    try {
      return channels.get(member).exchange(request);
    } catch (IOException e) {
      channels.remove(member).close();
      WrongResponse.checkUnavailable(e);
      throw e;
    }
  }
}
