package io.conclave.net.grpc;

import static io.conclave.base.Require.require;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the methods of the {@code .proto} files by their paths in gRPC and at the JSON gateway. */
public final class EtcdApi {
  private static final Map<String, Call> BY_NAME = new HashMap<>();
  private static final Map<String, Call> BY_PATH = new HashMap<>();

  static {
    for (Call call : Schema.methods()) {
      BY_NAME.put(call.path(), call);
      for (String path : call.gatewayPaths()) {
        Call other = BY_PATH.put(path, call);
        require(other == null, "two methods have the path %s", path);
      }
    }
  }

  private EtcdApi() {}

  /** A method whose request and response may be of any type. */
  public sealed interface Call permits Rpc {
    Service service();

    String path();

    String name();

    MessageType request();

    MessageType response();

    boolean clientStreams();

    boolean streams();

    boolean isRead();

    List<String> gatewayPaths();

    int index();
  }

  public static MessageType type(String name) {
    return Schema.type(name);
  }

  /** Returns all calls by their gRPC paths. */
  public static Map<String, Call> grpcCalls() {
    return Map.copyOf(BY_NAME);
  }

  /** Returns all calls by their paths at the gateway, behind {@code /v3/}. */
  public static Map<String, Call> gatewayCalls() {
    return Map.copyOf(BY_PATH);
  }

  /**
   * @param path the gRPC request path, without the leading slash
   */
  public static Optional<Call> ofGrpc(String path) {
    return Optional.ofNullable(BY_NAME.get(path));
  }

  /** Whether the table has any call of the named service. */
  static boolean hasService(String name) {
    return BY_NAME.keySet().stream().anyMatch(known -> known.startsWith(name + "/"));
  }

  /**
   * @param path the part of the gateway path after {@code /v3/}
   */
  public static Optional<Call> ofGateway(String path) {
    return Optional.ofNullable(BY_PATH.get(path));
  }
}
