package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class MessageTest {
  @Test
  void aMessageThatHasGrownOrShrunkIsEncodedAgain() {
    var create = new WatchCreateRequest().key("key");
    var request = new WatchRequest();
    for (long revision : new long[] {0, 127, 128, 1L << 40, 1, 0}) {
      request.createRequest(create.startRevision(revision)).encode();
      var fresh = new WatchCreateRequest().key("key").startRevision(revision);
      assertEquals(
          Protobuf.encode(new WatchRequest().createRequest(fresh)), Protobuf.encode(request));
    }
  }
}
