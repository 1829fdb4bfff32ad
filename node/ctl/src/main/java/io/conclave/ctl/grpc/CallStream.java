package io.conclave.ctl.grpc;

import static io.conclave.ctl.grpc.Channel.PREFIX_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.process.HeapGrowth;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status.Code;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One gRPC call in progress. One thread may send while another receives; any may close it. */
public final class CallStream<Q extends Message, R extends Message> implements AutoCloseable {

  /** Memory for a longer message is allocated only as it arrives. */
  private static final int TRUSTED_BYTES_MAX = 256 << 10;

  private final Channel connection;
  private final Rpc<Q, R> call;
  private final CallOptions options;
  private final Map<String, String> headers = new HashMap<>();
  private final long begunNanos = System.nanoTime();
  private ByteBuffer data = ByteBuffer.allocate(0);
  private boolean ended;

  /** The unread bytes of a response that is being read by {@link #nextField}. */
  private long responseBytes;

  CallStream(Channel connection, Rpc<Q, R> call, List<String> metadata, CallOptions options)
      throws CallFailure {
    this.connection = connection;
    this.call = call;
    this.options = options;

    try {
      connection.begin(call, metadata);
    } catch (IOException failed) {
      throw failure(failed);
    }
  }

  /** Returns the endpoint that serves the call, as the user wrote it. */
  public String endpoint() {
    return connection.address().text();
  }

  /** Returns the time just before the first request was sent. */
  long begunNanos() {
    return begunNanos;
  }

  /** Sends a further request of a watch or a keep-alive. */
  public void send(Q request) throws CallFailure {
    send(request, false);
  }

  synchronized void send(Q request, boolean isLast) throws CallFailure {
    refuse(options.requestRefusal(request.encodedBytes()));
    try {
      connection.send(request, isLast);
    } catch (IOException failed) {
      throw failure(failed);
    }
  }

  private static void refuse(Optional<String> reason) throws CallFailure {
    if (reason.isPresent()) {
      throw new CallFailure(Code.RESOURCE_EXHAUSTED, reason.get());
    }
  }

  /** Like {@link #next()}, but the call fails if no response arrives in time. */
  public Optional<R> next(Duration timeout) throws CallFailure {
    var timer = connection.failAfter(timeout);
    try {
      return next();
    } finally {
      timer.complete(false);
    }
  }

  /** Waits for the next response. Returns empty if the call has ended successfully. */
  public Optional<R> next() throws CallFailure {
    try {
      byte[] prefix = read(PREFIX_BYTES);
      if (prefix.length == PREFIX_BYTES) {
        int length = ByteBuffer.wrap(prefix).getInt(1);
        refuse(options.responseRefusal(length));
        byte[] body = read(length);
        if (body.length == length) {
          return Optional.of(call.parseResponse(Bytes.adopt(body)));
        }
      }
      checkStatus();
      if (prefix.length > 0) {
        throw new CallFailure(Code.INTERNAL, "the response is truncated");
      }
      return Optional.empty();
    } catch (IOException failed) {
      throw failure(failed);
    } catch (MalformedMessage malformed) {
      throw malformed(malformed.getMessage());
    }
  }

  /** Returns whether a response has begun to arrive, or the call has ended. */
  public boolean isReady() {
    return data.hasRemaining() || ended || connection.hasPart();
  }

  /** Returns whether {@link #nextField} has more fields of the same response. */
  public boolean isWithinResponse() {
    return responseBytes > 0;
  }

  /**
   * Returns a message with only the next field of a response, or one element of a repeated field,
   * so that a response need not fit in memory. The end of the call is a failure.
   */
  public R nextField(Duration timeout) throws CallFailure {
    var timer = connection.failAfter(timeout);
    try {
      while (responseBytes == 0) {
        int length = ByteBuffer.wrap(readFully(PREFIX_BYTES)).getInt(1);
        refuse(options.responseRefusal(length));
        responseBytes = Integer.toUnsignedLong(length);
      }
      var field = new ByteArrayOutputStream();
      long length = switch ((int) copyVarint(field) & 7) { // the wire types of protobuf
            case 0 -> {
              copyVarint(field);
              yield 0;
            }
            case 1 -> Long.BYTES;
            case 2 -> copyVarint(field);
            case 5 -> Integer.BYTES;
            default -> -1;
          };
      responseBytes -= field.size() + length;
      if (length < 0 || length > Integer.MAX_VALUE || responseBytes < 0) {
        throw malformed("a field has no valid length");
      }
      field.writeBytes(readFully((int) length));
      return call.parseResponse(Bytes.adopt(field.toByteArray()));
    } catch (IOException failed) {
      throw failure(failed);
    } catch (MalformedMessage malformed) {
      throw malformed(malformed.getMessage());
    } finally {
      timer.complete(false);
    }
  }

  private long copyVarint(ByteArrayOutputStream copy) throws IOException, CallFailure {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      byte next = readFully(1)[0];
      copy.write(next);
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw malformed("a number has more than 64 bits");
  }

  private byte[] readFully(int length) throws IOException, CallFailure {
    byte[] bytes = read(length);
    if (bytes.length < length) {
      checkStatus();
      throw new IOException("the member ended the stream");
    }
    return bytes;
  }

  private static CallFailure malformed(@Nullable String finding) {
    return new CallFailure(Code.INTERNAL, "the response is malformed: " + finding);
  }

  /** Reads {@code length} bytes of the body, or fewer at its end. */
  private byte[] read(int length) throws IOException {
    var bytes = new ByteArrayOutputStream(Math.clamp(length, 0, TRUSTED_BYTES_MAX));
    while (bytes.size() < length && (data.hasRemaining() || !ended)) {
      if (data.hasRemaining()) {
        int count = Math.min(length - bytes.size(), data.remaining());
        bytes.write(data.array(), data.position(), count);
        data.position(data.position() + count);
      } else {
        HeapGrowth.check();
        Channel.Part part = connection.receive();
        headers.putAll(part.headers());
        data = ByteBuffer.wrap(part.data().unsafeArray());
        ended = part.isLast();
      }
    }
    return bytes.toByteArray();
  }

  private void checkStatus() throws CallFailure {
    String status = headers.get("grpc-status");
    if (status == null) {
      String http = headers.getOrDefault(":status", "none");
      String hint = http.equals("404") ? "; it may run with --v3 off, so set ETCDCTL_API=2" : "";
      throw new CallFailure(
          http.startsWith("5") ? Code.UNAVAILABLE : Code.UNKNOWN,
          endpoint() + " did not respond with gRPC (HTTP status " + http + ")" + hint);
    }
    if (!status.equals("0")) {
      Code code = Code.UNKNOWN;
      for (Code known : Code.values()) {
        code = status.equals(Integer.toString(known.number())) ? known : code;
      }
      boolean isUnknown = code == Code.UNIMPLEMENTED && call.path().startsWith("conclavepb.");
      String hint = isUnknown ? "; etcd does not have this command" : "";
      throw new CallFailure(code, percentDecoded(headers.getOrDefault("grpc-message", "")) + hint);
    }
  }

  private static String percentDecoded(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException notEncoded) {
      return text;
    }
  }

  private CallFailure failure(IOException failed) {
    String detail = endpoint() + ": " + failed.getMessage();
    return failed instanceof SocketTimeoutException
        ? new CallFailure(
            CallFailure.REFUSED, Code.DEADLINE_EXCEEDED, CallFailure.DEADLINE_EXCEEDED, detail)
        : new CallFailure(Code.UNAVAILABLE, detail);
  }

  @Override
  public void close() {
    connection.close();
  }
}
