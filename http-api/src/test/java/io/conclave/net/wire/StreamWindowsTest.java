package io.conclave.net.wire;

import static io.conclave.net.wire.StreamWindows.SMALL_BYTES;
import static io.conclave.net.wire.StreamWindows.USUAL_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.wire.StreamWindows.Window;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The windows of a member with 1 GiB of memory. */
final class StreamWindowsTest {
  private static final long QUEUE_BYTES = 59_140_000;

  private long nanos;
  private long nanosBetweenArrivals = 10_000_000;
  private final StreamWindows windows = new StreamWindows(QUEUE_BYTES, () -> nanos);
  private int changes;

  private List<Window> open(int count) {
    List<Window> opened = new ArrayList<>();
    while (opened.size() < count) {
      nanos += nanosBetweenArrivals;
      opened.add(new Window(() -> changes++));
      windows.open(opened.getLast(), false);
    }
    return opened;
  }

  /** Returns the number of writes that need a further round trip. */
  private int write(List<Window> writers, int bytes) {
    int waits = 0;
    for (Window writer : writers) {
      waits += bytes > writer.bytes() ? 1 : 0;
      windows.recordRequest(writer, bytes, false);
    }
    return waits;
  }

  private static void assertFitTheQueue(List<Window> all) {
    long bytes = all.stream().mapToLong(each -> Waiter.REQUEST_BYTES + each.bytes()).sum();
    assertTrue(bytes <= QUEUE_BYTES, bytes + " bytes");
  }

  @Test
  void hundredsOfConnectionsAllKeepTheUsualWindow() {
    List<Window> all = open(880);
    assertEquals(0, write(all, 5_000) + write(all, USUAL_BYTES));
    assertEquals(0, changes);
  }

  @Test
  void oneRequestOfEachConnectionOfACrowdFitsTheQueue() {
    List<Window> all = open(10_000);
    assertFitTheQueue(all);
    for (int bytes : List.of(5_000, 60_000, 20_000, 1_000_000)) {
      write(all, bytes);
      assertFitTheQueue(all);
    }
  }

  @Test
  void hundredsOfWritersWaitOnlyOnceBesideACrowdThatHasWritten() {
    write(open(9_500), 60_000);
    List<Window> writers = open(500);
    write(writers, 10_000);
    assertEquals(0, write(writers, 12_000) + write(writers, 5_000) + write(writers, 12_000));
  }

  @Test
  void aWriterKeepsItsWindowWhileACrowdConnects() {
    List<Window> writer = open(1);
    write(writer, 60_000);
    open(10_000);
    assertEquals(0, write(writer, 60_000));
  }

  @Test
  void aCrowdThatHasLeftHoldsNoWindows() {
    List<Window> crowd = open(10_000);
    write(crowd, 60_000);
    List<Window> staying = open(400);
    crowd.forEach(windows::close);
    write(staying, 5_000);
    assertEquals(0, write(staying, 60_000) + write(open(400), 60_000));
  }

  @Test
  void mostConnectionsOfARushGetTheirWindowOnlyWithTheirFirstWrite() {
    nanosBetweenArrivals = 1_000;
    List<Window> rush = open(800);
    assertEquals(800 - 256, write(rush, 5_000));
    assertEquals(0, write(rush, 60_000));
  }

  @Test
  void noWindowGrowsWhileRequestsWait() {
    var window = new Window(() -> {});
    windows.open(window, true);
    windows.recordRequest(window, 10_000, true);
    assertEquals(SMALL_BYTES, window.bytes());
    windows.recordRequest(window, 10_000, false);
    assertEquals(USUAL_BYTES, window.bytes());
  }
}
