package io.conclave.testkit.torture;

import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * A v2 workload in which some clients write to a directory and others watch it, by long polls or by
 * a stream, resuming at their index on changing members. All watchers must see the same events in
 * the same order, with none missing and none twice.
 */
final class Watches implements Workload {
  static final String DIRECTORY = "/torture/watched";
  static final int WRITERS = 3;
  private static final int WATCHERS = 4;
  private static final int KEYS = 5;

  private final List<URI> members;
  private final Duration timeout;
  private final Pace pace;
  private final long seed;
  private final Queue<KeyEvent> acknowledged = new ConcurrentLinkedQueue<>();
  private final List<WatchLog> logs = Stream.generate(WatchLog::new).limit(WATCHERS).toList();

  Watches(List<URI> members, Duration timeout, Pace pace, long seed) {
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.pace = pace;
    this.seed = seed;
  }

  @Override
  public String name() {
    return "watches";
  }

  @Override
  public List<Runnable> clients() {
    List<Runnable> clients = new ArrayList<>();
    for (int number = 0; number < WATCHERS; number++) {
      long own = seed * 1_000 + 700 + number;
      clients.add(new WatchClient(members, number % 2 == 0, logs.get(number), own));
    }
    for (int number = 0; number < WRITERS; number++) {
      int client = number;
      clients.add(() -> write(client));
    }
    return clients;
  }

  @Override
  public long acknowledged() {
    return acknowledged.size();
  }

  @Override
  public Optional<String> details() {
    return Optional.of(WatchLog.summary(logs));
  }

  /** Writes a last event, and stops the watchers once all have received it. */
  @Override
  public Optional<String> settle() throws IOException, InterruptedException {
    try (var connections = new MemberConnections(members, timeout)) {
      JsonResponse response =
          connections.exchangeWithRetries(attempt -> put("last", "last-" + attempt));
      if (!response.isDone()) {
        return Optional.of("the last event can't be written: " + response);
      }
      acknowledged.add(KeyEvent.of(response.body()));
      return WatchLog.awaitAll(logs, response.modifiedIndex());
    } finally {
      logs.forEach(WatchLog::end);
    }
  }

  @Override
  public List<String> violations() {
    return WatchCheck.check(List.copyOf(acknowledged), WatchLog.runs(logs));
  }

  @Override
  public void saveHistory(Path directory) throws IOException {
    Files.write(
        directory.resolve("watched-writes.txt"),
        acknowledged.stream().map(KeyEvent::toString).toList());
    WatchLog.save(logs, directory, "watch-");
  }

  private void write(int client) {
    Random random = new Random(seed * 1_000 + 600 + client);
    try (var connections = new MemberConnections(members, timeout)) {
      for (int number = 0; pace.next(random); number++) {
        String key = "k" + random.nextInt(KEYS);
        WireRequest request =
            random.nextInt(10) == 0
                ? new WireRequest("DELETE", path(key), List.of(), Optional.empty())
                : put(key, "w" + client + "-" + number);
        try {
          JsonResponse response = connections.exchange(random.nextInt(members.size()), request);
          boolean wasAbsent =
              request.method().equals("DELETE") && response.isError(JsonResponse.KEY_NOT_FOUND);
          if (!wasAbsent && response.expect().isDone()) {
            acknowledged.add(KeyEvent.of(response.body()));
          }
        } catch (IOException notKnown) {
          continue;
        }
      }
    }
  }

  private static WireRequest put(String key, String value) {
    return WireRequest.form("PUT", path(key), "value=" + value);
  }

  private static String path(String key) {
    return "/v2/keys" + DIRECTORY + "/" + key;
  }
}
