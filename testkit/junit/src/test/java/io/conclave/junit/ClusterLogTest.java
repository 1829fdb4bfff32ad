package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ClusterLogTest {
  @Test
  void keepsTheNewestLinesAndCountsTheOthers() {
    var log = new ClusterLog();
    for (int line = 0; line < ClusterLog.LINES_MAX + 5; line++) {
      log.add("etcd0", "line " + line);
    }
    List<String> all = log.since(2).lines().toList();
    assertEquals("(3 earlier lines are not kept)", all.getFirst());
    assertTrue(all.get(1).endsWith(" etcd0 | line 5"), all.get(1));
    assertEquals(1, log.since(log.position() - 1).lines().count());
  }
}
