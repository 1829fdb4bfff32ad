package io.conclave.api.admin;

import io.conclave.net.http.Responses;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;

/**
 * Serves the files of the page at {@code /ui}. Their content security policy allows only this
 * member's scripts, and forbids turning text into markup, so no stored value can inject anything.
 */
public final class UiFiles {
  private static final String PAGE = "page.html";

  /** The files that the page loads from {@code /ui/}. */
  public static final Set<String> NAMES =
      Set.of(
          "page.css",
          "main.js",
          "api.js",
          "failure.js",
          "notice.js",
          "repeats.js",
          "address.js",
          "bytes.js",
          "dom.js",
          "format.js",
          "changes.js",
          "undo.js",
          "keys.js",
          "value.js",
          "editor.js",
          "draft.js",
          "json.js",
          "lines.js",
          "align.js",
          "compare.js",
          "difference.js",
          "warnings.js",
          "save.js",
          "secrets.js",
          "history.js",
          "sizes.js",
          "leases.js",
          "locks.js",
          "cluster.js",
          "clients.js",
          "charts.js");

  private static final List<HttpHeader> HEADERS =
      List.of(
          RawHeader.create(
              "Content-Security-Policy",
              "default-src 'none'; connect-src 'self'; img-src data:; style-src 'self';"
                  + " script-src 'self'; require-trusted-types-for 'script'; base-uri 'none';"
                  + " form-action 'none'; frame-ancestors 'none'"),
          RawHeader.create("X-Content-Type-Options", "nosniff"),
          RawHeader.create("Cache-Control", "no-cache"));

  private final Map<String, HttpResponse> loaded = new ConcurrentHashMap<>();

  public HttpResponse page() {
    return file(PAGE);
  }

  /**
   * @param name one of {@link #NAMES}
   */
  public HttpResponse file(String name) {
    return loaded.computeIfAbsent(name, UiFiles::load);
  }

  private static HttpResponse load(String name) {
    try (InputStream file = UiFiles.class.getResourceAsStream("ui/" + name)) {
      byte[] bytes = Objects.requireNonNull(file, name).readAllBytes();
      return Responses.of(200, type(name), ByteString.fromArrayUnsafe(bytes), HEADERS);
    } catch (IOException damaged) {
      throw new UncheckedIOException(damaged);
    }
  }

  private static ContentType type(String name) {
    if (name.equals(PAGE)) {
      return Responses.HTML;
    }
    return ContentTypes.parse(
        (name.endsWith(".css") ? "text/css" : "text/javascript") + "; charset=utf-8");
  }
}
