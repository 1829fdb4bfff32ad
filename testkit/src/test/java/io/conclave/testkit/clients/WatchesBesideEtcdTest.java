package io.conclave.testkit.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.RealEtcd;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The same watches in JSON at a member and at etcd 3, which must tell the same. */
@Tag("campaign")
@Tag("gate")
@Tag("portable")
class WatchesBesideEtcdTest {
  private static final Pattern REVISION = Pattern.compile("(_revision\":\")(\\d+)");

  /** They differ between any two clusters, and ours counts each change of a transaction. */
  private static final Pattern HEADER = Pattern.compile("\"header\":\\{[^}]*},?");

  private static final String KEY = key("k");
  private static final String BOTH =
      "{\"success\":[{\"request_put\":{\"key\":\"%s\"}},{\"request_put\":{\"key\":\"%s\"}}]}"
          .formatted(key("k1"), key("k2"));

  @TempDir private Path home;

  private final HttpClient http = HttpClient.newHttpClient();

  private static String key(String key) {
    return Base64.getEncoder().encodeToString(key.getBytes());
  }

  /** One server, and what it has told. */
  private final class Told {
    private final URI server;
    private final List<String> lines = new ArrayList<>();

    private Told(URI server) {
      this.server = server;
    }

    private HttpRequest request(String call, String message) {
      return HttpRequest.newBuilder(server.resolve("/v3/" + call))
          .POST(BodyPublishers.ofString(message))
          .build();
    }

    private String call(String call, String message) throws Exception {
      return http.send(request(call, message), BodyHandlers.ofString()).body();
    }

    private void put(String value) throws Exception {
      call("kv/put", "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(KEY, key(value)));
    }

    private void delete() throws Exception {
      call("kv/deleterange", "{\"key\":\"%s\"}".formatted(KEY));
    }

    private long revision() throws Exception {
      String answer = call("kv/range", "{\"key\":\"%s\"}".formatted(KEY));
      Matcher found = Pattern.compile("\"revision\":\"(\\d+)").matcher(answer);
      assertEquals(true, found.find(), answer);
      return Long.parseLong(found.group(1));
    }

    /**
     * Reads {@code before} lines, and then {@code behind} lines after each step. A server whose
     * watch lags sends the events of several steps in one line, so each step waits for the lines of
     * the last.
     */
    private void watch(String requests, int before, int behind, Step... steps) throws Exception {
      var answer = http.send(request("watch", requests), BodyHandlers.ofInputStream());
      List<String> told = new ArrayList<>();
      try (var in = new BufferedReader(new InputStreamReader(answer.body()))) {
        for (int i = 0; i < before; i++) {
          told.add(HEADER.matcher(in.readLine()).replaceAll(""));
        }
        for (Step step : steps) {
          step.run();
          for (int i = 0; i < behind; i++) {
            told.add(HEADER.matcher(in.readLine()).replaceAll(""));
          }
          told.subList(told.size() - behind, told.size()).sort(null); // watches have no order
        }
      }
      lines.add(requests.replaceAll("\"start_revision\":\\d+", "") + told);
    }

    /** With revisions by their order, since both begin to count elsewhere. */
    private String text() {
      String all = String.join("\n", lines);
      TreeSet<Long> revisions = new TreeSet<>();
      REVISION.matcher(all).results().forEach(r -> revisions.add(Long.parseLong(r.group(2))));
      return REVISION
          .matcher(all)
          .replaceAll(r -> r.group(1) + revisions.headSet(Long.parseLong(r.group(2))).size());
    }
  }

  private interface Step {
    void run() throws Exception;
  }

  private static String create(String fields) {
    return "{\"create_request\":{\"key\":\"%s\"%s}}".formatted(KEY, fields);
  }

  private void tell(Told to) throws Exception {
    to.put("first");
    long first = to.revision();
    to.watch(
        create(",\"range_end\":\"" + key("l") + "\",\"prev_kv\":true"),
        1,
        1,
        () -> to.put("x"),
        () -> to.call("kv/txn", BOTH),
        to::delete);
    for (String filter : List.of("NOPUT", "NODELETE")) {
      to.watch(
          create(",\"filters\":[\"" + filter + "\"]"),
          1,
          1,
          () -> {
            to.put("x");
            to.delete();
          });
    }
    to.watch(create(",\"range_end\":\"AA==\",\"start_revision\":" + first), 2, 0);
    to.watch(create(",\"range_end\":\"" + key("a") + "\""), 1, 0);
    String five = create(",\"watch_id\":5");
    to.watch(five + five + create(""), 3, 2, () -> to.put("y"));
    to.watch(
        five + "{\"cancel_request\":{\"watch_id\":6}}{\"cancel_request\":{\"watch_id\":5}}", 2, 0);
    to.watch(create("") + "{\"progress_request\":{}}", 2, 0);
    to.watch(create(",\"fragment\":true"), 1, 1, () -> to.put("z"));
    long last = to.revision();
    to.call("kv/compaction", "{\"revision\":%d}".formatted(last));
    to.watch(create(",\"start_revision\":" + first), 2, 0);
    to.watch(create(",\"start_revision\":-1"), 2, 0);
    to.watch(create(",\"start_revision\":" + last), 2, 0);
  }

  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void bothTellTheSame() throws Exception {
    try (var ours = ConclaveCluster.builder().withAdditionalArgs("--v3=on").start();
        MemberProcess etcd = RealEtcd.V3_4.member("etcd", home)) {
      etcd.start(List.of("--enable-v2")); // by which it tells that it is ready
      etcd.awaitReady();
      Told byOurs = new Told(ours.member(0).clientEndpoint());
      Told byEtcd = new Told(etcd.clientUrl());
      tell(byOurs);
      tell(byEtcd);
      assertEquals(byEtcd.text(), byOurs.text());
    }
  }
}
