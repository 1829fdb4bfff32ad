package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveExtension;
import io.conclave.junit.Member;
import io.conclave.testkit.wire.JetcdErrors;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests what a jetcd client sees while the leader is killed or isolated. */
@Tag("campaign")
@Tag("gate")
@Timeout(180)
@SuppressWarnings("try") // some resources exist only to be closed
@Tag("ecosystem")
final class JetcdFaultsTest {
  private static final ByteSequence KEY = bytes("/key");

  /** A busy machine can cause further elections, so a request that fails is sent again. */
  private static final int ATTEMPTS = 10;

  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder().withNodes(3).withResetBetweenTests().build();

  private final List<Client> clients = new ArrayList<>();

  @AfterEach
  void closeClients() {
    clients.forEach(Client::close);
  }

  @Test
  void aWatchMissesNoEventAcrossTheKillOfItsLeaderAndACompaction() throws Exception {
    Member leader = etcd.leader();
    KV writer = clientOf(etcd.followers().getFirst()).getKVClient();
    BlockingQueue<Object> seen = watch(clientOf(leader), revision(writer) + 1);
    long version = awaitEvents(seen, 0, put(writer, "before the kill"));

    leader.kill();
    etcd.awaitLeader();
    put(writer, "while it is down");
    leader.restart();
    version = awaitEvents(seen, version, put(writer, "after the restart"));

    etcd.compact();
    awaitEvents(seen, version, put(writer, "after the compaction"));
  }

  @Test
  void aWatchWhoseEventsWereCompactedMeanwhileFails() throws Exception {
    Member leader = etcd.leader();
    KV writer = clientOf(etcd.followers().getFirst()).getKVClient();
    BlockingQueue<Object> seen = watch(clientOf(leader), revision(writer) + 1);
    awaitEvents(seen, 0, put(writer, "first"));

    long compacted;
    try (var unused =
        leader.cutClients()) { // the watch must not resume before the compaction arrives
      leader.kill();
      etcd.awaitLeader();
      put(writer, "missed");
      put(writer, "retained");
      leader.restart();
      compacted = etcd.compact();
    }
    var failure = assertInstanceOf(CompactedException.class, seen.take());
    assertEquals(compacted, failure.getCompactedRevision());
  }

  @Test
  void anIsolatedLeaderAcknowledgesNoWriteAndServesOnlySerializableReads() throws Exception {
    Member leader = etcd.leader();
    KV isolated = clientOf(leader).getKVClient();
    KV majority = clientOf(etcd.followers().getFirst()).getKVClient();
    put(isolated, "old");

    try (var unused = etcd.isolate(leader)) {
      var write = isolated.put(bytes("/unacknowledged"), bytes("1"));
      etcd.awaitLeader();
      put(majority, "new");
      var read = isolated.get(KEY);
      assertEquals("old", value(isolated, GetOption.builder().withSerializable(true).build()));
      assertThrows(ExecutionException.class, write::get);
      assertThrows(ExecutionException.class, read::get);
    }
    etcd.awaitLeader();
    assertEquals("new", value(isolated, GetOption.DEFAULT));
  }

  @Test
  void aRenewedLeaseOutlivesItsTtlWhileTheFormerLeaderIsIsolated() throws Exception {
    Member leader = etcd.leader();
    Client client = clientOf(etcd.followers().getFirst());
    KV keys = client.getKVClient();
    long lease = send(() -> client.getLeaseClient().grant(1000)).getID();
    send(() -> keys.put(KEY, bytes("held"), PutOption.builder().withLeaseId(lease).build()));

    try (var unused = etcd.isolate(leader)) {
      for (int i = 0; i < 3; i++) {
        etcd.advanceTime(Duration.ofSeconds(600));
        assertEquals(1000, send(() -> client.getLeaseClient().keepAliveOnce(lease)).getTTL());
      }
    }
    etcd.awaitLeader();
    assertEquals("held", value(clientOf(leader).getKVClient(), GetOption.DEFAULT));

    // An election would extend the lease again.
    for (int i = 0; i < ATTEMPTS && etcd.leases().contains(lease); i++) {
      etcd.advanceTime(Duration.ofSeconds(1100));
    }
    assertTrue(send(() -> keys.get(KEY)).getKvs().isEmpty());
  }

  /** Returns a client that knows one member, and that reports failures instead of retrying. */
  private Client clientOf(Member member) {
    clients.add(Client.builder().endpoints(member.clientEndpoint()).retryMaxAttempts(0).build());
    return clients.getLast();
  }

  /** Returns a queue that receives the key of each event, and a compaction's failure. */
  private static BlockingQueue<Object> watch(Client client, long revision) {
    BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
    Watch.Listener listener =
        Watch.listener(
            response -> response.getEvents().forEach(one -> seen.add(one.getKeyValue())),
            failure -> {
              if (failure instanceof CompactedException) { // jetcd resumes after other failures
                seen.add(failure);
              }
            });
    client
        .getWatchClient()
        .watch(KEY, WatchOption.builder().withRevision(revision).build(), listener);
    return seen;
  }

  /**
   * Expects each version of the key after {@code version} once, until {@code revision}. Returns the
   * last version.
   */
  private static long awaitEvents(BlockingQueue<Object> seen, long version, long revision)
      throws InterruptedException {
    for (long next = version + 1; ; next++) {
      KeyValue key = assertInstanceOf(KeyValue.class, seen.take());
      assertEquals(next, key.getVersion());
      if (key.getModRevision() >= revision) {
        return next;
      }
    }
  }

  private static long revision(KV keys) throws Exception {
    return send(() -> keys.get(KEY)).getHeader().getRevision();
  }

  private static long put(KV keys, String value) throws Exception {
    return send(() -> keys.put(KEY, bytes(value))).getHeader().getRevision();
  }

  private static String value(KV keys, GetOption option) throws Exception {
    return send(() -> keys.get(KEY, option)).getKvs().getFirst().getValue().toString(UTF_8);
  }

  private static <T> T send(Supplier<CompletableFuture<T>> request) throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        return request.get().get();
      } catch (ExecutionException failure) {
        if (attempt == ATTEMPTS || JetcdErrors.isRefusal(failure)) {
          throw failure;
        }
        etcd.awaitLeader();
      }
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
