package io.conclave.testkit.bench;

import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The ways in which a benchmark request can fail. */
enum Failure {
  /** The connection could not be made. */
  CONNECT,
  /** The connection broke while sending or waiting. */
  RESET,
  /** The connection ended before the response did. */
  CLOSED_EARLY,
  /** No complete response within the time limit. */
  TIMEOUT,
  /** The received bytes are not a valid response. */
  MALFORMED,
  /** A redirect, which is not followed. */
  STATUS_3XX,
  /** An HTTP client error. */
  STATUS_4XX,
  /** An HTTP server error. */
  STATUS_5XX,
  /** A gRPC call that ended with another status than OK. */
  GRPC_STATUS;

  /** Classifies an HTTP status of 300 or above. */
  static Failure ofStatus(int status) {
    if (status < 400) {
      return STATUS_3XX;
    }
    return status < 500 ? STATUS_4XX : STATUS_5XX;
  }

  /** Formats failure counts, such as {@code timeout 3; reset 1}. */
  static String describe(Map<Failure, Long> failures) {
    return failures.entrySet().stream()
        .map(entry -> entry.getKey().label() + " " + entry.getValue())
        .collect(Collectors.joining("; "));
  }

  /** Returns the name used in reports. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
