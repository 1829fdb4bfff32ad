package io.conclave.http.grpc;

import java.util.Locale;

/**
 * Why a call has failed: the number that gRPC gives it, and etcd's words. Clients decide by both.
 */
public record Status(Code code, String message) {
  public static final Status TOO_MANY_REQUESTS =
      new Status(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests");

  /** As clients in Go write it, and etcd where it has no place for a status. */
  public String inWords() {
    StringBuilder name = new StringBuilder();
    for (String word : code.name().split("_")) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return "rpc error: code = %s desc = %s".formatted(name, message);
  }

  /** Those that are used, with the status that etcd's gateway answers with. */
  public enum Code {
    OK(0, 200),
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
