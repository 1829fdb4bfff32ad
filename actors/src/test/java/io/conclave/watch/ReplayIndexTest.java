package io.conclave.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ReplayIndexTest {
  private final ReplayIndex index = new ReplayIndex();

  private static EventHistory history(long seed) {
    var random = new SplittableRandom(seed);
    KeySpace tree = KeySpace.initial(3_000);
    for (int i = 0; i < 3_500; i++) {
      KeyPath directory = KeyPath.of("/d" + (i / 400 + random.nextInt(2)));
      Command command =
          random.nextInt(300) == 0
              ? new Command.Delete(directory, true, true)
              : new Command.Set(
                  directory.child(Bytes.utf8("k" + random.nextInt(900))),
                  Bytes.EMPTY,
                  false,
                  Ttl.PERMANENT,
                  false);
      tree = tree.apply(command, Stamp.ZERO).after();
    }
    return tree.history();
  }

  @Test
  void aWatchGetsTheSameEventsAsFromAFullScanAlsoAfterTheHistoryIsReplaced() {
    var random = new SplittableRandom(7);
    for (EventHistory history : List.of(history(1), history(2))) {
      for (int i = 0; i < 100; i++) {
        String directory = i == 0 ? "/" : "/d" + random.nextInt(11);
        KeyPath key = KeyPath.of(i % 2 == 0 ? directory : directory + "/k" + random.nextInt(900));
        long first = random.nextLong(history.oldestIndex(), history.newestIndex() + 3);
        var query = new WatchQuery(key, i % 4 < 2, true, true, first);
        assertEquals(
            matching(history.from(first).orElseThrow(), query),
            matching(index.candidates(history, key, first), query));
      }
    }
  }

  @Test
  void aWatchOfAQuietKeySeesOnlyTheIncompleteBlocks() {
    EventHistory history = history(1);
    long seen = index.candidates(history, KeyPath.of("/quiet"), history.oldestIndex()).count();
    assertTrue(seen <= 512, seen + " of " + history.size());
  }

  private static List<Long> matching(Stream<LiveEvent> events, WatchQuery query) {
    return events.filter(query::matches).map(live -> live.event().index()).toList();
  }
}
