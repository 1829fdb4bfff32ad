package io.conclave.net.grpc;

import java.util.Locale;

/** The status with which a call ends: a gRPC code and etcd's error message. Clients act on both. */
public record Status(Code code, String message) {
  public static final Status OK = new Status(Code.OK, "");

  /** Whether the quota of a prefix has refused the call. */
  public boolean isOverQuota() {
    return code != Code.OK && EtcdError.OVER_QUOTA.isIn(message);
  }

  /** Formats the status as Go clients print it, and as etcd does in fields that hold only text. */
  public String toGoString() {
    StringBuilder name = new StringBuilder();
    for (String word : code.name().split("_")) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return "rpc error: code = %s desc = %s".formatted(name, message);
  }

  /** The gRPC status codes in use, each with the HTTP status that etcd 3.4's gateway maps it to. */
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
