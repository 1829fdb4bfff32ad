package io.conclave.testkit.bench;

import io.conclave.net.grpc.WatchResponse;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;

/**
 * Checks the events of a watch of one resource: each update comes once, in order, with its value
 * and the previous one. For one thread at a time.
 */
final class ResourceWatch {
  private final KubernetesObjects objects;
  private final int resource;
  private final GrpcStream<WatchResponse> responses;

  /** The last write that was seen of each object of the resource. */
  private final KubernetesObjects.Written[] seen;

  private long revision;

  /** Starts the watch at the current revision. No object may be written meanwhile. */
  ResourceWatch(KubernetesClient client, KubernetesObjects objects, int resource)
      throws IOException {
    this.objects = objects;
    this.resource = resource;
    seen = new KubernetesObjects.Written[slot(objects.count()) + 1];
    objects
        .existing(resource)
        .forEach(object -> seen[slot(object)] = objects.writtenOrNull(object));
    revision = client.revision();
    responses = client.watch(resource, revision);
  }

  private static int slot(int object) {
    return object / KubernetesObjects.RESOURCES.size();
  }

  /** Receives and checks the next {@code count} events, which must be all that have happened. */
  void receive(long count) throws IOException {
    String name = "the watch of " + KubernetesObjects.directory(resource);
    long remaining = count;
    while (remaining > 0) {
      var response = responses.nextOrEnd().orElseThrow(() -> new IOException(name + " ended"));
      if (response.canceled()) {
        throw new IOException(
            name + " was canceled; compact_revision is " + response.compactRevision());
      }
      for (var event : response.events()) {
        var now = event.kv().orElseThrow(() -> new IOException(name + " lacks a kv"));
        var previous = event.prevKv().orElseThrow(() -> new IOException(name + " lacks a prev_kv"));
        int object = objects.check(now, resource);
        KubernetesObjects.Written before = seen[slot(object)];
        KubernetesObjects.Written after = KubernetesObjects.Written.of(now);
        if (--remaining < 0
            || objects.check(previous, resource) != object
            || !KubernetesObjects.Written.of(previous).equals(before)
            || after.version() != before.version() + 1
            || after.revision() <= revision) {
          throw new IOException(
              "%s has a wrong event after revision %d: %s went from %s to %s, and was last seen as %s"
                  .formatted(
                      name,
                      revision,
                      KubernetesObjects.key(object),
                      KubernetesObjects.Written.of(previous),
                      after,
                      before));
        }
        seen[slot(object)] = after;
        revision = after.revision();
      }
    }
  }
}
