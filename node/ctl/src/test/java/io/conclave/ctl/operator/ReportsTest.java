package io.conclave.ctl.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.operator.Reports.Reply;
import io.conclave.diagnosis.MemberReport;
import io.conclave.diagnosis.MemberReport.Contact;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ReportsTest {
  private static final Reply B_REFUSES =
      new Reply(
          "b", "b", new Contact("", List.of("refused"), Optional.empty(), List.of()), Json.NONE);

  @Test
  void aMemberThatDoesNotRespondHasTheYoungestStatusThatAPeerKnows() throws IOException {
    String entry = "{'id':'b','role':'%s','status':{'ageMillis':%d,'memory':%d}}";
    MemberReport b =
        Reports.merge(
                List.of(
                    B_REFUSES,
                    reply("a", entry.formatted("silent", 9000, 1)),
                    reply("c", entry.formatted("follower", 1000, 2))))
            .getFirst();
    assertTrue(b.runs());
    assertEquals(Duration.ofSeconds(1), b.status().orElseThrow().age());
    assertEquals(2, b.current(Figure.MEMORY).orElseThrow());
  }

  @Test
  void aMemberIsDownIfNoPeerReachesIt() throws IOException {
    Reply a = reply("a", "{'id':'b','role':'silent'}");
    assertFalse(Reports.merge(List.of(B_REFUSES, a)).getFirst().runs());
  }

  private static Reply reply(String id, String entry) throws IOException {
    Json body = Json.parse(Bytes.utf8("{'members':[%s]}".formatted(entry).replace('\'', '"')));
    return new Reply(
        id, id, new Contact("http://" + id, List.of(), Optional.empty(), List.of()), body);
  }
}
