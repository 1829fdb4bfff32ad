package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import picocli.CommandLine;

/** Opens stores as the commands do, and checks what all of them promise. */
final class Stores {
  private Stores() {}

  static ObjectStore open(String location, Map<String, String> variables, String... flags)
      throws IOException {
    return CommandLine.populateCommand(new StoreOptions.ForUpload(), flags)
        .open(location, variables);
  }

  static Path randomFile(Path directory, int size) throws IOException {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return Files.write(directory.resolve("random" + size), bytes);
  }

  static List<String> names(ObjectStore store, String prefix) throws IOException {
    List<String> names = new ArrayList<>();
    store.list(prefix, item -> names.add(item.name()));
    return names.stream().sorted().toList();
  }

  static void assertHolds(ObjectStore store, String name, Path expected) throws IOException {
    Path fetched = expected.resolveSibling("fetched");
    store.get(name, fetched);
    assertEquals(-1, Files.mismatch(expected, fetched));
  }

  static void assertFails(String text, org.junit.jupiter.api.function.Executable action) {
    String message = assertThrows(IOException.class, action).getMessage();
    assertTrue(message.contains(text), message);
  }

  static void assertContract(ObjectStore empty, Path scratch, int largeSize) throws IOException {
    assertEquals(List.of(), names(empty, ""));
    for (var file : Map.of("a.mark", 0, "a.changes", 3000, "b.db", largeSize).entrySet()) {
      Path content = randomFile(scratch, file.getValue());
      empty.put(file.getKey(), content);
      assertHolds(empty, file.getKey(), content);
    }
    Path absent = scratch.resolve("absent");
    assertThrows(NoSuchFileException.class, () -> empty.put("a.db", absent));
    assertThrows(NoSuchFileException.class, () -> empty.get("a.db", absent));
    assertFalse(Files.exists(absent));
    assertEquals(List.of("a.changes", "a.mark"), names(empty, "a"));
    empty.delete(List.of("a.mark", "a.db", "b.db"));
    assertEquals(List.of("a.changes"), names(empty, ""));
  }
}
