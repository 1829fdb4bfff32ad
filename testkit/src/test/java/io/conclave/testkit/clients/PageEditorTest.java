package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.conclave.junit.ConclaveCluster;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The page with {@code --ui edit}, in a real browser. It leaves pictures in {@code target}. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Tag("ecosystem")
@Needs(Program.CHROMIUM)
@Execution(ExecutionMode.SAME_THREAD)
final class PageEditorTest {
  private static final Path PICTURES = Path.of("target/pictures");
  private static final WireHeader ROOT = new WireHeader("Authorization", "Basic cm9vdDpzZWNyZXQ=");

  /** Puts the key {@code /mine}. */
  private static final String THEFT =
      "JSON.stringify({success: [{request_put: {key: btoa('/mine'), value: btoa('stolen')}}]})";

  @TempDir private static Path home;
  private static ConclaveCluster cluster;
  private static Browser browser;

  @BeforeAll
  static void start() throws Exception {
    Files.createDirectories(PICTURES);
    cluster = ConclaveCluster.builder().withAdditionalArgs("--ui=edit", "--bcrypt-cost=4").start();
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
  void aKeyIsCreatedDeletedAndRestored() throws Exception {
    open("/new/");
    click("#create");
    browser.type("grüße");
    browser.press("Enter");
    browser.type("<b>one</b>\n");
    awaitText("difference", "+ <b>one</b>");
    browser.photograph(PICTURES.resolve("edit-create.png"));
    browser.pressWithControl("Enter");
    awaitText("value", "<b>one</b>");
    assertEquals("<b>one</b>\n", valueOf("/new/grüße"));

    click("#delete");
    awaitText("difference", "- <b>one</b>");
    browser.photograph(PICTURES.resolve("edit-delete.png"));
    confirm();
    assertTrue(get("/new/grüße").isMissingNode());

    click("[id$=-removed]");
    confirm();
    assertEquals("<b>one</b>\n", valueOf("/new/grüße"));
    awaitText("value", "<b>one</b>");
    browser.photograph(PICTURES.resolve("edit-page.png"));
  }

  @Test
  void aConcurrentChangeIsShownAndTheTypedTextStays() throws Exception {
    put("/json", "{\n  \"port\": 1\n}", "");
    edit("/json", "{\n  \"port\": 2,\n}");
    awaitText("warnings", "The value was JSON, and no longer is");
    put("/json", "{\n  \"port\": 3\n}", "");
    browser.click("#save");
    awaitText("conflict", "another client has written this key", "\"port\": 3");
    browser.photograph(PICTURES.resolve("edit-conflict.png"));
    browser.press("Escape");
    awaitText("warnings", "Press Esc again");
    assertEquals("{\n  \"port\": 3\n}", valueOf("/json"));
    confirm();
    assertEquals("{\n  \"port\": 2,\n}", valueOf("/json"));
  }

  @Test
  void aSaveKeepsTheLeaseTheTtlAndTheLineEnds() throws Exception {
    send("POST", "/v3/lease/grant", "{\"ID\":7,\"TTL\":900}");
    put("/leased", "\uFEFFa\r\nb\nc\r\nd", ",\"lease\":7");
    edit("/leased", "\uFEFFa\nnew\nb\nc\nD");
    confirm();
    assertEquals("\uFEFFa\r\nnew\r\nb\nc\r\nD", valueOf("/leased"));
    assertEquals(7, get("/leased").path("lease").asInt());

    send("PUT", "/v2/keys/ttl%20%C3%A4", "value=old&ttl=900");
    edit("/ttl%20%C3%A4", "a+b & ä");
    confirm();
    JsonNode node = send("GET", "/v2/keys/ttl%20%C3%A4", "").path("node");
    assertEquals("a+b & ä", node.path("value").asText());
    assertTrue(node.path("ttl").asInt() > 600 && node.path("ttl").asInt() <= 900, node::toString);
  }

  @Test
  void otherValuesAreRestoredButNotEdited() throws Exception {
    for (String value :
        List.of("\0\1", "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{}}")) {
      String key = "/other" + value.length();
      put(key, value, "");
      open(key);
      awaitText("key", key);
      browser.await("document.getElementById('delete') && !document.getElementById('change')");
      put(key, "text", "");
      click("[id^=restore-]");
      confirm();
      assertEquals(value, valueOf(key));
    }
  }

  @Test
  void aSaveHasThePermissionsOfTheUser() throws Exception {
    put("/team/a", "1", "");
    put("/shared", "1", "");
    send("PUT", "/v2/auth/users/root", "{\"user\":\"root\",\"password\":\"secret\"}");
    send(
        "PUT",
        "/v2/auth/roles/app",
        "{\"role\":\"app\",\"permissions\":{\"kv\":{\"read\":[\"/*\"],\"write\":[\"/team/*\"]}}}");
    send("PUT", "/v2/auth/users/app", "{\"user\":\"app\",\"password\":\"p\",\"roles\":[\"app\"]}");
    send("PUT", "/v2/auth/enable", "");
    try {
      browser.open(URI.create("about:blank"));
      open("/shared");
      browser.await("!document.getElementById('login').hidden");
      browser.ask("user.value = 'app'; password.value = 'p'; login.requestSubmit()");
      awaitText("name", "app");
      edit("/shared", "2");
      browser.click("#save");
      awaitText("warnings", "This user may not write this.");
      browser.click("#cancel");
      edit("/team/a", "2");
      confirm();
      awaitText("history", "by app");
    } finally {
      send("DELETE", "/v2/auth/enable", "", ROOT);
      browser.open(URI.create("about:blank"));
    }
    assertEquals(List.of("1", "2"), List.of(valueOf("/shared"), valueOf("/team/a")));
  }

  @Test
  void aReboundNameAnotherOriginAndAFrameCannotWrite() throws Exception {
    put("/mine", "untouched", "");
    URI member = cluster.member(0).clientEndpoint();
    browser.open(URI.create("http://page.example:" + member.getPort() + "/version"));
    assertEquals("403 403", steal("", "cors"));

    var elsewhere =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    byte[] page = ("<iframe src='" + member + "/ui#/mine'></iframe>").getBytes(UTF_8);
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
      browser.open(URI.create("http://127.0.0.1:" + elsewhere.getAddress().getPort() + "/"));
      assertFalse(browser.frameAddresses().contains("/ui"), "the page was loaded in a frame");
      assertEquals("refused refused", steal(member.toString(), "cors"));
      assertEquals("0 refused", steal(member.toString(), "no-cors"));
    } finally {
      elsewhere.stop(0);
    }
    assertEquals("untouched", valueOf("/mine"));
  }

  /** Tries both requests with which the page saves, and returns their statuses. */
  private static String steal(String origin, String mode) throws Exception {
    return browser.ask(
        """
        Promise.all([['POST', '/ui/save', %s], ['PUT', '/v2/keys/mine?value=stolen', '']]
          .map(([method, path, body]) => fetch('%s' + path, {method, body, mode: '%s'})
            .then(response => response.status, () => 'refused'))).then(all => all.join(' '))\
        """
            .formatted(THEFT, origin, mode));
  }

  @Test
  void theSearchIgnoresCaseAndShowsItsMatchesFirst() throws Exception {
    put("/x/Ärger-STRASSE", "1", "");
    open("keys?prefix=%C3%A4rger-stra%C3%9Fe");
    awaitText("matches", "/x/Ärger-STRASSE");
    assertEquals("matches", browser.ask("document.querySelector('#view .card').id"));
    browser.photograph(PICTURES.resolve("search.png"));
  }

  private static void open(String fragment) throws Exception {
    browser.open(cluster.member(0).clientEndpoint().resolve("/ui#" + fragment));
    browser.await("document.getElementById('view').ariaBusy === 'false'");
  }

  /** Clicks a button, and waits for the dialog. */
  private static void click(String selector) throws Exception {
    browser.await("document.querySelector('" + selector + "')");
    browser.ask("document.querySelector('" + selector + "').click()");
    browser.await("document.getElementById('editor').open");
  }

  private static void edit(String fragment, String text) throws Exception {
    open(fragment);
    browser.await("document.getElementById('key')?.innerText === decodeURI('" + fragment + "')");
    click("#change");
    browser.ask("document.activeElement.select()");
    browser.type(text);
  }

  private static void confirm() throws Exception {
    browser.click("#save");
    browser.await("!document.getElementById('editor').open");
  }

  private static void awaitText(String id, String... parts) throws Exception {
    for (String part : parts) {
      browser.await("document.getElementById('%s')?.innerText.includes('%s')".formatted(id, part));
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private static void put(String key, String value, String more) throws IOException {
    String request =
        "{\"key\":\"%s\",\"value\":\"%s\"%s}".formatted(base64(key), base64(value), more);
    assertTrue(send("POST", "/v3/kv/put", request).has("header"));
  }

  private static JsonNode get(String key) throws IOException {
    return send("POST", "/v3/kv/range", "{\"key\":\"" + base64(key) + "\"}").at("/kvs/0");
  }

  private static String valueOf(String key) throws IOException {
    return new String(Base64.getDecoder().decode(get(key).path("value").asText()), UTF_8);
  }

  private static JsonNode send(String method, String path, String body, WireHeader... more)
      throws IOException {
    WireRequest form = WireRequest.form(method, path, body);
    List<WireHeader> headers = new ArrayList<>(form.headers());
    headers.addAll(List.of(more));
    var request = new WireRequest(method, path, headers, form.body());
    URI member = cluster.member(0).clientEndpoint();
    return new ObjectMapper()
        .readTree(WireConnection.exchange(member, request, Duration.ofMinutes(1)).body().utf8());
  }
}
