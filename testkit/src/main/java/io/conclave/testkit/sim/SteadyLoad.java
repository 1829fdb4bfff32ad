package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;

/**
 * The clients of a {@link ProgressRun}. They write large values at a fixed rate, without waiting
 * for responses, and compact the history as they go.
 */
final class SteadyLoad {
  static final String PREFIX = "/load/";
  static final int VALUE_BYTES = 4 << 10;
  static final long INTERVAL_MICROS = 40_000;
  static final long BYTES_PER_SECOND = VALUE_BYTES * 1_000_000L / INTERVAL_MICROS;

  /** The number of keys that are overwritten in turn. */
  static final int KEYS = 64;

  static final long STORE_BYTES = (long) KEYS * VALUE_BYTES;

  private static final int PUTS_PER_COMPACTION = 10;

  private final SimCluster cluster;
  private long puts;

  SteadyLoad(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** Overwrites the next key, so that the store keeps its size. */
  void overwrite(SimHost host, Runnable onApplied) {
    put(host, PREFIX + puts % KEYS, onApplied);
    if (puts % PUTS_PER_COMPACTION == 0) {
      compact(host, () -> {});
    }
  }

  /** Adds a key, so that the store grows. */
  void add(SimHost host, Runnable onApplied) {
    put(host, PREFIX + puts, onApplied);
  }

  void put(SimHost host, String key, Runnable onApplied) {
    puts++;
    byte[] value = new byte[VALUE_BYTES];
    cluster.random.nextBytes(value);
    var put = new KeyOperation.Put(Bytes.utf8(key), Bytes.adopt(value), false, false, false);
    propose(host, new Command.Operate(put), onApplied);
  }

  void deletePrefix(SimHost host, String prefix, Runnable onApplied) {
    KeyRange all = KeyRange.withPrefix(Bytes.utf8(prefix));
    propose(host, new Command.Operate(new KeyOperation.DeleteRange(all, false)), onApplied);
  }

  void compact(SimHost host, Runnable onApplied) {
    propose(host, new Command.Compact(host.member().keySpace().tree().revision()), onApplied);
  }

  private void propose(SimHost host, Command command, Runnable onApplied) {
    if (host.volume.orElseThrow().limit().refuses(command, 0)) {
      return;
    }
    Bytes bytes = CommandCodec.encode(command);
    Proposer proposer =
        new Proposer() {
          @Override
          public void applied(Outcome outcome, LogPosition position) {
            cluster.checker.acknowledges(bytes, position);
            onApplied.run();
          }

          @Override
          public void failed(Failure failure) {
            host.trace(failure);
          }
        };
    long deadlineMicros = cluster.clock.nowMicros() + 2 * cluster.plan.electionMicros();
    host.member().submit(new Request.Propose(bytes, deadlineMicros * 1000, proposer));
  }
}
