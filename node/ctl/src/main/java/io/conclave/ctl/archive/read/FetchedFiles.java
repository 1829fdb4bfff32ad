package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.store.AlteredFile;
import io.conclave.ctl.archive.store.MissingKey;
import io.conclave.ctl.archive.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/**
 * Downloads the files of a store when they are needed. A private directory keeps the two snapshots
 * and the 256 MiB of other files that were used last. Not thread-safe.
 */
public final class FetchedFiles implements ArchiveFiles {
  /** The number of downloads that may run at once. */
  public static final int READ_AHEAD_MAX = 8;

  private static final long KEPT_BYTES_MAX = 256 << 20;
  private static final long DISK_BLOCK_BYTES = 4096;

  private final ObjectStore store;
  private final ScratchDirectory scratch;
  private final Cache snapshots = new Cache(2);
  private final Cache others;
  private final Map<String, MissingKey> locked = new ConcurrentHashMap<>();
  private Map<String, Long> sizes = Map.of();

  /** Fetches into a new temporary directory. Closing this closes the store too. */
  public FetchedFiles(ObjectStore store) throws IOException {
    this(store, Path.of(System.getProperty("java.io.tmpdir")), KEPT_BYTES_MAX);
  }

  public FetchedFiles(ObjectStore store, Path temporary, long keptBytesMax) throws IOException {
    this.store = store;
    this.scratch = new ScratchDirectory(temporary);
    this.others = new Cache(keptBytesMax);
  }

  /** Deletes the files that were used least recently, to keep their total weight in a limit. */
  private static final class Cache {
    private final SequencedMap<Path, Long> weights = new LinkedHashMap<>();
    private final long limit;
    private long total;

    Cache(long limit) {
      this.limit = limit;
    }

    void reserve(Path file, long weight) throws IOException {
      Long before = weights.putLast(file, weight);
      total += weight - (before == null ? 0 : before);
      while (total > limit && weights.size() > 1) {
        Map.Entry<Path, Long> oldest = weights.pollFirstEntry();
        total -= oldest.getValue();
        Files.deleteIfExists(oldest.getKey());
      }
    }
  }

  @Override
  public Path directory() {
    return scratch.path();
  }

  @Override
  public Set<String> list() throws IOException {
    Map<String, Long> listed = new HashMap<>();
    store.list("", item -> listed.put(item.name(), item.storedBytes()));
    sizes = listed;
    return listed.keySet();
  }

  @Override
  public long size(String name) {
    return sizes.getOrDefault(name, 0L);
  }

  @Override
  public Path fetch(String name) throws IOException {
    reserve(name);
    return download(name);
  }

  private void reserve(String name) throws IOException {
    if (name.endsWith(".db")) {
      snapshots.reserve(directory().resolve(name), 1);
    } else {
      others.reserve(directory().resolve(name), weight(name));
    }
  }

  private long weight(String name) {
    return size(name) + DISK_BLOCK_BYTES;
  }

  private Path download(String name) throws IOException {
    Path file = directory().resolve(name);
    IOException earlier = locked.get(name);
    if (earlier != null) {
      throw new DamagedArchive(String.valueOf(earlier.getMessage()), earlier);
    }
    if (!Files.exists(file)) {
      try {
        store.get(name, file);
      } catch (AlteredFile altered) {
        throw new DamagedArchive(String.valueOf(altered.getMessage()));
      } catch (NoSuchFileException replaced) {
        throw replaced;
      } catch (IOException failed) {
        if (failed instanceof MissingKey key) {
          locked.put(name, key);
        }
        throw new DamagedArchive(String.valueOf(failed.getMessage()), failed);
      }
    }
    return file;
  }

  /** Downloads small files together, because each request mostly waits for the network. */
  @Override
  public void readAhead(List<String> names) {
    if (names.size() < 2 || Files.exists(directory().resolve(names.getFirst()))) {
      return;
    }
    try (var threads = Executors.newFixedThreadPool(READ_AHEAD_MAX)) {
      List<String> batch = new ArrayList<>();
      long bytes = 0;
      for (String name : names) {
        bytes += weight(name);
        if (bytes <= others.limit / 2 && !name.endsWith(".db")) {
          reserve(name);
          batch.add(name);
        }
      }
      for (String name : batch) {
        var _ = threads.submit(() -> download(name));
      }
    } catch (IOException failed) {
      // As after a failed download, fetch tries again and reports the cause.
    }
  }

  @Override
  public String location() {
    return store.location();
  }

  @Override
  public void close() throws IOException {
    scratch.close();
    store.close();
  }
}
