package io.conclave.net.grpc;

import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.state.KeySpace;
import java.util.Locale;

/** The status with which a call ends: a gRPC code and etcd's error message. Clients act on both. */
public record Status(Code code, String message) {
  public static final Status TOO_MANY_REQUESTS =
      new Status(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests");

  public static final Status COMPACTED =
      new Status(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted");

  /**
   * Returns the status for a value that can't be read. If the cluster has other members, it makes
   * clients try one of them while the value is repaired.
   */
  public static Status of(UnreadableValue value, KeySpace newest) {
    if (value.reason() == UnreadableValue.Reason.RELEASED) {
      return COMPACTED;
    }
    Code code = newest.membership().members().size() > 1 ? Code.UNAVAILABLE : Code.DATA_LOSS;
    return new Status(code, "etcdserver: " + value.getMessage());
  }

  /** Formats the status as Go clients print it, and as etcd does in fields that hold only text. */
  public String toGoString() {
    StringBuilder name = new StringBuilder();
    for (String word : code.name().split("_")) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return "rpc error: code = %s desc = %s".formatted(name, message);
  }

  /** The gRPC status codes in use, each with the HTTP status that etcd's gateway maps it to. */
  public enum Code {
    OK(0, 200),
    CANCELED(1, 408),
    UNKNOWN(2, 500),
    INVALID_ARGUMENT(3, 400),
    DEADLINE_EXCEEDED(4, 504),
    NOT_FOUND(5, 404),
    PERMISSION_DENIED(7, 403),
    RESOURCE_EXHAUSTED(8, 429),
    FAILED_PRECONDITION(9, 412),
    OUT_OF_RANGE(11, 400),
    UNIMPLEMENTED(12, 501),
    INTERNAL(13, 500),
    UNAVAILABLE(14, 503),
    DATA_LOSS(15, 500),
    UNAUTHENTICATED(16, 401);

    private final int number;
    private final int http;

    Code(int number, int http) {
      this.number = number;
      this.http = http;
    }

    public int number() {
      return number;
    }

    public int http() {
      return http;
    }
  }
}
