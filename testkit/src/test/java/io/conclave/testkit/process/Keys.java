package io.conclave.testkit.process;

import io.conclave.json.JsonMappers;
import io.conclave.junit.Member;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;

/**
 * A concise client for the keys of one member.
 *
 * @param logTail returns the end of the member's log, for messages about failures
 * @param timeout of one request
 */
public record Keys(URI url, Supplier<String> logTail, Duration timeout) {
  private static final ObjectMapper JSON = JsonMappers.create();

  public Keys(MemberProcess member, Duration timeout) {
    this(member.clientUrl(), member::logTail, timeout);
  }

  public static Keys of(MemberProcess member) {
    return new Keys(member, ProcessCluster.PATIENCE);
  }

  public static Keys of(Member member) {
    return new Keys(member.clientEndpoint(), () -> "", ProcessCluster.PATIENCE);
  }

  /** Sets a key and asserts that the write is acknowledged. */
  public void set(String key, String value) throws IOException {
    WireResponse response = trySet(key, value);
    int status = response.head().status();
    if (status != 200 && status != 201) {
      throw new AssertionError(status + " " + response.body().utf8() + logTail.get());
    }
  }

  public WireResponse trySet(String key, String value) throws IOException {
    return answered(WireRequest.form("PUT", "/v2/keys/" + key, "value=" + value));
  }

  /** Retries while an election outlasts the request timeout, so the request must be idempotent. */
  private WireResponse answered(WireRequest request) throws IOException {
    var deadline = Deadline.after(timeout);
    while (true) {
      WireResponse response = WireConnection.exchange(url, request, timeout);
      boolean isLate = response.body().utf8().contains("request timed out");
      if (!isLate || deadline.hasPassed()) {
        return response;
      }
    }
  }

  /** Whether the member holds it by now, as far as it knows. */
  public boolean holds(String key, String value) {
    try {
      return get(key, "").equals(Optional.of(value));
    } catch (IOException | JacksonException notNow) {
      return false;
    }
  }

  /** Returns the value in the member's first response, as soon as it accepts connections. */
  public Optional<String> firstAnswer(String key) throws IOException, InterruptedException {
    while (true) {
      try {
        return get(key, "");
      } catch (ConnectException notYet) {
        Thread.sleep(5);
      }
    }
  }

  /** A linearizable read. */
  public Optional<String> quorumGet(String key) throws IOException {
    return get(key, "?quorum=true");
  }

  private Optional<String> get(String key, String query) throws IOException {
    WireRequest get = WireRequest.get("/v2/keys/" + key + query);
    WireResponse response = answered(get);
    return response.head().status() == 200
        ? Optional.of(JSON.readTree(response.body().utf8()).path("node").path("value").asString())
        : Optional.empty();
  }
}
