package io.conclave.net.http;

import io.conclave.base.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The target of a request line, split and decoded by the rules of spec v2-keys §18.
 *
 * <p>Pekko's own reading of the target resolves {@code ..}, decodes {@code %2F} after splitting and
 * turns invalid UTF-8 into U+FFFD, so routing and keys rest on the raw text instead.
 *
 * @param path percent-decoded once, raw bytes; begins with a slash unless it is empty or {@code *}
 * @param rawQuery what follows the first question mark, undecoded; "" if there is none
 */
public record RequestTarget(Bytes path, String rawQuery) {
  private static final Pattern ABSOLUTE = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*+://");
  private static final Bytes SERVER = Bytes.utf8("*");
  private static final byte SLASH = '/';

  /** Splits {@code raw}; empty if it has another form or its path has a bad percent-escape. */
  public static Optional<RequestTarget> parse(String raw) {
    if (!raw.startsWith("/") && !raw.equals("*") && !ABSOLUTE.matcher(raw).lookingAt()) {
      return Optional.empty();
    }
    String origin = raw.startsWith("/") ? raw : withoutAuthority(raw);
    int question = origin.indexOf('?');
    String path = question < 0 ? origin : origin.substring(0, question);
    String query = question < 0 ? "" : origin.substring(question + 1);
    return decode(path).map(decoded -> new RequestTarget(decoded, query));
  }

  /** The path as text, for comparing with the fixed routes; invalid UTF-8 matches none of them. */
  public String pathText() {
    return path.utf8();
  }

  /** Whether the target is {@code *}, the server as a whole, which is valid only for OPTIONS. */
  public boolean isServer() {
    return path.equals(SERVER);
  }

  public boolean isBelow(String prefix) {
    return path.startsWith(Bytes.utf8(prefix));
  }

  /** True if no component is empty, {@code .} or {@code ..}; one trailing slash is allowed. */
  public boolean isClean() {
    int length = path.length();
    if (length == 0 || path.at(0) != SLASH) {
      return length == 1 && path.at(0) == '*';
    }
    int start = 1;
    for (int i = 1; i <= length; i++) {
      if (i == length || path.at(i) == SLASH) {
        boolean last = i == length;
        if (!isCleanComponent(start, i) && !(last && start == i)) {
          return false;
        }
        start = i + 1;
      }
    }
    return true;
  }

  private boolean isCleanComponent(int from, int to) {
    return from < to && !isCurrent(path, from, to) && !isParent(path, from, to);
  }

  /**
   * Drops empty and {@code .} components and resolves {@code ..}, never above the root. A trailing
   * slash stays; {@code /.} and {@code /..} at the end don't leave one.
   */
  public static Bytes clean(Bytes path) {
    byte[] clean = new byte[path.length() + 2];
    int length = 0;
    int start = 0;
    for (int i = 0; i <= path.length(); i++) {
      if (i == path.length() || path.at(i) == '/') {
        if (isParent(path, start, i)) {
          length = parentLength(clean, length);
        } else if (start < i && !isCurrent(path, start, i)) {
          clean[length++] = '/';
          for (int j = start; j < i; j++) {
            clean[length++] = path.at(j);
          }
        }
        start = i + 1;
      }
    }
    boolean trailing = !path.isEmpty() && path.at(path.length() - 1) == '/';
    if (length == 0 || trailing) {
      clean[length++] = '/';
    }
    return Bytes.adopt(clean).slice(0, length);
  }

  private static boolean isCurrent(Bytes path, int from, int to) {
    return to - from == 1 && path.at(from) == '.';
  }

  private static boolean isParent(Bytes path, int from, int to) {
    return to - from == 2 && path.at(from) == '.' && path.at(from + 1) == '.';
  }

  /**
   * Returns the index of the slash that begins the last component of {@code clean}. Each component
   * is scanned at most once, because the caller then drops it.
   */
  private static int parentLength(byte[] clean, int length) {
    int at = Math.max(0, length - 1);
    while (at > 0 && clean[at] != '/') {
      at--;
    }
    return at;
  }

  /** {@code http://host/path} becomes {@code /path}: the host named there is ignored. */
  private static String withoutAuthority(String raw) {
    int authority = raw.indexOf("://");
    if (authority < 0) {
      return raw;
    }
    for (int i = authority + 3; i < raw.length(); i++) {
      char c = raw.charAt(i);
      if (c == '/' || c == '?') {
        return raw.substring(i);
      }
    }
    return "";
  }

  private static Optional<Bytes> decode(String path) {
    Bytes text = Bytes.adopt(path.getBytes(StandardCharsets.ISO_8859_1));
    return PercentEncoding.decode(text, 0, text.length(), false);
  }
}
