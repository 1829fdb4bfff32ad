package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.raft.core.LogPosition;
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
}
