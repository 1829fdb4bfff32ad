package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.member.loop.Request;
import io.conclave.watch.range.WatchResponse;
import io.conclave.watch.range.WatchSpec;
import io.conclave.watch.range.WatchStream;
import java.util.Optional;

/**
 * Ends a run with writes that are compacted at once. A watch that was up to date must survive that,
 * although its client reads only afterwards. Random compactions seldom follow a write so closely.
 */
final class CompactionTrial {
  private static final int WRITES = 2;
  private static final KeyPath KEY = KeyPath.of("/compacted");

  private CompactionTrial() {}

  static void run(SimCluster cluster, SimMember member) {
    long revision = member.watches().newest().revision();
    WatchStream stream = member.watches().open(() -> {});
    stream.create(new WatchSpec(0, KeyRange.ALL, true, true, true, false, false), revision + 1);
    long deadlineMicros = cluster.clock.nowMicros() + cluster.plan.electionMicros();
    for (int i = 0; i < WRITES; i++) {
      propose(
          member,
          new Command.Set(KEY, Bytes.utf8("v" + i), false, Ttl.PERMANENT, false),
          deadlineMicros);
    }
    propose(member, new Command.Compact(revision + WRITES), deadlineMicros);
    cluster.clock.runUntil(deadlineMicros);
    for (Optional<WatchResponse> next = stream.next(); next.isPresent(); next = stream.next()) {
      SafetyChecker.check(
          !(next.get() instanceof WatchResponse.Canceled)
              || member.watches().hasSkipped(revision + 1),
          "a compaction right after a write cancels a watch that was up to date at %d",
          revision);
    }
    stream.close();
  }

  private static void propose(SimMember member, Command command, long deadlineMicros) {
    member.submit(
        new Request.Propose(CommandCodec.encode(command), deadlineMicros * 1000, Operator.IGNORED));
  }
}
