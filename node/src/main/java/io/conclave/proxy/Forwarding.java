package io.conclave.proxy;

import static io.netty.handler.codec.http.HttpHeaderNames.CONNECTION;
import static io.netty.handler.codec.http.HttpHeaderNames.CONTENT_LENGTH;
import static io.netty.handler.codec.http.HttpHeaderNames.EXPECT;
import static io.netty.handler.codec.http.HttpHeaderNames.HOST;
import static io.netty.handler.codec.http.HttpHeaderNames.ORIGIN;
import static io.netty.handler.codec.http.HttpHeaderNames.TRANSFER_ENCODING;
import static io.netty.handler.codec.http.HttpHeaderNames.VIA;

import io.conclave.client.ClusterClient;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.wire.Exchange;
import io.conclave.net.wire.Exchanges;
import io.conclave.net.wire.Head;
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
 * Handles the HTTP requests of one client connection of the proxy. Most are forwarded to a member,
 * whose response is streamed back as it arrives. Request and response bodies are not buffered
 * whole: a sender that is faster than its receiver is paused. Used only on the connection's event
 * loop.
 *
 * <p>A request moves on to the next member if the current one can't be reached, or if its
 * connection broke before the response and the request is safe to repeat. So does a watch that has
 * delivered no event yet, because clients that know only this proxy would otherwise give up.
 */
final class Forwarding implements Exchanges, Exchange.BodyReader {
  private static final Logger LOG = LoggerFactory.getLogger(Forwarding.class);

  /** The headers that apply to one connection only, and are not forwarded (spec v2-cluster §16). */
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

  /** The paths of the changes of members, which a member drops if their client has gone. */
  private static final Pattern MEMBER_CHANGE =
      Pattern.compile("/(?:v2|admin)/members.*|/v3(?:beta|alpha)?/cluster/member/(?!list).*");

  private static final String INDEX = "X-Etcd-Index";
  private static final String FORWARDED_FOR = "X-Forwarded-For";

  /**
   * Time in which a member begins any response, unless its process is frozen. etcd's clients give
   * up after one second.
   */
  static final Duration USUAL_RESPONSE_TIME = Duration.ofMillis(500);

  /**
   * Minimum age of a watch that is resumed. One that ends sooner would also end at the next member.
   */
  private static final Duration RESUMED_AFTER = Duration.ofMillis(100);

  private static final ByteBuffer NO_BODY = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private final LocalResponses localResponses;
  private final Endpoints endpoints;
  private final MemberConnection.Pool members;
  private final Channel client;

  /**
   * The head of the current or most recent request. The fields below hold its body, if small, and
   * its length.
   */
  private Head request;

  private Exchange exchange;
  private byte[] body;
  private long bodyBytes;
  private boolean bodyRequested;
  private boolean bodyRead;
  private boolean bodySent;

  /** When the proxy had received the whole request; valid if {@link #bodyRead}. */
  private long requestReadNanos;

  private Deque<Endpoint> untried = new ArrayDeque<>();
  private int tried;
  private Optional<MemberConnection> member = Optional.empty();

  /** The body of the member's response, once that response has begun. */
  private Optional<ForwardedBody> responseBody = Optional.empty();

  private HttpResponse responseHead;
  private long respondedNanos;

  /** Whether the response has been passed to the client's connection. */
  private boolean responseStarted;

  /** For a watch, the store index at the start of its response. */
  private Optional<Long> watchedFrom = Optional.empty();

  private boolean informing;

  /** Whether the client has closed at least its sending side. */
  private boolean clientClosed;

  Forwarding(
      LocalResponses localResponses,
      Endpoints endpoints,
      MemberConnection.Pool members,
      Channel client) {
    this.localResponses = localResponses;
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
    bodyRequested = false;
    bodyRead = by.bodyBytes() == 0;
    bodySent = false;
    requestReadNanos = System.nanoTime();
    tried = 0;
    responseBody = Optional.empty();
    watchedFrom = Optional.empty();
    Optional<ProxyResponse> own = localResponses.responseTo(head, ClientAddress.of(client));
    if (own.isPresent()) {
      respond(own.get());
    } else {
      untried = new ArrayDeque<>(endpoints.use());
      tryNext();
    }
  }

  private void respond(ProxyResponse response) {
    localResponses.complete(request, response);
    exchange.respond(response);
  }

  private void tryNext() {
    if (!untried.isEmpty()) {
      members.connect(untried.pop(), this);
    } else if (responseBody.isPresent()) {
      end(false);
    } else {
      respond(localResponses.noMemberResponded(request.method(), tried));
    }
  }

  /** Forwards the request over a connection to a member that has become available. */
  void onMember(MemberConnection connection) {
    if (!client.isActive()) {
      connection.release();
      return;
    }
    if (clientClosed && (openCall().isPresent() || changesMembers())) {
      connection.release();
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
    if (bodyRequested) {
      exchange.resume();
    } else if (!request.expectsContinue()) {
      requestBody();
    }
  }

  private void requestBody() {
    bodyRequested = true;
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
    if (!request.expectsContinue()) {
      headers.remove(EXPECT); // it means nothing in HTTP/1.0
    }
    headers.remove(CONTENT_LENGTH).remove(TRANSFER_ENCODING);
    if (bodyBytes < 0) {
      headers.set(TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
    } else if (bodyBytes > 0 || request.methodUsesBody()) {
      headers.set(CONTENT_LENGTH, bodyBytes);
    }
    if (!headers.contains(HOST)) {
      headers.set(HOST, endpoint.url().hostPort());
    }
    String address =
        client.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : "127.0.0.1"; // the client of a Unix socket
    List<String> before = headers.getAll(FORWARDED_FOR);
    headers.set(
        FORWARDED_FOR, before.isEmpty() ? address : String.join(", ", before) + ", " + address);
    headers.add(VIA, localResponses.via());
    if (localResponses.allows(request)) {
      headers.remove(ORIGIN); // the member might refuse an origin that this proxy allows
    }
    String target = target(request.target());
    if (responseBody.isPresent()) {
      String from = "waitIndex=" + (watchedFrom.orElseThrow() + 1);
      target =
          target.contains("waitIndex=")
              ? FROM_NOW.matcher(target).replaceFirst(from)
              : target + "&" + from;
    }
    HttpMethod method = HttpMethod.valueOf(request.method());
    return new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, target, headers);
  }

  /** Removes the hop-by-hop headers, including those named in {@code Connection}. */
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

  /** Converts a request target to origin form: a path without scheme and host, escaped to ASCII. */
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
    requestReadNanos = System.nanoTime();
    member.ifPresent(to -> to.channel().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
  }

  /**
   * Closes the connection to the member, which signals to it that the request body is incomplete.
   */
  @Override
  public void broken() {
    dropMemberConnection();
  }

  void dropMemberConnection() {
    member.ifPresent(MemberConnection::drop);
    member = Optional.empty();
  }

  /** Resumes reading the request body, because the connection to the member is writable again. */
  void onMemberWritable() {
    if (!bodyRead) {
      exchange.resume();
    }
  }

  /** Handles a part of the member's response. */
  void onResponsePart(HttpObject part, long bytesToFollow) {
    if (part.decoderResult().isFailure()) {
      ReferenceCountUtil.release(part);
      member.orElseThrow().channel().close();
      return;
    }
    if (part instanceof HttpResponse head) {
      informing = head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
      if (!informing) {
        onHead(head);
      } else if (!bodyRequested && !bodyRead) {
        requestBody(); // the member sent 100 Continue, so request the body from the client
      }
    }
    if (part instanceof HttpContent content) {
      if (informing) {
        content.release();
        return;
      }
      responseBody.orElseThrow().add(content.content(), bytesToFollow);
      if (part instanceof LastHttpContent) {
        endResponse();
      }
    }
  }

  private void onHead(HttpResponse head) {
    if (responseBody.isPresent()) { // a resumed watch, whose client already has the headers
      if (!head.status().equals(HttpResponseStatus.OK)) {
        end(false);
      }
      return;
    }
    respondedNanos = System.nanoTime();
    boolean isChunked = HttpUtil.isTransferEncodingChunked(head);
    if (isWatch() && bodyRead && isChunked) {
      watchedFrom = Optional.ofNullable(head.headers().get(INDEX)).map(Long::parseLong);
    }
    if (head.status().codeClass() == HttpStatusClass.SERVER_ERROR) {
      endpoints.failed(
          member.orElseThrow().endpoint()); // a full disk, for example: another member may succeed
    }
    strip(head.headers());
    responseHead = head;
    responseStarted = false;
    long length = isChunked ? -1 : HttpUtil.getContentLength(head, -1L);
    responseBody = Optional.of(new ForwardedBody(this, length));
  }

  private void endResponse() {
    MemberConnection used = member.orElseThrow();
    member = Optional.empty();
    if (bodyRead) {
      used.release();
    } else {
      used.drop();
    }
    end(true);
  }

  private void end(boolean whole) {
    responseBody.orElseThrow().end(whole);
    flush();
  }

  /** Sends the response parts received so far to the client, at the end of a batch of reads. */
  void flush() {
    if (responseBody.isPresent() && responseStarted) {
      responseBody.get().wakeUp();
    } else if (responseBody.isPresent()) {
      responseStarted = true;
      respond(
          new ProxyResponse(
              responseHead.status(),
              responseHead.headers(),
              NO_BODY,
              Optional.of(responseBody.get())));
    }
  }

  /** Pauses or resumes reading from the member. */
  void readMember(boolean on) {
    member.ifPresent(from -> from.channel().config().setAutoRead(on));
  }

  /** Handles a connection to a member that closed before the end of its response. */
  void onBroken(MemberConnection connection) {
    member = Optional.empty();
    if (responseBody.isPresent() && !connection.isTimedOut()) {
      resume(connection.endpoint());
      return;
    }
    if (responseBody.isPresent()) {
      end(false);
      return;
    }
    if (isSilentWatch() && System.nanoTime() - requestReadNanos > RESUMED_AFTER.toNanos()) {
      exchange.cut(); // another member would not report the events missed meanwhile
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

  /**
   * Resumes a watch that has delivered no event on another member. Any other response is cut off.
   */
  private void resume(Endpoint broken) {
    long now = System.nanoTime();
    boolean hasLasted = now - respondedNanos > RESUMED_AFTER.toNanos();
    if (responseBody.orElseThrow().hasReceivedData()
        || bodySent
        || watchedFrom.isEmpty()
        || !hasLasted) {
      end(false);
      return;
    }
    respondedNanos = now;
    endpoints.failed(broken);
    untried = new ArrayDeque<>(endpoints.inOrder());
    tryNext();
  }

  boolean isHeadRequest() {
    return request.method().equals("HEAD");
  }

  private boolean isWatch() {
    return request.target().contains("wait=") || isSilentWatch();
  }

  /** Whether this is a v1 watch, which sends nothing before its event, not even its index. */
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

  private boolean changesMembers() {
    return !ClusterClient.Request.isSafe(request.method())
        && RequestTarget.parse(request.target())
            .filter(target -> MEMBER_CHANGE.matcher(target.pathText()).matches())
            .isPresent();
  }

  private Optional<Matcher> openCall() {
    return RequestTarget.parse(request.target())
        .map(target -> OPEN_CALL.matcher(target.pathText()))
        .filter(Matcher::matches);
  }

  /**
   * Ends an open watch or stream: cleanly if it has delivered data, otherwise as broken, because
   * clients can't parse an empty response.
   */
  void endWatch() {
    if (responseBody.isPresent() && staysOpen()) {
      dropMemberConnection();
      end(responseBody.get().hasReceivedData());
    }
  }

  /** Ends an open watch. May be called from any thread. */
  void stop() {
    client.eventLoop().execute(this::endWatch);
  }

  /**
   * Handles a client that has closed its connection. The proxy has no response timeout by default,
   * and a connection to a frozen process looks like any other. So a client that gives up on a late
   * response marks the member as failed.
   */
  @Override
  public void clientGone() {
    clientClosed = true;
    if (member.isPresent() && responseBody.isEmpty()) {
      boolean isLate = System.nanoTime() - requestReadNanos > USUAL_RESPONSE_TIME.toNanos();
      if (bodyRead && isLate && !waitsSilently()) {
        endpoints.failed(member.get().endpoint());
      }
      if (staysOpen() || changesMembers()) {
        exchange.cut();
      }
    }
    if (!client.isOpen()) {
      dropMemberConnection();
    }
  }
}
