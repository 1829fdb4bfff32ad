package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.torture.KeyGroup.Entry;
import io.conclave.testkit.wire.JsonStream;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** If this client were broken, a torture run would only count its calls as unknown, and pass. */
@Tag("slow")
@Tag("gate")
final class GrpcChannelTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final KeyGroup GROUP = KeyGroup.named("a");

  @Test
  void responsesErrorsAndEventsArriveInTheFormOfTheGateway() throws Exception {
    try (var cluster = ConclaveCluster.start(1)) {
      try (GrpcChannel channel = new GrpcChannel(cluster.member(0).clientEndpoint(), PATIENCE)) {
        long revision = V3Response.of(channel.exchange(GROUP.put("x", 0))).revision();
        List<Entry> written = GROUP.entries("x", revision);
        assertEquals(written, Entry.ofRange(channel.exchange(GROUP.range("")).body()));

        V3Response refused = V3Response.of(channel.exchange(GROUP.put("y", 7)));
        assertEquals(V3Response.Outcome.FAIL, refused.outcome());
        assertTrue(refused.hasCode(V3Response.NOT_FOUND), refused::toString);

        WireRequest request =
            V3Requests.post(
                "watch",
                "{'create_request':{%s,'start_revision':%d}}",
                V3Requests.below(GROUP.directory()),
                revision);
        JsonStream watch = channel.start(request, false);
        assertTrue(watch.next().orElseThrow().path("result").path("created").asBoolean());
        JsonNode events = watch.next().orElseThrow().path("result").path("events");
        assertEquals(
            written, events.valueStream().map(event -> Entry.of(event.path("kv"))).toList());
      }
    }
  }
}
