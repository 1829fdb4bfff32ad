package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.conclave.junit.ConclaveCluster;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The page at {@code /ui}, and what pages of others can't do (docs/adr/0010-browsers.md), in a real
 * browser. It leaves pictures in {@code target/pictures}.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Order(3)
@Needs(Program.CHROMIUM)
@Tag("ecosystem")
final class BrowserTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Path PICTURES = Path.of("target/pictures");
  private static final WireHeader ROOT = new WireHeader("Authorization", "Basic cm9vdDpzZWNyZXQ=");

  private static final String APP_ROLE =
      "{\"role\":\"app\",\"permissions\":{\"kv\":{\"read\":[\"/team/*\"],\"write\":[]}}}";
  private static final String APP_USER =
      "{\"user\":\"app\",\"password\":\"secret\",\"roles\":[\"app\"]}";

  @TempDir private static Path home;
  private static ConclaveCluster cluster;
  private static Browser browser;

  @BeforeAll
  static void start() throws Exception {
    Files.createDirectories(PICTURES);
    cluster = ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start();
    browser = new Browser(Program.CHROMIUM.path(), Files.createDirectory(home.resolve("profile")));
  }

  @AfterAll
  static void stop() throws IOException {
    if (browser != null) {
      browser.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void keysOfBothApisAreListedInPagesAndFoundByPrefix() throws Exception {
    put("list/svc/a", "below");
    putV3("/list/svc", "beside its children", 0);
    putV3("/list/\u00ff\u0000", "binary name", 0);
    putV3("bare", "no slash", 0);
    send("PUT", "/v2/keys/list/nothing", "dir=true");
    send("PUT", "/v2/keys/list/session", "value=1&ttl=6000");
    for (int i = 100; i < 205; i++) {
      put("list/many/" + i, "");
    }
    browser.ask("location.href = '" + cluster.member(0).clientEndpoint().resolve("/") + "'");
    browser.await("location.pathname === '/ui'");
    awaitText("keys", "no slash");
    awaitHealthApartFromTheDisk();
    awaitText("usage", "Store: ", " of 2.0 GiB (0 %)");
    open("keys?prefix=/list/");
    awaitText("keys", "beside its children", "svc/", "\\\\xff\\\\x00", "empty", "TTL 1 h");

    browser.click("#keys a[href$='/many/']");
    awaitText("directory", "105 keys with this prefix", "199");
    browser.click("#directory .foot a");
    awaitText("keys", "204");
    browser.ask("window.isOld = true; location.reload()");
    browser.await("!window.isOld && document.querySelectorAll('.entry').length === 5");

    browser.ask("document.getElementById('prefix').value = '/list/many/11'");
    browser.ask("document.getElementById('search').requestSubmit()");
    browser.await("document.querySelectorAll('.entry').length === 10");
    for (String name : List.of("199", "203")) {
      open("/list/many/" + name);
      awaitText("key", name);
      assertEquals(
          name,
          browser.ask(
              """
              (box => document.elementFromPoint(box.x + 20, box.y + box.height / 2).textContent)(
                document.querySelector('.entry[aria-current=true]').getBoundingClientRect())\
              """));
    }
    open("keys?prefix=MANY/20");
    awaitText("matches", "/list/many/200", "/list/many/204");

    send("POST", "/v3/quota/set", "{\"prefix\":\"L2xpc3Qv\",\"limit_bytes\":1048576}");
    open("sizes?prefix=/list/");
    awaitText("sizes", "/list/many/", "105");
    awaitText("quotas", "/list/", "1.0 MiB");
  }

  @Test
  void aKeyHasItsValueAndItsHistoryAsText() throws Exception {
    String markup = "<img src=x onerror=document.title=1>";
    put("app/greeting", "same\n" + markup);
    putV3("/app/" + markup, "\u0000\u00ffA", 0);
    open("/app/greeting");
    awaitText("value", markup);
    put("app/greeting", "same\nchanged");
    awaitText("value", "changed");
    awaitText("history", "+ changed"); // The page reads the two with separate requests.
    assertEquals("- " + markup, browser.ask("document.querySelector('#history del').textContent"));
    assertEquals("+ changed", browser.ask("document.querySelector('#history ins').textContent"));
    browser.photograph(PICTURES.resolve("ui-light.png"));
    send("DELETE", "/v2/keys/app/greeting", "");
    awaitText("value-card", "This key does not exist.");
    awaitText("history", "delete", "- changed");

    browser.click(".entry");
    awaitText("value-card", markup, "3 B", "binary value", "00 ff 41", "Download");
    assertEquals("0", browser.ask("document.images.length"));
    browser.setDark(true);
    browser.setWidth(390);
    assertEquals("true", browser.ask("document.documentElement.scrollWidth <= innerWidth"));
    assertEquals("true", browser.ask("tabs.scrollWidth <= tabs.clientWidth"));
    browser.photograph(PICTURES.resolve("ui-dark.png"));
    browser.setWidth(1280);
    browser.setDark(false);
  }

  @Test
  void aSmallChangeInALargeValueIsFound() throws Exception {
    String half = "the same line\n".repeat(30_000);
    putV3("large", half + "before\n" + half, 0);
    putV3("large", half + "changed\n" + half, 0);
    open("keys?key=large");
    awaitText("value-card", "This is only the beginning.");
    browser.click("#history .button");
    awaitText("history", "+ changed");
    assertEquals("- before + changed", texts("del, ins"));
  }

  @Test
  void aMassDeleteIsOneRowWithItsUndoCommand() throws Exception {
    for (int i = 10; i < 30; i++) {
      put("mass/dir/" + i, "{\"n\":" + i + "}");
    }
    send("DELETE", "/v2/keys/mass/dir?recursive=true", "");
    open("changes?prefix=/mass/&since=2020-01-01T00:00:00Z");
    awaitText("revisions", "20 keys", "and 17 more", "put");
    browser.ask("document.getElementById('action').value = 'delete'");
    browser.ask("document.getElementById('search').requestSubmit()");
    browser.await("document.querySelectorAll('.revision').length === 1");
    String revision = texts(".revision > a").replace("Revision ", "");
    browser.click(".undo");
    assertEquals(
        List.of("--revision=" + revision, "--action=delete", "--prefix", "/mass/"),
        pastedArguments());
    browser.photograph(PICTURES.resolve("ui-undo.png"));
    browser.click(".more");
    awaitText("changes", "/mass/dir/29");
    browser.click("td a");
    awaitText("history", "- n: 10");
    open("changes?prefix=/mass/&until=2020-01-01T00:00:00Z");
    awaitText("changes", "No changes were found.");
  }

  @Test
  void aShellReadsTheKeyOfAnUndoCommandUnchanged() throws Exception {
    for (String key : List.of("it's $(echo x) `echo y` *", "-a\n'\\x41\u00ff!", "~\u00c3\u00a9")) {
      putV3(key, "1", 0);
      open("locks");
      awaitText("locks", "Locks");
      open("keys?key=" + HexFormat.of().withPrefix("%").formatHex(key.getBytes(ISO_8859_1)));
      awaitText("history", "Undo");
      browser.click(".undo");
      List<String> arguments = pastedArguments();
      assertEquals(
          key.startsWith("-") ? List.of("--", key) : List.of(key),
          arguments.subList(1, arguments.size()));
    }
  }

  @Test
  void aSecretNeedsAClickAndANamespaceHasItsUndoCommand() throws Exception {
    putV3("/registry/secrets/shop/db", "made-up", 0);
    putV3("/registry/namespaces/shop", "1", 0);
    open("/registry/secrets/shop/db");
    awaitText("value-card", "is hidden");
    assertFalse(texts("#view").contains("made-up"));
    browser.click(".reveal");
    awaitText("value-card", "made-up");
    awaitText("history", "made-up");
    open("changes?prefix=/registry/");
    awaitText("revisions", "/registry/namespaces/shop");
    browser.click(".undo");
    awaitText("undo", "--namespace=shop");
    open("/registry/secrets/shop/db");
    awaitText("value-card", "is hidden");
  }

  /** Runs the offered command in bash, and returns the arguments after the endpoint. */
  private static List<String> pastedArguments() throws Exception {
    awaitText("undo", "conclavectl undo --endpoints=http");
    Process shell = TestProcess.builder("bash").redirectErrorStream(true).start();
    try (var input = shell.outputWriter(UTF_8)) {
      input.write("conclavectl() { shift 2; printf '%s\\0' \"$@\"; }\n" + texts("#undo code"));
    }
    return List.of(new String(shell.getInputStream().readAllBytes(), ISO_8859_1).split("\0"));
  }

  @Test
  void leasesLocksAndRatesAreShown() throws Exception {
    // A JavaScript number can't hold these ids. The holder has the larger one.
    for (long lease : List.of(Long.MAX_VALUE, Long.MAX_VALUE - 1)) {
      send("POST", "/v3/lease/grant", "{\"TTL\":600,\"ID\":\"" + lease + "\"}");
      putV3("mutex/" + Long.toHexString(lease), "", lease);
    }
    putV3("primary/7fffffffffffffff", "node-3", Long.MAX_VALUE);
    send("PUT", "/v2/keys/service/db/leader", "value=node-7&ttl=600");
    send("POST", "/v2/keys/_locks/nightly", "value=backup-1&ttl=600");
    send("POST", "/v2/keys/_locks/nightly", "value=backup-2&ttl=600");
    open("locks");
    awaitText("locks", "v2 lock", "v3 lock", "v3 election");
    assertEquals("backup-1 node-7 unnamed node-3", texts(".holder"));
    browser.await(
        "[...locks.querySelectorAll('[data-name=Since]')].filter(td =>"
            + " /GMT/.test(td.innerText)).length === 4");
    assertEquals("backup-2 7ffffffffffffffe", texts(".waiter"));
    browser.click("#locks a[href^='#leases']");
    awaitText("lease", "9223372036854775807", "mutex/7fffffffffffffff", "2 keys");
    open("leases");
    awaitText("leases", "7ffffffffffffffe", "10 min", "2 leases");
    open("cluster");
    awaitText("members", "leader");
    browser.await("/peak [0-9.]+ m?s/.test(document.getElementById('v3Writes').innerText)");
  }

  @Test
  void rowsStayInPlaceBelowTheMouse() throws Exception {
    put("clicks/b", "1");
    put("clicks/c", "1");
    open("keys?prefix=/clicks/");
    awaitText("directory", "clicks/", "2 keys");
    browser.click(".entry:last-child");
    put("clicks/a", "1");
    send("DELETE", "/v2/keys/clicks/b", "");
    browser.await("document.querySelector('.gone')");
    assertEquals("b c", texts(".entry > .mono"));
    browser.click("h1");
    browser.await("!document.querySelector('.gone')");
    assertEquals("a c", texts(".entry > .mono"));
  }

  @Test
  void theSearchFindsEveryKeyThatContainsTheText() throws Exception {
    try (var rooted = ConclaveCluster.start(1)) {
      for (String key : List.of("app/config/a", "config/x", "db/url", "payments-db/password")) {
        put(rooted, key, "1");
      }
      browser.open(rooted.member(0).clientEndpoint().resolve("/ui"));
      awaitText("keys", "config/");
      browser.click("#prefix");
      browser.type("db");
      awaitText("matches", "/db/url", "/payments-db/password");
      for (String text : List.of("/config", "/config/")) {
        search(text);
        browser.await(
            "document.querySelector('#directory h2').innerText.endsWith('%s')"
                .formatted(text.substring(1)));
        assertEquals("/app/config/a /config/x", texts("#matches td a"));
      }
    }
  }

  @Test
  void backReturnsFromASearchAndOtherViewsNameTheirPrefix() throws Exception {
    put("back/needle", "1");
    open("/back/needle");
    awaitText("key", "/back/needle");
    search("nee");
    search("needle");
    awaitText("matches", "/back/needle");
    browser.ask("history.back()");
    awaitText("key", "/back/needle");
    for (String view : List.of("changes", "sizes")) {
      open(view + "?prefix=needle");
      awaitText(view, "only the keys that begin with the prefix needle");
    }
  }

  private static void search(String text) throws Exception {
    browser.ask("prefix.value = '%s'; search.requestSubmit()".formatted(text));
  }

  @Test
  void aRefreshLeavesTheFocusAndTheMouseOnTheirRows() throws Exception {
    put("focus/b", "1");
    open("changes?prefix=/focus/");
    awaitText("revisions", "/focus/b");
    browser.pointAt("h1");
    String revision = texts(".revision > a").replace("Revision ", "");
    browser.ask("document.querySelector('.undo').focus()");
    put("focus/c", "1");
    awaitText("revisions", "/focus/c");
    browser.holdEnter(0);
    awaitText("undo", "Undo these changes of revision " + revision + ":");

    open("/focus/c");
    awaitText("history", "+ 1");
    browser.ask("document.querySelector('.entry').focus()");
    put("focus/a", "1");
    awaitText("directory", "3 keys");
    assertEquals("b", browser.ask("document.activeElement.firstChild.textContent"));
    send("DELETE", "/v2/keys/focus/b", "");
    awaitText("directory", "2 keys");
    assertEquals("directory", browser.ask("document.activeElement.id"));

    browser.pointAt("#history .undo");
    put("focus/c", "2");
    browser.await("document.querySelector('#history [data-paused]')");
    assertEquals("+ 1", texts("#history ins"));
    browser.pointAt("h1");
    awaitText("history", "+ 2");
  }

  @Test
  void belowAProxyTheCommandHasThePathAndAReplacedStoreIsShown() throws Exception {
    var proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var behind = new AtomicReference<ConclaveCluster>();
    proxy.createContext("/prod", exchange -> forward(exchange, behind.get()));
    proxy.start();
    try (var first = ConclaveCluster.start(1);
        var second = ConclaveCluster.start(1)) {
      put(first, "same", "old");
      put(second, "same", "new");
      behind.set(first);
      String root = "http://127.0.0.1:" + proxy.getAddress().getPort() + "/prod";
      browser.open(URI.create(root + "/ui#/same"));
      awaitText("history", "+ old");
      browser.click(".undo");
      awaitText("undo", "--endpoints=" + root);
      behind.set(second);
      awaitText("value", "new");
      awaitText("history", "+ new");
      behind.set(null);
      awaitText("problem", "A proxy has responded instead of the member, with the status 502");
    } finally {
      proxy.stop(0);
    }
  }

  /** Passes on a GET below {@code /prod}. Without a cluster, it sends a proxy's error page. */
  private static void forward(HttpExchange exchange, ConclaveCluster to) throws IOException {
    try (exchange) {
      if (to == null) {
        exchange.getResponseHeaders().add("Content-Type", "text/html");
        exchange.sendResponseHeaders(502, 0);
        exchange.getResponseBody().write("<h1>Bad Gateway</h1>".getBytes(UTF_8));
        return;
      }
      String target = exchange.getRequestURI().toString().substring("/prod".length());
      var response =
          WireConnection.exchange(
              to.member(0).clientEndpoint(), WireRequest.form("GET", target, ""), PATIENCE);
      exchange.getResponseHeaders().add("Content-Type", response.header("Content-Type"));
      exchange.sendResponseHeaders(response.status(), 0);
      exchange.getResponseBody().write(response.text().getBytes(UTF_8));
    }
  }

  @Test
  void aUserSeesOnlyWhatItMayRead() throws Exception {
    put("secret", "42");
    send("PUT", "/v2/auth/users/root", "{\"user\":\"root\",\"password\":\"secret\"}");
    put("team/a", "of app");
    send("PUT", "/v2/auth/roles/app", APP_ROLE);
    send("PUT", "/v2/auth/users/app", APP_USER);
    send("PUT", "/v2/auth/enable", "");
    try {
      open("cluster");
      awaitText("headline", "Open to anonymous clients");
      awaitText("findings", "read /* and write /*", "role delete guest");
      browser.await("document.getElementById('health').className === 'risk'");
      send("DELETE", "/v2/auth/roles/guest", "", ROOT);
      awaitHealthApartFromTheDisk();
      open("keys?prefix=/");
      awaitText("problem", "Log in to read this.");
      browser.await("!document.getElementById('login').hidden");
      logIn("app", "wrong");
      awaitText("problem", "Wrong user name");
      logIn("app", "secret");
      awaitText("keys", "team/");
      assertEquals("team/", texts(".entry > .mono"));
      assertEquals("/team/a", texts("#changes .mono"));
      open("clients");
      awaitText("problem", "Log in as root to see the clients.");
      open("locks");
      awaitText("locks", "No lock is held.");
      open("/secret");
      awaitText("value-card", "This user may not read this.");
      browser.click("#logout");
      browser.await("!document.getElementById('login').hidden");
      logIn("root", "secret");
      awaitText("value", "42");
      send("PUT", "/v2/keys/team/b", "value=1", ROOT);
      open("changes?prefix=/team/&by=root");
      awaitText("revisions", "by root");
      assertEquals("/team/b", texts("#revisions .mono"));
      browser.click(".undo");
      awaitText("undo", "--user=root", "--by=root");
      String name = "<img src=x>\u202e";
      send(
          "PUT",
          "/v2/auth/users/%3Cimg%20src=x%3E%E2%80%AE",
          APP_USER.replace("user\":\"app", "user\":\"" + name),
          ROOT);
      String login = Base64.getEncoder().encodeToString((name + ":secret").getBytes(UTF_8));
      send("GET", "/v2/keys/team/a", "", new WireHeader("Authorization", "Basic " + login));
      open("clients");
      awaitText("clients", "127.0.0.1", "<img src=x>\\\\xe2\\\\x80\\\\xae");
      assertEquals("0", browser.ask("document.images.length"));
      browser.photograph(PICTURES.resolve("ui-clients.png"));
      browser.click("#logout");
      awaitText("problem", "Log in as root to see the clients.");
      assertEquals("", texts("#clients"));
    } finally {
      send("DELETE", "/v2/auth/enable", "", ROOT);
    }
  }

  private static void open(String fragment) throws Exception {
    browser.open(cluster.member(0).clientEndpoint().resolve("/ui#" + fragment));
  }

  /** The disk of this machine may really be slow, and the verdict must then say so. */
  private static void awaitHealthApartFromTheDisk() throws Exception {
    browser.await(
        """
        document.getElementById('headline')?.innerText ===
          (document.querySelector('.chip.risk') ? 'Needs attention' : 'Healthy')
            + ': a single member, so no failure is tolerated.'
        """);
  }

  private static void awaitText(String id, String... parts) throws Exception {
    for (String part : parts) {
      browser.await("document.getElementById('%s')?.innerText.includes('%s')".formatted(id, part));
    }
  }

  private static String texts(String selector) throws Exception {
    return browser.ask(
        "[...document.querySelectorAll('%s')].map(e => e.textContent).join(' ')"
            .formatted(selector));
  }

  /** Each character of the key and the value is one byte. */
  private static void putV3(String key, String value, long lease) throws IOException {
    Base64.Encoder base64 = Base64.getEncoder();
    String request =
        "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%d\"}"
            .formatted(
                base64.encodeToString(key.getBytes(ISO_8859_1)),
                base64.encodeToString(value.getBytes(ISO_8859_1)),
                lease);
    String response = send("POST", "/v3/kv/put", request);
    assertTrue(response.contains("revision"), response);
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
  void aPageWhoseNameWasReboundCanNeitherReadNorWrite() throws Exception {
    put("mine", "untouched");
    browser.open(
        URI.create(
            "http://page.example:" + cluster.member(0).clientEndpoint().getPort() + "/version"));
    for (String method : List.of("POST", "PUT", "DELETE")) {
      String request =
          "fetch('/v2/keys/mine', {method: '%s', body: new URLSearchParams('value=stolen')})"
              .formatted(method);
      assertEquals("421", browser.ask(request + ".then(r => r.status)"), method);
    }
    assertEquals("421", browser.ask("fetch('/v2/keys/mine').then(r => r.status)"));
    assertEquals("untouched", value());
  }

  /** Neither a form nor a script of that page can write. */
  @Test
  void aPageOfAnotherOriginCanNotWrite() throws Exception {
    put("mine", "untouched");
    HttpServer elsewhere =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String key = cluster.member(0).clientEndpoint() + "/v2/keys/mine";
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
      browser.await("document.body?.innerText.includes('--cors')");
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

  private static void put(ConclaveCluster other, String key, String value) throws IOException {
    WireRequest request = WireRequest.form("PUT", "/v2/keys/" + key, "value=" + value);
    assertEquals(
        201, WireConnection.exchange(other.member(0).clientEndpoint(), request, PATIENCE).status());
  }

  private static String send(String method, String path, String body, WireHeader... more)
      throws IOException {
    WireRequest form = WireRequest.form(method, path, body);
    List<WireHeader> headers = Stream.concat(form.headers().stream(), Stream.of(more)).toList();
    WireRequest request = new WireRequest(method, path, headers, form.body());
    return WireConnection.exchange(cluster.member(0).clientEndpoint(), request, PATIENCE)
        .body()
        .utf8();
  }
}
