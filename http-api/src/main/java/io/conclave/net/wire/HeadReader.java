package io.conclave.net.wire;

import io.conclave.raft.core.Sizes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Headers.PseudoHeaderName;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An incremental parser for the request line and headers of HTTP/1.1. It works line by line and
 * never rescans input, however that is split into reads. It keeps only the headers listed in {@link
 * Header}, unless the server forwards requests.
 *
 * <p>This parser and any proxy in front of it must agree on where a request ends, so anything that
 * two parsers could interpret differently is rejected.
 */
final class HeadReader {
  /** Estimated number of copies of a long target during a request: as text, as bytes, decoded. */
  private static final int COPIES = 4;

  private static final Set<String> GO_AGENTS = Set.of("Go-http-client/1.1", "Go-http-client/2.0");

  private static final int LENGTH_DIGITS_MAX = 18;

  /** A longer Host header is truncated. The longest DNS name with a port has 260 bytes. */
  private static final int HOST_BYTES_MAX = 320;

  /** The only ASCII control character above the space. */
  private static final byte DELETE = 0x7f;

  private static final byte[] NOTHING = {};
  private static final String[] METHODS = {"GET", "PUT", "POST", "DELETE", "HEAD", "OPTIONS"};
  private static final byte[] VERSION = " HTTP/1.".getBytes(StandardCharsets.US_ASCII);

  private final int headerBytesMax;

  /** All header lines as received; present only if the server forwards requests. */
  private final Optional<StringBuilder> lines;

  private Optional<HeadRefusal> refusal = Optional.empty();

  /** The input offset at which the last {@link #read} stopped. */
  private int at;

  /** Buffer for a line whose terminator has not arrived yet. */
  private byte[] partialLine = NOTHING;

  private int length;

  /** Number of bytes of the current head received so far. */
  private int headBytes;

  /** The request method; "" until the request line has been read. */
  private String method = "";

  private String target = "";

  /** Size of the parts of the head that are kept: the target and the headers. */
  private long keptBytes;

  /** Whether the request uses HTTP/1.0, which has neither chunked encoding nor Expect. */
  private boolean isHttp10;

  private boolean hasHost;

  /** The value of the latest Host header. */
  private String host = "";

  private boolean upgrades;
  private boolean namesWebSocket;
  private boolean closes;
  private boolean keepsAlive;
  private boolean expects;
  private boolean chunked;

  /** The value of Content-Length; negative if there is no such header. */
  private long contentLength = -1;

  private Map<Header, String> headers = Map.of();

  /** Whether the latest line is the request line or a known header, which must not be folded. */
  private boolean inKnownLine;

  /**
   * @param headerBytesMax the maximum length of the value of a {@link Header} that is kept
   * @param keepsAllHeaders whether to keep all header lines too, for forwarding
   */
  HeadReader(int headerBytesMax, boolean keepsAllHeaders) {
    this.headerBytesMax = headerBytesMax;
    this.lines = keepsAllHeaders ? Optional.of(new StringBuilder()) : Optional.empty();
  }

  /** Parses until a head is complete, the request is rejected, or the input ends. */
  Optional<Head> read(byte[] input, int from, int to) {
    at = from;
    if (headBytes == 0) {
      while (at < to && (input[at] == '\r' || input[at] == '\n')) {
        at++; // some clients send an extra empty line after a body
      }
      if (at < to && !Header.isToken(input[at])) {
        refuse(HeadRefusal.MALFORMED);
      }
    }
    while (at < to && refusal.isEmpty()) {
      int start = at;
      int end = start;
      while (end < to && input[end] != '\n') {
        end++;
      }
      boolean isWhole = end < to;
      at = isWhole ? end + 1 : to;
      headBytes += at - start;
      if (headBytes > Sizes.HEAD_MAX) {
        refuse(HeadRefusal.HEAD_TOO_LARGE);
      } else if (!isWhole || length > 0) {
        keep(input, start, end);
      }
      if (isWhole
          && (length > 0 ? readLine(partialLine, 0, length) : readLine(input, start, end))) {
        return completeHead();
      }
      if (isWhole) {
        length = 0;
        partialLine = NOTHING;
      }
    }
    return Optional.empty();
  }

  /**
   * Parses the headers of an HTTP/2 request by the same rules, as the lines that they would be in
   * HTTP/1.1. Returns empty if there is a {@link #refusal}.
   *
   * @param end whether the request has no body
   */
  Optional<Head> read(Http2Headers fields, boolean end) {
    if (fields.method() == null || fields.method().isEmpty() || fields.path() == null) {
      refuse(HeadRefusal.MALFORMED);
      return Optional.empty();
    }
    byte[] first = latin1(fields.method() + " " + fields.path() + " HTTP/1.1");
    readRequestLine(first, 0, first.length);
    CharSequence authority = fields.authority();
    readField("host", authority == null ? fields.get("host", "") : authority);
    for (Map.Entry<CharSequence, CharSequence> field : fields) {
      if (!PseudoHeaderName.hasPseudoHeaderFormat(field.getKey())
          && !"host".contentEquals(field.getKey())) {
        readField(field.getKey(), field.getValue());
      }
    }
    chunked = !end && contentLength < 0;
    upgrades = false;
    return completeHead();
  }

  private void readField(CharSequence name, CharSequence value) {
    byte[] line = latin1(name + ":" + value);
    readHeader(line, 0, line.length);
  }

  private static byte[] latin1(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  int end() {
    return at;
  }

  Optional<HeadRefusal> refusal() {
    return refusal;
  }

  /** Returns whether part of a request head has arrived. */
  boolean isBegun() {
    return headBytes > 0;
  }

  /** Returns the estimated bytes held, including the last head while its request is in progress. */
  long held() {
    return partialLine.length + COPIES * keptBytes;
  }

  /** Stops counting the last head, because its response has been sent. */
  void forget() {
    target = "";
    keptBytes = 0;
  }

  private void keep(byte[] input, int from, int to) {
    int count = to - from;
    if (length + count > partialLine.length) {
      partialLine =
          Arrays.copyOf(
              partialLine, Math.max(length + count, Math.min(2 * length, Sizes.HEAD_MAX)));
    }
    System.arraycopy(input, from, partialLine, length, count);
    length += count;
  }

  /** Parses one line. Returns true if it is the empty line that ends the head. */
  private boolean readLine(byte[] line, int from, int to) {
    int end = to > from && line[to - 1] == '\r' ? to - 1 : to;
    if (method.isEmpty()) {
      readRequestLine(line, from, end);
      return false;
    }
    if (end == from) {
      return true;
    }
    readHeader(line, from, end);
    return false;
  }

  private void readRequestLine(byte[] line, int from, int end) {
    int targetStart = blank(line, from, end) + 1;
    int targetEnd = blank(line, targetStart, end);
    int version = end - 1;
    if (targetEnd >= end
        || targetEnd == targetStart
        || line[targetStart - 1] != ' '
        || !Arrays.equals(line, targetEnd, version, VERSION, 0, VERSION.length)
        || line[version] < '0'
        || line[version] > '9') {
      refuse(HeadRefusal.MALFORMED);
      return;
    }
    method = method(line, from, targetStart - 1);
    target = text(line, targetStart, targetEnd);
    keptBytes = target.length();
    isHttp10 = line[version] == '0'; // a later HTTP/1.x is treated as HTTP/1.1
    inKnownLine = true;
  }

  private String method(byte[] line, int from, int end) {
    for (String known : METHODS) {
      if (known.length() == end - from && isAt(known, line, from)) {
        return known;
      }
    }
    for (int i = from; i < end; i++) {
      if (!Header.isToken(line[i])) {
        refuse(HeadRefusal.MALFORMED);
      }
    }
    return text(line, from, end);
  }

  private static boolean isAt(String known, byte[] line, int from) {
    for (int i = 0; i < known.length(); i++) {
      if (line[from + i] != known.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  /** Returns the offset of the next space or control character, or {@code end}. */
  private static int blank(byte[] line, int start, int end) {
    int i = start;
    while (i < end && (line[i] > ' ' && line[i] != DELETE || line[i] < 0)) {
      i++;
    }
    return i;
  }

  private void readHeader(byte[] line, int from, int end) {
    int valueStart = from;
    if (line[from] == ' ' || line[from] == '\t') {
      if (inKnownLine) {
        refuse(HeadRefusal.MALFORMED);
      }
    } else {
      int colon = from;
      while (colon < end && Header.isToken(line[colon])) {
        colon++;
      }
      if (colon == end || line[colon] != ':') {
        refuse(HeadRefusal.HEADER_NAME);
        return;
      }
      valueStart = colon + 1;
      Optional<Header> known = Header.named(line, from, colon);
      if (known.isPresent() && !isNeeded(known.get(), line, valueStart, end)) {
        known = Optional.empty();
      }
      inKnownLine = known.isPresent();
      if (inKnownLine) {
        readKnownHeader(known.get(), line, valueStart, end);
      }
    }
    if (!isText(line, valueStart, end)) {
      refuse(HeadRefusal.MALFORMED);
    }
    lines.ifPresent(all -> keep(text(line, from, end), all));
  }

  private void keep(String line, StringBuilder all) {
    if (line.charAt(0) == ' ' || line.charAt(0) == '\t') {
      all.setLength(Math.max(0, all.length() - 1)); // a folded line continues the last
    }
    all.append(line).append('\n');
    keptBytes += line.length();
  }

  /** Returns whether a header value is valid: no control characters, and ASCII in known headers. */
  private boolean isText(byte[] line, int start, int end) {
    for (int i = start; i < end; i++) {
      byte b = line[i];
      if (b < 0 ? inKnownLine : b < ' ' && b != '\t' || b == DELETE) {
        return false;
      }
    }
    return true;
  }

  private boolean isNeeded(Header header, byte[] line, int from, int end) {
    return switch (header) {
      case ACCEPT -> target.equals("/");
      case GO_USER_AGENT ->
          target.startsWith("/v2/keys") && GO_AGENTS.contains(value(line, from, end));
      default -> true;
    };
  }

  private void readKnownHeader(Header header, byte[] line, int from, int end) {
    switch (header) {
      case HOST -> {
        if (hasHost) {
          refuse(HeadRefusal.MALFORMED);
        }
        hasHost = true;
        host = value(line, from, end);
        host = host.substring(0, Math.min(host.length(), HOST_BYTES_MAX));
      }
      case CONNECTION -> {
        String options = value(line, from, end).toLowerCase(Locale.ROOT);
        closes |= options.contains("close");
        keepsAlive |= options.contains("keep-alive");
        upgrades |= options.contains("upgrade");
      }
      case UPGRADE -> namesWebSocket |= value(line, from, end).equalsIgnoreCase("websocket");
      case WEBSOCKET_KEY, WEBSOCKET_VERSION, WEBSOCKET_PROTOCOL -> keep(header, line, from, end);
      case METADATA_AUTHORIZATION, METADATA_TOKEN, METADATA_HAS_LEADER ->
          keep(header, line, from, end);
      case CONTENT_LENGTH -> {
        long declared = number(value(line, from, end));
        if (declared < 0 || contentLength >= 0 && declared != contentLength) {
          refuse(HeadRefusal.MALFORMED);
        }
        contentLength = declared;
      }
      case TRANSFER_ENCODING -> {
        if (isHttp10 || chunked || !value(line, from, end).equalsIgnoreCase("chunked")) {
          refuse(HeadRefusal.MALFORMED);
        }
        chunked = true;
      }
      case EXPECT -> {
        String expected = isHttp10 ? "" : value(line, from, end).toLowerCase(Locale.ROOT);
        expects = expected.contains("100-continue");
        if (!expects && !expected.isEmpty()) {
          refuse(HeadRefusal.EXPECTATION);
        }
      }
      case CONTENT_TYPE, ORIGIN, FORWARDED_FOR, AUTHORIZATION, ACCEPT, GO_USER_AGENT ->
          keep(header, line, from, end);
    }
  }

  private void keep(Header header, byte[] line, int from, int end) {
    String value = value(line, from, end);
    if (value.length() > headerBytesMax) {
      refuse(HeadRefusal.VALUE_TOO_LONG);
      return;
    }
    if (headers.isEmpty()) {
      headers = new EnumMap<>(Header.class);
    }
    keptBytes += value.length();
    String first = headers.putIfAbsent(header, value);
    if (header == Header.CONTENT_TYPE && first != null && !first.equals(value)) {
      refuse(HeadRefusal.MALFORMED);
    }
  }

  private static String value(byte[] line, int from, int end) {
    return text(line, from, end).strip();
  }

  private static String text(byte[] line, int from, int end) {
    return new String(line, from, end - from, StandardCharsets.ISO_8859_1);
  }

  /** Parses a decimal number. Returns -1 if it is invalid, and 0 for empty text, as in Go. */
  private static long number(String text) {
    if (text.length() > LENGTH_DIGITS_MAX) {
      return -1;
    }
    long number = 0;
    for (int i = 0; i < text.length(); i++) {
      int digit = text.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        return -1;
      }
      number = number * 10 + digit;
    }
    return number;
  }

  /** Builds the head and resets the parser. Returns empty if the request is rejected. */
  private Optional<Head> completeHead() {
    if (!hasHost && !isHttp10 || chunked && contentLength >= 0) {
      refuse(HeadRefusal.MALFORMED);
    }
    if (refusal.isPresent()) {
      return Optional.empty();
    }
    long bodyBytes = chunked ? Head.IN_CHUNKS : Math.max(contentLength, 0);
    boolean isLast = closes || isHttp10 && !keepsAlive;
    if (upgrades && namesWebSocket && method.equals("GET") && !isHttp10) {
      headers = headers.isEmpty() ? new EnumMap<>(Header.class) : headers;
      headers.put(Header.UPGRADE, "websocket");
    }
    Head head =
        new Head(
            method,
            target,
            hasHost ? host : "",
            isHttp10,
            isLast,
            expects,
            bodyBytes,
            headers,
            takeLines());
    partialLine = NOTHING;
    length = 0;
    headBytes = 0;
    method = "";
    hasHost = false;
    upgrades = false;
    namesWebSocket = false;
    closes = false;
    keepsAlive = false;
    expects = false;
    chunked = false;
    contentLength = -1;
    headers = Map.of();
    return Optional.of(head);
  }

  private String takeLines() {
    String taken = lines.map(StringBuilder::toString).orElse("");
    lines.ifPresent(all -> all.setLength(0));
    return taken;
  }

  void refuse(HeadRefusal why) {
    refusal = refusal.or(() -> Optional.of(why));
  }
}
