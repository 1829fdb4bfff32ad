package io.conclave.ctl.grpc;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.Rpc;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Carries one call at a time to an endpoint, and returns the response in the format of gRPC. */
interface Channel extends AutoCloseable {
  /** The length of the prefix before each message. */
  int PREFIX_BYTES = 5;

  String NO_RESPONSE = "no response in time";

  /** A part of a response: headers or data. */
  record Part(Map<String, String> headers, Bytes data, int frameBytes, boolean isLast) {}

  /** Encodes a message with its prefix. */
  static Bytes framed(Message message) {
    Bytes body = Protobuf.encode(message);
    byte[] prefix = ByteBuffer.allocate(PREFIX_BYTES).put((byte) 0).putInt(body.length()).array();
    return Bytes.adopt(prefix).concat(body);
  }

  Address address();

  /** Returns whether another call can be started. */
  boolean isUsable();

  /** Starts the next call. Its metadata is given as names and values in turn. */
  void begin(Rpc<?, ?> call, List<String> metadata) throws IOException;

  void send(Message request, boolean isLast) throws IOException;

  /** Returns false if the failed call has certainly not reached the endpoint. */
  default boolean mayHaveSent() {
    return true;
  }

  /** Returns whether {@link #receive} would return or fail at once. */
  boolean hasPart();

  /** Waits for the next part of the response. Its data is valid until the next call. */
  Part receive() throws IOException;

  /** Ends the channel from any thread, and returns the first of the reasons for that. */
  IOException fail(IOException why);

  /** Fails the channel after the timeout, unless the result is completed with false before. */
  default CompletableFuture<Boolean> failAfter(Duration timeout) {
    var timer = new CompletableFuture<Boolean>();
    var _ =
        timer
            .completeOnTimeout(true, timeout.toNanos(), TimeUnit.NANOSECONDS)
            .thenAccept(expired -> {
              if (expired) {
                fail(new SocketTimeoutException(NO_RESPONSE));
              }
            });
    return timer;
  }

  @Override
  default void close() {
    fail(new IOException("the connection was closed"));
  }
}
