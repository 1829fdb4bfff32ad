package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Checks that all members hold the same keys after the writes have stopped. */
final class TreeAgreement {
  private static final WireRequest EVERYTHING =
      WireRequest.get("/v2/keys/torture?quorum=true&recursive=true&sorted=true");
  private static final WireRequest EVERYTHING_V3 =
      V3Requests.post("kv/range", "{%s}", V3Requests.below("/torture"));
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);
  private static final int POLL_MILLIS = 100;

  private final List<URI> members;
  private final Duration limit;

  /** The first listing at each index or revision. Writes in flight explain no difference there. */
  private final Map<String, JsonNode> listed = new HashMap<>();

  private boolean contradicted;

  /**
   * @param limit how long to wait for timed-out writes that are still in flight
   */
  TreeAgreement(List<URI> members, Duration limit) {
    this.members = List.copyOf(members);
    this.limit = limit;
  }

  /**
   * Waits until all members return the same keys.
   *
   * @param home directory in which the responses are saved if they differ
   * @return the violation, if they still differ after the time limit
   */
  Optional<String> check(Path home) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (true) {
      List<String> listings = listings();
      if (!contradicted
          && new HashSet<>(listings).size() == 1
          && listings.getFirst().startsWith("200 ")) {
        return Optional.empty();
      }
      if (contradicted || System.nanoTime() - deadline > 0) {
        for (int member = 0; member < listings.size(); member++) {
          String name = "tree-" + ProcessCluster.name(member) + ".json";
          Files.writeString(home.resolve(name), listings.get(member));
        }
        return Optional.of("members hold different keys: see the files tree-*");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** The index and the keys of each member, as both APIs list them. */
  private List<String> listings() {
    List<String> listings = new ArrayList<>();
    for (URI member : members) {
      try {
        WireResponse response = WireConnection.exchange(member, EVERYTHING, RESPONSE_TIMEOUT);
        String index = response.head().header("X-Etcd-Index").orElse("no index");
        JsonResponse v3 =
            JsonResponse.of(WireConnection.exchange(member, EVERYTHING_V3, RESPONSE_TIMEOUT));
        JsonResponse v2 = JsonResponse.of(response).expect();
        JsonNode tree = withoutTimesToLive(v2.body());
        if (v2.isDone()) {
          compare("index " + index, tree);
        }
        V3Response range = V3Response.checked(v3).expect();
        if (range.isOk()) {
          compare("revision " + range.revision(), range.body().path("kvs"));
        }
        int status = v3.isDone() ? response.head().status() : v3.status();
        listings.add(
            status
                + " "
                + index
                + "\n"
                + (v2.isDone() ? tree : response.body().utf8())
                + v3.body().path("kvs"));
      } catch (IOException unreachable) {
        WrongResponse.checkUnavailable(unreachable);
        listings.add(member + " " + unreachable);
      }
    }
    return listings;
  }

  /**
   * Keeps only whether a key expires. At one index, its TTL falls with time, and a renewal of its
   * lease moves its expiration.
   */
  static JsonNode withoutTimesToLive(JsonNode listing) {
    JsonNode copy = listing.deepCopy();
    blankTimes(copy);
    return copy;
  }

  private static void blankTimes(JsonNode node) {
    if (node instanceof ObjectNode fields) {
      Stream.of("ttl", "expiration").filter(fields::has).forEach(fields::putNull);
    }
    node.forEach(TreeAgreement::blankTimes);
  }

  private void compare(String position, JsonNode keys) {
    contradicted |= !listed.computeIfAbsent(position, first -> keys).equals(keys);
  }
}
