package io.conclave.ctl.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.Json;
import io.conclave.diagnosis.MemberReport.Contact;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class UpgradeCheckTest {
  private static final String SAFE = "it is safe to stop one member now.";
  private static final Contact RESPONDED =
      new Contact("url", List.of(), Optional.empty(), List.of());
  private static final String CLUSTER =
      """
      {"members": [
        {"id": "a", "role": "leader", "version": "1.1.0",
         "status": {"role": "leader", "appliedIndex": 9, "peerLag": {"b": 1000}}},
        {"id": "b", "role": "follower", "version": "1.1.0", "isLearner": false,
         "status": {"appliedIndex": 9, "diskFree": 84, "diskReserve": 64, "keyBytes": 10,
                    "syncs": 1, "certificateSeconds": 77}},
        {"id": "c", "role": "follower", "version": "1.2.0",
         "status": {"appliedIndex": 9, "holdsVersion": 1, "newFormats": 0}}]}
      """;

  private Contact contactOfC = RESPONDED;
  private String target = "1.2.0";
  private String etcdVersion = "3.5.33";

  private List<String> notes(String text) throws IOException {
    Json cluster = Json.parse(Bytes.utf8(text));
    List<Reports.Reply> replies =
        List.of(
            new Reports.Reply("a", "a", RESPONDED, cluster),
            new Reports.Reply("b", "b", RESPONDED, cluster),
            new Reports.Reply("c", "c", contactOfC, cluster));
    return UpgradeCheck.notes(Reports.merge(replies), target, member -> etcdVersion);
  }

  private boolean says(String cluster, String part) throws IOException {
    return notes(cluster).stream().anyMatch(note -> note.contains(part));
  }

  @Test
  void aMixedClusterLearnsWhichMembersRemain() throws IOException {
    assertTrue(says(CLUSTER, "to upgrade to 1.2.0, restart a, b with"));
    assertTrue(says(CLUSTER, "restart a, b with ETCD_HOLD_VERSION=true"));
    assertFalse(says(CLUSTER, "From 1.0.0"));
    assertEquals(SAFE, notes(CLUSTER).getLast());
  }

  @Test
  void aReleaseWithTodaysFormatsNeedsNoHold() throws IOException {
    target = "1.7.0";
    String recent = CLUSTER.replace("1.1.0", "1.5.0").replace("1.2.0", "1.6.0");
    assertTrue(says(recent, "to upgrade to 1.7.0, restart a, b, c with"));
    assertFalse(says(recent, "ETCD_HOLD_VERSION"));
  }

  @Test
  void theHoldIsTheLastStep() throws IOException {
    List<String> notes = notes(CLUSTER.replace("1.1.0", "1.2.0"));
    assertTrue(notes.getFirst().startsWith("all members run 1.2.0"));
    assertEquals(SAFE, notes.get(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.2.0", "1.10.0", "1.2.0-SNAPSHOT", "development", ""})
  void withoutAnOlderOrHeldMemberThereIsNoNote(String version) throws IOException {
    assertEquals(
        List.of(),
        notes(CLUSTER.replace("1.1.0", version).replace("Version\": 1", "Version\": 0")));
  }

  @ParameterizedTest
  @CsvSource({
    "1000, 1001, b is not known to have caught up",
    "newFormats, other, c is not known to have caught up",
    "84, 63, b has a full disk",
    "syncs, journalStalls, b has a hung disk",
    "syncs, differs, b has the alarm CORRUPT",
    "syncs, damagedValues, b has the alarm CORRUPT",
    "syncs, waits, b waits for a recovery",
    "syncs\": 1, role\": \"no leader\", b knows no leader",
    "syncs\": 1, ageMillis\": 600000, b reports no status",
    "77, -1, b would not start with its expired certificate",
  })
  void eachObstacleForbidsAStop(String good, String bad, String reason) throws IOException {
    assertEquals(
        "do not stop a member yet: " + reason + ".", notes(CLUSTER.replace(good, bad)).getLast());
  }

  @Test
  void aSilentMemberForbidsAStopAlthoughItsPeersStillReportIt() throws IOException {
    contactOfC = Contact.NONE;
    assertEquals("do not stop a member yet: c does not respond.", notes(CLUSTER).getLast());
  }

  @Test
  void aLearnerDoesNotKeepTheQuorum() throws IOException {
    assertTrue(says(CLUSTER.replace("false", "true"), "fewer than three voters"));
  }

  @Test
  void onlyMembersThatReportEtcd37ChangeTheirResponses() throws IOException {
    assertFalse(says(CLUSTER, "etcd 3.7"));
    etcdVersion = "3.7.0";
    assertTrue(says(CLUSTER, "gives a, b more of the responses of etcd 3.7"));
  }

  @ParameterizedTest
  @CsvSource({
    "84, 83, b would refuse puts",
    "syncs, clientCaUnenforced, the trusted CA of b",
    "syncs, peerCaUnenforced, the trusted CA of b",
  })
  void stepsFrom100NeedThatVersionAndTheirCondition(String good, String bad, String advice)
      throws IOException {
    String old = CLUSTER.replace("1.1.0", "1.0.0");
    assertTrue(says(old.replace(good, bad), advice));
    assertFalse(says(old, advice));
    assertFalse(says(CLUSTER.replace(good, bad), advice));
  }

  @Test
  void aSlowDiskAllowsAStopWithAWarning() throws IOException {
    String slow = CLUSTER.replace("syncs\": 1", "slowSyncMicros\": 300000");
    assertTrue(says(slow, "safe to stop one member now, but writes may then wait for a slow disk"));
  }
}
