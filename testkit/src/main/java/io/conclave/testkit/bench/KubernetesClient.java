package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.Message;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Sends the requests of a Kubernetes API server over one connection, and checks the responses
 * against the {@link KubernetesObjects}. A wrong response is an {@link IOException}. Several
 * threads may use it.
 */
final class KubernetesClient implements AutoCloseable {
  /** Long enough for etcd to defragment 8 GB. */
  static final Duration TIMEOUT = Duration.ofMinutes(15);

  private static final int WINDOW_BYTES = 4 << 20;
  private static final int LOADERS = 4;
  private static final int OBJECTS_PER_LOAD = 100;
  private static final Duration START_POLL = Duration.ofMillis(20);
  private static final int PAGE_KEYS = 500;
  private static final int COMPARE_MOD = 2;
  private static final int OUT_OF_RANGE = 11;

  /**
   * UNKNOWN, DEADLINE_EXCEEDED and UNAVAILABLE, with which etcd reports a write that waited too
   * long.
   */
  private static final List<Integer> TIMEOUT_CODES = List.of(2, 4, 14);

  private static final Duration RETRY_PAUSE = Duration.ofMillis(20);
  private static final EtcdApi.Call RANGE = method("KV/Range");
  private static final EtcdApi.Call TXN = method("KV/Txn");

  private final GrpcClient grpc;
  private final KubernetesObjects objects;
  private final AtomicLong repeated = new AtomicLong();

  /**
   * @param timeout how long a call or watch waits for its next response
   */
  KubernetesClient(URI server, KubernetesObjects objects, Duration timeout) throws IOException {
    this.grpc = new GrpcClient(server, timeout, WINDOW_BYTES);
    this.objects = objects;
  }

  /** Starts the server, and returns a client that has made a linearizable read. */
  static KubernetesClient start(MemberProcess server, List<String> flags, KubernetesObjects objects)
      throws IOException, InterruptedException {
    server.start(flags);
    long begun = System.nanoTime();
    KubernetesClient clientOrNull = null;
    while (true) {
      try {
        if (clientOrNull == null) {
          clientOrNull = new KubernetesClient(server.clientUrl(), objects, TIMEOUT);
        }
        clientOrNull.revision();
        return clientOrNull;
      } catch (IOException notReady) {
        // A connection that works is kept, because handshakes would slow the start down.
        if (clientOrNull != null && !(notReady instanceof GrpcClient.ErrorStatus)) {
          clientOrNull.close();
          clientOrNull = null;
        }
        if (!server.isAlive() || System.nanoTime() - begun > TIMEOUT.toNanos()) {
          throw new IOException(
              "the server did not start: " + notReady.getMessage() + server.logTail(), notReady);
        }
        Thread.sleep(START_POLL);
      }
    }
  }

  private static EtcdApi.Call method(String path) {
    return EtcdApi.ofGrpc("etcdserverpb." + path).orElseThrow();
  }

  /** Makes a linearizable read of the first object, and returns the revision of the store. */
  long revision() throws IOException {
    return revisionOf(grpc.call(RANGE, get(0)));
  }

  /** Creates all objects, in several transactions at once. */
  void createAll() throws IOException, InterruptedException {
    AtomicInteger next = new AtomicInteger();
    Tasks.Task loader =
        () -> {
          for (int first; (first = next.getAndAdd(OBJECTS_PER_LOAD)) < objects.count(); ) {
            create(first, Math.min(first + OBJECTS_PER_LOAD, objects.count()));
          }
        };
    Tasks.runAll(Collections.nCopies(LOADERS, loader));
  }

  /** Creates the objects from {@code first} to before {@code end} in one transaction. */
  private void create(int first, int end) throws IOException {
    List<Message> puts = IntStream.range(first, end).mapToObj(object -> put(object, 1)).toList();
    long revision = revisionOf(grpc.call(TXN, Message.of("TxnRequest").setAll("success", puts)));
    for (int object = first; object < end; object++) {
      objects.acknowledge(object, new KubernetesObjects.Written(1, revision));
    }
  }

  /** Writes the next version of an object if it is unchanged, and otherwise reads it. */
  void update(int object) throws IOException, InterruptedException {
    KubernetesObjects.Written before = objects.writtenOrNull(object);
    long version = before.version() + 1;
    Message unchanged =
        Message.of("Compare")
            .set("key", KubernetesObjects.key(object))
            .set("target", COMPARE_MOD)
            .set("mod_revision", before.revision());
    Message request =
        Message.of("TxnRequest")
            .setAll("compare", List.of(unchanged))
            .setAll("success", List.of(put(object, version)))
            .setAll("failure", List.of(Message.of("RequestOp").set("request_range", get(object))));
    long begun = System.nanoTime();
    for (boolean first = true; ; first = false) {
      try {
        Message response = grpc.call(TXN, request);
        long revision =
            response.flag("succeeded")
                ? revisionOf(response)
                : revisionOfEarlierAttempt(response, object, version, first);
        objects.acknowledge(object, new KubernetesObjects.Written(version, revision));
        return;
      } catch (GrpcClient.ErrorStatus status) {
        if (!TIMEOUT_CODES.contains(status.code())
            || System.nanoTime() - begun > TIMEOUT.toNanos()) {
          throw status;
        }
        repeated.addAndGet(first ? 1 : 0);
        Thread.sleep(RETRY_PAUSE);
      }
    }
  }

  /** A comparison may fail only because an attempt that timed out was applied after all. */
  private long revisionOfEarlierAttempt(Message response, int object, long version, boolean first)
      throws IOException {
    for (Message operation : response.messages("responses")) {
      for (Message found :
          operation
              .message("response_range")
              .map(range -> range.messages("kvs"))
              .orElse(List.of())) {
        if (!first
            && objects.check(found, KubernetesObjects.resource(object)) == object
            && found.number("version") == version) {
          return found.number("mod_revision");
        }
      }
    }
    throw new IOException(KubernetesObjects.key(object) + " is not as it was last written");
  }

  /** Returns the number of updates that were sent more than once. */
  long repeated() {
    return repeated.get();
  }

  /**
   * Lists a resource in pages, all at the revision of the first one. No object may be created or
   * deleted meanwhile.
   *
   * @return false if the server dropped that revision before the last page
   */
  boolean list(int resource, LatencyRecorder pages) throws IOException {
    String directory = KubernetesObjects.directory(resource);
    Bytes from = Bytes.utf8(directory + "/");
    long remaining = objects.existing(resource).count();
    long revision = 0;
    do {
      Message request =
          below("RangeRequest", directory)
              .set("key", from)
              .set("limit", PAGE_KEYS)
              .set("revision", revision);
      long begun = System.nanoTime();
      Optional<Message> response = callUnlessCompacted(RANGE, request);
      if (response.isEmpty()) {
        return false;
      }
      pages.record(System.nanoTime() - begun);
      Message page = response.get();
      revision = revision == 0 ? revisionOf(page) : revision;
      List<Message> keys = page.messages("kvs");
      if (page.number("count") != remaining
          || keys.size() != Math.min(remaining, PAGE_KEYS)
          || page.flag("more") != remaining > PAGE_KEYS) {
        throw new IOException(
            "a page of %s has %d keys, count %d and more=%b, but %d keys remain"
                .formatted(
                    directory, keys.size(), page.number("count"), page.flag("more"), remaining));
      }
      for (Message keyValue : keys) {
        objects.checkAt(keyValue, resource, revision);
        if (keyValue.bytes("key").compareTo(from) < 0) {
          throw new IOException("a list of " + directory + " is out of order");
        }
        from = keyValue.bytes("key").concat(Bytes.adopt(new byte[1]));
      }
      remaining -= keys.size();
    } while (remaining > 0);
    return true;
  }

  /** Lists and checks every object. */
  void listAll() throws IOException {
    for (int resource = 0; resource < KubernetesObjects.RESOURCES.size(); resource++) {
      if (!list(resource, new LatencyRecorder())) {
        throw new IOException("the current revision was compacted during a list");
      }
    }
  }

  /** Starts a watch of a resource with previous values, for the changes after {@code revision}. */
  GrpcClient.Call watch(int resource, long revision) throws IOException {
    Message create =
        below("WatchCreateRequest", KubernetesObjects.directory(resource))
            .set("start_revision", revision + 1)
            .set("prev_kv", true);
    return grpc.start(
        method("Watch/Watch"),
        List.of(Message.of("WatchRequest").set("create_request", create)),
        false);
  }

  void deleteNamespace(int resource, int namespace) throws IOException {
    String directory = KubernetesObjects.directory(resource, namespace);
    int[] gone =
        objects
            .existing(resource)
            .filter(object -> KubernetesObjects.namespace(object) == namespace)
            .toArray();
    long deleted =
        grpc.call(method("KV/DeleteRange"), below("DeleteRangeRequest", directory))
            .number("deleted");
    if (deleted != gone.length) {
      throw new IOException(
          "%d keys of %s were deleted instead of %d".formatted(deleted, directory, gone.length));
    }
    Arrays.stream(gone).forEach(object -> objects.acknowledge(object, null));
  }

  /**
   * @param physical whether etcd responds only after it has removed the old revisions
   */
  void compact(long revision, boolean physical) throws IOException {
    callUnlessCompacted(
        method("KV/Compact"),
        Message.of("CompactionRequest").set("revision", revision).set("physical", physical));
  }

  void defragment() throws IOException {
    grpc.call(method("Maintenance/Defragment"), Message.of("DefragmentRequest"));
  }

  long dbSize() throws IOException {
    return grpc.call(method("Maintenance/Status"), Message.of("StatusRequest")).number("dbSize");
  }

  @Override
  public void close() {
    grpc.close();
  }

  private Optional<Message> callUnlessCompacted(EtcdApi.Call method, Message request)
      throws IOException {
    try {
      return Optional.of(grpc.call(method, request));
    } catch (GrpcClient.ErrorStatus status) {
      if (status.code() == OUT_OF_RANGE && status.getMessage().contains("compacted")) {
        return Optional.empty();
      }
      throw status;
    }
  }

  private static Message below(String type, String directory) {
    return Message.of(type).set("key", directory + "/").set("range_end", directory + "0");
  }

  private static Message get(int object) {
    return Message.of("RangeRequest").set("key", KubernetesObjects.key(object));
  }

  private static Message put(int object, long version) {
    Message put =
        Message.of("PutRequest")
            .set("key", KubernetesObjects.key(object))
            .set("value", KubernetesObjects.value(object, version));
    return Message.of("RequestOp").set("request_put", put);
  }

  private static long revisionOf(Message response) {
    return response.message("header").map(header -> header.number("revision")).orElse(0L);
  }
}
