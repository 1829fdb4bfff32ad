package io.conclave.api.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.base.Bytes;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.Responses;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;

/**
 * Serves {@code GET /ui}, a web page that displays data from the other routes. Its content security
 * policy allows only the page's own script, so that no stored value can inject one. {@code GET
 * /ui/user} reports to the page which user is logged in, and which keys that user may read.
 */
public final class UiRoute {
  private static final String SCRIPT = "<script>";

  private static final Bytes EVERYTHING = Bytes.utf8("/*");

  private final MemberGateways gateways;
  private final AccessControl access;
  private final boolean showsKeys;
  private final HttpResponse page;

  /**
   * @param showsKeys whether the v2 API is served, from which the page reads keys
   */
  public UiRoute(MemberGateways gateways, AccessControl access, boolean showsKeys) {
    this.showsKeys = showsKeys;
    this.gateways = gateways;
    this.access = access;
    String text = text();
    String policy =
        "default-src 'none'; connect-src 'self'; img-src data:; style-src 'unsafe-inline';"
            + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'; script-src 'sha256-"
            + sha256(
                text.substring(text.indexOf(SCRIPT) + SCRIPT.length(), text.indexOf("</script>")))
            + "'";
    this.page =
        Responses.of(
            200,
            Responses.HTML,
            ByteString.fromString(text),
            List.of(
                RawHeader.create("Content-Security-Policy", policy),
                RawHeader.create("Cache-Control", "no-cache")));
  }

  public HttpResponse page() {
    return page;
  }

  /** Reports the user of the request, and the keys that this user may read. */
  public CompletionStage<HttpResponse> user(HttpRequest request) {
    if (!showsKeys) {
      return Responses.now(Responses.of(200, Responses.JSON, "{\"v2Off\":true}"));
    }
    AuthState auth = gateways.published().tree().get().auth();
    if (!auth.isEnabled()) {
      return Responses.now(user(false, "", List.of(EVERYTHING)));
    }
    return access
        .caller(request)
        .handle(
            (caller, failure) ->
                switch (caller) {
                  case null -> MessageErrors.of(503, "passwords can't be checked now", List.of());
                  case Caller.Known known -> user(true, known.name().utf8(), readable(auth, known));
                  case Caller.InvalidCredentials() ->
                      MessageErrors.of(401, "wrong user name or password", List.of());
                  case Caller.Guest() -> user(true, "", readable(auth, List.of(Role.GUEST)));
                  case Caller.Owner() -> user(false, "", List.of(EVERYTHING));
                });
  }

  private static List<Bytes> readable(AuthState auth, Caller.Known known) {
    List<Bytes> roles = auth.user(known.name()).map(user -> user.roles().list()).orElse(List.of());
    return roles.contains(Role.ROOT) ? List.of(EVERYTHING) : readable(auth, roles);
  }

  private static List<Bytes> readable(AuthState auth, List<Bytes> roles) {
    return roles.stream()
        .flatMap(role -> auth.role(role).stream())
        .flatMap(role -> role.permissions().read().list().stream())
        .distinct()
        .toList();
  }

  /**
   * @param patterns the key patterns that the user may read
   */
  private static HttpResponse user(boolean enabled, String name, List<Bytes> patterns) {
    ByteString body =
        JsonDocument.of(
            json -> {
              json.writeBooleanField("enabled", enabled);
              json.writeStringField("user", name);
              JsonDocument.writeStrings(json, "read", patterns.stream().map(Bytes::utf8).toList());
            });
    return Responses.of(200, Responses.JSON, body);
  }

  private static String text() {
    try (InputStream file = UiRoute.class.getResourceAsStream("ui.html")) {
      return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8);
    } catch (IOException damaged) {
      throw new UncheckedIOException(damaged);
    }
  }

  private static String sha256(String script) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(script.getBytes(UTF_8));
      return Base64.getEncoder().encodeToString(hash);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
