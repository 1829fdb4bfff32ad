package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseKeysResponse;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowsedEntry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The keys that have a v2 TTL now, or are in a directory with one. The v3 API does not show these.
 */
final class TtlKeys {
  private static final Bytes ROOT = Bytes.utf8("/");
  private static final int ENTRIES_PER_PAGE = 1000;

  private final Set<Bytes> keys = new HashSet<>();

  /** Holds no directory that lies in another of them. */
  private final TreeSet<Bytes> directories = new TreeSet<>();

  private TtlKeys() {}

  /**
   * @param matters selects the directories to look into, by their prefixes
   */
  static TtlKeys find(Store store, Predicate<Bytes> matters) throws StoreFailure {
    var found = new TtlKeys();
    Deque<Bytes> open = new ArrayDeque<>();
    if (!store.isEtcd() && matters.test(ROOT)) {
      open.add(ROOT);
    }
    while (!open.isEmpty()) {
      var request =
          new BrowseKeysRequest().prefix(open.pop()).withTtl(true).limit(ENTRIES_PER_PAGE);
      while (true) {
        BrowseKeysResponse page = store.call(BrowseService.BROWSE_KEYS, request);
        for (BrowsedEntry entry : page.entries()) {
          if (entry.expires() && entry.lease() == 0) {
            (entry.dir() ? found.directories : found.keys).add(entry.key());
          } else if (entry.dir() && matters.test(entry.key())) {
            open.push(entry.key());
          }
        }
        if (page.next().isEmpty()) {
          break;
        }
        request = request.withoutFrom().from(page.next());
      }
    }
    return found;
  }

  boolean hasOwnTtl(Bytes key) {
    return keys.contains(key);
  }

  boolean isBelowTtl(Bytes key) {
    Bytes directory = directories.floor(key);
    return directory != null && key.startsWith(directory);
  }
}
