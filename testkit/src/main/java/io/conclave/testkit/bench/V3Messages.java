package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Builds the messages of the v3 workloads, each encoded once for {@link GrpcCalls}. The keys differ
 * from those of the v2 workloads, which may delete theirs.
 */
final class V3Messages {
  /** The gRPC method that creates the keys. */
  static final String PUT = "/etcdserverpb.KV/Put";

  /** The gRPC method that removes the keys. */
  static final String DELETE = "/etcdserverpb.KV/DeleteRange";

  static final String WATCH = "/etcdserverpb.Watch/Watch";

  static final String GRANT = "/etcdserverpb.Lease/LeaseGrant";
  static final String REVOKE = "/etcdserverpb.Lease/LeaseRevoke";

  /** TTL of the leases, which is longer than any run. */
  private static final long LEASE_SECONDS = 86_400;

  private static final String ROOT = "/conclave-bench-v3";
  private static final int KEYS_PER_DIRECTORY = 100;

  private final int keys;
  private final int valueBytes;

  /** The first lease id. It is random, to avoid leases left by an aborted run. */
  private final long firstLease = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE / 2);

  V3Messages(int keys, int valueBytes) {
    this.keys = keys;
    this.valueBytes = valueBytes;
  }

  /** Returns requests that write each key once, in order. */
  RequestSource fill() {
    return new RequestSource.Once(all(Workload.V3_PUT));
  }

  /** All messages of a workload: one for each key. */
  List<ByteBuffer> all(Workload workload) {
    SplittableRandom random = new SplittableRandom(keys);
    IntFunction<Message> message =
        switch (workload) {
          case V3_RANGE -> key -> range(key).serializable(true);
          case V3_LINEAR_RANGE -> V3Messages::range;
          case V3_PUT -> key -> put(key, random);
          case V3_TXN -> key -> putIfThere(key, random);
          case V3_KEEP_ALIVE -> key -> new LeaseKeepAliveRequest().id(firstLease + key);
          default -> throw new IllegalArgumentException("not a v3 workload: " + workload);
        };
    return all(message);
  }

  private List<ByteBuffer> all(IntFunction<Message> message) {
    List<ByteBuffer> messages = new ArrayList<>(keys);
    for (int key = 0; key < keys; key++) {
      messages.add(framed(message.apply(key)));
    }
    return messages;
  }

  /** Returns requests that grant one lease per key. */
  RequestSource grants() {
    return new RequestSource.Once(
        all(key -> new LeaseGrantRequest().id(firstLease + key).ttl(LEASE_SECONDS)));
  }

  RequestSource revocations() {
    return new RequestSource.Once(all(key -> new LeaseRevokeRequest().id(firstLease + key)));
  }

  /** Removes all keys, a directory at a time, since a server may limit what one call deletes. */
  RequestSource removal() {
    return new RequestSource.Once(
        IntStream.rangeClosed(0, (keys - 1) / KEYS_PER_DIRECTORY)
            .mapToObj(V3Messages::directory)
            .map(directory ->
                new DeleteRangeRequest().key(directory + "/").rangeEnd(directory + "0"))
            .map(V3Messages::framed)
            .toList());
  }

  private static RangeRequest range(int key) {
    return new RangeRequest().key(name(key));
  }

  ByteBuffer put(int key) {
    return framed(put(key, new SplittableRandom(key)));
  }

  static ByteBuffer watch(int key) {
    var create = new WatchCreateRequest().key(name(key));
    return framed(new WatchRequest().createRequest(create));
  }

  private PutRequest put(int key, SplittableRandom random) {
    return new PutRequest().key(name(key)).value(V2Requests.value(random, valueBytes));
  }

  private TxnRequest putIfThere(int key, SplittableRandom random) {
    var isThere =
        new Compare()
            .key(name(key))
            .target(Compare.CompareTarget.CREATE)
            .result(Compare.CompareResult.GREATER)
            .createRevision(0);
    var put = new RequestOp().requestPut(put(key, random));
    return new TxnRequest().compare(List.of(isThere)).success(List.of(put));
  }

  private static String name(int key) {
    return "%s/k%04d".formatted(directory(key / KEYS_PER_DIRECTORY), key % KEYS_PER_DIRECTORY);
  }

  private static String directory(int number) {
    return "%s/d%04d".formatted(ROOT, number);
  }

  /** Encodes a message behind gRPC's prefix: the compression flag (0) and the length. */
  static ByteBuffer framed(Message message) {
    Bytes encoded = Protobuf.encode(message);
    ByteBuffer framed = ByteBuffer.allocate(5 + encoded.length()).put((byte) 0);
    return framed.putInt(encoded.length()).put(encoded.asBuffer()).flip();
  }
}
