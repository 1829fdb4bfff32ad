package io.conclave.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.conclave.testkit.golden.InProcessServer;
import io.conclave.testkit.wire.Readiness;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The page at {@code /ui}, and what pages of others can't do (docs/adr/0010-browsers.md), in a real
 * browser. Without one the test is skipped, unless {@code CONCLAVE_CLIENT_TESTS=required}. It
 * leaves pictures in {@code target/pictures}.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
final class BrowserTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Path PICTURES = Path.of("target/pictures");
  private static final WireHeader ROOT = new WireHeader("Authorization", "Basic cm9vdDpzZWNyZXQ=");

  private static final String APP_ROLE =
      "{\"role\":\"app\",\"permissions\":{\"kv\":{\"read\":[\"/team/*\"],\"write\":[]}}}";
  private static final String APP_USER =
      "{\"user\":\"app\",\"password\":\"secret\",\"roles\":[\"app\"]}";

  @TempDir private static Path home;
  private static InProcessServer member;
  private static Browser browser;

  @BeforeAll
  static void start() throws Exception {
    Optional<Path> program = Browser.program();
    boolean required = "required".equals(System.getenv("CONCLAVE_CLIENT_TESTS"));
    assumeTrue(required || program.isPresent(), "no Chromium on PATH");
    Files.createDirectories(PICTURES);
    member = new InProcessServer("one");
    member.start(List.of());
    Readiness.await(member.clientUrl(), Duration.ZERO, PATIENCE, () -> {});
    browser = new Browser(program.orElseThrow(), Files.createDirectory(home.resolve("profile")));
  }

  @AfterAll
  static void stop() throws IOException {
    if (browser != null) {
      browser.close();
    }
    if (member != null) {
      member.close();
    }
  }

  @Test
  void thePageShowsWhatIsThereAndWhatChanges() throws Exception {
    put("app/config/greeting", "<img src=x onerror=document.title='run'>");
    send("PUT", "/v2/keys/service/db/leader", "value=node-7&ttl=600");
    put("app/config/port", "80");
    send("POST", "/v2/keys/jobs/nightly", "value=backup-1&ttl=600");
    send("POST", "/v2/keys/jobs/nightly", "value=backup-2&ttl=600");
    browser.open(member.clientUrl().resolve("/ui"));
    browser.await("document.querySelectorAll('[role=treeitem]').length >= 3");
    browser.await("document.getElementById('locks').rows.length === 3");
    String locks = browser.ask("document.getElementById('locks').innerText");
    assertTrue(locks.contains("backup-1") && locks.contains("node-7"), locks);
    assertFalse(locks.contains("backup-2"), locks);
    browser.await("document.getElementById('members').innerText.includes('leader')");
    assertEquals(
        "Healthy: a single member, which may not fail.",
        browser.ask("document.getElementById('headline').textContent"));

    // By keyboard: into app, into config, to its first key.
    browser.ask("document.querySelector('[role=treeitem]').focus()");
    for (String key : List.of("ArrowRight", "ArrowDown", "ArrowRight", "ArrowDown")) {
      browser.press(key);
    }
    browser.await("document.getElementById('key').textContent === '/app/config/greeting'");
    assertEquals(
        "<img src=x onerror=document.title='run'>",
        browser.ask("document.getElementById('value').textContent"));

    put("app/config/greeting", "changed");
    browser.await("document.getElementById('value').textContent === 'changed'");
    browser.await("document.getElementById('changes').innerText.includes('changed')");
    browser.photograph(PICTURES.resolve("ui-light.png"));
    send("DELETE", "/v2/keys/app/config/greeting", "");
    browser.await("document.getElementById('key').textContent.endsWith('is gone')");
    browser.setDark(true);
    browser.setWidth(390);
    assertEquals("true", browser.ask("document.documentElement.scrollWidth <= innerWidth"));
    browser.photograph(PICTURES.resolve("ui-dark.png"));
    browser.setWidth(1280);
    browser.setDark(false);
    assertEquals("Conclave", browser.ask("document.title"));
  }

  /** A row that is pressed is the row that is released, whatever comes and goes around it. */
  @Test
  void noClickIsLostWhileKeysChange() throws Exception {
    put("clicks/m/key", "1");
    put("clicks/z", "1");
    browser.open(member.clientUrl().resolve("/ui#/clicks/m/key"));
    String row = "[data-key='/clicks/m']";
    browser.await("document.querySelector(\"" + row + "\")?.ariaExpanded === 'true'");
    var busy = new AtomicBoolean(true);
    var writes = new AtomicInteger();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> {
              try {
                while (busy.get()) {
                  int number = writes.incrementAndGet();
                  put("clicks/a" + number % 7, "" + number);
                  put("clicks/m/key", "" + number);
                  send("DELETE", "/v2/keys/clicks/a" + (number + 3) % 7, "");
                }
              } catch (IOException failed) {
                throw new UncheckedIOException(failed);
              }
            });
    try {
      for (int click = 1; click <= 20; click++) {
        int before = writes.get();
        browser.click(row);
        browser.await(
            "document.querySelector(\"%s\").ariaExpanded === '%b'".formatted(row, click % 2 == 0));
        while (writes.get() == before && !writer.isDone()) {
          Thread.onSpinWait();
        }
      }
    } finally {
      busy.set(false);
      writer.get(1, TimeUnit.MINUTES);
    }
    assertTrue(writes.get() > 5, "only " + writes + " changes");
  }

  @Test
  void withUsersThePageAsksForOne() throws Exception {
    put("secret", "42");
    send("PUT", "/v2/auth/users/root", "{\"user\":\"root\",\"password\":\"secret\"}");
    put("team/a", "of app");
    send("PUT", "/v2/auth/roles/app", APP_ROLE);
    send("PUT", "/v2/auth/users/app", APP_USER);
    send("PUT", "/v2/auth/enable", "");
    send("DELETE", "/v2/auth/roles/guest", "", ROOT);
    try {
      browser.open(member.clientUrl().resolve("/ui"));
      browser.await("!document.getElementById('login').hidden");
      browser.await(
          "document.getElementById('problem').textContent.includes('Log in to read keys')");
      assertEquals("false", browser.ask("document.body.innerText.includes('secret')"));
      browser.photograph(PICTURES.resolve("ui-login.png"));
      logIn("app", "wrong");
      browser.await("document.getElementById('problem').textContent.includes('Wrong user name')");
      logIn("app", "secret");
      browser.await("document.getElementById('name').textContent === 'app'");
      browser.await("document.getElementById('tree').innerText.includes('a = of app')");
      assertEquals("false", browser.ask("document.body.innerText.includes('secret = 42')"));
      browser.click("#logout");
      browser.await("!document.getElementById('login').hidden");
      logIn("root", "secret");
      browser.await("document.getElementById('tree').innerText.includes('secret = 42')");
    } finally {
      send("DELETE", "/v2/auth/enable", "", ROOT);
    }
  }

  private static void logIn(String user, String password) throws Exception {
    browser.ask(
        "document.getElementById('user').value = '%s';document.getElementById('password').value = '%s';"
                .formatted(user, password)
            + "document.querySelector('#login button').click()");
  }

  /**
   * The page's host name now resolves to the member, which the browser treats as the same origin.
   */
  @Test
  void aPageWhoseNameWasReboundCanNotWrite() throws Exception {
    put("mine", "untouched");
    browser.open(URI.create("http://page.example:" + member.clientUrl().getPort() + "/version"));
    for (String method : List.of("POST", "PUT", "DELETE")) {
      String request =
          "fetch('/v2/keys/mine', {method: '%s', body: new URLSearchParams('value=stolen')})"
              .formatted(method);
      assertEquals("403", browser.ask(request + ".then(r => r.status)"), method);
    }
    assertEquals("untouched", value());
  }

  /** Neither a form nor a script of that page can write. */
  @Test
  void aPageOfAnotherOriginCanNotWrite() throws Exception {
    put("mine", "untouched");
    HttpServer elsewhere =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String key = member.clientUrl() + "/v2/keys/mine";
    byte[] page =
        ("<form method=post action='" + key + "'><input name=value value=stolen></form>")
            .getBytes(UTF_8);
    elsewhere.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Content-Type", "text/html");
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
          exchange.close();
        });
    elsewhere.start();
    try {
      URI address = URI.create("http://127.0.0.1:" + elsewhere.getAddress().getPort() + "/");
      browser.open(address);
      for (String method : List.of("POST", "PUT", "DELETE")) {
        String request =
            "{method: '" + method + "', mode: '%s', body: new URLSearchParams('value=stolen')}";
        for (String mode : List.of("cors", "no-cors")) {
          browser.ask(
              "fetch('%s', %s).then(r => r.status, e => 'refused')"
                  .formatted(key, request.formatted(mode)));
        }
      }
      assertEquals("untouched", value());
      browser.ask("document.forms[0].submit()");
      browser.await("location.href === '" + key + "'");
      browser.await("document.body.innerText.includes('--cors')");
      assertEquals("untouched", value());
    } finally {
      elsewhere.stop(0);
    }
  }

  private static String value() throws IOException {
    String answer = send("GET", "/v2/keys/mine", "");
    return answer.replaceFirst("(?s).*\"value\":\"([^\"]*)\".*", "$1");
  }

  private static void put(String key, String value) throws IOException {
    send("PUT", "/v2/keys/" + key, "value=" + URLEncoder.encode(value, UTF_8));
  }

  private static String send(String method, String path, String body, WireHeader... more)
      throws IOException {
    WireRequest form = WireRequest.form(method, path, body);
    List<WireHeader> headers = Stream.concat(form.headers().stream(), Stream.of(more)).toList();
    WireRequest request = new WireRequest(method, path, headers, form.body());
    return WireConnection.exchange(member.clientUrl(), request, PATIENCE).body().utf8();
  }
}
