package io.conclave.testkit.torture;

import io.conclave.testkit.torture.KeyGroup.Entry;
import io.conclave.testkit.wire.JsonStream;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/**
 * Watches all {@link KeyGroup}s and resumes at its revision on a random member, both when the
 * stream stalls and after a random number of responses. Like etcd's Go client, it also resumes
 * behind a progress notification.
 */
final class V3WatchClient implements Runnable {
  private static final Duration SILENCE = Duration.ofSeconds(1);
  private static final Duration RETRY = Duration.ofMillis(20);
  private static final int RESPONSES_AT_ONE_MEMBER = 100;

  private final List<URI> members;
  private final WatchLog log;
  private final V3Ledger ledger;
  private final Consumer<String> violations;
  private final Random random;

  V3WatchClient(
      List<URI> members, WatchLog log, V3Ledger ledger, Consumer<String> violations, long seed) {
    this.members = List.copyOf(members);
    this.log = log;
    this.ledger = ledger;
    this.violations = violations;
    this.random = new Random(seed);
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
      try (JsonStream lines =
          GrpcChannel.openStream(member, request(), SILENCE, random.nextBoolean())) {
        log.countMove();
        int left = 2 + random.nextInt(RESPONSES_AT_ONE_MEMBER);
        while (left > 0 && !log.hasEnded() && lines.next().filter(this::receive).isPresent()) {
          left--;
        }
        Pace.sleep(RETRY);
      } catch (IOException silentOrBroken) {
        WrongResponse.checkUnavailable(silentOrBroken);
        Pace.sleep(RETRY);
      }
    }
  }

  /** Records one line of the stream, and returns whether the watch continues. */
  boolean receive(JsonNode line) {
    V3Response.checkLine(line);
    JsonNode response = line.path("result");
    long compacted = response.path("compact_revision").asLong(0);
    if (compacted > log.next()) {
      log.beginRun(compacted);
      return false;
    }
    if (response.path("canceled").asBoolean(false)) {
      violations.accept(
          "a watch that needs revision %d was canceled: %s".formatted(log.next(), response));
      log.end();
      return false;
    }
    if (response.has("events")) {
      receiveEvents(response.path("events"));
    } else if (!response.path("created").asBoolean(false)) {
      log.advancePast(response.path("header").path("revision").asLong(0));
    }
    return !response.isMissingNode();
  }

  /** All changes of one revision must be adjacent and in the same response. */
  private void receiveEvents(JsonNode events) {
    List<List<Entry>> revisions = new ArrayList<>();
    for (JsonNode event : events) {
      Entry change = Entry.of(event.path("kv"));
      if (event.path("type").asString("").equals("DELETE") != change.value().isEmpty()) {
        violations.accept("an event has the wrong type: " + event);
      }
      if (revisions.isEmpty() || revisions.getLast().getFirst().revision() != change.revision()) {
        revisions.add(new ArrayList<>());
      }
      revisions.getLast().add(change);
    }
    for (List<Entry> changes : revisions) {
      if (changes.getFirst().revision() < log.next()) {
        violations.accept("a watch that needs revision " + log.next() + " received " + changes);
      }
      ledger.changed(changes);
      log.add(KeyGroup.event(changes));
    }
  }

  private WireRequest request() {
    return V3Requests.post(
        "watch",
        "{'create_request':{%s,'start_revision':%d}}%s",
        V3Requests.below(KeyGroup.ROOT),
        log.next(),
        random.nextBoolean() ? "{'progress_request':{}}" : "");
  }
}
