package io.conclave.keyspace.command;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Lists a tree one level at a time, with all that either API can see: keys without a leading slash,
 * a key beside the directory of the same name, and the empty directories and TTLs of v2. It reads
 * no value from disk.
 */
public interface KeyBrowser {
  /**
   * A key or a directory.
   *
   * @param key the whole key; for a directory, the prefix of its keys with the final slash
   * @param file empty for a directory
   * @param keys the number of keys below a directory
   * @param deadline the cluster time at which its TTL or lease ends, or {@link Deadline#NEVER}
   * @param holdsTtl whether it, or anything below it, has a v2 TTL
   */
  record Entry(Bytes key, Optional<KeyValue> file, int keys, long deadline, boolean holdsTtl) {}

  /**
   * @param next the name with which the next page begins, which is that of a visible entry
   */
  record Page(List<Entry> entries, Optional<Bytes> next) {}

  /**
   * @param name the key of a single lock, or the prefix of a queue with its final slash
   * @param queue the holder, and then the waiters in the order of their arrival
   */
  record Lock(Bytes name, List<Entry> queue) {}

  /**
   * @param all in order of their names
   * @param isComplete false if the search reached a limit, so that holders may be missing
   */
  record Locks(List<Lock> all, boolean isComplete) {}

  /**
   * Lists the entries that begin with {@code prefix}, up to their next slash, in order of names.
   *
   * @param from the first name to list, without its directory
   * @param limit the number of entries after which no further name is listed
   */
  Page list(Bytes prefix, Bytes from, int limit, Predicate<Entry> visible);

  /**
   * Lists the keys whose names contain {@code part}, in any case of their letters. A page examines
   * a limited number of keys, so it may be empty and still name a next one.
   *
   * @param readable the keys to examine
   * @param from the first key to examine
   */
  Page search(Bytes part, KeyRanges readable, Bytes from, int limit);

  int count(KeyRange keys);

  /** Whether a key has a v2 TTL, or lies in a directory with one. */
  boolean hasTtl(Bytes key);

  /** Finds the locks and elections among the keys that have a lease or a TTL. */
  Locks locks();
}
