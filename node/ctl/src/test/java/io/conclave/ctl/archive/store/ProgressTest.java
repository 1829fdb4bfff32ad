package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ProgressTest {
  @Test
  void aTransferLogsTwiceAMinute() {
    List<String> lines = new ArrayList<>();
    var now = new AtomicLong();
    var progress = new Progress("a", lines::add, now::get);
    for (long second = 0; second < 70; second++) {
      now.set(Duration.ofSeconds(second).toNanos());
      progress.reached(second << 19);
    }
    assertEquals(List.of("a: 15.0 MiB so far", "a: 30.0 MiB so far"), lines);
  }
}
