package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

final class MappedFilesTest {
  @Test
  void releasesOnlyUnchangedPagesOfPermanentFiles() {
    String maps =
        mapping("a000-b000 r--p", "/jdk/libjvm.so", 940, 0)
            + mapping("b000-c000 r--p", "/jdk/libjvm.so", 0, 940)
            + mapping("c000-d000 rw-p", "/lib/node.aot", 0, 0)
            + mapping("d000-e000 r--p", "/lib/node.aot", 0, 0)
            + mapping("e000-f000 r--s", "/data/000005.sst", 0, 0);
    assertEquals(
        List.of("d000"),
        MappedFiles.OF_FILE
            .matcher(maps)
            .results()
            .filter(MappedFiles::isReleasable)
            .map(mapping -> mapping.group(1))
            .toList());
  }

  private static String mapping(String head, String file, int changedKib, int swappedKib) {
    return "%s 00000000 fe:00 7  %s\nAnonymous: %d kB\nLazyFree: 0 kB\nSwap: %d kB\nSwapPss: 0 kB\n"
        .formatted(head, file, changedKib, swappedKib);
  }
}
