package io.conclave.ctl.archive;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.store.MissingKey;
import io.conclave.ctl.archive.store.ObjectStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A bucket in memory that remembers the key of each object, and fails at random. */
final class FaultyBucket {
  record Stored(Bytes content, String key) {}

  final NavigableMap<String, Stored> objects = new TreeMap<>();
  final List<String> writtenTwice = new ArrayList<>();
  boolean isFlaky;
  boolean refusesDeletions;
  private final Random random;

  FaultyBucket(Random random) {
    this.random = random;
  }

  private void mayFail() throws IOException {
    if (isFlaky && random.nextInt(5) == 0) {
      throw new IOException("the connection broke");
    }
  }

  /** Returns a store that encrypts to one key, and decrypts with others. */
  ObjectStore open(String recipient, Set<String> secrets) {
    return new ObjectStore() {
      @Override
      public String location() {
        return "s3://bucket";
      }

      @Override
      public void list(String prefix, Consumer<Item> visitor) {
        objects.entrySet().stream()
            .filter(object -> object.getKey().startsWith(prefix))
            .map(object ->
                new Item(object.getKey(), object.getValue().content.length(), Instant.EPOCH))
            .toList()
            .forEach(visitor);
      }

      @Override
      public void put(String name, Path content) throws IOException {
        mayFail();
        if (objects.put(name, new Stored(Bytes.adopt(Files.readAllBytes(content)), recipient))
            != null) {
          writtenTwice.add(name);
        }
        mayFail();
      }

      @Override
      public void get(String name, Path destination) throws IOException {
        Stored stored = Objects.requireNonNull(objects.get(name), name);
        if (!secrets.contains(stored.key)) {
          throw new MissingKey(name + " needs " + stored.key);
        }
        Files.write(destination, stored.content.unsafeArray());
      }

      @Override
      public void delete(Collection<String> names) throws IOException {
        for (String name : names) {
          if (refusesDeletions) {
            throw new AccessDeniedException(name);
          }
          mayFail();
          objects.remove(name);
        }
      }

      @Override
      public void close() {}
    };
  }
}
