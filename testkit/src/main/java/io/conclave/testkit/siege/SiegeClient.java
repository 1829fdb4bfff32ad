package io.conclave.testkit.siege;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHead;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The context in which one client runs one {@link Mischief}: its random choices, its connections,
 * and counts of the member's responses. Closing it closes all connections. Not thread-safe.
 */
final class SiegeClient implements AutoCloseable {
  /** Time after which a request without a response counts as a finding. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration POLL = Duration.ofSeconds(2);
  private static final Duration PATIENCE = Duration.ofSeconds(1);
  private static final int TIGHT_BYTES = 4096;
  private static final Duration MOMENT = Duration.ofMillis(100);
  private static final int PIPELINED_CHARS = 8192;
  private static final int SHOWN_CHARS = 200;
  private static final String GRPC_INTERNAL = "13";
  private static final Pattern ERROR_CODE = Pattern.compile("\"errorCode\":(\\d+)");

  private final MemberProcess member;
  private final RandomGenerator random;
  private final long endNanos;
  private final List<WireConnection> connections = new ArrayList<>();
  private final Map<String, Integer> responses = new TreeMap<>();

  /** Thrown when the member behaves in a way that is wrong for any client. */
  static final class Misbehaved extends IOException {
    private static final long serialVersionUID = 1;

    Misbehaved(String how) {
      super(how);
    }
  }

  /**
   * @param endNanos {@link System#nanoTime} at which running floods stop
   */
  SiegeClient(MemberProcess member, RandomGenerator random, long endNanos) {
    this.member = member;
    this.random = random;
    this.endNanos = endNanos;
  }

  /**
   * Returns the counts by outcome: a status with etcd's error code, if any, or a connection event.
   */
  Map<String, Integer> responses() {
    return responses;
  }

  /**
   * Draws a number from {@code min} to {@code max}, half the time log-uniformly, else uniformly.
   */
  int number(int min, int max) {
    double magnitude = min * Math.pow((double) max / min, random.nextDouble());
    return random.nextBoolean() ? random.nextInt(min, max + 1) : (int) Math.round(magnitude);
  }

  <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  WireConnection connect() throws IOException {
    return connect(member.clientUrl(), 0);
  }

  /** Connects with a tiny receive buffer, so that unread responses back up in the member. */
  WireConnection connectWithSmallBuffer() throws IOException {
    return connect(member.clientUrl(), TIGHT_BYTES);
  }

  WireConnection connectToPeerPort() throws IOException {
    return connect(member.peerUrl(), 0);
  }

  /**
   * Sends text with one byte per character, as far as the member accepts it.
   *
   * @return whether all of it was sent
   */
  boolean send(WireConnection connection, String text) throws InterruptedException {
    return send(connection, Bytes.adopt(text.getBytes(StandardCharsets.ISO_8859_1)));
  }

  boolean send(WireConnection connection, Bytes bytes) throws InterruptedException {
    try {
      boolean taken = connection.offer(bytes, PATIENCE) == bytes.length();
      if (!taken) {
        count("held up");
      }
      return taken;
    } catch (IOException closed) {
      return false;
    }
  }

  /** Sends a request and reads its response, like an ordinary client. */
  void exchange(WireConnection connection, String request)
      throws IOException, InterruptedException {
    flood(connection, 1, i -> request);
  }

  /** Sends many requests, pipelining small ones, and reads all responses. */
  void flood(WireConnection connection, int times, IntFunction<String> request)
      throws IOException, InterruptedException {
    int sent = 0;
    boolean goesOn = true;
    while (goesOn && sent < times && (sent == 0 || System.nanoTime() < endNanos)) {
      StringBuilder some = new StringBuilder();
      int count = 0;
      while (sent < times && some.length() < PIPELINED_CHARS) {
        some.append(request.apply(sent++));
        count++;
      }
      boolean whole = sendWhole(connection, some.toString());
      goesOn = read(connection, whole ? count : 1) && whole;
    }
    if (!goesOn) {
      connection.close();
    }
  }

  /** Sends the text. Returns false if the member responds or disconnects before all is sent. */
  private boolean sendWhole(WireConnection connection, String text)
      throws IOException, InterruptedException {
    Bytes left = Bytes.adopt(text.getBytes(StandardCharsets.ISO_8859_1));
    FairTime begun = FairTime.now(member.pid());
    try {
      while (left.length() > 0) {
        int taken = connection.offer(left, MOMENT);
        left = left.slice(taken, left.length());
        if (left.length() > 0 && connection.hasResponse()) {
          return false;
        }
        requireWithinLimit(begun, "the member did not read the request");
      }
      return true;
    } catch (Misbehaved e) {
      throw e;
    } catch (IOException closed) {
      return false;
    }
  }

  /**
   * Reads {@code count} complete responses.
   *
   * @return false if the connection ended before the last one
   * @throws Misbehaved if a response does not arrive in time or is an internal server error
   */
  boolean read(WireConnection connection, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      try {
        WireHead head = readHead(connection);
        StringBuilder begun = new StringBuilder();
        for (Optional<Bytes> piece = readSome(connection);
            piece.isPresent();
            piece = readSome(connection)) {
          if (begun.length() < SHOWN_CHARS) {
            begun.append(piece.get().slice(0, Math.min(SHOWN_CHARS, piece.get().length())).utf8());
          }
        }
        count(head, begun.toString());
      } catch (Misbehaved e) {
        throw e;
      } catch (IOException ended) {
        WrongResponse.checkUnavailable(ended);
        count("closed");
        return false;
      }
    }
    return true;
  }

  /** Opens a gRPC connection that obeys flow control. The caller closes it. */
  GrpcClient connectWithGrpc() throws IOException {
    return new GrpcClient(member.clientUrl(), RESPONSE_TIMEOUT, 1 << 20);
  }

  /**
   * Counts the status of a gRPC call.
   *
   * @throws Misbehaved if it reports an internal error
   */
  <R extends Message> GrpcResponse<R> count(GrpcResponse<R> response) throws Misbehaved {
    count("grpc " + response.status());
    if (response.status().equals(GRPC_INTERNAL)) {
      throw new Misbehaved(response.text());
    }
    return response;
  }

  /** Sleeps for up to three seconds with all connections open. */
  void linger() throws InterruptedException {
    Thread.sleep(number(100, 3000));
  }

  @Override
  public void close() {
    connections.forEach(WireConnection::close);
  }

  private WireConnection connect(URI url, int receiveBytes) throws IOException {
    WireConnection connection = WireConnection.open(url, POLL, receiveBytes);
    connections.add(connection);
    return connection;
  }

  private WireHead readHead(WireConnection connection) throws IOException {
    FairTime begun = FairTime.now(member.pid());
    for (boolean resumed = false; ; resumed = true) {
      try {
        return connection.readHead();
      } catch (ProtocolException malformed) {
        // A timeout within a head discards its first lines, which is not the member's fault.
        throw resumed ? new IOException(malformed) : malformed;
      } catch (SocketTimeoutException notYet) {
        requireWithinLimit(begun, "no answer");
      }
    }
  }

  private Optional<Bytes> readSome(WireConnection connection) throws IOException {
    FairTime begun = FairTime.now(member.pid());
    while (true) {
      try {
        return connection.readSome();
      } catch (SocketTimeoutException notYet) {
        requireWithinLimit(begun, "the member sent no more of the response");
      }
    }
  }

  private void requireWithinLimit(FairTime begun, String what) throws IOException {
    if (!member.isAlive()) {
      throw new IOException("the member has ended");
    }
    if (begun.until(FairTime.now(member.pid())).compareTo(RESPONSE_TIMEOUT) > 0) {
      throw new Misbehaved(what + " in " + RESPONSE_TIMEOUT.toSeconds() + " s");
    }
  }

  private void count(WireHead head, String body) throws Misbehaved {
    Matcher error = ERROR_CODE.matcher(body);
    count(head.status() + (error.find() ? "/" + error.group(1) : ""));
    if (body.startsWith("Internal Server Error")) {
      throw new Misbehaved(head.status() + " " + body.strip());
    }
  }

  private void count(String outcome) {
    responses.merge(outcome, 1, Integer::sum);
  }
}
