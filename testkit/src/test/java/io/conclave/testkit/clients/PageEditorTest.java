package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.conclave.json.JsonMappers;
import io.conclave.junit.ConclaveCluster;
import io.conclave.junit.Fault;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import tools.jackson.databind.JsonNode;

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
    // Like a member on a public address, this one accepts every host name.
    cluster =
        ConclaveCluster.builder()
            .withAdditionalArgs("--ui=edit", "--bcrypt-cost=4", "--host-whitelist=*")
            .start();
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

  /** A dialog with typed text would keep the next test from leaving the page. */
  @AfterEach
  void closeTheDialog() throws Exception {
    browser.ask("document.getElementById('editor')?.close()");
  }

  @Test
  @Tag("gate")
  void jsonOnOneLineIsEditedIndentedAndKeepsItsForm() throws Exception {
    String stored = "{\"2\": 1.50, \"1\": [12345678901234567890,2], \"é\": \"\\u00e9\"}\n";
    put("/line", stored, "");
    openEditor("/line");
    assertTrue(browser.ask("text.value").startsWith("{\n  \"2\": 1.50,\n  \"1\": [\n    1234"));
    replace("1.50", "2.50,\n\"new\":[1,\n  2]");
    awaitText("difference", "- 2: 1.50", "+ 2: 2.50", "+ new[1]: 2");
    browser.photograph(PICTURES.resolve("edit-json.png"));
    confirm();
    assertEquals(stored.replace("1.50", "2.50, \"new\": [1,2]"), valueOf("/line"));
  }

  @Test
  void irregularSpacesAndRepeatedNamesStayAndTheIndentationCanBeTurnedOff() throws Exception {
    put("/odd", " { \"a\":1 ,\"a\":  2, \"b\":{ } }", "");
    openEditor("/odd");
    replace("1", "3");
    awaitText("difference", "\"a\": 3,");
    browser.click("#indent");
    assertEquals(" { \"a\":3 ,\"a\":  2, \"b\":{ } }", browser.ask("text.value"));
    replace("{ }", "{\n}");
    confirm();
    assertEquals(" { \"a\":3 ,\"a\":  2, \"b\":{\n} }", valueOf("/odd"));
  }

  @Test
  void everyChangeOfALongValueIsShown() throws Exception {
    String words = " some words".repeat(500);
    for (String value :
        List.of(
            "first" + words + " last",
            "{\"text\":\"first" + words + " last\"}",
            "first\n" + "line\n".repeat(2000) + "last")) {
      String key = "/long" + value.length();
      put(key, value, "");
      openEditor(key);
      replace("first", "early");
      replace("last", "late");
      awaitText("difference", "first", "early", "last", "late");
      assertTrue(browser.ask("difference.innerText").length() < 500);
      discard();
    }

    put("/many", "[" + "1,".repeat(600) + "1]", "");
    edit("/many", "[" + "2,".repeat(600) + "\"end\"]");
    awaitText("difference", "more lines of the difference");
    browser.click(".rest");
    awaitText("difference", "\"end\"");
    discard();
  }

  @Test
  void aConflictShowsBothChangesAndFitsANarrowScreen() throws Exception {
    put("/both", "{\"mine\":1,\"theirs\":1}", "");
    edit("/both", "{\"mine\":2,\"theirs\":1}");
    put("/both", "{\"mine\":1,\"theirs\":3}", "");
    browser.setWidth(375);
    try {
      browser.click("#save");
      awaitText("conflict", "- theirs: 1", "+ theirs: 3");
      assertFalse(browser.ask("conflict.innerText").contains("mine"));
      awaitText("difference", "+ mine: 2", "- theirs: 3");
      browser.photograph(PICTURES.resolve("edit-narrow.png"));
      assertTrue(Integer.parseInt(browser.ask("text.clientHeight")) > 150);
      discard();
    } finally {
      browser.setWidth(1300);
    }
  }

  @Test
  void aValueFromBeforeACompactionIsRestored() throws Exception {
    put("/setting", "good", "");
    put("/unrelated", "1", "");
    put("/unrelated", "2", "");
    String revision = get("/unrelated").path("mod_revision").asString();
    send("POST", "/v3/kv/compaction", "{\"revision\":" + revision + ",\"physical\":true}");
    put("/setting", "mistaken", "");
    open("/setting");
    awaitText("history", "mistaken", "Restore previous");
    click("[id$=-replaced]");
    confirm();
    assertEquals("good", valueOf("/setting"));
  }

  @Test
  void aKeyThatExpiresDuringAnEditDoesNotBecomePermanentUnannounced() throws Exception {
    send("PUT", "/v2/keys/session", "value=old&ttl=900");
    edit("/session", "new");
    send("PUT", "/v2/keys/session", "value=old&ttl=1");
    awaitText("value-card", "This key does not exist.");
    browser.click("#save");
    awaitText("conflict", "the TTL of this key has expired");
    awaitText("warnings", "will now be permanent");
    discard();
  }

  @Test
  void aByteOrderMarkStaysFirstUnlessItIsRemoved() throws Exception {
    put("/ini", "\uFEFFa=1\r\n", "");
    openEditor("/ini");
    browser.type("z=0\n");
    confirm();
    assertEquals("\uFEFFz=0\r\na=1\r\n", valueOf("/ini"));
    openEditor("/ini");
    browser.click("#mark");
    awaitText("difference", "a byte order mark is removed");
    confirm();
    assertEquals("z=0\r\na=1\r\n", valueOf("/ini"));
  }

  @Test
  void tabStopsAtOneKeyOfTheList() throws Exception {
    for (String name : List.of("a", "b", "c")) {
      put("/tab/" + name, "", "");
    }
    open("/tab/b");
    awaitText("key", "/tab/b");
    assertEquals(
        "-1,0,-1", browser.ask("[...keys.querySelectorAll('a')].map(a => a.tabIndex).join()"));
  }

  @Test
  void anUnlistedHostNameIsRefusedBeforeTyping() throws Exception {
    put("/named", "1", "");
    int port = cluster.member(0).clientEndpoint().getPort();
    browser.open(URI.create("http://page.example:" + port + "/ui#/named"));
    click("#change");
    awaitText("warnings", "--host-whitelist");
    assertEquals("true", browser.ask("text.readOnly"));
    discard();
  }

  @Test
  void aKeyIsCreatedDeletedAndRestored() throws Exception {
    open("/new/");
    click("#create");
    awaitText("warnings", "Add a name");
    assertEquals("true", browser.ask("save.ariaDisabled"));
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
    browser.await("document.activeElement.id === 'value-card'");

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
    awaitText("conflict", "another client has written this key", "+ port: 3");
    browser.photograph(PICTURES.resolve("edit-conflict.png"));
    browser.press("Escape");
    awaitText("warnings", "Press Esc again");
    assertEquals("{\n  \"port\": 3\n}", valueOf("/json"));
    browser.click("#overwrite");
    browser.await("!editor.open");
    assertEquals("{\n  \"port\": 2,\n}", valueOf("/json"));
  }

  @Test
  @Tag("gate")
  void noRepeatedConfirmationOverwritesAChangeOfAnotherClient() throws Exception {
    put("/repeat", "first", "");
    edit("/repeat", "mine");
    put("/repeat", "second", "");
    browser.pressWithControl("Enter");
    awaitConflict("+ second");
    browser.pressWithControl("Enter");
    assertNothingIsSent();
    browser.ask("save.focus()");
    browser.holdEnter(3);
    assertNothingIsSent();
    browser.click("#save");
    assertNothingIsSent();

    put("/repeat", "third", "");
    browser.ask("overwrite.focus()");
    browser.holdEnter(0);
    awaitConflict("+ third");
    assertEquals("conflict", browser.ask("document.activeElement.id"));
    browser.holdEnter(3);
    assertNothingIsSent();
    assertEquals("third", valueOf("/repeat"));
    browser.click("#overwrite");
    browser.await("!editor.open");
    assertEquals("mine", valueOf("/repeat"));
  }

  @Test
  void aSecondClickDoesNotConfirmASecondConflict() throws Exception {
    put("/twice", "first", "");
    edit("/twice", "mine");
    put("/twice", "second", "");
    browser.click("#save");
    awaitConflict("+ second");
    put("/twice", "third", "");
    // The page's clock stands still, so both clicks are a double click on a slow machine too.
    browser.ask("performance.now = () => 1");
    try {
      browser.click("#overwrite");
      awaitConflict("+ third");
      browser.click("#overwrite");
      assertNothingIsSent();
    } finally {
      browser.ask("delete performance.now");
    }
    assertEquals("third", valueOf("/twice"));
  }

  @Test
  void aNewKeyWarnsOfAnExistingNameAndOfBrokenJsonAndKeepsItsDraft() throws Exception {
    put("/taken/name", "theirs", "");
    open("/taken/");
    awaitText("keys", "theirs");
    click("#create");
    browser.type("name");
    browser.press("Enter");
    browser.type("{\"port\": 1");
    awaitText("warnings", "looks like JSON");
    awaitConflict("This key already exists");
    browser.pressWithControl("Enter");
    assertNothingIsSent();
    browser.click("#cancel");
    browser.click("#cancel");
    awaitText("warnings", "Your text is not saved.");
    browser.click("#discard");
    browser.await("!editor.open");
    assertEquals("theirs", valueOf("/taken/name"));
  }

  @Test
  void aHungMemberIsReportedWithinSecondsAndThePageRecoversAtOnce() throws Exception {
    put("/hung", "before", "");
    open("/hung");
    awaitText("value", "before");
    awaitText("headline", "a single member");
    long begun = System.nanoTime();
    Fault hang = cluster.member(0).cutClients();
    try (hang) {
      browser.click("#change");
      awaitText("notice", "Waiting for the member");
      awaitText("headline", "has not reported its state");
    }
    browser.await("editor.open && !notice.innerText");
    awaitText("headline", "a single member");
    put("/hung", "during", "");
    awaitText("value", "during");
    put("/hung", "after", "");
    awaitText("value", "after");
    Duration taken = Duration.ofNanos(System.nanoTime() - begun);
    assertTrue(taken.toSeconds() < 28, () -> "the page waited for a timeout or a pause: " + taken);
  }

  private static void awaitConflict(String text) throws Exception {
    awaitText("conflict", text);
    browser.await("overwrite.ariaDisabled === 'false'");
  }

  /** A confirmation locks the text at once, and closes the dialog when it has succeeded. */
  private static void assertNothingIsSent() throws Exception {
    assertEquals("true", browser.ask("editor.open && !text.readOnly"));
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
    assertEquals("a+b & ä", node.path("value").asString());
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
      openEditor("/shared");
      awaitText("warnings", "This user may not write this.");
      assertEquals("true", browser.ask("text.readOnly"));
      discard();
      click("#create");
      awaitText("warnings", "This user may not write this.");
      browser.type("team/b");
      browser.await("!text.readOnly && !warnings.innerText");
      replace("new-key", "team", "other");
      awaitText("warnings", "This user may not write this.");
      discard();
      edit("/team/a", "2");
      send("PUT", "/v2/auth/users/app", "{\"user\":\"app\",\"password\":\"q\"}", ROOT);
      browser.await("editor.contains(login) && !login.hidden");
      browser.ask("password.value = 'q'; login.requestSubmit()");
      browser.await("login.hidden");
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

  private static void openEditor(String fragment) throws Exception {
    open(fragment);
    browser.await("document.getElementById('key')?.innerText === decodeURI('" + fragment + "')");
    click("#change");
  }

  private static void edit(String fragment, String text) throws Exception {
    openEditor(fragment);
    browser.ask("document.activeElement.select()");
    browser.type(text);
  }

  private static void replace(String old, String typed) throws Exception {
    replace("text", old, typed);
  }

  /** Selects the first occurrence of a text in a field, and types over it. */
  private static void replace(String id, String old, String typed) throws Exception {
    browser.ask(
        """
        ((field, old) => {
          field.focus();
          field.setSelectionRange(field.value.indexOf(old), field.value.indexOf(old) + old.length);
        })(document.getElementById('%s'), '%s')\
        """
            .formatted(id, old));
    browser.type(typed);
  }

  private static void discard() throws Exception {
    browser.click("#cancel");
    browser.ask("document.querySelector('#editor[open] #discard')?.click()");
    browser.await("!editor.open");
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
    return new String(Base64.getDecoder().decode(get(key).path("value").asString()), UTF_8);
  }

  private static JsonNode send(String method, String path, String body, WireHeader... more)
      throws IOException {
    WireRequest form = WireRequest.form(method, path, body);
    List<WireHeader> headers = new ArrayList<>(form.headers());
    headers.addAll(List.of(more));
    var request = new WireRequest(method, path, headers, form.body());
    URI member = cluster.member(0).clientEndpoint();
    return JsonMappers.create()
        .readTree(WireConnection.exchange(member, request, Duration.ofMinutes(1)).body().utf8());
  }
}
