package io.conclave.systemd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StandardStreamTest {
  @Test
  void aRedirectedStreamIsNotTheJournal(@TempDir Path directory) throws IOException {
    Path journal = Files.createFile(directory.resolve("journal"));
    String variable =
        Files.getAttribute(journal, "unix:dev") + ":" + Files.getAttribute(journal, "unix:ino");
    assertTrue(StandardStream.isSameFile(variable, journal));
    assertFalse(StandardStream.isSameFile(variable, Files.createFile(directory.resolve("log"))));
    assertFalse(StandardStream.isSameFile(variable, directory.resolve("closed")));
  }

  @Test
  void eachLineOfAStackTraceGetsThePriority() {
    assertEquals("<3>failed\n<3>\tat main\n", Priority.ofLevel('E').mark("failed\n\tat main\n"));
    assertEquals("<6>without an end", Priority.INFO.mark("without an end"));
  }
}
