package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how the parts and the status of a long response reach its connection. */
final class HandoverTest {
  private final Handover<String> parts = new Handover<>(() -> {}, Duration.ZERO);

  @Test
  void aPartOccupiesTheHandoverUntilTheConnectionIsDoneWithIt() throws IOException {
    parts.send("first");
    assertEquals(Optional.of("first"), parts.next());
    assertThrows(IOException.class, () -> parts.send("second"));
    parts.takeBack();
    parts.finish(Status.OK);
    assertEquals(Optional.empty(), parts.end());
    assertEquals(Optional.of("first"), parts.next());
    assertEquals(Optional.empty(), parts.next());
    assertEquals(Optional.of(Status.OK), parts.end());
  }

  @Test
  void aResponseThatLosesItsLastPartDoesNotSucceed() throws IOException {
    Status evicted = EtcdError.READ_TOO_SLOWLY.status();
    parts.send("last");
    parts.finish(Status.OK);
    parts.abort(evicted);
    assertEquals(Optional.empty(), parts.next());
    assertEquals(Optional.of(evicted), parts.end());
    assertThrows(IOException.class, () -> parts.send("late"));
  }
}
