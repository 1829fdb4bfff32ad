package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseKeysResponse;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowsedEntry;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.TtlListing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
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

  /** Finds the keys with a TTL in {@code ranges}. The result may also have keys outside them. */
  static TtlKeys find(Store store, List<KeyRange> ranges) throws StoreFailure {
    return find(store, ranges, List.of());
  }

  /** Like {@link #find(Store, List)}, but also covers {@code keys}, which must be sorted. */
  static TtlKeys find(Store store, List<KeyRange> ranges, List<Bytes> keys) throws StoreFailure {
    var found = new TtlKeys();
    if (!store.isEtcd()) {
      var sorted = new TreeSet<>(keys);
      found.browse(
          store,
          prefix ->
              !sorted.subSet(prefix, prefix.prefixEnd()).isEmpty()
                  || ranges.stream()
                      .anyMatch(range -> range.contains(prefix) || range.key().startsWith(prefix)));
      return found;
    }
    try { // What looks like etcd may be its proxy in front of Conclave.
      for (KeyRange range : ranges) {
        found.list(store, range);
      }
      found.listAround(store, keys);
    } catch (StoreFailure failure) {
      if (!failure.isFutureRevision()) {
        throw failure;
      }
    }
    return found;
  }

  private void list(Store store, KeyRange range) throws StoreFailure {
    var pages = new KeyPages(store, range, TtlListing.REVISION);
    for (List<KeyValue> page = pages.next(); !page.isEmpty(); page = pages.next()) {
      page.stream()
          .filter(kv -> kv.lease() == TtlListing.LEASE)
          .map(KeyValue::key)
          .forEach(keys::add);
    }
  }

  /** A user may read the keys of a file, but not all keys between them. */
  private void listAround(Store store, List<Bytes> sorted) throws StoreFailure {
    try {
      if (sorted.size() == 1) {
        list(store, KeyRange.of(sorted.getFirst()));
      } else if (!sorted.isEmpty()) {
        list(store, new KeyRange(sorted.getFirst(), Scope.end(KeyRange.of(sorted.getLast()))));
      }
    } catch (StoreFailure failure) {
      if (!failure.isDenied() || sorted.size() == 1) {
        throw failure;
      }
      listAround(store, sorted.subList(0, sorted.size() / 2));
      listAround(store, sorted.subList(sorted.size() / 2, sorted.size()));
    }
  }

  /** Walks through the directories that matter, which are selected by their prefixes. */
  private void browse(Store store, Predicate<Bytes> matters) throws StoreFailure {
    Deque<Bytes> open = new ArrayDeque<>();
    if (matters.test(ROOT)) {
      open.add(ROOT);
    }
    while (!open.isEmpty()) {
      var request =
          new BrowseKeysRequest().prefix(open.pop()).withTtl(true).limit(ENTRIES_PER_PAGE);
      while (true) {
        BrowseKeysResponse page = store.call(BrowseService.BROWSE_KEYS, request);
        for (BrowsedEntry entry : page.entries()) {
          if (entry.expires() && entry.lease() == 0) {
            (entry.dir() ? directories : keys).add(entry.key());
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
  }

  boolean contains(Bytes key) {
    return hasOwnTtl(key) || isBelowTtl(key);
  }

  boolean hasOwnTtl(Bytes key) {
    return keys.contains(key);
  }

  boolean isBelowTtl(Bytes key) {
    Bytes directory = directories.floor(key);
    return directory != null && key.startsWith(directory);
  }
}
