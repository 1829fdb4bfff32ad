package io.conclave.api.v3;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.net.clients.ClientId;
import io.conclave.reading.ReadThreads;
import java.util.concurrent.Executor;

/**
 * A pool for scans that pass over the keys that their caller may not read. Such a scan is expensive
 * even for a user without any permission, so a user who may not read all keys has only one scan in
 * the pool at a time. Thread-safe.
 */
final class ScanThreads {
  private final ReadThreads threads;
  private final ReadThreads.Pool kind;

  ScanThreads(ReadThreads threads, ReadThreads.Pool kind) {
    this.threads = threads;
    this.kind = kind;
  }

  Executor of(ClientId client, Caller caller, KeyRanges readable) {
    ReadThreads own = threads.of(client);
    return readable.encloses(KeyRange.ALL) ? own.pool(kind) : own.serialPool(kind, caller);
  }
}
