package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.torture.KeyGroup.Entry;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WrongResponse;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Feeds watch responses to the clients, and expects the checks to find each kind of violation. */
final class V3WatchesTest {
  private static final KeyGroup GROUP = KeyGroup.named("a");
  private static final URI MEMBER = URI.create("http://127.0.0.1:1");
  private static final JsonNode COMPACTED_AT_20 = line("'canceled':true,'compact_revision':'20'");

  private final V3Ledger ledger = new V3Ledger();
  private final WatchLog log = new WatchLog();
  private final List<String> seen = new ArrayList<>();
  private final V3WatchClient client =
      new V3WatchClient(List.of(MEMBER), log, ledger, seen::add, 1);

  @Test
  void wholeRevisionsInOrderAreNoViolation() {
    ledger.applied(GROUP, "x", 5);
    ledger.applied(GROUP, "", 8);
    ledger.refused("z", refusal());
    assertTrue(client.receive(line("'header':{'revision':'30'},'created':true")));
    receive(Stream.concat(GROUP.entries("x", 5).stream(), GROUP.entries("", 8).stream()).toList());
    receive(GROUP.entries("of unknown outcome", 11));
    assertEquals(List.of(), violations());
    assertEquals(12, log.next());
  }

  @Test
  void aGapIsFound() {
    ledger.applied(GROUP, "x", 5);
    receive(GROUP.entries("y", 8));
    assertViolation("missed by a watch");
  }

  @Test
  void aGapBeforeAProgressNotificationIsFound() {
    ledger.applied(GROUP, "x", 5);
    assertTrue(client.receive(line("'header':{'revision':'9'}")));
    assertViolation("missed by a watch");
  }

  /** The watch has seen x at 5 and y at 8, and has lost the revisions 10 to 19 to a compaction. */
  @ParameterizedTest
  @CsvSource({
    "4, '', 0, true",
    "7, x, 5, true",
    "15, z, 12, true",
    "15, '', 0, true",
    "8, x, 5, false",
    "7, y, 8, false",
    "9, '', 0, false",
    "9, z, 8, false",
    "9, z, 9, false"
  })
  void aReadShowsTheStateAtItsRevision(long revision, String value, long written, boolean right) {
    receive(GROUP.entries("x", 5));
    receive(GROUP.entries("y", 8));
    client.receive(line("'header':{'revision':'9'}"));
    client.receive(COMPACTED_AT_20);
    ledger.read(GROUP, revision, value.isEmpty() ? List.of() : GROUP.entries(value, written));
    assertEquals(right, violations().isEmpty(), violations()::toString);
  }

  @Test
  void onlyUnavailabilityMayEndAStream() {
    assertFalse(client.receive(JsonResponse.parse("{\"error\":{\"grpc_code\":14}}")));
    JsonNode internal = JsonResponse.parse("{\"error\":{\"code\":13}}");
    assertThrows(WrongResponse.class, () -> client.receive(internal));
  }

  @Test
  void aDuplicateIsFound() {
    receive(GROUP.entries("x", 5));
    receive(GROUP.entries("x", 5));
    assertViolation("out of order or twice");
  }

  @Test
  void aRevisionThatIsSplitOverTwoResponsesIsFound() {
    receive(GROUP.entries("x", 5).subList(0, 2));
    assertViolation("half of a transaction");
  }

  @Test
  void aRangeWithTwoValuesIsFound() {
    List<Entry> mixed = new ArrayList<>(GROUP.entries("x", 5));
    mixed.set(2, GROUP.entries("y", 8).get(2));
    ledger.saw(mixed);
    assertViolation("half of a transaction");
  }

  @Test
  void aRefusedWriteThatWasAppliedIsFound() {
    receive(GROUP.entries("x", 5));
    ledger.refused("x", refusal());
    assertViolation("the refused write of x was applied at revision 5");
  }

  @Test
  void aWriteThatWasAppliedTwiceIsFound() {
    receive(GROUP.entries("x", 5));
    receive(GROUP.entries("x", 8));
    assertViolation("value x has the revisions 5 and 8");
  }

  @Test
  void anEventBehindItsProgressNotificationIsFound() {
    assertTrue(client.receive(line("'header':{'revision':'9'}")));
    receive(GROUP.entries("x", 8));
    assertViolation("a watch that needs revision 10 received");
  }

  @Test
  void aCompactionMayCancelAWatchThatIsBehind() {
    ledger.applied(GROUP, "x", 5);
    assertFalse(client.receive(COMPACTED_AT_20));
    receive(GROUP.entries("y", 20));
    assertEquals(List.of(), violations());
  }

  @Test
  void aCompactionMustNotCancelAWatchThatNeedsNoCompactedRevision() {
    receive(GROUP.entries("x", 19));
    assertFalse(client.receive(COMPACTED_AT_20));
    assertViolation("a watch that needs revision 20 was canceled");
  }

  @Test
  void onlyASnapshotExcusesTheCancellationOfAnIdleWatch() {
    AtomicLong snapshots = new AtomicLong(1);
    var idle = new IdleWatchClient(MEMBER, snapshots::get, new Pace(1));
    assertTrue(idle.receive(line("'created':true"), 1));
    assertEquals(List.of(), idle.violations());
    assertFalse(idle.receive(COMPACTED_AT_20, 1));
    assertEquals(1, idle.violations().size());
    snapshots.incrementAndGet();
    assertEquals(List.of(), idle.violations());
  }

  @Test
  void anIdleWatchMayBeCanceledOnlyAsCompacted() {
    var idle = new IdleWatchClient(MEMBER, () -> 0, new Pace(1));
    assertThrows(WrongResponse.class, () -> idle.receive(line("'canceled':true"), 0));
  }

  private void receive(List<Entry> changes) {
    String events =
        changes.stream()
            .map(change ->
                "{'type':'%s','kv':{'key':'%s','value':'%s','mod_revision':'%d'}}"
                    .formatted(
                        change.value().isEmpty() ? "DELETE" : "PUT",
                        V3Requests.encode(change.key()),
                        V3Requests.encode(change.value()),
                        change.revision()))
            .collect(Collectors.joining(","));
    assertTrue(client.receive(line("'events':[" + events + "]")));
  }

  private static JsonNode line(String fields) {
    return JsonResponse.parse(("{'result':{" + fields + "}}").replace('\'', '"'));
  }

  private static V3Response refusal() {
    return new V3Response(V3Response.Outcome.FAIL, MissingNode.getInstance());
  }

  private List<String> violations() {
    List<String> all = new ArrayList<>(seen);
    all.addAll(ledger.violations(WatchLog.runs(List.of(log))));
    all.addAll(WatchCheck.check(ledger.acknowledged(), WatchLog.runs(List.of(log))));
    return all;
  }

  private void assertViolation(String part) {
    List<String> found = violations();
    assertTrue(found.stream().anyMatch(violation -> violation.contains(part)), found::toString);
  }
}
