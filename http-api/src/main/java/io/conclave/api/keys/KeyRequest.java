package io.conclave.api.keys;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.watch.WatchQuery;
import java.util.Optional;

/** A parsed request for keys, independent of the API version that received it. */
public sealed interface KeyRequest {
  /**
   * Reads a node.
   *
   * @param hidden whether to also list names that begin with an underscore
   */
  record Get(KeyPath key, boolean recursive, boolean hidden, boolean quorum)
      implements KeyRequest {}

  /** Waits for events. */
  record Watch(WatchQuery query) implements KeyRequest {}

  /**
   * Changes the key space.
   *
   * @param recursive whether the request has the recursive flag, which affects authorization
   */
  record Write(Command command, boolean recursive) implements KeyRequest {}

  /** The request is malformed; nothing was read or changed. */
  record Invalid(V2Error error) implements KeyRequest {}

  /** Whether the request has the recursive flag, which the access rule needs. */
  default boolean recursive() {
    return switch (this) {
      case Get get -> get.recursive;
      case Watch(WatchQuery query) -> query.recursive();
      case Write write -> write.recursive;
      case Invalid invalid -> false;
    };
  }

  /** The HTTP methods that the keys APIs support. */
  enum Method {
    HEAD,
    GET,
    PUT,
    POST,
    DELETE;

    public static Optional<Method> of(String name) {
      return switch (name) {
        case "HEAD" -> Optional.of(HEAD);
        case "GET" -> Optional.of(GET);
        case "PUT" -> Optional.of(PUT);
        case "POST" -> Optional.of(POST);
        case "DELETE" -> Optional.of(DELETE);
        default -> Optional.empty();
      };
    }

    /** Whether a form in the body is read; otherwise the body is ignored, whatever it is. */
    public boolean readsForm() {
      return this == PUT || this == POST;
    }
  }
}
