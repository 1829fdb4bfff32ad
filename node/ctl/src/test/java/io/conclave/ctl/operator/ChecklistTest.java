package io.conclave.ctl.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.Json;
import io.conclave.diagnosis.MemberReport.Contact;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The notes of {@code doctor} about the set-up of two members. No request is sent. */
final class ChecklistTest {
  private static final String CLUSTER =
      """
      {"members": [
        {"id": "a", "role": "leader", "peerURLs": ["https://a.test:2380", "https://a.test:7001"],
         "clientURLs": ["https://a.test:2379", "http://127.0.0.1:2379", "unix:///run/a"],
         "status": {"authEnabled": 1, "keyBytesMax": 510, "quotaBytes": 2000}},
        {"id": "b", "role": "follower", "peerURLs": ["https://b.test:2380"],
         "clientURLs": ["https://b.test:2379"],
         "status": {"authEnabled": 1, "keyBytesMax": 500, "quotaBytes": 2001,
                    "dataBytes": 1001, "diskFree": 1064, "diskReserve": 64}}]}
      """;

  /** Returns the notes without their remedies, one on each line. */
  private static String problems(String text) throws IOException {
    Json cluster = Json.parse(Bytes.utf8(text));
    List<Reports.Reply> replies =
        List.of(
            new Reports.Reply("a", "a", Contact.NONE, cluster),
            new Reports.Reply("b", "b", Contact.NONE, cluster));
    return Checklist.notes(cluster.at("members").items(), Reports.merge(replies)).stream()
        .map(note -> note.replaceFirst("(: |, so ).*", ""))
        .collect(Collectors.joining("\n"));
  }

  @Test
  void aClusterThatMeetsAllPointsGetsNoNote() throws IOException {
    assertEquals("", problems(CLUSTER));
  }

  @ParameterizedTest
  @CsvSource({
    "b.test:2380, a.test:2381, several members use the host a.test",
    "https://b.test:2380, http://b.test:2380, members connect without TLS to http://b.test:2380",
    "https://b.test:2379, http://b.test:2379, clients connect without TLS to http://b.test:2379",
    "Enabled\": 1, Enabled\": 0, authentication is off",
    "500, 3145728, 'the memory limit for keys is 3.0 MiB on b, 510 B on a'",
    "2001, -1, 'the quota is 2.0 KiB on a, off on b'",
    "1064, 1063, the quota allows more data than fits the free disk space of b",
  })
  void eachUnmetPointGetsOneNote(String good, String bad, String expected) throws IOException {
    assertEquals(expected, problems(CLUSTER.replace(good, bad)));
  }

  @Test
  void aLocalClusterGetsNoNote() throws IOException {
    String local = CLUSTER.replaceAll("https://.\\.test", "http://localhost");
    assertEquals("", problems(local.replace("1064", "100")));
  }

  @Test
  void figuresThatOlderMembersLackAreNotJudged() throws IOException {
    assertEquals("", problems(CLUSTER.replaceAll("\"status\": \\{[^}]*}", "\"status\": {}")));
  }
}
