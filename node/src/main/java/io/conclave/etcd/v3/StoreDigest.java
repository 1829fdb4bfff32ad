package io.conclave.etcd.v3;

import io.conclave.raft.core.LogPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A summary of the v3 store of one etcd member. bbolt has no checksums, so damage shows only when
 * the stores of members are compared. Their logs may end at different entries.
 *
 * @param member the member's id in etcd
 * @param label its name and peer URLs for messages, as one word of printable ASCII
 * @param end the last entry that the store includes
 * @param committed the revision of the database. Later ones come from the log, and another leader
 *     may have replaced them
 * @param authRevision etcd's count of changes of users and roles
 * @param auth a hash of the users and roles, without the passwords, which each member of etcd 3.4
 *     salts itself
 * @param rest a hash of what has no revision: the leases, and whether authentication is on
 * @param accused the members that etcd's alarm CORRUPT names; 0 stands for an unknown one
 * @param keys hashes of all keys, at the newest revision and at a selection of older ones
 */
public record StoreDigest(
    long member,
    String label,
    LogPosition end,
    long committed,
    long authRevision,
    long auth,
    long rest,
    List<Long> accused,
    NavigableMap<Long, Long> keys) {
  private static final int RADIX = Character.MAX_RADIX;

  public StoreDigest {
    label = label.replaceAll("\\P{Graph}", "?");
    accused = List.copyOf(accused);
    keys = Collections.unmodifiableNavigableMap(new TreeMap<>(keys));
  }

  /** Whether at least one of the two stores must be damaged. */
  public boolean contradicts(StoreDigest other) {
    if (end.term() == other.end.term()) {
      int byLog = Integer.signum(end.compareTo(other.end));
      int byRevision = Integer.signum(keys.lastKey().compareTo(other.keys.lastKey()));
      if ((byRevision != 0 && byRevision != byLog)
          || (byLog == 0 && rest != other.rest)
          || ((byLog == 0 || authRevision == other.authRevision) && auth != other.auth)) {
        return true;
      }
    }
    return commonRevisions(other).anyMatch(at -> !Objects.equals(keys.get(at), other.keys.get(at)));
  }

  /** Whether both stores are known to be equal at {@code revision} or a later one. */
  public boolean confirms(StoreDigest other, long revision) {
    return !contradicts(other) && commonRevisions(other).anyMatch(at -> at >= revision);
  }

  /** Whether an alarm in this store may be about {@code other}. */
  public boolean accuses(StoreDigest other) {
    return accused.contains(other.member) || accused.contains(0L);
  }

  /** If two logs end in the same term, one is a prefix of the other (Raft paper, §5.3). */
  private Stream<Long> commonRevisions(StoreDigest other) {
    long last =
        end.term() == other.end.term() ? Long.MAX_VALUE : Math.min(committed, other.committed);
    return keys.headMap(last, true).keySet().stream().filter(other.keys::containsKey);
  }

  /** Returns one line of text. Members store it, and send it to each other. */
  public String encode() {
    List<Long> numbers =
        new ArrayList<>(
            List.of(member, end.term(), end.index(), committed, authRevision, auth, rest));
    numbers.add((long) accused.size());
    numbers.addAll(accused);
    keys.forEach((revision, hash) -> numbers.addAll(List.of(revision, hash)));
    return numbers.stream()
        .map(number -> Long.toString(number, RADIX))
        .collect(Collectors.joining(" ", label + " ", ""));
  }

  /** Parses the output of {@link #encode}. Returns empty for any other text. */
  public static Optional<StoreDigest> decode(String line) {
    String[] words = line.split(" ");
    Iterator<Long> in =
        Stream.of(words).skip(1).map(word -> Long.parseLong(word, RADIX)).iterator();
    try {
      long member = in.next();
      long term = in.next();
      long index = in.next();
      long committed = in.next();
      long authRevision = in.next();
      long auth = in.next();
      long rest = in.next();
      List<Long> accused = new ArrayList<>();
      for (long left = in.next(); left > 0; left--) {
        accused.add(in.next());
      }
      NavigableMap<Long, Long> keys = new TreeMap<>();
      do {
        keys.put(in.next(), in.next());
      } while (in.hasNext());
      if (term < 0 || index < 0) {
        return Optional.empty();
      }
      var end = new LogPosition(term, index);
      return Optional.of(
          new StoreDigest(
              member, words[0], end, committed, authRevision, auth, rest, accused, keys));
    } catch (NumberFormatException | NoSuchElementException malformed) {
      return Optional.empty();
    }
  }
}
