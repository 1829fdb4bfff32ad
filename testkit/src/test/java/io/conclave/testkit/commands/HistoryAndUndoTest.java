package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.Expiring;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.Undo;
import io.conclave.json.JsonMappers;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import java.io.InputStream;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import tools.jackson.databind.JsonNode;

/** The tests share a member and run in turn, because some of them compact its history. */
@Tag("campaign")
@Tag("gate")
@Tag("portable")
@Timeout(120)
@Execution(ExecutionMode.SAME_THREAD)
final class HistoryAndUndoTest extends HistoryFixture {
  @Test
  void theHistoryHasTheWritesOfAllApisAndExpiry() throws Exception {
    send("POST", "/v1/keys" + prefix + "a", "value=one");
    long index = revision() + 2; // that of the expiry, which a later read might already include
    send("PUT", "/v2/keys" + prefix + "a", "value=two&ttl=1");
    send("GET", "/v2/keys" + prefix + "a?wait=true&waitIndex=" + index, "");
    put("b\033[2J", "x");
    deleteAll();

    assertEquals(0, ctl("history --prefix " + prefix));
    assertEquals(
        List.of(
            "root delete b\\x1b[2J",
            "root put b\\x1b[2J",
            "- expire a",
            "root put a",
            "root put a"),
        rows());
    assertEquals(0, ctl("history " + prefix + "a --diff --action put --limit 1"));
    assertPrinted("    -one\n    +two\n");
    assertEquals(1, rows().size());
    assertEquals(0, ctl("history " + prefix + " --prefix --oldest-first --by root -w json"));
    JsonNode first = JsonMappers.create().readTree(printed().lines().findFirst().orElseThrow());
    assertEquals(prefix + "a", new String(first.path("key").binaryValue(), UTF_8));
    assertEquals(3, first.path("value_size").asInt());
  }

  @Test
  void theJsonOfTheHistoryHasOnlyPrintableAscii() throws Exception {
    put("a", "\177\u009b");
    assertEquals(0, ctl("history " + prefix + "a --diff -w json"));
    assertPrinted("+\\u007F\\u009B");
  }

  @Test
  void theHistoryNamesACertificate() throws Exception {
    prefix = "/open/";
    String flags =
        " --endpoints=%s --cacert=%2$s/ca.crt --cert=%2$s/me.crt --key=%2$s/me.key"
            .formatted(SECURED, home.resolve("tls"));
    assertEquals(0, run("put /open/k v" + flags, InputStream.nullInputStream()), this::printed);
    assertEquals(0, ctl("history /open/k"));
    assertEquals(List.of("CN=me put k"), rows());
  }

  @Test
  void aUserSeesAndRestoresOnlyPermittedKeys() throws Exception {
    prefix = "/ann/";
    put("rw1", "1");
    put("ro", "2");
    put("secret", "3");
    long before = put("rw2", "4");
    deleteAll();

    assertEquals(0, ctl("history --prefix=/ann/ --action delete --username ann:a"));
    assertEquals(List.of("root delete ro", "root delete rw1", "root delete rw2"), rows());
    assertPrinted("Keys that you may not read");
    assertEquals(0, undo(before, "--yes --user ann:a"), this::printed);
    assertPrinted("/ann/ro: you may not write it");
    assertPrinted("Keys that you may not read");
    assertFalse(printed().contains("secret") || printed().contains("ann:a"), this::printed);
    assertEquals(Map.of("rw1", "1", "rw2", "4"), keys());
    assertEquals(1, ctl("undo --prefix /ann/secret --yes --user ann:a --to " + before));
    assertPrinted("permission denied");
    assertEquals(0, ctl("history /ann/rw1 --limit 1"));
    assertEquals(List.of("ann put rw1"), rows());
  }

  @Test
  void anUndoRestoresRevertsAndDeletesAtomicallyAndCanBeUndone() throws Exception {
    put("deleted", "1");
    put("same", "2");
    long before = put("changed", "3");
    Map<String, String> old = keys();
    delete("deleted");
    put("changed", "x");
    put("same", "x");
    put("same", "2");
    createAndDelete("brief");
    createAndDelete("new");
    put("new", "4");
    Map<String, String> recent = keys();

    long revision = revision();
    assertEquals(0, undo(before, "--dry-run"));
    assertPrinted("3 keys: 1 to restore, 1 to revert, 1 to delete. This is one atomic");
    assertEquals(1, undo(before, ""), "no answer is a refusal");
    assertEquals(revision, revision());

    assertEquals(0, undoAfter(before, "", () -> {}));
    assertEquals(old, keys());
    assertEquals(revision + 1, revision());
    assertPrinted("undo --prefix " + prefix + " --revision " + (revision + 1) + "\n");
    assertEquals(0, undo(revision, "--yes"));
    assertEquals(recent, keys());
  }

  @Test
  void aTimeFromTheHistoryIsATarget() throws Exception {
    put("a", "1");
    ctl("history --prefix " + prefix);
    String time = printed().lines().toList().get(1).split(" +")[1];
    while (System.currentTimeMillis() <= OffsetDateTime.parse(time).toInstant().toEpochMilli()) {
      Thread.onSpinWait();
    }
    long mistake = deleteAll();
    assertEquals(0, undo(mistake, "--yes"));
    assertPrinted("Nothing to undo");
    assertPrinted("--to " + (mistake - 1) + "\n");
    assertEquals(0, ctl("undo " + prefix + "a --yes --to " + time), this::printed);
    assertPrinted("is the state at " + time);
    assertPrinted("The next change");
    assertEquals(Map.of("a", "1"), keys());
    assertEquals(0, undo(mistake, "--dry-run"));
    assertPrinted("itself deleted stay deleted");
  }

  @Test
  void aKeyThatChangesWhileTheQuestionIsOpenStopsTheUndo() throws Exception {
    long before = fillAndDelete(9);
    assertEquals(1, undoAfter(before, "", () -> put("k8", "theirs")));
    assertPrinted("Nothing was written.");
    assertEquals(Map.of("k8", "theirs"), keys());

    assertEquals(1, undoAfter(before, "--skip-changed", () -> put("k8", "again")));
    assertPrinted("Put 8 of 9 keys back");
    assertEquals("again", keys().get("k8"));
  }

  @Test
  void aKeyThatIsCreatedAndDeletedAgainCountsAsChanged() throws Exception {
    long before = fillAndDelete(1);
    assertEquals(1, undoAfter(before, "", () -> createAndDelete("k0")));
    assertPrinted("k0: changed after the plan");
    assertEquals(Map.of(), keys());
  }

  @Test
  void keysThatChangeBetweenTransactionsAreLeftAloneOrReported() throws Exception {
    long before = fillAndDelete(12);
    Client.Calls racing =
        atWrite(
            2,
            request -> {
              createAndDelete("k2");
              createAndDelete("k9");
              return client.call(KvService.TXN, request);
            });
    assertThrows(StoreFailure.class, () -> undoThrough(racing, before, PATIENCE));
    assertPrinted("k2: restored, but another client created and deleted it");
    assertPrinted("k9: changed after the plan");
    assertEquals(11, keys().size());

    long full = revision();
    deleteAll();
    Client.Calls overtaken =
        atWrite(
            2,
            request -> {
              put("k3", "theirs");
              return client.call(KvService.TXN, request);
            });
    assertThrows(StoreFailure.class, () -> undoThrough(overtaken, full, PATIENCE));
    assertPrinted("Put 10 of 11 keys back");
    assertEquals("theirs", keys().get("k3"));
  }

  @Test
  void aLostRequestOrResponseIsSettled() throws Exception {
    for (boolean isApplied : List.of(true, false)) {
      long before = fillAndDelete(9);
      Client.Calls losing =
          atWrite(
              2,
              request -> {
                if (isApplied) {
                  client.call(KvService.TXN, request);
                }
                return timeOut(request);
              });
      undoThrough(losing, before, PATIENCE);
      assertPrinted("Put 9 keys back");
      assertEquals(9, keys().size());
      assertEquals(1, get("k5").version());
    }
  }

  @Test
  void anUndoThatCannotContinueSaysHowFarItGot() throws Exception {
    long before = fillAndDelete(9);
    Client.Calls failing = atWrite(2, HistoryAndUndoTest::timeOut);
    assertThrows(StoreFailure.class, () -> undoThrough(failing, before, Duration.ZERO));
    assertPrinted("Put 4 of 9 keys back");
    assertPrinted("unknown whether the transaction from %sk4 to %1$sk7 (4".formatted(prefix));
    assertPrinted("Not written: 1 key of the plan, from " + prefix + "k8 on.");
    assertPrinted(" --dry-run\n");
    assertPrinted("To continue: conclavectl undo --prefix " + prefix + " --to " + before);
    assertEquals(0, undo(before, "--yes"));
    assertEquals(9, keys().size());
  }

  @Test
  void aCompactionStopsOnlyPlansThatAreNotYetMade() throws Exception {
    long before = fillAndDelete(9);
    Action compact =
        () -> {
          put("other", "1");
          long last = put("other", "2");
          client.call(KvService.COMPACT, new CompactionRequest().revision(last));
        };
    assertEquals(0, undoAfter(before, "", compact), this::printed);
    assertEquals(10, keys().size());

    assertEquals(1, undo(before, "--yes"));
    var oldest = Pattern.compile("oldest possible target is --to (\\d+)").matcher(printed());
    assertTrue(oldest.find(), this::printed);
    assertEquals(0, undo(Long.parseLong(oldest.group(1)), "--yes"));
    assertEquals(Map.of("other", "1"), keys());
    assertEquals(1, ctl("undo --prefix " + prefix + " --to 1000d"));
    assertPrinted("oldest possible target");
  }

  @Test
  void keysThatWereToExpireDoNotBecomePermanent() throws Exception {
    long living = grant();
    long ended = grant();
    client.call(KvService.PUT, putRequest("living", "1").lease(living));
    client.call(KvService.PUT, putRequest("ended", "2").lease(ended));
    send("PUT", "/v2/keys" + prefix + "ttl", "value=3&ttl=1000");
    long before = revision();
    deleteAll();
    revoke(ended);

    assertEquals(0, undo(before, "--yes --include-leased"));
    assertPrinted("ended: its lease has ended");
    assertPrinted("ttl: it had a v2 TTL");
    assertEquals(Map.of("living", "1"), keys());
    assertEquals(living, get("living").lease());

    assertEquals(0, undo(before, "--yes --expiring 10m"));
    assertTrue(send("GET", "/v2/keys" + prefix + "ttl", "").contains("\"ttl\":"));
    assertTrue(get("ended").lease() != 0);

    deleteAll();
    assertEquals(
        1, undoAfter(before, "--expiring permanent --include-leased", () -> revoke(living)));
    assertPrinted("living: its lease has ended");
    assertEquals(Map.of(), keys());
    assertEquals(0, undo(before, "--yes --expiring permanent"));
    assertEquals(0, get("ttl").lease());
  }

  @Test
  void theKeysOfRunningClientsAreLeftAlone() throws Exception {
    long living = grant();
    put("db", "1");
    put("taken", "old");
    client.call(KvService.PUT, putRequest("released", "me").lease(living));
    long before = revision();
    deleteAll();
    client.call(KvService.PUT, putRequest("taken", "new").lease(living));
    client.call(KvService.PUT, putRequest("v3", "up").lease(living));
    send("PUT", "/v2/keys" + prefix + "v2", "value=up&ttl=1000");
    send("PUT", "/v2/keys" + prefix + "host", "dir=true&ttl=1000");
    send("PUT", "/v2/keys" + prefix + "host/a/port", "value=80");
    send("PUT", "/v2/keys" + prefix + "hosts/plain", "value=x");

    assertEquals(0, undo(before, "--yes"), this::printed);
    assertPrinted("Left alone for running clients: 5 keys");
    var kept = Map.of("db", "1", "taken", "new", "v3", "up", "v2", "up", "host/a/port", "80");
    assertEquals(kept, keys());
    assertEquals(0, undo(before, "--yes"));
    assertPrinted("No other key differs");
    assertEquals(kept, keys());

    assertEquals(0, undo(before, "--yes --include-leased"), this::printed);
    assertPrinted("v3, now held by lease %016x".formatted(living));
    assertEquals(Map.of("db", "1", "taken", "old", "released", "me"), keys());
  }

  @Test
  void theKeysOfADeletedDirectoryWithATtlAreExpiring() throws Exception {
    send("PUT", "/v2/keys" + prefix + "d/host", "dir=true&ttl=1000");
    for (String name : List.of("d/host/port", "d/host/load", "d/plain")) {
      put(name, "old");
    }
    long before = revision();
    put("d/host/load", "new");
    send("DELETE", "/v2/keys" + prefix + "d?recursive=true", "");
    assertEquals(0, undo(before, "--yes"), this::printed);
    assertPrinted("port: it had a v2 TTL");
    assertEquals(Set.of("d/plain"), keys().keySet());
    assertEquals(0, undo(before, "--yes --expiring 10m"), this::printed);
    assertEquals(3, keys().size());
  }

  @Test
  void warnsIfTheHistoryMayLackTheTtlOfADirectory() throws Exception {
    long before = fillAndDelete(1);
    assertEquals(0, undo(before, "--dry-run"));
    assertFalse(printed().contains("Warning"), this::printed);
    for (long from : List.of(0L, before + 1, before + 2)) {
      var member = editingPlan(page -> page.directoryTtlsFrom(from));
      undoThrough(member, before, Undo.Consent.DRY_RUN, PATIENCE);
      assertEquals(from != before + 1, printed().contains("permanent:\n  " + prefix + "k0"));
    }
  }

  @Test
  void locksWithoutATtlOfTheirOwnAreLeftAlone() throws Exception {
    send("PUT", "/v2/keys" + prefix + "host", "dir=true&ttl=1000");
    send("PUT", "/v2/keys" + prefix + "host/active", "value=me");
    for (String name : List.of("locks/job", "leader", "owner", "7")) {
      put(name, "me");
    }
    long before = revision();
    for (String name : keys().keySet()) {
      send("DELETE", "/v2/keys" + prefix + name, "");
    }
    put("lock", "held");
    assertEquals(0, undo(before, "--yes"), this::printed);
    assertEquals(Set.of("lock", "owner", "7"), keys().keySet());
  }

  @Test
  void aReversalThatSelectsOtherWritesIsOnlyADryRun() throws Exception {
    send("PUT", "/v2/keys" + prefix + "cache", "value=1&ttl=1000");
    long before = fillAndDelete(5);
    assertEquals(0, undo(before, "--yes --expiring 10m"));
    assertEquals(0, undoTheUndo());
    assertEquals(Map.of(), keys());
    Write overtaken =
        request -> {
          client.call(KvService.PUT, putRequest("theirs", "1").lease(grant()));
          return client.call(KvService.TXN, request);
        };
    undoThrough(
        atWrite(2, overtaken), before, Undo.Consent.YES, new Expiring.Leased(600), PATIENCE);
    assertPrinted("lease revoke %016x".formatted(get("cache").lease()));
    assertEquals(0, undoTheUndo());
    assertPrinted("theirs: a living lease holds it");
    assertEquals(7, keys().size());
  }

  @Test
  void aCommandOfTheFirstReleaseSucceedsIfNoKeyMatches() throws Exception {
    long now = put("a", "1");
    for (String flags : List.of("/typo", "--prefix /typo/ --yes --skip-changed --expiring 1m")) {
      assertEquals(0, ctl("undo --to " + now + " " + flags), this::printed);
      assertPrinted("no key matches");
    }
  }

  @Test
  void aTerminatingObjectReturnsIfItIsNamedOrStillTerminating() throws Exception {
    prefix = "/registry/pods/lab/";
    String marked =
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"deletionTimestamp\":\"now\"}}";
    put("gone", marked);
    put("replaced", marked);
    long before = put("edited", marked);
    delete("gone");
    put("replaced", "new");
    put("edited", marked.replace("now", "later"));
    assertEquals(0, undo(before, "--yes"), this::printed);
    assertEquals(Map.of("edited", marked, "replaced", "new"), keys());
    assertEquals(0, ctl("undo " + prefix + "gone --yes --to " + before), this::printed);
    assertEquals(marked, keys().get("gone"));
    deleteAll();
  }

  @Test
  void aNewTtlRevivesNoLockOrElection() throws Exception {
    long lease = grant();
    client.call(KvService.PUT, putRequest("jobs/" + Long.toString(lease, 16), "").lease(lease));
    client.call(KvService.PUT, putRequest("cache", "1").lease(lease));
    send("POST", "/v2/keys" + prefix + "queue", "value=me&ttl=1000");
    send("PUT", "/v2/keys" + prefix + "leader", "value=me&ttl=1000");
    long before = revision();
    deleteAll();
    revoke(lease);

    assertEquals(0, undo(before, "--yes --expiring 10m"), this::printed);
    assertEquals(Map.of("cache", "1"), keys());
    assertEquals(0, undoTheUndo(), this::printed);
    assertEquals(Map.of(), keys());
  }

  @Test
  void oneRevisionIsUndoneAndALaterChangeIsAConflict() throws Exception {
    String command = "undo --yes --prefix " + prefix + " --revision " + (fillAndDelete(2) + 1);
    long later = put("k1", "theirs");
    put("new", "1");

    assertEquals(1, ctl(command));
    assertPrinted("k1: changed again at revision " + later);
    assertEquals(Map.of("k0", "v0", "k1", "theirs", "new", "1"), keys());
    assertEquals(0, ctl(command + " --overwrite-conflicts"), this::printed);
    assertEquals(Map.of("k0", "v0", "k1", "v1", "new", "1"), keys());
    long last = put("new", "2");
    assertEquals(0, undoTheUndo(), this::printed);
    assertEquals(Map.of("k0", "v0", "k1", "theirs", "new", "2"), keys());

    assertEquals(0, ctl("undo --yes --revision " + last), this::printed);
    assertEquals("1", keys().get("new"));
    assertEquals(0, ctl("undo --yes --revision " + last), this::printed);
    assertPrinted("Nothing to undo");
  }

  @Test
  void filtersPrefixesAndPatternsSelectTheChanges() throws Exception {
    long first = put("a/1", "1");
    for (String name : List.of("b/1", "c/1", "d/x/db", "d/x/y/db")) {
      put(name, "1");
    }
    deleteAll();
    put("a/new", "2");
    String selection =
        " --prefix %sa/ %1$sc/ %1$stypo/ --match %1$sd/*/db --action delete --since %d"
            .formatted(prefix, first);

    assertEquals(0, ctl("history" + selection));
    assertEquals(List.of("root delete a/1", "root delete c/1", "root delete d/x/db"), rows());
    assertEquals(1, ctl("undo --yes --by ann" + selection));
    assertPrinted("no key matches");
    assertEquals(0, ctl("undo --yes --by root" + selection), this::printed);
    assertPrinted("No selected change matches:\n  the prefix " + prefix + "typo/\n");
    assertEquals(Set.of("a/1", "a/new", "c/1", "d/x/db"), keys().keySet());
  }

  @Test
  void aPlanBeginsWithCountsAndWithWhatItDestroys() throws Exception {
    put("y/changed", "1");
    long before = fillAndDelete(21);
    put("y/changed", "2");
    put("z/new", "1");
    assertEquals(0, undo(before, "--dry-run"));
    assertEquals(
        List.of(
            "0 1 0 /y/",
            "1 0 0 /z/",
            "0 0 21 /",
            "",
            "delete /z/new",
            "revert /y/changed (1 byte)"),
        printed()
            .replace(prefix, "/")
            .replaceAll(" +", " ")
            .lines()
            .skip(2)
            .limit(6)
            .map(String::strip)
            .toList());
    assertPrinted("... and 1 more");
    assertEquals(0, undo(before, "--dry-run --list-all"));
    assertPrinted(prefix + "k9");
  }

  @Test
  void aSelectionThatIsEmptyOrContradictoryIsRefused() throws Exception {
    long now = put("a", "1");
    Map.of(
            "--prefix /*/a /*/b --revision " + now,
            "A star is a wildcard only in --match",
            "--match /*/none --revision " + now,
            "no key matches the pattern",
            "--prefix /a/ --match **.json --to 5",
            "does not narrow",
            "--prefix --revision 5",
            "name a key",
            "--revision 9..5",
            "ascending",
            "--revision 5 --revision 9",
            "one revision",
            "--revision 5 --to 4",
            "exclude each other",
            "--revision " + (now + 1000),
            "in the future",
            "/a --by root",
            "undo needs --revision")
        .forEach((flags, message) -> {
          assertTrue(ctl("undo --yes " + flags) != 0, flags);
          assertPrinted(message);
        });
    assertEquals(now, revision());
  }

  @Test
  void aNamespaceReturnsWithAWarningAndWithoutItsElections() throws Exception {
    prefix = "/registry/";
    put("namespaces/shop", "1");
    put("leases/shop/operator", "1");
    put("secrets/blog/shop", "1");
    long before = put("secrets/shop/lock", "1");
    put(
        "namespaces/shop",
        "{\"apiVersion\":\"v1\",\"kind\":\"Namespace\",\"metadata\":{\"deletionTimestamp\":\"now\"}}");
    assertEquals(1, ctl("undo --namespace shop --yes --revision " + deleteAll()));
    assertPrinted("already deleting");
    assertEquals(Map.of(), keys());
    assertEquals(1, undo(before, "--yes --action delete"));
    assertPrinted("already deleting the namespace shop");
    assertEquals(Map.of(), keys());
    assertEquals(0, ctl("undo --namespace shop --yes --diff"), this::printed);
    assertPrinted("back to revision " + before);
    assertPrinted("    +1");
    assertPrinted("Stop the controller manager");
    assertEquals(Set.of("namespaces/shop", "secrets/shop/lock"), keys().keySet());
    put("secrets/shop/new", "1");
    assertEquals(0, ctl("undo --namespace shop --yes"), this::printed);
    assertPrinted("nothing was written");
    assertEquals(1, ctl("undo --namespace blog --yes"));
  }

  @Test
  void largeValuesAreSplitOrReportedAndV2WatchersSeeThemReturn() throws Exception {
    send("PUT", "/v2/keys" + prefix + "a", "value=" + "a".repeat(15_000));
    send("PUT", "/v2/keys" + prefix + "b", "value=" + "b".repeat(15_000));
    send("PUT", "/v2/keys" + prefix + "huge", "value=" + "c".repeat(30_000));
    long before = revision();
    send("DELETE", "/v2/keys" + prefix + "?recursive=true", "");
    long index = revision() + 1;

    assertEquals(0, undo(before, "--yes"), this::printed);
    assertPrinted("This is not atomic");
    assertPrinted("huge: it exceeds the member's --max-request-bytes");
    assertEquals(Map.of("a", "a".repeat(15_000), "b", "b".repeat(15_000)), keys());
    String event = send("GET", "/v2/keys" + prefix + "b?wait=true&waitIndex=" + index, "");
    assertTrue(event.startsWith("{\"action\":\"set\""), event);
  }

  @Test
  void aPlanMayHaveMoreKeysThanARequestHasFields() throws Exception {
    long before = revision();
    Change change = new Change().revision(before + 1);
    List<Change> created = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      KeyValue kv = new KeyValue().modRevision(before + 1).version(1);
      created.add(change.withoutKey().key(prefix + i).kv(kv));
    }
    put("0", "x");
    // Creating so many keys takes long, so they are only added to the member's response.
    Client.Calls inflating = editingPlan(response -> response.changes(created));
    undoThrough(inflating, before, Undo.Consent.DRY_RUN, PATIENCE);
    assertPrinted("... and 19980 more");
    assertPrinted("several transactions of up to 4 keys");
  }
}
