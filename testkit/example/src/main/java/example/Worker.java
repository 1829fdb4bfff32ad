package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.Observers;
import java.net.URI;
import java.util.concurrent.CompletableFuture;

/** One of several processes, of which only the holder of a lock in etcd may write results. */
public final class Worker implements AutoCloseable {
  private static final long LEASE_SECONDS = 10;
  private static final ByteSequence LOCK = bytes("/jobs/lock");
  private static final ByteSequence RESULT = bytes("/jobs/result");

  private final Client etcd;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private long lease;
  private volatile ByteSequence lockKey;

  /** Connects to the members at these URLs. */
  public Worker(URI... endpoints) {
    etcd = Client.builder().endpoints(endpoints).build();
  }

  /** Gets a lease, keeps it alive, and asks for the lock. The result completes when it is held. */
  public CompletableFuture<Void> lock() {
    lease = etcd.getLeaseClient().grant(LEASE_SECONDS).join().getID();
    etcd.getLeaseClient()
        .keepAlive(
            lease,
            Observers.<LeaseKeepAliveResponse>builder()
                .onError(error -> lost.complete(null))
                .onCompleted(() -> lost.complete(null))
                .build());
    return etcd.getLockClient().lock(LOCK, lease).thenAccept(held -> lockKey = held.getKey());
  }

  /** Completes when this worker has to assume that its lease, and so its lock, has ended. */
  public CompletableFuture<Void> lockLost() {
    return lost;
  }

  /**
   * Writes a result if this worker still holds the lock. The store checks that, because a worker
   * may not know yet that it has lost the lock.
   */
  public boolean write(String result) {
    return etcd.getKVClient()
        .txn()
        .If(new Cmp(lockKey, Cmp.Op.GREATER, CmpTarget.createRevision(0)))
        .Then(Op.put(RESULT, bytes(result), PutOption.DEFAULT))
        .commit()
        .join()
        .isSucceeded();
  }

  /** Returns the number of workers that hold the lock or wait for it. */
  public long contenders() {
    GetOption count = GetOption.builder().isPrefix(true).withCountOnly(true).build();
    return etcd.getKVClient().get(LOCK, count).join().getCount();
  }

  /** Returns the id of the lease that {@link #lock} has granted. */
  public long lease() {
    return lease;
  }

  @Override
  public void close() {
    etcd.close();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
