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
        {"id": "a", "role": "leader", "version": "1.7.0",
         "status": {"role": "leader", "appliedIndex": 9, "newFormats": 0, "peerLag": {"b": 1000}}},
        {"id": "b", "role": "follower", "version": "1.7.0", "isLearner": false,
         "peerURLs": ["https://b:2380"], "clientURLs": ["http://localhost:2379"],
         "status": {"appliedIndex": 9, "diskFree": 84, "diskReserve": 64, "keyBytes": 10,
                    "syncs": 1, "certificateSeconds": 77, "newFormats": 0}},
        {"id": "c", "role": "follower", "version": "2.0.0",
         "status": {"appliedIndex": 9, "holdsVersion": 1, "newFormats": 0}}]}
      """;

  private Contact contactOfC = RESPONDED;
  private String target = "2.0.0";

  private List<String> notes(String text) throws IOException {
    Json cluster = Json.parse(Bytes.utf8(text));
    List<Reports.Reply> replies =
        List.of(
            new Reports.Reply("a", "a", RESPONDED, cluster),
            new Reports.Reply("b", "b", RESPONDED, cluster),
            new Reports.Reply("c", "c", contactOfC, cluster));
    Json version = Json.parse(Bytes.utf8("{\"etcdserver\": \"3.5.33\"}"));
    return new UpgradeCheck(
            target,
            cluster.at("members").items(),
            (member, path) -> path.equals("/version") ? version : cluster)
        .notes(Reports.merge(replies));
  }

  private boolean says(String cluster, String part) throws IOException {
    return notes(cluster).stream().anyMatch(note -> note.contains(part));
  }

  @Test
  void aMixedClusterLearnsWhichMembersRemain() throws IOException {
    assertTrue(says(CLUSTER, "to upgrade to 2.0.0, restart a, b with"));
    assertTrue(says(CLUSTER, "restart a, b with ETCD_HOLD_VERSION=true"));
    assertEquals(SAFE, notes(CLUSTER).getLast());
  }

  @Test
  void aReleaseBeforeThePreviousOneIsNotSentIntoARollingUpgrade() throws IOException {
    String old = CLUSTER.replace("1.7.0", "1.6.0").replace("2.0.0", "1.7.0");
    assertTrue(says(old, "does not start beside a, b: upgrade all members to 1.7.0 first"));
    assertEquals(1, notes(old).size());
  }

  @Test
  void aBuildIsToldFromTheReleaseWhoseNumberItHas() throws IOException {
    target = "1.7.0";
    String release = CLUSTER.replaceAll("2\\.0\\.0", "1.7.0");
    assertTrue(says(release, "restart a, b, c with ETCD_HOLD_VERSION=true"));
    assertFalse(says(release, "all members run"));
    String build = release.replace("\"appliedIndex\"", "\"latestFormat\": 15, \"appliedIndex\"");
    assertEquals(List.of(), notes(build.replace("holdsVersion", "other")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          they are the default | syncs | clientCaUnenforced | CA of b for clients | true
          they are the default | syncs | syncs | for clients | false
          --conventions is etcd2 | syncs | clientCaUnenforced | for clients | false
          they are the default | syncs | peerCaUnenforced | CA of b for peers | true
          they are the default | syncs | syncs | needs a certificate at b is | true
          they are the default | https://b | http://b | subjectAltName | false
          --conventions is etcd2 | syncs | syncs | subjectAltName | false
          they are the default | syncs | syncs | clients reach b without TLS | true
          they are the default | localhost | 10.0.0.2 | --host-whitelist | false
          they are the default | http://localhost | https://localhost | --host-whitelist | false
          they are the default | syncs | syncs | compaction | false
          they are the default | "watchers": 0 | "watchers": 1 | use v2 at a, b, c | true
          they are the default | "watchers": 0 | "v2Directories": true | compaction | true
          """)
  void aChangedDefaultNamesOnlyTheMembersThatItCanAffect(
      String reason, String before, String after, String advice, boolean isGiven)
      throws IOException {
    String facts =
        """
        {"conventions": "etcd 2's conventions and TLS rules, because %s", "watchers": 0, "members"\
        """
            .formatted(reason);
    String release = CLUSTER.replaceAll("2\\.0\\.0", "1.7.0").replace("{\"members\"", facts);
    assertEquals(isGiven, says(release.replace(before, after), advice));
  }

  @Test
  void theHoldIsTheLastStep() throws IOException {
    List<String> notes = notes(CLUSTER.replace("1.7.0", "2.0.0"));
    assertTrue(notes.getFirst().startsWith("all members run 2.0.0"));
    assertEquals(SAFE, notes.get(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.0.0", "10.0.0", "2.0.0-SNAPSHOT", "development", ""})
  void withoutAnOlderOrHeldMemberThereIsNoNote(String version) throws IOException {
    assertEquals(
        List.of(),
        notes(CLUSTER.replace("1.7.0", version).replace("Version\": 1", "Version\": 0")));
  }

  @ParameterizedTest
  @CsvSource({
    "1000, 1001, b is not known to have caught up",
    "'1, \"newFormats', '1, \"other', c is not known to have caught up",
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
  void aSlowDiskAllowsAStopWithAWarning() throws IOException {
    String slow = CLUSTER.replace("syncs\": 1", "slowSyncMicros\": 300000");
    assertTrue(says(slow, "safe to stop one member now, but writes may then wait for a slow disk"));
  }
}
