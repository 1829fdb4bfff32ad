package io.conclave.net.grpc;

import static io.conclave.base.Require.require;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Finds the methods of the {@code .proto} files by their paths in gRPC and at the JSON gateway. */
public final class EtcdApi {
  private static final Map<String, Rpc<?, ?>> BY_NAME = new HashMap<>();
  private static final Map<String, Rpc<?, ?>> BY_PATH = new HashMap<>();

  static {
    for (Rpc<?, ?> call : Schema.methods()) {
      BY_NAME.put(call.path(), call);
      for (String path : call.gatewayPaths()) {
        Rpc<?, ?> other = BY_PATH.put(path, call);
        require(other == null, "two methods have the path %s", path);
      }
    }
  }

  private EtcdApi() {}

  /** Returns all calls by their gRPC paths. */
  public static Map<String, Rpc<?, ?>> grpcCalls() {
    return Map.copyOf(BY_NAME);
  }

  /**
   * @param path the gRPC request path, without the leading slash
   */
  public static Optional<Rpc<?, ?>> ofGrpc(String path) {
    return Optional.ofNullable(BY_NAME.get(path));
  }

  /** Whether the table has any call of the named service. */
  static boolean hasService(String name) {
    return BY_NAME.keySet().stream().anyMatch(known -> known.startsWith(name + "/"));
  }

  /**
   * @param path the part of the gateway path after {@code /v3/}
   */
  public static Optional<Rpc<?, ?>> ofGateway(String path) {
    return Optional.ofNullable(BY_PATH.get(path));
  }
}
