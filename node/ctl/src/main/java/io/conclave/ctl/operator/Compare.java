package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.http.ConnectionOptions;
import io.conclave.ctl.operator.ComparedCluster.Account;
import io.conclave.ctl.operator.StoredKeys.Stored;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.json.JsonFactories;
import io.conclave.net.grpc.KeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;

/**
 * Implements {@code compare}: checks whether two clusters hold the same keys, users and roles, for
 * example after a migration.
 *
 * <p>The first pass compares what v2 lists, which includes directories and TTLs. There, keys that
 * changed in the first cluster since the second was created are counted, not listed. The second
 * pass compares all other keys through v3. A move merges the two stores of an etcd, so a key that
 * one API misses is looked up through the other.
 */
public final class Compare {
  /** Maximum number of differences that are printed. The rest are only counted. */
  private static final int SHOWN_MAX = 100;

  private static final int VALUE_CHARS_MAX = 40;

  private final Arguments arguments;
  private final Console console;
  private final List<Difference> differences = new ArrayList<>();

  /** The {@link Difference#modified} index of each difference that is counted but not stored. */
  private final LongStream.Builder others = LongStream.builder();

  /** The fingerprints of the keys that the first pass has dealt with. */
  private final LongStream.Builder settled = LongStream.builder();

  private long compared;
  private long newestOfSecond;
  private long ttlDifferenceMax;

  /**
   * One difference between the clusters.
   *
   * @param modified the key's modified index in the first cluster; 0 if it is missing there, or is
   *     not a key that v2 lists
   */
  private record Difference(long modified, String text) {}

  public Compare(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  public void run() throws Failure {
    arguments.require(
        2, "compare takes the endpoints of two clusters: compare URL[,URL] URL[,URL]");
    new ConnectionOptions(arguments, console).credentials(); // prompts once for both clusters
    try (var first = connect(0);
        var second = connect(1)) {
      compareAccounts(first, second, "user");
      compareAccounts(first, second, "role");
      if ((first.hasV2 && second.hasV2) || first.hasOwnV2Store() || second.hasOwnV2Store()) {
        try (var ofFirst = first.v2Keys();
            var ofSecond = second.v2Keys()) {
          compareV2(first, ofFirst, second, ofSecond);
        }
      }
      compareV3(first, second);
    } catch (JacksonException failed) {
      String cause = JsonFactories.checked(failed).getMessage();
      throw new Failure(Failure.REFUSED, "cannot read all keys: " + cause);
    }
    report();
  }

  private ComparedCluster connect(int number) throws Failure {
    Arguments withEndpoints = arguments.withEndpoints(arguments.positional().get(number));
    return new ComparedCluster(Cluster.given(withEndpoints, console, ErrorFormat.WITH_CAUSES));
  }

  private void compareV2(
      ComparedCluster one, StoredKeys ofFirst, ComparedCluster other, StoredKeys ofSecond)
      throws Failure {
    Optional<Stored> first = ofFirst.next();
    Optional<Stored> second = ofSecond.next();
    while (first.isPresent() || second.isPresent()) {
      int order =
          first.isEmpty() ? 1 : second.isEmpty() ? -1 : first.get().compareOrder(second.get());
      if (order < 0) {
        unpairedInV2(first.get(), true, one, other);
      } else if (order > 0) {
        unpairedInV2(second.get(), false, other, one);
      } else if (!(one.hasOneStore && other.hasOneStore && mayBeBinary(first.get()))) {
        settle(first.get(), second.get());
        compare(first.get(), second.get());
      }
      if (order >= 0) {
        newestOfSecond = Math.max(newestOfSecond, second.get().modified());
        second = ofSecond.next();
      }
      if (order <= 0) {
        first = ofFirst.next();
      }
    }
  }

  /** v2 replaces the bytes that are not UTF-8, so only v3 can compare such a key. */
  private static boolean mayBeBinary(Stored entry) {
    return !entry.directory() && (entry.key() + entry.value()).contains("\ufffd");
  }

  private void unpairedInV2(
      Stored entry, boolean isInFirst, ComparedCluster holder, ComparedCluster other)
      throws Failure {
    boolean listsTheSame = other.hasV2 && (!other.hasV3 || holder.hasOneStore == other.hasOneStore);
    if (!listsTheSame && (holder.hasOneStore || (entry.directory() && !other.hasV2))) {
      return; // The second pass sees the key, and v3 has no directories.
    }
    settle(entry);
    Optional<Bytes> own = Optional.of(Bytes.utf8(entry.value()));
    Optional<Bytes> found =
        listsTheSame || entry.directory() ? Optional.empty() : other.valueInV3(entry.key());
    compareValues(
        Bytes.utf8(entry.key()),
        isInFirst ? own : found,
        isInFirst ? found : own,
        isInFirst && other.hasV2 ? entry.modified() : 0);
  }

  private void settle(Stored... ofOneKey) {
    if (Stream.of(ofOneKey).noneMatch(Stored::directory)) {
      settled.add(fingerprint(Bytes.utf8(ofOneKey[0].key())));
    }
  }

  private static long fingerprint(Bytes key) {
    UUID hash = UUID.nameUUIDFromBytes(key.unsafeArray());
    return hash.getMostSignificantBits() ^ hash.getLeastSignificantBits();
  }

  private void compareV3(ComparedCluster one, ComparedCluster other) throws Failure {
    long[] known = settled.build().sorted().toArray();
    Optional<KeyValue> nextOfFirst = one.nextV3Key();
    Optional<KeyValue> nextOfSecond = other.nextV3Key();
    while (nextOfFirst.isPresent() || nextOfSecond.isPresent()) {
      Bytes key =
          Stream.concat(nextOfFirst.stream(), nextOfSecond.stream())
              .map(KeyValue::key)
              .min(Bytes::compareTo)
              .orElseThrow();
      Optional<KeyValue> first = nextOfFirst.filter(kv -> kv.key().equals(key));
      Optional<KeyValue> second = nextOfSecond.filter(kv -> kv.key().equals(key));
      boolean isSettled =
          (first.isEmpty() || one.hasOneStore)
              && (second.isEmpty() || other.hasOneStore)
              && Arrays.binarySearch(known, fingerprint(key)) >= 0;
      if (!isSettled
          && compareValues(key, value(key, first, one), value(key, second, other), 0)
          && first.isPresent()
          && second.isPresent()) {
        compareLeases(key, first.get().lease() != 0, second.get().lease() != 0);
      }
      nextOfFirst = first.isPresent() ? one.nextV3Key() : nextOfFirst;
      nextOfSecond = second.isPresent() ? other.nextV3Key() : nextOfSecond;
    }
  }

  private static Optional<Bytes> value(Bytes key, Optional<KeyValue> inV3, ComparedCluster cluster)
      throws Failure {
    return inV3.isPresent()
        ? Optional.of(inV3.get().value())
        : cluster.valueInOwnV2Store(key.utf8());
  }

  /** Returns whether both clusters have the key with the same value. */
  private boolean compareValues(
      Bytes key, Optional<Bytes> first, Optional<Bytes> second, long modified) {
    if (first.isEmpty() || second.isEmpty()) {
      differ(modified, TerminalText.of(key) + ": " + onlyIn(first.isPresent()));
      return false;
    }
    compared++;
    if (!first.equals(second)) {
      differ(
          modified,
          "%s: %s and %s"
              .formatted(
                  TerminalText.of(key), shown(first.get().utf8()), shown(second.get().utf8())));
    }
    return first.equals(second);
  }

  private void compareLeases(Bytes key, boolean inFirst, boolean inSecond) {
    if (inFirst != inSecond) {
      differ(0, TerminalText.of(key) + ": a lease " + onlyIn(inFirst));
    }
  }

  private static String onlyIn(boolean first) {
    return first ? "only in the first cluster" : "only in the second cluster";
  }

  private void compare(Stored first, Stored second) {
    compared++;
    String problem = "";
    if (first.directory() != second.directory()) {
      problem = first.directory() ? "a directory and a key" : "a key and a directory";
    } else if (!first.value().equals(second.value())) {
      problem = shown(first.value()) + " and " + shown(second.value());
    } else if (first.modified() != second.modified()) {
      problem = "modifiedIndex " + first.modified() + " and " + second.modified();
    } else if ((first.ttl() == 0) != (second.ttl() == 0)) {
      problem = "a TTL " + onlyIn(first.ttl() != 0);
    } else {
      long apart = Math.abs(first.ttl() - second.ttl());
      ttlDifferenceMax = Math.max(ttlDifferenceMax, apart);
    }
    if (!problem.isEmpty()) {
      differ(first.modified(), TerminalText.of(Bytes.utf8(first.key())) + ": " + problem);
    }
  }

  private static String shown(String value) {
    return Json.quote(
        value.length() <= VALUE_CHARS_MAX ? value : value.substring(0, VALUE_CHARS_MAX) + "…");
  }

  private void differ(long modified, String text) {
    if (differences.size() < 100 * SHOWN_MAX) {
      differences.add(new Difference(modified, text));
    } else {
      others.add(modified);
    }
  }

  /**
   * Compares the users or the roles. The API does not return passwords, so users are compared by
   * their roles.
   */
  private void compareAccounts(ComparedCluster first, ComparedCluster second, String kind)
      throws Failure {
    Map<String, Account> ofFirst = first.accounts(kind);
    Map<String, Account> ofSecond = second.accounts(kind);
    compared += ofFirst.size();
    if (kind.equals("role")) { // v2 lists the role root even if nobody has created it
      ofFirst.remove("root");
      ofSecond.remove("root");
    }
    ofFirst.forEach((name, account) -> {
      if (!ofSecond.containsKey(name)) {
        differ(0, title(kind, name) + onlyIn(true));
      } else if (account.contradicts(ofSecond.remove(name))) {
        differ(0, title(kind, name) + "differs in the second cluster");
      }
    });
    ofSecond.keySet().forEach(name -> differ(0, title(kind, name) + onlyIn(false)));
  }

  private static String title(String kind, String name) {
    return kind + " " + TerminalText.of(Bytes.utf8(name)) + ": ";
  }

  private void report() throws Failure {
    long known = differences.size();
    differences.removeIf(difference -> difference.modified > newestOfSecond);
    differences.stream()
        .limit(SHOWN_MAX)
        .forEach(difference -> console.out().println(difference.text));
    long[] more = others.build().toArray();
    long old = LongStream.of(more).filter(modified -> modified <= newestOfSecond).count();
    long all = differences.size() + old;
    long since = known + more.length - all;
    if (all > SHOWN_MAX) {
      console.out().println("… and " + (all - SHOWN_MAX) + " more");
    }
    String changed = since == 0 ? "" : "; " + since + " changed later in the first cluster";
    String ttls = ttlDifferenceMax <= 1 ? "" : "; TTLs are up to " + ttlDifferenceMax + " s apart";
    console
        .out()
        .println(
            (all == 0 ? "the same: " : all + (all == 1 ? " difference in " : " differences in "))
                + compared
                + " entries"
                + changed
                + ttls);
    if (all > 0) {
      throw new Failure(Failure.DIFFERENT, "");
    }
  }
}
