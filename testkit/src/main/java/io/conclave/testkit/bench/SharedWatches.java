package io.conclave.testkit.bench;

import io.conclave.net.grpc.WatchResponse;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Measures the fan-out to watchers that share a few streams, as those of etcd's own client do. A
 * server can then send many events with one system call, unlike in {@link WatchLoop}.
 */
final class SharedWatches {
  private static final String PREFIX = "/conclave-bench-shared/";

  private SharedWatches() {}

  /** Returns the events a second. The writer waits until every watcher has its event. */
  static double rate(URI server, int watchers, Duration length) throws IOException {
    try (var crowd = new Crowd(server)) {
      List<GrpcStream<WatchResponse>> streams = new ArrayList<>();
      for (int n = 0; n < Crowd.CONNECTIONS; n++) {
        streams.add(crowd.created(n, Collections.nCopies(share(watchers, n), Crowd.below(PREFIX))));
      }
      long begun = System.nanoTime();
      long events = 0;
      for (; System.nanoTime() - begun < length.toNanos(); events += watchers) {
        crowd.put(0, PREFIX + "key", 0);
        for (int n = 0; n < Crowd.CONNECTIONS; n++) {
          Crowd.await(streams.get(n), share(watchers, n));
        }
      }
      return events * 1e9 / (System.nanoTime() - begun);
    }
  }

  private static int share(int watchers, int stream) {
    return (watchers + stream) / Crowd.CONNECTIONS;
  }
}
