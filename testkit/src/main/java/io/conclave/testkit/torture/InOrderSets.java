package io.conclave.testkit.torture;

import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.databind.JsonNode;

/**
 * A workload that adds in-order keys (POST) to directories. At the end, each acknowledged element
 * must exist exactly once under the key of its response, and one of unknown outcome at most once.
 * An element requested after another's response must be sorted after it.
 */
final class InOrderSets implements Workload {
  private static final int ELEMENTS_EACH = 1_000;
  static final int CLIENTS = 3;

  private final List<URI> members;
  private final Duration timeout;
  private final Pace pace;
  private final long seed;
  private final AtomicLong clock = new AtomicLong();
  private final AtomicLong begun = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();
  private final Queue<Addition> additions = new ConcurrentLinkedQueue<>();

  /** The outcome of an addition, as far as its client knows. */
  enum Outcome {
    DONE,
    FAILED,
    UNKNOWN
  }

  /**
   * One POST request.
   *
   * @param key the key in the response; empty if the request was not acknowledged
   */
  record Addition(
      String directory, String value, long invoked, long returned, Outcome outcome, String key) {}

  InOrderSets(List<URI> members, Duration timeout, Pace pace, long seed) {
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.pace = pace;
    this.seed = seed;
  }

  @Override
  public String name() {
    return "sets";
  }

  @Override
  public List<Runnable> clients() {
    List<Runnable> clients = new ArrayList<>();
    for (int number = 0; number < CLIENTS; number++) {
      int client = number;
      clients.add(() -> add(client));
    }
    return clients;
  }

  @Override
  public long acknowledged() {
    return acknowledged.get();
  }

  @Override
  public List<String> violations() {
    Map<String, List<Addition>> byDirectory = new TreeMap<>();
    for (Addition addition : additions) {
      byDirectory.computeIfAbsent(addition.directory(), unused -> new ArrayList<>()).add(addition);
    }
    List<String> violations = new ArrayList<>();
    byDirectory.forEach((directory, some) -> {
      try {
        violations.addAll(SetCheck.check(some, stored(directory)));
      } catch (IOException | WrongResponse e) {
        violations.add(directory + " can't be read: " + e);
      }
    });
    return violations;
  }

  @Override
  public void saveHistory(Path directory) throws IOException {
    Files.write(
        directory.resolve("sets.txt"),
        additions.stream()
            .sorted(Comparator.comparingLong(Addition::invoked))
            .map(Addition::toString)
            .toList());
  }

  private void add(int client) {
    Random random = new Random(seed * 1_000 + 500 + client);
    try (var connections = new MemberConnections(members, timeout)) {
      for (int number = 0; pace.next(random); number++) {
        String directory = "/torture/set-" + begun.getAndIncrement() / ELEMENTS_EACH;
        add(connections, random.nextInt(members.size()), directory, "s" + client + "-" + number);
      }
    }
  }

  private void add(MemberConnections connections, int member, String directory, String value) {
    long invoked = clock.incrementAndGet();
    Outcome outcome = Outcome.UNKNOWN;
    String key = "";
    try {
      WireRequest post = WireRequest.form("POST", "/v2/keys" + directory, "value=" + value);
      JsonResponse response = connections.exchange(member, post).expect();
      if (response.isDone()) {
        outcome = Outcome.DONE;
        key = response.key();
        acknowledged.incrementAndGet();
      }
    } catch (NotSent e) {
      outcome = Outcome.FAILED;
    } catch (IOException e) {
      outcome = Outcome.UNKNOWN;
    }
    additions.add(new Addition(directory, value, invoked, clock.incrementAndGet(), outcome, key));
  }

  /** Reads a directory and returns its values by key, in the order of the response. */
  private Map<String, List<String>> stored(String directory) throws IOException {
    Map<String, List<String>> stored = new LinkedHashMap<>();
    WireRequest get = WireRequest.get("/v2/keys" + directory + "?quorum=true&sorted=true");
    try (var connections = new MemberConnections(members, timeout)) {
      JsonResponse response = connections.exchangeWithRetries(unused -> get);
      if (!response.isDone() && !response.isError(JsonResponse.KEY_NOT_FOUND)) {
        throw new IOException(response.toString());
      }
      for (JsonNode node : response.body().path("node").path("nodes")) {
        stored
            .computeIfAbsent(node.path("key").asString(""), unused -> new ArrayList<>())
            .add(node.path("value").asString(""));
      }
    }
    List<String> keys = List.copyOf(stored.keySet());
    WrongResponse.check(keys.equals(keys.stream().sorted().toList()), "its keys are not sorted");
    return stored;
  }
}
