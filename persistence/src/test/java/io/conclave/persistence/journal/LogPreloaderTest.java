package io.conclave.persistence.journal;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogPreloaderTest {
  private static final int EXTENSION = 64 << 10;
  private static final int SMALL = 256;
  private static final int LARGE = 16 << 10;

  @TempDir Path directory;

  @Test
  void anExtensionIsPreloadedOnceAndOnlyAfterSmallWrites() throws IOException {
    Path log = Files.createFile(directory.resolve("log"));
    var preloader = new LogPreloader(log);
    List<Integer> preloaded = new ArrayList<>();

    for (int writeBytes : List.of(SMALL, LARGE, LARGE, SMALL, SMALL)) {
      long start = Files.size(log);
      Files.write(log, new byte[EXTENSION], StandardOpenOption.APPEND);
      long sum = 0;
      for (int end = writeBytes; end <= EXTENSION; end += writeBytes) {
        sum += preloader.afterWrite(start + end, 0);
      }
      preloaded.add(Math.toIntExact(sum));
    }

    assertEquals(List.of(EXTENSION - SMALL, EXTENSION - LARGE, 0, 0, EXTENSION - SMALL), preloaded);
  }

  @Test
  void theLogStaysUnchanged() throws IOException {
    byte[] content = new byte[EXTENSION];
    new Random(1).nextBytes(content);
    Path log = Files.write(directory.resolve("log"), content);

    assertEquals(EXTENSION - SMALL, new LogPreloader(log).afterWrite(SMALL, 0));
    assertArrayEquals(content, Files.readAllBytes(log));
  }

  @Test
  void aSlowDiskIsLeftAlone() throws IOException {
    Path log = Files.write(directory.resolve("log"), new byte[EXTENSION]);

    assertEquals(0, new LogPreloader(log).afterWrite(SMALL, 300_000_000));
  }

  @Test
  void aLogThatCannotBeOpenedDoesNotFailTheWrite() throws IOException {
    Path log = directory.resolve("missing");

    assertEquals(0, new LogPreloader(log).afterWrite(SMALL, 0));
    assertFalse(Files.exists(log));
  }
}
