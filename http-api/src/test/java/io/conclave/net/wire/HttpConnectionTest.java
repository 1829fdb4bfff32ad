package io.conclave.net.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.Sizes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a client's bytes are parsed, however they are split into reads. */
final class HttpConnectionTest {
  private static final String HOST = "Host: x\r\n";
  private static final String PUT = "PUT /v2/keys/a HTTP/1.1\r\n" + HOST;
  private static final int LONG = 1_000_000;

  private final AtomicLong nanoTime = new AtomicLong();
  private final TransferBudget room =
      new TransferBudget(4 * LONG, Duration.ofSeconds(100), nanoTime::get);
  private final Connections connections = new Connections(room, 1 << 10, false);
  private final List<String> asked = new ArrayList<>();
  private final List<EmbeddedChannel> clients = new ArrayList<>();
  private Optional<Exchange> late = Optional.empty();

  @AfterEach
  void disconnect() {
    clients.forEach(EmbeddedChannel::finishAndReleaseAll);
  }

  @Test
  void theHandlerGetsWhatCounts() {
    EmbeddedChannel client = client();
    String answers =
        answers(
            client,
            "GET /v2/keys/a?b=%zz HTTP/1.1\r\nHOST: x\r\nUser-Agent: y\r\n z\r\n"
                + "Origin: o\r\nContent-Type: A/b;c=D\r\n: n\r\n\r\n");
    assertEquals(List.of("GET /v2/keys/a?b=%zz {CONTENT_TYPE=A/b;c=D, ORIGIN=o} "), asked);
    assertTrue(answers.startsWith("HTTP/1.1 200 OK\r\n"), answers);
    assertTrue(answers.endsWith("Content-Length: 2\r\n\r\nok"), answers);
  }

  @Test
  void itMakesNoDifferenceHowTheBytesAreDivided() {
    String body = "0123456789abcdef\r\n".repeat(300);
    String sent =
        "GET /a HTTP/1.1\r\nHost: x\r\nAccept: y\r\n\r\n"
            + PUT
            + "Content-Length: 5\r\n\r\n12345"
            + PUT
            + "Content-Length: 5400\r\n\r\n"
            + body
            + PUT
            + "Transfer-Encoding: chunked\r\n\r\n1518;e=f\r\n"
            + body
            + "\r\n1\r\nx\r\n0\r\nTrailer: x\r\n\r\n"
            + "DELETE /b HTTP/1.1\nHost: x\n\n";
    List<String> whole =
        List.of(
            "GET /a {} ",
            "PUT /v2/keys/a {} 12345",
            "PUT /v2/keys/a {} " + body,
            "PUT /v2/keys/a {} " + body + "x",
            "DELETE /b {} ");
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      EmbeddedChannel client = client();
      asked.clear();
      for (int at = 0; at < sent.length(); ) {
        int end = Math.min(sent.length(), at + 1 + random.nextInt(1 << random.nextInt(13)));
        send(client, sent.substring(at, end));
        at = end;
      }
      assertEquals(whole, asked, "seed " + seed);
      assertEquals(5, received(client).split("HTTP/1.1 200 OK", -1).length - 1);
      assertTrue(client.isOpen());
    }
    assertEquals(0, room.reserved());
  }

  @Test
  void aFailureOfTheHandlerEndsTheConnection() {
    EmbeddedChannel client = client();
    assertEquals("", answers(client, "GET /failing HTTP/1.1\r\n" + HOST + "\r\n"));
    assertFalse(client.isOpen());
  }

  /** Thousands of requests would keep a member's heartbeats waiting otherwise. */
  @Test
  void nothingIsAnsweredWhileTheLoopGoesThroughItsSockets() {
    EmbeddedChannel client = client();
    String get = "GET /a HTTP/1.1\r\n" + HOST + "\r\n";
    HttpConnection connection = client.pipeline().get(HttpConnection.class);
    ChannelHandlerContext context = client.pipeline().context(connection);
    connection.channelRead(context, Unpooled.copiedBuffer(get, StandardCharsets.US_ASCII));
    connection.channelReadComplete(context);
    assertEquals(List.of(), asked);
    client.runPendingTasks();
    assertEquals(List.of("GET /a {} "), asked);
  }

  @Test
  void whoeverPassesRequestsOnGetsAllHeaders() {
    HeadReader heads = new HeadReader(100, true);
    byte[] sent = HeadWriter.ascii("GET / HTTP/1.1\r\nHost: x\r\nA: b\r\n  c\r\nOrigin: o\n\r\n");
    Head first = heads.read(sent, 0, sent.length).orElseThrow();
    assertEquals("Host: x\nA: b  c\nOrigin: o\n", first.lines());
    assertTrue(heads.held() >= first.lines().length());
    assertEquals(first, heads.read(sent, 0, sent.length).orElseThrow());
  }

  @Test
  void emptyLinesBeforeARequestDontCount() {
    EmbeddedChannel client = client();
    String get = "GET /a HTTP/1.1\r\n" + HOST + "\r\n";
    send(client, "\r\n\n" + get + "\r");
    send(client, "\n" + get + "\r\n");
    assertEquals(List.of("GET /a {} ", "GET /a {} "), asked);
    client.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    assertFalse(received(client).contains("HTTP/1.1 400"));
    assertFalse(client.isOpen());
  }

  @Test
  void otherVersionsOfTheFirstHttpAreTakenAsWhatTheyKnow() {
    assertTrue(
        answers(client(), "GET / HTTP/1.2\r\n" + HOST + "\r\n").startsWith("HTTP/1.1 200 OK\r\n"));
    String answer =
        answers(client(), "PUT / HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nx");
    assertTrue(answer.startsWith("HTTP/1.1 200 OK\r\nDate:"), answer);
    assertEquals(List.of("GET / {} ", "PUT / {} x"), asked);
  }

  /** A proxy that parses these headers differently would see another request after this one. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 1\r\nContent-Length: 2",
        "Content-Length: +1",
        "Content-Length: 1 2",
        "Content-Length: 1,1",
        "Content-Length: 1\r\n 2",
        "Content-Length: 9999999999999999999",
        "Content-Length : 1",
        "Content-Length: 0\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: gzip, chunked",
        "Content-Type: a/b\r\nContent-Type: c/d",
        "Host: a\r\nHost: a",
        "Transfer-Encoding: identity",
        "Transfer-Encoding: chunked\r\n ,x",
        "X: a\rContent-Length: 1",
        "X: a\0",
        "Host: \u00c3",
        " Host: x",
        "no header",
        "Host"
      })
  void aHeadThatTwoReadersCouldTakeInTwoWaysIsRefused(String headers) {
    String answer =
        answers(client(), "PUT / HTTP/1.1\r\n" + headers + "\r\n\r\nGET / HTTP/1.1\r\n");
    assertTrue(answer.startsWith("HTTP/1.1 400 Bad Request\r\n"), answer);
    assertEquals(List.of(), asked);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\u0016\u0003\u0001",
        "GET /\r\n",
        "GET\t/ HTTP/1.1\r\n",
        "GET /a\rb HTTP/1.1\r\n",
        "GET /a?b\u007f HTTP/1.1\r\n",
        "GET / HTTP/1.1 \r\n",
        "PRI * HTTP/2.0\r\n",
        "GET  HTTP/1.1\n",
        "GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n"
      })
  void whatIsNoRequestLineIsRefused(String line) {
    String answer = answers(client(), line);
    assertTrue(answer.startsWith("HTTP/1.1 400 Bad Request\r\n"), answer);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "5 0\r\n",
        "5\tx;a\r\n",
        "5;a\0\r\n",
        "x",
        "\r\n",
        "1\r\nab",
        "1\r\na\rb",
        "1\rx\n",
        "1\nx",
        "1;\nx",
        "-1\r\n",
        "fffffffffffffffff\r\n",
        ";a\r\n",
        "1;a\nb\r\nx\r\n0\r\n\r\n",
        "1\r\nx\n0\r\n\r\n",
        "1\r\nx\r\n0\r\n\n",
        "1\r\nx\r\n0\r\nA: b\n\nGET /smuggled HTTP/1.0\r\n\r\n"
      })
  void aBodyInBadChunksEndsTheConnection(String chunks) {
    EmbeddedChannel client = client();
    assertEquals("", answers(client, PUT + "Transfer-Encoding: chunked\r\n\r\n" + chunks));
    assertFalse(client.isOpen());
    assertEquals(List.of(), asked);
  }

  /** Scanning the head again for each byte would take quadratic time. */
  @Test
  @Tag("gate")
  void aLongHeadMayComeByteByByte() {
    var threads = ManagementFactory.getThreadMXBean();
    long cpuNanosMax = threads.getCurrentThreadCpuTime() + Duration.ofSeconds(30).toNanos();
    EmbeddedChannel client = client();
    send(client, "GET /");
    for (int i = 1; i <= LONG; i++) {
      send(client, "a");
      if (i % 1000 == 0) {
        assertTrue(threads.getCurrentThreadCpuTime() < cpuNanosMax, i + " bytes took too long");
      }
    }
    send(client, " HTTP/1.1\r\n" + HOST + "\r\n");
    assertEquals(1, asked.size());
    assertEquals(0, room.reserved());
  }

  @Test
  void aHeadHasALimit() {
    EmbeddedChannel client = client();
    send(client, "GET / HTTP/1.1\r\n");
    String header = "X-A: " + "a".repeat(50_000) + "\r\n";
    for (int i = 0; i < Sizes.HEAD_MAX / header.length(); i++) {
      send(client, header);
    }
    assertEquals("", received(client));
    assertEquals(0, room.reserved(), "nobody reads these headers");
    assertTrue(answers(client, header).endsWith("have more than 1048576 bytes"));
    assertTrue(
        answers(client(), "GET / HTTP/1.1\r\nOrigin: " + "a".repeat(2000) + "\r\n")
            .startsWith("HTTP/1.1 431 "));
  }

  @Test
  void whoStopsInALongHeadMakesRoomForOthers() {
    String head = "GET /" + "a".repeat(LONG);
    List<EmbeddedChannel> stalled = new ArrayList<>();
    while (room.reserved() < 3L * LONG) {
      stalled.add(client());
      send(stalled.getLast(), head);
    }
    EmbeddedChannel refused = client();
    send(refused, head);
    assertTrue(answers(refused, "a".repeat(10_000)).startsWith("HTTP/1.1 503 "));
    assertTrue(stalled.stream().allMatch(client -> received(client).isEmpty()));
    nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
    String long50 = "GET /" + "a".repeat(50_000) + " HTTP/1.1\r\n" + HOST + "\r\n";
    assertTrue(answers(client(), long50).startsWith("HTTP/1.1 200 OK\r\n"));
    EmbeddedChannel next = client();
    assertEquals("", answers(next, head));
    List<String> told = stalled.stream().map(HttpConnectionTest::received).toList();
    assertEquals(1, told.stream().filter(text -> text.startsWith("HTTP/1.1 408 ")).count());
    stalled.forEach(EmbeddedChannel::close);
    next.close();
    refused.close();
    assertEquals(0, room.reserved());
  }

  @Test
  void roomIsKeptUntilTheRequestIsAnswered() {
    EmbeddedChannel client = client();
    send(client, "GET /late" + "a".repeat(50_000) + " HTTP/1.1\r\n" + HOST + "\r\n");
    assertTrue(room.reserved() >= 50_000);
    late.orElseThrow().respond(new Ok());
    assertTrue(received(client).startsWith("HTTP/1.1 200 OK\r\n"));
    assertEquals(0, room.reserved());
  }

  @Test
  void requestsThatWaitForTheirTurnNeedRoomAndABodyDoesNot() {
    EmbeddedChannel client = client();
    send(
        client,
        "PUT /late HTTP/1.1\r\n" + HOST + "Content-Length: 50000\r\n\r\n" + "x".repeat(50_000));
    assertEquals(0, room.reserved());
    client.close();
    EmbeddedChannel hasty = client();
    String get = "GET /late HTTP/1.1\r\n" + HOST + "\r\n";
    send(hasty, get.repeat(1000));
    assertTrue(room.reserved() >= 999L * get.length() - TransferBudget.OWN_BYTES);
    hasty.close();
    assertEquals(0, room.reserved());
  }

  @Test
  void whoIsDoneKeepsNoMoreThanThereIsRoomFor() {
    EmbeddedChannel client = client();
    send(client, PUT + "Content-Length: 5\r\nExpect: 100-continue\r\n\r\n");
    client.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    received(client);
    assertFalse(client.isOpen());
  }

  @Test
  void aClientMaySendOnAfterAnEarlyResponseUntilItFallsQuiet() {
    EmbeddedChannel client = client();
    client.freezeTime();
    send(client, "PUT /late HTTP/1.1\r\n" + HOST + "Content-Length: 100000000\r\n\r\n");
    late.orElseThrow().respond(new Ok());
    assertTrue(received(client).contains("Connection: close"));
    for (int bytes : new int[] {LONG, LONG, LONG, 1}) {
      assertTrue(client.isOpen());
      send(client, "x".repeat(bytes));
      client.advanceTimeBy(1, TimeUnit.SECONDS);
      client.runPendingTasks();
    }
    assertFalse(client.isOpen());
  }

  @Test
  void theFirstBytesDecideWhoSpeaks() {
    List<String> taken = new ArrayList<>();
    for (String first : List.of("PRI * HTTP/2.0\r\n\r\nSM", "PUT / HTTP/1.1\r\nHost:x\r\n\r\n")) {
      EmbeddedChannel client =
          new EmbeddedChannel(
              new FirstBytes(channel -> channel.pipeline().addLast(new Collector(taken))));
      new HttpConnection(client, new Echo(), connections).start();
      for (char c : first.toCharArray()) {
        send(client, String.valueOf(c));
      }
      client.finishAndReleaseAll();
    }
    assertEquals("PRI * HTTP/2.0\r\n\r\nSM", String.join("", taken));
    assertEquals(List.of("PUT / {} "), asked);
    assertEquals(0, connections.count());
  }

  private static final class Collector extends ChannelInboundHandlerAdapter {
    private final List<String> taken;

    Collector(List<String> taken) {
      this.taken = taken;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      taken.add(bytes.toString(StandardCharsets.US_ASCII));
      bytes.release();
    }
  }

  private EmbeddedChannel client() {
    EmbeddedChannel socket = new EmbeddedChannel();
    clients.add(socket);
    new HttpConnection(socket, new Echo(), connections).start();
    return socket;
  }

  private static void send(EmbeddedChannel client, String text) {
    client.writeInbound(Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1));
  }

  private static String answers(EmbeddedChannel client, String text) {
    send(client, text);
    return received(client);
  }

  private static String received(EmbeddedChannel client) {
    client.runPendingTasks();
    StringBuilder text = new StringBuilder();
    for (ByteBuf piece = client.readOutbound(); piece != null; piece = client.readOutbound()) {
      text.append(piece.toString(StandardCharsets.ISO_8859_1));
      piece.release();
    }
    return text.toString();
  }

  /**
   * Records each request with its body and responds "ok", except to those that are {@link #late}.
   */
  private final class Echo implements Exchanges {
    @Override
    public void begin(Head head, byte[] body, Exchange exchange) {
      if (head.target().equals("/failing")) {
        throw new IllegalStateException("a planted bug");
      }
      if (head.target().startsWith("/late")) {
        late = Optional.of(exchange);
        return;
      }
      String request = head.method() + " " + head.target() + " " + head.headers() + " ";
      if (exchange.bodyBytes() == 0) {
        asked.add(request + new String(body, StandardCharsets.ISO_8859_1));
        exchange.respond(new Ok());
        return;
      }
      StringBuilder text = new StringBuilder();
      exchange.read(
          new Exchange.BodyReader() {
            @Override
            public boolean add(byte[] bytes, int from, int count) {
              text.append(new String(bytes, from, count, StandardCharsets.ISO_8859_1));
              return true;
            }

            @Override
            public void end() {
              asked.add(request + text);
              exchange.respond(new Ok());
            }

            @Override
            public void broken() {}
          });
    }

    @Override
    public void clientGone() {}
  }

  private record Ok() implements Response {
    @Override
    public int status() {
      return 200;
    }

    @Override
    public String reason() {
      return "OK";
    }

    @Override
    public void writeHeaders(BiConsumer<String, String> to) {}

    @Override
    public String contentType() {
      return "";
    }

    @Override
    public ByteBuffer body() {
      return ByteBuffer.wrap(HeadWriter.ascii("ok"));
    }

    @Override
    public Optional<StreamedBody> stream() {
      return Optional.empty();
    }

    @Override
    public boolean closes() {
      return false;
    }

    @Override
    public void onFinished() {}
  }
}
