package io.conclave.ctl.archive.feed;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.keyspace.state.Jump;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.RangeResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Recognizes a restored cluster, which may keep its id and use revisions a second time. */
public final class Continuity {
  private static final int KEYS_COMPARED = 16;

  private Continuity() {}

  /** Whether a timeline has later revisions of the same history as the one before it. */
  public static boolean continues(Timeline earlier, Timeline next) {
    // Release 1.1.0 recorded each move from etcd as a replacement.
    boolean isOldMove =
        next.origin().reason().endsWith("replaced: it now runs Conclave")
            && next.origin().clusterId() == earlier.origin().clusterId()
            && next.first() >= earlier.last()
            && !isJump(earlier, next.first(), next.start());
    return next.follows(earlier) && (next.origin().cause() == Origin.Cause.GAP || isOldMove);
  }

  /**
   * Ends the timeline of a cluster that runs another product. A move in place keeps its history.
   */
  static void endAtMove(Client client, Timeline timeline, String product)
      throws IOException, CallFailure, TimelineEnded {
    check(Source.probe(client), timeline.origin(), timeline.last());
    compare(client, timeline);
    throw new TimelineEnded(Origin.Cause.GAP, "the cluster has moved to " + product);
  }

  /** Whether a restore is the likely cause of the distance from a timeline's end to a revision. */
  private static boolean isJump(Timeline timeline, long revision, Instant time) {
    long seconds = Duration.between(timeline.end(), time).abs().toSeconds() + 1;
    return revision - timeline.last()
        > Math.min(Jump.FIXED_DISTANCE / 2, Jump.INDEXES_PER_SECOND_MAX * seconds);
  }

  /** Returns how the cluster's history departs from a timeline, if that can be seen. */
  public static Optional<String> departure(Client client, Timeline timeline)
      throws IOException, CallFailure {
    try {
      check(Source.probe(client), timeline.origin(), timeline.last());
      compareUndamaged(client, timeline);
      return Optional.empty();
    } catch (TimelineEnded ended) {
      return Optional.of(String.valueOf(ended.getMessage()));
    }
  }

  static void check(Source.Probe probe, Origin origin, long archived) throws TimelineEnded {
    if (probe.clusterId() != origin.clusterId()) {
      throw TimelineEnded.replaced(
          "its id is %x instead of %x".formatted(probe.clusterId(), origin.clusterId()));
    }
    if (probe.revision() < archived) {
      throw TimelineEnded.replaced(
          "its revision fell from %d to %d".formatted(archived, probe.revision()));
    }
  }

  private static void compareUndamaged(Client client, Timeline timeline)
      throws IOException, CallFailure, TimelineEnded {
    for (long revision = timeline.last(); ; ) {
      try {
        compareAt(revision, client, timeline);
        return;
      } catch (DamagedArchive damaged) {
        revision = damaged.revisionBefore().orElseThrow(() -> damaged);
      }
    }
  }

  /** Compares the keys that changed last with the cluster's, at the timeline's last revision. */
  static void compare(Client client, Timeline timeline)
      throws IOException, CallFailure, TimelineEnded {
    compareAt(timeline.last(), client, timeline);
    Source.Probe now = Source.probe(client);
    // A jump right after the last revision leaves that one readable.
    if (isJump(timeline, now.revision(), now.time())
        && Source.read(client, Source.ZERO, timeline.last()).isEmpty()
        && Source.read(client, Source.ZERO, timeline.last() + 1).isEmpty()) {
      throw TimelineEnded.replaced(
          "its revision jumped from %d to %d".formatted(timeline.last(), now.revision()));
    }
  }

  private static void compareAt(long revision, Client client, Timeline timeline)
      throws IOException, CallFailure, TimelineEnded {
    for (Map.Entry<Bytes, Optional<KeyValue>> key : newestKeys(timeline, revision).entrySet()) {
      Optional<RangeResponse> found = Source.read(client, key.getKey(), revision);
      if (found.isEmpty()) {
        // After a compaction, a key that has not changed since still shows its state of then.
        found =
            Source.read(client, key.getKey(), 0)
                .filter(now -> now.kvs().stream().anyMatch(kv -> kv.modRevision() <= revision));
      }
      if (found.isPresent()
          && !found.get().kvs().stream()
              .findFirst()
              .map(Protobuf::encode)
              .equals(key.getValue().map(Protobuf::encode))) {
        throw TimelineEnded.replaced("its revision " + revision + " differs from the archived one");
      }
    }
  }

  /** Returns the states of the keys that changed last. A deleted key has none. */
  private static Map<Bytes, Optional<KeyValue>> newestKeys(Timeline timeline, long last)
      throws IOException {
    var keys = new LinkedHashMap<Bytes, Optional<KeyValue>>();
    int[] changes = {0};
    timeline.read(
        new Query(0, last, key -> true, true, true),
        entry -> {
          keys.putIfAbsent(entry.change().key(), entry.change().kv());
          return ++changes[0] < KEYS_COMPARED;
        });
    if (keys.isEmpty()) {
      timeline
          .baseAt(last)
          .forEach((revision, record, isDelete) -> {
            keys.putLast(record.key(), isDelete ? Optional.empty() : Optional.of(record));
            if (keys.size() > KEYS_COMPARED) {
              keys.pollFirstEntry();
            }
          });
    }
    return keys;
  }
}
