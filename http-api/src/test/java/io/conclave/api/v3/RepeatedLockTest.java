package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockResponse;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.ProclaimRequest;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.UnlockRequest;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests calls of {@code Lock} and {@code Campaign} that share a lease, and so an entry. */
final class RepeatedLockTest {
  private static final String NAME = "lock";
  private static final long HOLDER = 1;
  private static final long CONTENDER = 2;
  private static final long LATECOMER = 3;
  private static final String REMOVED = "14 " + LockQueue.REMOVED.message();
  private static final String STOPPED = "14 etcdserver: server stopped";

  /** The member stalls when it stores a value of this length. */
  private static final int STALLING_BYTES = 12_345;

  private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
  private final TestServer server = TestServer.startWith(this::keep, "conclave.http.v3 = on");
  private final GrpcClient client = new GrpcClient(server.clientPort());

  RepeatedLockTest() throws IOException {}

  @BeforeEach
  void takeTheLock() throws IOException {
    for (long lease : List.of(HOLDER, CONTENDER, LATECOMER)) {
      client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().id(lease).ttl(600));
    }
    lock(HOLDER).next();
  }

  @AfterEach
  void stop() {
    resumed.complete(true);
    client.close();
    server.close();
  }

  @Test
  void retryKeepsItsPlaceWhenTheFirstCallIsCanceled() throws IOException {
    var first = join(CONTENDER, 1);
    long token = entry(CONTENDER).orElseThrow().created();
    var latecomer = join(LATECOMER, 1);
    var retry = join(CONTENDER, 2);
    stall();
    cancelWaiting(first);
    resume();
    unlock(HOLDER).next();
    assertEquals(key(CONTENDER), retry.next().key());
    assertEquals(token, entry(CONTENDER).orElseThrow().created());
    assertFalse(latecomer.hasNext());
  }

  @Test
  void canceledRetryRemovesTheEntry() throws IOException {
    var first = join(CONTENDER, 1);
    var second = join(CONTENDER, 2);
    var third = join(CONTENDER, 3);
    stall();
    cancelWaiting(first);
    cancelWaiting(second);
    resume();
    assertEquals(3, version(CONTENDER));
    third.close();
    awaitVersion(CONTENDER, 0);
  }

  @Test
  void canceledCallWhoseWriteArrivesLateLeavesTheEntryAlone() throws IOException {
    var retry = join(CONTENDER, 1);
    Optional<Revisions> before = entry(CONTENDER);
    stall();
    cancelJoining(propose(LockService.LOCK, request(CONTENDER)));
    resume();
    unlock(HOLDER).next();
    retry.next();
    assertEquals(before, entry(CONTENDER));
  }

  @Test
  void canceledCampaignWhoseWriteArrivesLateKeepsTheProclamation() throws IOException {
    var campaign = new CampaignRequest().name("seat").lease(CONTENDER).value("old");
    var leader = client.call(ElectionService.CAMPAIGN, campaign).leader().orElseThrow();
    client.call(ElectionService.PROCLAIM, new ProclaimRequest().leader(leader).value("new"));
    stall();
    cancelJoining(propose(ElectionService.CAMPAIGN, campaign));
    resume();
    var found = client.call(ElectionService.LEADER, new LeaderRequest().name("seat"));
    assertEquals("new", found.kv().orElseThrow().value().utf8());
  }

  @Test
  void retryJoinsAgainIfTheEntryIsRemovedBeforeItsAdoption() throws IOException {
    var first = join(CONTENDER, 1);
    stall();
    var retry = propose(LockService.LOCK, request(CONTENDER));
    cancelWaiting(first);
    resume();
    awaitVersion(CONTENDER, 1);
    unlock(HOLDER).next();
    assertEquals(key(CONTENDER), retry.next().key());
  }

  @Test
  void waitingCallFailsIfALaterOneRemovesTheEntry() throws IOException {
    join(CONTENDER, 1);
    var abandoned = join(CONTENDER, 2);
    var latecomer = join(LATECOMER, 1);
    join(CONTENDER, 3).close();
    assertEquals(REMOVED, abandoned.status());
    unlock(HOLDER).next();
    assertEquals(key(LATECOMER), latecomer.next().key());
    assertEquals(0, version(CONTENDER));
  }

  @Test
  void unlockOfAWaitingKeyIsNotUndone() throws IOException {
    join(CONTENDER, 1);
    var retry = join(CONTENDER, 2);
    unlock(CONTENDER).next();
    assertEquals(REMOVED, retry.status());
    assertEquals(0, version(CONTENDER));
  }

  @Test
  void stopLeavesTheEntryThatALaterWriteHasTaken() throws IOException {
    var first = join(CONTENDER, 1);
    client.call(KvService.PUT, new PutRequest().key(key(CONTENDER)).lease(CONTENDER));
    var _ = server.stopApis();
    assertEquals(STOPPED, first.status());
    assertEquals(2, version(CONTENDER));
  }

  @Test
  void retryWhoseTurnComesDuringAStopGetsTheLock() throws IOException {
    join(CONTENDER, 1);
    var retry = join(CONTENDER, 2);
    stall();
    propose(LockService.UNLOCK, new UnlockRequest().key(key(HOLDER)));
    int before = proposals();
    var _ = server.stopApis();
    awaitProposals(before + 2);
    resume();
    assertEquals(key(CONTENDER), retry.next().key());
    assertEquals(2, version(CONTENDER));
  }

  @Test
  void stopWaitsForTheRemovalOfACanceledCall() throws IOException {
    var only = join(CONTENDER, 1);
    stall();
    cancelWaiting(only);
    CompletableFuture<Void> removed = server.stopApis();
    assertFalse(removed.isDone());
    resume();
    removed.join();
    assertEquals(0, version(CONTENDER));
  }

  @Test
  void callDuringAStopGetsOnlyAFreeLock() throws IOException {
    var _ = server.stopApis();
    assertEquals(STOPPED, lock(CONTENDER).status());
    assertEquals(0, version(CONTENDER));
    unlock(HOLDER).next();
    assertEquals(key(CONTENDER), lock(CONTENDER).next().key());
  }

  @Test
  void lateRemovalByARetryDoesNotTakeTheLockAway() throws IOException {
    var first = join(CONTENDER, 1);
    var retry = join(CONTENDER, 2);
    stall();
    propose(LockService.UNLOCK, new UnlockRequest().key(key(HOLDER)));
    cancelWaiting(retry);
    resume();
    first.next();
    assertEquals(2, version(CONTENDER));
  }

  @Test
  void onlyCallThatIsCanceledAtItsTurnPassesTheLockOn() throws IOException {
    var only = join(CONTENDER, 1);
    var latecomer = join(LATECOMER, 1);
    stall();
    propose(LockService.UNLOCK, new UnlockRequest().key(key(HOLDER)));
    cancelWaiting(only);
    resume();
    assertEquals(key(LATECOMER), latecomer.next().key());
  }

  @Test
  void canceledCallDoesNotTakeAFreeLock() throws IOException {
    unlock(HOLDER).next();
    stall();
    cancelJoining(propose(LockService.LOCK, request(CONTENDER)));
    resume();
    assertEquals(key(LATECOMER), lock(LATECOMER).next().key());
  }

  @Test
  void holderThatRepeatsItsCallRewritesItsKeyOnce() throws IOException {
    long token = entry(HOLDER).orElseThrow().created();
    for (int i = 0; i < 3; i++) {
      assertEquals(key(HOLDER), lock(HOLDER).next().key());
    }
    assertEquals(token, entry(HOLDER).orElseThrow().created());
    assertEquals(2, version(HOLDER));
  }

  @Test
  void simultaneousCallsAllGetTheLock() throws IOException {
    List<GrpcStream<LockResponse>> calls = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      calls.add(lock(CONTENDER));
    }
    awaitVersion(CONTENDER, calls.size());
    unlock(HOLDER).next();
    for (var call : calls) {
      assertEquals(key(CONTENDER), call.next().key());
    }
  }

  @Test
  void allCallsFailWhenTheirLeaseEnds() throws IOException {
    var calls = List.of(join(CONTENDER, 1), join(CONTENDER, 2));
    client.call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(CONTENDER));
    for (var call : calls) {
      assertEquals("2 etcdserver: requested lease not found", call.status());
    }
  }

  private static LockRequest request(long lease) {
    return new LockRequest().name(NAME).lease(lease);
  }

  private static Bytes key(long lease) {
    return Bytes.utf8(NAME + "/" + lease);
  }

  private GrpcStream<LockResponse> lock(long lease) throws IOException {
    return client.start(LockService.LOCK, List.of(request(lease)), true);
  }

  private GrpcStream<?> unlock(long lease) throws IOException {
    return client.start(LockService.UNLOCK, List.of(new UnlockRequest().key(key(lease))), true);
  }

  /** Starts a call, and waits until it has written that version of its key. */
  private GrpcStream<LockResponse> join(long lease, long version) throws IOException {
    var call = lock(lease);
    awaitVersion(lease, version);
    return call;
  }

  private Optional<Revisions> entry(long lease) {
    var tree = server.gateways().published().tree().get();
    var read = (Outcome.Operated) tree.read(Range.of(KeyRange.of(key(lease))));
    return ((KeyResult.Found) read.result())
        .keys().stream().map(KeyResult.KeyValue::revisions).findFirst();
  }

  private long version(long lease) {
    return entry(lease).map(Revisions::version).orElse(0L);
  }

  private void awaitVersion(long lease, long version) {
    server.await("the key has version " + version, () -> version(lease) == version);
  }

  /** Blocks the member within a write. It applies the later ones in order after {@link #resume}. */
  private void stall() throws IOException {
    awaitProposals(0);
    propose(KvService.PUT, new PutRequest().key("stall").value("x".repeat(STALLING_BYTES)));
  }

  private Bytes keep(Bytes value) {
    if (value.length() == STALLING_BYTES) {
      resumed.join();
    }
    return value.trimmed();
  }

  private void resume() {
    resumed.complete(true);
    awaitProposals(0);
  }

  /** Starts a call at the stalled member, and waits until its write is queued. */
  private <R extends Message> GrpcStream<R> propose(Rpc<?, R> method, Message request)
      throws IOException {
    int before = proposals();
    GrpcStream<R> call = client.start(method, List.of(request), true);
    awaitProposals(before + 1);
    return call;
  }

  /** Cancels a waiting call at the stalled member, and waits until its removal is queued. */
  private void cancelWaiting(GrpcStream<?> call) {
    int before = proposals();
    call.close();
    awaitProposals(before + 1);
  }

  /** Cancels a call whose write is queued. A later response shows that the server has noticed. */
  private void cancelJoining(GrpcStream<?> call) throws IOException {
    call.close();
    client.call(KvService.RANGE, new RangeRequest().key("stall").serializable(true));
  }

  private int proposals() {
    return server.gateways().member().proposals();
  }

  private void awaitProposals(int count) {
    server.await(count + " writes are pending", () -> proposals() == count);
  }
}
