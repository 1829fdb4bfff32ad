package io.conclave.testkit.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KeyValue;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ecosystem")
final class KubernetesRunTest {
  private static KubernetesPlan plan(String size, String updates) {
    return new KubernetesPlan(
        KubernetesPlan.bytes(size), KubernetesPlan.bytes(updates), Duration.ZERO, Optional.empty());
  }

  /** Each resource has just more objects than fit on a page. */
  @Tag("campaign")
  @Test
  void aMemberPassesAllChecksAndYieldsEveryFigure(@TempDir Path home) throws Exception {
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "bench", home)) {
      Map<Figure, Double> figures =
          new KubernetesRun(plan("21MB", "6MB"), member, false, line -> {}).measure();
      assertEquals(EnumSet.allOf(Figure.class), figures.keySet());
      assertEquals(21, figures.get(Figure.DATA));
      assertEquals(7, figures.get(Figure.DATA_LEFT));
      assertEquals(0, figures.get(Figure.EXPIRED_LISTS));
      List<List<String>> cells = Figure.cells(List.of("a", "b"), List.of(figures, figures));
      String table = Report.MARKDOWN.render(cells, column -> true);
      assertTrue(table.contains("| data held, MB | 21 | 21 | 1.00 |"), table);
    }
  }

  @Test
  void aReadMustHaveTheValueThatWasCurrentAtItsRevision() throws IOException {
    KubernetesObjects objects = new KubernetesObjects(1);
    objects.acknowledge(0, new KubernetesObjects.Written(2, 20));
    objects.checkAt(read(1, 10), 0, 19);
    objects.checkAt(read(2, 20), 0, 20);
    assertThrows(IOException.class, () -> objects.checkAt(read(1, 10), 0, 20));
    assertThrows(IOException.class, () -> objects.checkAt(read(2, 20), 0, 19));
    Bytes old = KubernetesObjects.value(0, 1);
    assertThrows(IOException.class, () -> objects.checkAt(read(2, 20).value(old), 0, 20));
    objects.acknowledge(0, null);
    assertThrows(IOException.class, () -> objects.checkAt(read(2, 20), 0, 20));
  }

  @Test
  void aQuotaIsPassedOnlyIfTheDefaultIsTooSmall() {
    assertEquals(List.of(), plan("1GB", "1GB").flags(false));
    assertEquals(List.of("--quota-backend-bytes=4294967296"), plan("1GiB", "1GB").flags(true));
    assertEquals(List.of("--quota-backend-bytes=2800000000"), plan("2GB", "1GB").flags(false));
    assertThrows(IllegalArgumentException.class, () -> plan("2 gigs", "1GB"));
  }

  private static KeyValue read(long version, long revision) {
    return new KeyValue()
        .key(KubernetesObjects.key(0))
        .value(KubernetesObjects.value(0, version))
        .version(version)
        .modRevision(revision);
  }
}
