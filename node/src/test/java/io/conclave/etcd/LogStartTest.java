package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogStartTest {
  /** Member ids depend on the marks, so later releases must compute the same ones. */
  @ParameterizedTest
  @CsvSource({
    "1, 500, 1, data",
    "2, 9, 1000000, data@1000000",
    "7, 999999, 1000000, data@1000000",
    "7, 1000000, 2000000, data@2000000"
  })
  void foundersShareAMarkOnlyIfTheyShareTheStart(long term, long end, long index, String mark) {
    LogStart start = LogStart.after(new LogPosition(term, end));
    assertEquals(new LogPosition(1, index), start.position());
    assertEquals(mark, start.mark("data"));
  }

  @Test
  void aMoveOfAnEarlierReleaseKeepsItsStartButGetsTheTerm() {
    LogStart start = LogStart.after(new LogPosition(7, 90));
    var backup =
        new Backup(
            KeySpace.initial(10),
            start.position(),
            start.mark("data"),
            Optional.of(1L),
            true,
            ClusterOrigin.ETCD_3,
            7);
    Backup earlier = LogStart.ofEarlierReleases(backup).orElseThrow();
    assertEquals("data", earlier.mark());
    assertEquals(new LogPosition(1, 1), earlier.position());
    assertEquals(7, earlier.term());
    assertEquals(Optional.empty(), LogStart.ofEarlierReleases(earlier));
  }
}
