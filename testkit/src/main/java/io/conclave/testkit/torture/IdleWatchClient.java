package io.conclave.testkit.torture;

import io.conclave.testkit.wire.JsonStream;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import tools.jackson.databind.JsonNode;

/**
 * Watches a key that is never written, at one member. Such a watch is never behind, so a compaction
 * must not cancel it. The exception is a member that installs a snapshot, because it skips
 * revisions.
 */
final class IdleWatchClient implements Runnable {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final WireRequest WATCH =
      V3Requests.post("watch", "{'create_request':{'key':'%s'}}", V3Requests.encode("/idle"));

  private final URI member;
  private final LongSupplier snapshotsInstalled;
  private final Pace pace;
  private final Queue<Cancellation> cancellations = new ConcurrentLinkedQueue<>();

  /**
   * @param snapshotsBefore number of snapshots that the member had installed before the watch began
   */
  private record Cancellation(long snapshotsBefore, JsonNode response) {}

  IdleWatchClient(URI member, LongSupplier snapshotsInstalled, Pace pace) {
    this.member = member;
    this.snapshotsInstalled = snapshotsInstalled;
    this.pace = pace;
  }

  @Override
  public void run() {
    boolean grpc = false;
    do {
      grpc = !grpc;
      long snapshotsBefore = snapshotsInstalled.getAsLong();
      try (JsonStream lines = GrpcChannel.openStream(member, WATCH, POLL, grpc)) {
        for (var line = next(lines); line.isPresent(); line = next(lines)) {
          if (!receive(line.get(), snapshotsBefore)) {
            break;
          }
        }
      } catch (IOException memberIsDown) {
        WrongResponse.checkUnavailable(memberIsDown);
      }
    } while (!pace.hasEnded() && Pace.sleep(POLL));
  }

  /** Records one line of the stream, and returns whether the watch continues. */
  boolean receive(JsonNode line, long snapshotsBefore) {
    V3Response.checkLine(line);
    boolean canceled = line.path("result").path("canceled").asBoolean(false);
    WrongResponse.check(
        !line.path("result").has("events")
            && (!canceled || line.path("result").has("compact_revision")),
        "a watch of a key that is never written received " + line);
    if (canceled) {
      cancellations.add(new Cancellation(snapshotsBefore, line.path("result")));
    }
    return !canceled;
  }

  List<String> violations() {
    long snapshots = snapshotsInstalled.getAsLong();
    return cancellations.stream()
        .filter(cancellation -> cancellation.snapshotsBefore() == snapshots)
        .map(found -> "an up-to-date watch at " + member + " was canceled: " + found.response())
        .toList();
  }

  private Optional<JsonNode> next(JsonStream lines) throws IOException {
    while (!pace.hasEnded()) {
      try {
        return lines.next();
      } catch (SocketTimeoutException nothingHappens) {
        continue;
      }
    }
    return Optional.empty();
  }
}
