package io.conclave.testkit.torture;

import io.conclave.testkit.wire.JsonLines;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import tools.jackson.databind.JsonNode;

/**
 * A v2 client that watches the directory of {@link Watches}. When its member is silent for a while,
 * it resumes at its index on a random member. If the history no longer has that index, it begins a
 * new {@link WatchLog.Run}.
 */
final class WatchClient implements Runnable {
  /** Read timeout. Writers are always active, so a silence this long indicates a fault. */
  private static final Duration SILENCE = Duration.ofSeconds(1);

  private static final Duration RETRY = Duration.ofMillis(20);

  /** Most events before the client reconnects without need, so that resuming is tested often. */
  private static final int EVENTS_AT_ONE_MEMBER = 200;

  private final List<URI> members;
  private final boolean isStream;
  private final Random random;
  private final WatchLog log;

  WatchClient(List<URI> members, boolean isStream, WatchLog log, long seed) {
    this.members = List.copyOf(members);
    this.isStream = isStream;
    this.random = new Random(seed);
    this.log = log;
  }

  @Override
  public void run() {
    try {
      watch();
    } finally {
      log.end();
    }
  }

  private void watch() {
    while (!log.hasEnded()) {
      URI member = members.get(random.nextInt(members.size()));
      try (WireConnection connection = WireConnection.open(member, SILENCE)) {
        log.countMove();
        int limit = 1 + random.nextInt(EVENTS_AT_ONE_MEMBER);
        if (isStream) {
          stream(connection, limit);
        } else {
          poll(connection, limit);
        }
      } catch (IOException silentOrBroken) {
        WrongResponse.checkUnavailable(silentOrBroken);
        Pace.sleep(RETRY);
      }
    }
  }

  private void poll(WireConnection connection, int limit) throws IOException {
    for (int count = 0; count < limit && !log.hasEnded(); count++) {
      WireResponse response = connection.exchange(request());
      String body = response.body().utf8();
      if (!body.isBlank() && !take(JsonResponse.of(response))) {
        return;
      }
    }
  }

  private void stream(WireConnection connection, int limit) throws IOException {
    JsonLines lines = new JsonLines(connection, request());
    int left = limit;
    while (left > 0 && !log.hasEnded() && lines.nextResponse().filter(this::take).isPresent()) {
      left--;
    }
  }

  private WireRequest request() {
    return WireRequest.get(
        "/v2/keys"
            + Watches.DIRECTORY
            + "?wait=true&recursive=true&waitIndex="
            + log.next()
            + (isStream ? "&stream=true" : ""));
  }

  /** Records an event. Returns false if the body is not an event. */
  private boolean take(JsonResponse response) {
    JsonNode body = response.body();
    if (body.path("errorCode").asInt(0) == JsonResponse.EVENT_INDEX_CLEARED) {
      log.beginRun(body.path("index").asLong(0) + 1);
      return false;
    }
    if (!response.expect().isDone()) {
      return false;
    }
    log.add(KeyEvent.of(body));
    return true;
  }
}
