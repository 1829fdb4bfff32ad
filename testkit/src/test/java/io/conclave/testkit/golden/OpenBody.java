package io.conclave.testkit.golden;

import io.conclave.base.Bytes;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHead;
import io.conclave.testkit.wire.WireResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;

/** A response that is read line by line, or as a whole if its head has not come yet. */
final class OpenBody implements AutoCloseable {
  private static final Duration END_WAIT = Duration.ofMillis(400);

  private final WireConnection connection;
  private final GoldenStep.Request request;
  private boolean hasHead;
  private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

  OpenBody(WireConnection connection, GoldenStep.Request request, boolean hasHead) {
    this.connection = connection;
    this.request = request;
    this.hasHead = hasHead;
  }

  /** Returns the request that this body belongs to. */
  GoldenStep.Request request() {
    return request;
  }

  /** A line with its end, or what there is at the end of the body. */
  record Line(Bytes bytes, boolean ended) {}

  /**
   * Reads the next line, and looks for a moment whether the body ends behind it.
   *
   * @param endExpected whether to wait for the end as long as for the line
   * @throws SocketTimeoutException when none comes in that time
   */
  Line readLine(Duration wait, boolean endExpected) throws IOException {
    connection.setReadTimeout(wait);
    while (lineEnd() < 0) {
      if (!readSome()) {
        return new Line(take(pending.size()), true);
      }
    }
    Bytes line = take(lineEnd() + 1);
    return new Line(line, pending.size() == 0 && endsWithin(endExpected ? wait : END_WAIT));
  }

  boolean hasHead() {
    return hasHead;
  }

  /** Reads the whole response, of which nothing has been read yet. */
  WireResponse readWhole(Duration wait) throws IOException {
    connection.setReadTimeout(wait);
    WireHead head = connection.readHead();
    hasHead = true;
    return new WireResponse(head, connection.readBody());
  }

  /** Whether nothing comes in that time, neither bytes nor the end. */
  boolean isSilent(Duration time) throws IOException, InterruptedException {
    if (!hasHead) {
      Thread.sleep(time);
      return !connection.hasResponse();
    }
    if (pending.size() > 0) {
      return false;
    }
    connection.setReadTimeout(time);
    try {
      readSome();
      return false;
    } catch (SocketTimeoutException e) {
      return true;
    } catch (ProtocolException e) {
      return false;
    }
  }

  @Override
  public void close() {
    connection.close();
  }

  private boolean endsWithin(Duration wait) throws IOException {
    connection.setReadTimeout(wait);
    try {
      return !readSome();
    } catch (SocketTimeoutException | ProtocolException e) {
      return false;
    }
  }

  private boolean readSome() throws IOException {
    Optional<Bytes> piece = connection.readSome();
    if (piece.isPresent()) {
      pending.write(piece.get().unsafeArray());
    }
    return piece.isPresent();
  }

  private int lineEnd() {
    byte[] bytes = pending.toByteArray();
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] == '\n') {
        return i;
      }
    }
    return -1;
  }

  private Bytes take(int length) {
    byte[] bytes = pending.toByteArray();
    pending.reset();
    pending.write(bytes, length, bytes.length - length);
    return Bytes.adopt(Arrays.copyOf(bytes, length));
  }
}
