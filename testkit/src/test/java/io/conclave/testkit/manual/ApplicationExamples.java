package io.conclave.testkit.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * The Java examples of docs/apps/applications.md, which {@link ApplicationGuideTest} compares and
 * runs.
 */
@SuppressWarnings("try") // a watcher exists only to be closed
final class ApplicationExamples {
  private ApplicationExamples() {}

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static void follow(Client client, String prefix, Consumer<Map<String, String>> onChange)
      throws InterruptedException {
    var all = GetOption.builder().isPrefix(true).build();
    while (true) {
      try {
        GetResponse list = client.getKVClient().get(bytes(prefix), all).get(10, SECONDS);
        Map<String, String> keys = new TreeMap<>();
        list.getKvs().forEach(kv -> put(keys, kv));
        onChange.accept(Map.copyOf(keys));

        long next = list.getHeader().getRevision() + 1;
        var options = WatchOption.builder().isPrefix(true).withRevision(next);
        var ended = new CompletableFuture<Void>();
        Watch.Listener listener =
            Watch.listener(
                response -> onChange.accept(apply(keys, response.getEvents())),
                ended::completeExceptionally);
        try (var _ =
            client
                .getWatchClient()
                .watch(bytes(prefix), options.withRequireLeader(true).build(), listener)) {
          ended.get();
        }
      } catch (ExecutionException | TimeoutException failed) {
        Thread.sleep(500); // then start over, also after a compaction
      }
    }
  }

  static Map<String, String> apply(Map<String, String> keys, List<WatchEvent> events) {
    for (WatchEvent event : events) {
      if (event.getEventType() == WatchEvent.EventType.DELETE) {
        keys.remove(event.getKeyValue().getKey().toString(UTF_8));
      } else {
        put(keys, event.getKeyValue());
      }
    }
    return Map.copyOf(keys);
  }

  static void put(Map<String, String> keys, KeyValue kv) {
    keys.put(kv.getKey().toString(UTF_8), kv.getValue().toString(UTF_8));
  }

  static void register(Client client, String prefix, String address) throws InterruptedException {
    while (true) {
      try {
        long lease = client.getLeaseClient().grant(10).get(10, SECONDS).getID();
        String key = prefix + Long.toHexString(lease);
        var attached = PutOption.builder().withLeaseId(lease).build();
        client.getKVClient().put(bytes(key), bytes(address), attached).get(10, SECONDS);
        while (true) {
          Thread.sleep(3_000);
          client.getLeaseClient().keepAliveOnce(lease).get(3, SECONDS);
        }
      } catch (ExecutionException | TimeoutException failed) {
        Thread.sleep(500); // then register again, because the lease may have ended
      }
    }
  }

  record Held(ByteSequence key, long token) {}

  static Held lock(Client client, String name, long lease)
      throws ExecutionException, InterruptedException {
    ByteSequence key = client.getLockClient().lock(bytes(name), lease).get().getKey();
    List<KeyValue> found = client.getKVClient().get(key).get().getKvs();
    if (found.isEmpty()) {
      throw new IllegalStateException("the lease has ended");
    }
    return new Held(key, found.getFirst().getCreateRevision());
  }

  static boolean putIfHeld(Client client, Held held, String key, String value)
      throws ExecutionException, InterruptedException {
    return client
        .getKVClient()
        .txn()
        .If(new Cmp(held.key(), Cmp.Op.EQUAL, CmpTarget.createRevision(held.token())))
        .Then(Op.put(bytes(key), bytes(value), PutOption.DEFAULT))
        .commit()
        .get()
        .isSucceeded();
  }

  static Held campaign(Client client, String name, long lease, String address)
      throws ExecutionException, InterruptedException {
    LeaderKey leader =
        client.getElectionClient().campaign(bytes(name), lease, bytes(address)).get().getLeader();
    return new Held(leader.getKey(), leader.getRevision());
  }
}
