package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import java.util.List;
import java.util.function.Predicate;

/** Looks up through v3 what a response of v2 does not show, unless the user has chosen v2. */
final class V3Keys {
  private V3Keys() {}

  /** Returns an event with the stored bytes, of which v2 replaces those that are not UTF-8. */
  static KeyEvent withStoredBytes(KeyEvent event, Cluster cluster, Console console) {
    if (!ApiChoice.isAutomatic(console) || !hasReplacement(event.value())) {
      return event;
    }
    // The newest revision still has the value if the history is compacted.
    for (long revision : List.of(0L, event.modifiedIndex())) {
      var request = new RangeRequest().key(event.key()).revision(revision).serializable(true);
      for (KeyValue stored : find(request, cluster, Client::reachesMember)) {
        if (stored.modRevision() == event.modifiedIndex()) {
          return new KeyEvent(event.json(), event.index(), stored.value());
        }
      }
    }
    V3Habits.note(console, "v2 may have replaced bytes of this value", "get the stored ones");
    return event;
  }

  private static boolean hasReplacement(Bytes value) {
    String text = value.utf8();
    return text.indexOf('\uFFFD') >= 0 && Bytes.utf8(text).equals(value);
  }

  /** Whether v2 has read another key than the one that v3 has under the typed name. */
  static boolean hasOwn(String key, Cluster cluster, Console console) {
    return ApiChoice.isAutomatic(console)
        && !KeyRequestBuilder.isCanonical(key)
        && !find(firstIn(key, ""), cluster, Client::reachesMember).isEmpty();
  }

  /** Whether the {@code get} of v3, which needs gRPC, would find keys in a range. */
  static boolean hasRange(String key, String end, Cluster cluster) {
    return !find(
            firstIn(key, end), cluster, client -> client.reachesMember() && !client.usesGateway())
        .isEmpty();
  }

  private static RangeRequest firstIn(String key, String end) {
    return new RangeRequest().key(key).rangeEnd(end).limit(1).keysOnly(true).serializable(true);
  }

  /** A server without v3 has no such keys, and neither has a user who may not read them. */
  private static List<KeyValue> find(
      RangeRequest request, Cluster cluster, Predicate<Client> isUsable) {
    Cluster quiet = cluster.withoutDebug();
    try (Client client = quiet.v3Client()) {
      return quiet.reportsV3() && isUsable.test(client)
          ? client.call(KvService.RANGE, request).kvs()
          : List.of();
    } catch (Failure unavailable) {
      return List.of();
    }
  }
}
