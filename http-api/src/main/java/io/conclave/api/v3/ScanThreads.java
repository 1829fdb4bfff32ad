package io.conclave.api.v3;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.net.clients.ClientId;
import io.conclave.reading.ReadThreads;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * A pool for scans that pass over the keys that their caller may not read. Such a scan is expensive
 * even for a user without any permission, so a user who may not read all keys has only one scan in
 * the pool at a time. Thread-safe.
 */
final class ScanThreads {
  private final ReadThreads threads;
  private final ReadThreads.Pool kind;

  /** The last scan of each restricted caller that has unfinished scans. */
  private final Map<Caller, CompletableFuture<Void>> lastScans = new ConcurrentHashMap<>();

  ScanThreads(ReadThreads threads, ReadThreads.Pool kind) {
    this.threads = threads;
    this.kind = kind;
  }

  Executor of(ClientId client, Caller caller, KeyRanges readable) {
    Executor pool = threads.of(client).pool(kind);
    return readable.encloses(KeyRange.ALL) ? pool : scan -> runInTurn(pool, caller, scan);
  }

  private void runInTurn(Executor pool, Caller caller, Runnable scan) {
    CompletableFuture<Void> queued =
        lastScans.compute(
            caller,
            (same, lastOrNull) ->
                lastOrNull == null
                    ? CompletableFuture.runAsync(scan, pool)
                    : lastOrNull.whenCompleteAsync((done, failure) -> scan.run(), pool));
    var unused = queued.whenComplete((done, failure) -> lastScans.remove(caller, queued));
  }
}
