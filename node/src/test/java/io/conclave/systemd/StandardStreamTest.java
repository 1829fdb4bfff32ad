package io.conclave.systemd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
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

  @Test
  void aLineThatFitsTheJournalStaysWhole() {
    String text = "a".repeat((48 << 10) - 4);
    assertEquals("<6>" + text + "\n<6>b\n", Priority.INFO.mark(text + "\nb\n"));
    assertEquals("<6>" + text + "\n<6>b\n", Priority.INFO.mark(text + "b\n"));
  }

  @Test
  void aLongerLineBreaksBetweenItsKeys() {
    String key = "{\"key\":\"" + "k".repeat(30_000) + "\"}";
    assertEquals(
        "<6>[" + key + ",\n<6>" + key + "]\n", Priority.INFO.mark("[" + key + "," + key + "]\n"));
  }

  @Test
  void aLongKeyBreaksBetweenItsCharacters() {
    String text = "k" + "\u20ac".repeat(40_000);
    List<String> entries = Priority.INFO.mark(text).lines().toList();
    assertEquals(3, entries.size());
    for (String entry : entries) {
      assertTrue(entry.startsWith("<6>") && Bytes.utf8(entry).length() < 48 << 10);
    }
    assertEquals(
        text, entries.stream().map(entry -> entry.substring(3)).collect(Collectors.joining()));
  }
}
