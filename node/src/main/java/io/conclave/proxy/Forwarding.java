package io.conclave.proxy;

import static io.netty.handler.codec.http.HttpHeaderNames.CONNECTION;
import static io.netty.handler.codec.http.HttpHeaderNames.CONTENT_LENGTH;
import static io.netty.handler.codec.http.HttpHeaderNames.EXPECT;
import static io.netty.handler.codec.http.HttpHeaderNames.HOST;
import static io.netty.handler.codec.http.HttpHeaderNames.ORIGIN;
import static io.netty.handler.codec.http.HttpHeaderNames.TRANSFER_ENCODING;
import static io.netty.handler.codec.http.HttpHeaderNames.VIA;

import io.conclave.client.ClusterClient;
import io.conclave.http.RequestTarget;
import io.conclave.http.wire.Exchange;
import io.conclave.http.wire.Exchanges;
import io.conclave.http.wire.Head;
import io.conclave.proxy.Endpoints.Endpoint;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the requests of one client answered: mostly by a member, whose answer is passed on as it
 * comes. Neither bodies nor answers are held; who sends faster than the other side reads has to
 * wait. On the connection's event loop only.
 *
 * <p>A request goes to the next member if the one before can't be reached, or if it broke off
 * before it answered something that may be asked twice. So does a watch that has told nothing yet:
 * clients that know only this proxy would give up.
 */
final class Forwarding implements Exchanges, Exchange.BodyReader {
  private static final Logger LOG = LoggerFactory.getLogger(Forwarding.class);

  /** What concerns one connection only (spec v2-cluster §16). */
  private static final List<CharSequence> HOP_BY_HOP =
      List.of(
          CONNECTION,
          "keep-alive",
          HttpHeaderNames.PROXY_AUTHENTICATE,
          HttpHeaderNames.PROXY_AUTHORIZATION,
          HttpHeaderNames.TE,
          "trailers",
          HttpHeaderNames.TRAILER,
          HttpHeaderNames.UPGRADE);

  private static final Pattern ABSOLUTE = Pattern.compile("^(?i:https?)://[^/?]*/?");
  private static final Pattern FROM_NOW = Pattern.compile("\\bwaitIndex=0*(?=&|$)");

  /** The JSON calls of v3 that wait or stream until their client closes the connection. */
  private static final Pattern OPEN_CALL =
      Pattern.compile(
          "/v3(?:beta|alpha)?/(?:(?<silent>lock/lock|election/campaign)"
              + "|watch|election/observe|lease/keepalive)");

  private static final String INDEX = "X-Etcd-Index";
  private static final String FORWARDED_FOR = "X-Forwarded-For";

  /**
   * Long enough for the beginning of any answer but that of a member whose process stands still;
   * clients of etcd give up after a second.
   */
  static final Duration USUAL = Duration.ofMillis(500);

  /** A watch that ends sooner would end at the next member, too. */
  private static final Duration RESUMED_AFTER = Duration.ofMillis(100);

  private static final ByteBuffer NO_BODY = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private final OwnAnswers answers;
  private final Endpoints endpoints;
  private final MemberConnection.Pool members;
  private final Channel client;

  /** In progress, or the last one; with its body if that is small, or how much is to come. */
  private Head request;

  private Exchange exchange;
  private byte[] body;
  private long bodyBytes;
  private boolean bodyAsked;
  private boolean bodyRead;
  private boolean bodySent;

  /** Since when the proxy has all of it, if {@link #bodyRead}. */
  private long askedNanos;

  private Deque<Endpoint> untried = new ArrayDeque<>();
  private int tried;
  private Optional<MemberConnection> member = Optional.empty();

  /** What a member answers, once that has begun. */
  private Optional<PassedBody> answer = Optional.empty();

  private HttpResponse answered;
  private long answeredNanos;

  /** The client's connection has the answer. */
  private boolean announced;

  /** What the cluster's index was when the answer began, if it is a watch. */
  private Optional<Long> watchedFrom = Optional.empty();

  private boolean informing;

  /** Whether the client has closed at least its sending side. */
  private boolean clientClosed;

  Forwarding(
      OwnAnswers answers, Endpoints endpoints, MemberConnection.Pool members, Channel client) {
    this.answers = answers;
    this.endpoints = endpoints;
    this.members = members;
    this.client = client;
  }

  @Override
  public void begin(Head head, byte[] small, Exchange by) {
    request = head;
    exchange = by;
    body = small;
    bodyBytes = small.length > 0 ? small.length : by.bodyBytes();
    bodyAsked = false;
    bodyRead = by.bodyBytes() == 0;
    bodySent = false;
    askedNanos = System.nanoTime();
    tried = 0;
    answer = Optional.empty();
    watchedFrom = Optional.empty();
    Optional<Said> own = answers.to(head);
    if (own.isPresent()) {
      say(own.get());
    } else {
      untried = new ArrayDeque<>(endpoints.inOrder());
      tryNext();
    }
  }

  private void say(Said said) {
    answers.complete(request, said);
    exchange.answer(said);
  }

  private void tryNext() {
    if (!untried.isEmpty()) {
      members.connect(untried.pop(), this);
    } else if (answer.isPresent()) {
      end(false);
    } else {
      say(answers.unanswered(request.method(), tried));
    }
  }

  /** There is a connection to a member. */
  void onMember(MemberConnection connection) {
    if (!client.isActive()) {
      connection.giveBack();
      return;
    }
    if (clientClosed && openCall().isPresent()) {
      connection.giveBack();
      exchange.cut();
      return;
    }
    member = Optional.of(connection);
    Channel channel = connection.channel();
    channel.config().setAutoRead(true);
    channel.write(forwarded(connection.endpoint()));
    if (body.length > 0) {
      bodySent = true;
      channel.write(new DefaultHttpContent(Unpooled.wrappedBuffer(body)));
    }
    if (bodyRead) {
      channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
      return;
    }
    channel.flush();
    if (bodyAsked) {
      exchange.resume();
    } else if (!request.isAnnounced()) {
      askForBody();
    }
  }

  private void askForBody() {
    bodyAsked = true;
    exchange.read(this);
  }

  void onNoMember(Endpoint endpoint, Throwable cause) {
    LOG.atDebug()
        .addKeyValue("endpoint", endpoint.url())
        .addKeyValue("problem", cause.getMessage())
        .log("no connection");
    endpoints.failed(endpoint);
    tried++;
    if (client.isActive()) {
      tryNext();
    }
  }

  private HttpRequest forwarded(Endpoint endpoint) {
    HttpHeaders headers = new DefaultHttpHeaders();
    for (String line : request.lines().split("\n")) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        headers.add(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    strip(headers);
    if (!request.isAnnounced()) {
      headers.remove(EXPECT); // it means nothing in HTTP/1.0
    }
    headers.remove(CONTENT_LENGTH).remove(TRANSFER_ENCODING);
    if (bodyBytes < 0) {
      headers.set(TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
    } else if (bodyBytes > 0 || request.mayMeanItsBody()) {
      headers.set(CONTENT_LENGTH, bodyBytes);
    }
    if (!headers.contains(HOST)) {
      headers.set(HOST, endpoint.url().hostPort());
    }
    String address = ((InetSocketAddress) client.remoteAddress()).getAddress().getHostAddress();
    List<String> before = headers.getAll(FORWARDED_FOR);
    headers.set(
        FORWARDED_FOR, before.isEmpty() ? address : String.join(", ", before) + ", " + address);
    headers.add(VIA, answers.via());
    if (answers.allows(request)) {
      headers.remove(ORIGIN); // the member would refuse a page that we let write
    }
    String target = target(request.target());
    if (answer.isPresent()) {
      String from = "waitIndex=" + (watchedFrom.orElseThrow() + 1);
      target =
          target.contains("waitIndex=")
              ? FROM_NOW.matcher(target).replaceFirst(from)
              : target + "&" + from;
    }
    HttpMethod method = HttpMethod.valueOf(request.method());
    return new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, target, headers);
  }

  /** Removes what concerned one connection. */
  private static void strip(HttpHeaders headers) {
    for (String listed : headers.getAll(CONNECTION)) {
      for (String name : listed.split(",")) {
        if (!name.isBlank()) {
          headers.remove(name.strip());
        }
      }
    }
    HOP_BY_HOP.forEach(headers::remove);
  }

  /** In the form that HTTP has for it: a path of this server, in ASCII. */
  private static String target(String uri) {
    String path = ABSOLUTE.matcher(uri).replaceFirst("/");
    if (path.chars().allMatch(c -> c < 0x7f)) {
      return path;
    }
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < path.length(); i++) {
      char c = path.charAt(i);
      escaped.append(c < 0x7f ? String.valueOf(c) : "%%%02X".formatted((int) c));
    }
    return escaped.toString();
  }

  @Override
  public boolean add(byte[] bytes, int from, int count) {
    if (member.isEmpty()) {
      return false;
    }
    bodySent = true;
    Channel channel = member.get().channel();
    channel.writeAndFlush(new DefaultHttpContent(Unpooled.copiedBuffer(bytes, from, count)));
    if (!channel.isWritable()) {
      exchange.pause();
    }
    return true;
  }

  @Override
  public void end() {
    bodyRead = true;
    askedNanos = System.nanoTime();
    member.ifPresent(to -> to.channel().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
  }

  /** The end of the connection to the member tells it that the body is not whole. */
  @Override
  public void broken() {
    leaveMember();
  }

  void leaveMember() {
    member.ifPresent(MemberConnection::drop);
    member = Optional.empty();
  }

  /** The member takes more of the body. */
  void onRoomForBody() {
    if (!bodyRead) {
      exchange.resume();
    }
  }

  /** A part of the member's answer. */
  void onAnswer(HttpObject part) {
    if (part.decoderResult().isFailure()) {
      ReferenceCountUtil.release(part);
      member.orElseThrow().channel().close();
      return;
    }
    if (part instanceof HttpResponse head) {
      informing = head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
      if (!informing) {
        onHead(head);
      } else if (!bodyAsked && !bodyRead) {
        askForBody(); // the member wants it, so the client is told to send it
      }
    }
    if (part instanceof HttpContent content) {
      if (informing) {
        content.release();
        return;
      }
      answer.orElseThrow().add(content.content());
      if (part instanceof LastHttpContent) {
        endAnswer();
      }
    }
  }

  private void onHead(HttpResponse head) {
    if (answer.isPresent()) { // it goes on with a watch
      if (!head.status().equals(HttpResponseStatus.OK)) {
        end(false);
      }
      return;
    }
    answeredNanos = System.nanoTime();
    boolean isChunked = HttpUtil.isTransferEncodingChunked(head);
    if (isWatch() && bodyRead && isChunked) {
      watchedFrom = Optional.ofNullable(head.headers().get(INDEX)).map(Long::parseLong);
    }
    if (head.status().codeClass() == HttpStatusClass.SERVER_ERROR) {
      endpoints.failed(
          member.orElseThrow().endpoint()); // such as a full disk: others may do better
    }
    strip(head.headers());
    answered = head;
    announced = false;
    long length = isChunked ? -1 : HttpUtil.getContentLength(head, -1L);
    answer = Optional.of(new PassedBody(this, length));
  }

  private void endAnswer() {
    MemberConnection used = member.orElseThrow();
    member = Optional.empty();
    if (bodyRead) {
      used.giveBack();
    } else {
      used.drop();
    }
    end(true);
  }

  private void end(boolean whole) {
    answer.orElseThrow().end(whole);
    flush();
  }

  /** Nothing more comes for now: what is here goes out together. */
  void flush() {
    if (answer.isPresent() && announced) {
      answer.get().wakeUp();
    } else if (answer.isPresent()) {
      announced = true;
      say(new Said(answered.status(), answered.headers(), NO_BODY, Optional.of(answer.get())));
    }
  }

  /** False to let the member wait. */
  void readMember(boolean on) {
    member.ifPresent(from -> from.channel().config().setAutoRead(on));
  }

  /** The connection to the member has ended before the end of its answer. */
  void onBroken(MemberConnection connection) {
    member = Optional.empty();
    if (answer.isPresent() && !connection.isTimedOut()) {
      resume(connection.endpoint());
      return;
    }
    if (answer.isPresent()) {
      end(false);
      return;
    }
    if (isSilentWatch() && System.nanoTime() - askedNanos > RESUMED_AFTER.toNanos()) {
      exchange.cut(); // another member would not tell what has happened meanwhile
      return;
    }
    if (connection.isReused()) {
      untried.push(connection.endpoint());
    } else {
      endpoints.failed(connection.endpoint());
      tried++;
    }
    if (!ClusterClient.Request.isSafe(request.method()) || bodySent) {
      tried = Math.max(tried, 1);
      untried.clear();
    }
    if (!bodyRead) {
      exchange.pause();
    }
    tryNext();
  }

  /** Goes on with a watch that has told nothing; any other answer is cut off. */
  private void resume(Endpoint broken) {
    long now = System.nanoTime();
    boolean hasLasted = now - answeredNanos > RESUMED_AFTER.toNanos();
    if (answer.orElseThrow().hasTold() || bodySent || watchedFrom.isEmpty() || !hasLasted) {
      end(false);
      return;
    }
    answeredNanos = now;
    endpoints.failed(broken);
    untried = new ArrayDeque<>(endpoints.inOrder());
    tryNext();
  }

  private boolean isWatch() {
    return request.target().contains("wait=") || isSilentWatch();
  }

  /** One that says nothing before its event, not even its index. */
  private boolean isSilentWatch() {
    return request.target().startsWith("/v1/watch");
  }

  /** Whether the request can stay open at the member for as long as its client waits. */
  private boolean staysOpen() {
    return isWatch() || openCall().isPresent();
  }

  /** Whether even a healthy member sends no response head while the request waits. */
  private boolean waitsSilently() {
    return isSilentWatch() || openCall().filter(call -> call.group("silent") != null).isPresent();
  }

  private Optional<Matcher> openCall() {
    return RequestTarget.parse(request.target())
        .map(target -> OPEN_CALL.matcher(target.pathText()))
        .filter(Matcher::matches);
  }

  /** In order if it has told something: clients can't parse an empty answer. */
  void endWatch() {
    if (answer.isPresent() && staysOpen()) {
      leaveMember();
      end(answer.get().hasTold());
    }
  }

  /** Ends an open watch. Any thread. */
  void stop() {
    client.eventLoop().execute(this::endWatch);
  }

  /**
   * The proxy waits for an answer as long as it takes, and a connection to a process that stands
   * still looks like any other. A client that has given up knows better.
   */
  @Override
  public void clientGone() {
    clientClosed = true;
    if (member.isPresent() && answer.isEmpty()) {
      boolean isLate = System.nanoTime() - askedNanos > USUAL.toNanos();
      if (bodyRead && isLate && !waitsSilently()) {
        endpoints.failed(member.get().endpoint());
      }
      if (staysOpen()) {
        exchange.cut();
      }
    }
    if (!client.isOpen()) {
      leaveMember();
    }
  }
}
