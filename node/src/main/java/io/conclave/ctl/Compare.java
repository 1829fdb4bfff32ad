package io.conclave.ctl;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.Cluster.ErrorFormat;
import io.conclave.ctl.StoredKeys.Stored;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Implements {@code compare}: checks whether two clusters hold the same keys, users and roles, for
 * example after a migration. Keys that changed in the first cluster since the second was created
 * are counted, not listed. Hidden keys are skipped, because the API cannot list them.
 */
final class Compare {
  /** Maximum number of differences that are printed. The rest are only counted. */
  private static final int SHOWN_MAX = 100;

  private static final int UNAUTHORIZED = 401;
  private static final int VALUE_CHARS_MAX = 40;

  private final Arguments arguments;
  private final Console console;
  private final List<Difference> differences = new ArrayList<>();

  /** The {@link Difference#modified} index of each difference that is counted but not stored. */
  private final LongStream.Builder others = LongStream.builder();

  private long compared;
  private long newestOfSecond;
  private long ttlDifferenceMax;

  /**
   * One difference between the clusters.
   *
   * @param modified the key's modified index in the first cluster; 0 if it is missing there or is
   *     not a key
   */
  private record Difference(long modified, String text) {}

  Compare(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  void run() throws Failure {
    arguments.require(
        2, "compare takes the endpoints of two clusters: compare URL[,URL] URL[,URL]");
    Cluster first = connect(0);
    Cluster second = connect(1);
    compareUsers(first, second, "users", "user");
    compareUsers(first, second, "roles", "role");
    try (var ofFirst = new StoredKeys(first);
        var ofSecond = new StoredKeys(second)) {
      compare(ofFirst, ofSecond);
    } catch (IOException failed) {
      throw new Failure(Failure.REFUSED, "cannot read all keys: " + failed.getMessage());
    }
    report();
  }

  private Cluster connect(int number) throws Failure {
    Arguments withEndpoints = arguments.withEndpoints(arguments.positional().get(number));
    Cluster cluster = Cluster.given(withEndpoints, console, ErrorFormat.IN_SHORT);
    cluster.removeDeadline();
    return cluster;
  }

  private void compare(StoredKeys ofFirst, StoredKeys ofSecond) throws Failure, IOException {
    Optional<Stored> first = ofFirst.next();
    Optional<Stored> second = ofSecond.next();
    while (first.isPresent() || second.isPresent()) {
      int order =
          first.isEmpty() ? 1 : second.isEmpty() ? -1 : first.get().compareOrder(second.get());
      if (order < 0) {
        differ(first.get().modified(), first.get().key() + ": only in the first cluster");
      } else if (order > 0) {
        differ(0, second.get().key() + ": only in the second cluster");
      } else {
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
      problem =
          first.ttl() == 0 ? "a TTL only in the second cluster" : "a TTL only in the first cluster";
    } else {
      long apart = Math.abs(first.ttl() - second.ttl());
      ttlDifferenceMax = Math.max(ttlDifferenceMax, apart);
    }
    if (!problem.isEmpty()) {
      differ(first.modified(), first.key() + ": " + problem);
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
  private void compareUsers(Cluster first, Cluster second, String what, String name)
      throws Failure {
    Map<String, String> ofFirst = users(first, what, name);
    Map<String, String> ofSecond = users(second, what, name);
    compared += ofFirst.size();
    ofFirst.forEach(
        (key, value) -> {
          if (!value.equals(ofSecond.remove(key))) {
            differ(0, name + " " + key + ": differs in the second cluster");
          }
        });
    ofSecond.keySet().forEach(key -> differ(0, name + " " + key + ": only in the second cluster"));
  }

  private Map<String, String> users(Cluster cluster, String what, String name) throws Failure {
    Response response = cluster.send(Request.get("/v2/auth/" + what), true);
    if (response.status() == UNAUTHORIZED) {
      throw new Failure(
          Failure.REFUSED, "cannot read the " + what + ": compare as root, with --username");
    }
    Map<String, String> all = new TreeMap<>();
    try {
      for (Json item : Json.parse(response.body()).at(what).items()) {
        all.put(item.at(name).text(), item.toString());
      }
    } catch (IOException noJson) {
      throw new Failure(
          Failure.REFUSED, "cannot read the " + what + ": status " + response.status());
    }
    return all;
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
