package io.conclave.testkit.clients;

import io.conclave.json.JsonMappers;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A headless Chromium with one page, driven over its DevTools protocol. Every host name resolves to
 * this machine, so it contacts only the test's servers.
 */
final class Browser implements AutoCloseable {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final long PATIENCE_SECONDS = 60;

  private final Process process;
  private final HttpClient client = HttpClient.newHttpClient();
  private final Map<Integer, CompletableFuture<JsonNode>> waiting = new ConcurrentHashMap<>();
  private final WebSocket page;
  private int commands;

  /**
   * @param profile an empty directory that is its own
   */
  Browser(Path program, Path profile) throws Exception {
    List<String> words = new ArrayList<>();
    words.add(program.toString());
    words.addAll(List.of("--headless", "--disable-gpu", "--disable-quic", "--no-first-run"));
    words.addAll(List.of("--disable-background-networking", "--disable-component-update"));
    words.addAll(List.of("--disable-sync", "--remote-debugging-port=0"));
    words.add("--host-resolver-rules=MAP * 127.0.0.1");
    words.add("--window-size=1300,1000");
    words.add("--user-data-dir=" + profile);
    if (ProcessHandle.current().info().user().filter("root"::equals).isPresent()) {
      words.add("--no-sandbox"); // it does not run as root otherwise
    }
    words.add("about:blank");
    this.process =
        new ProcessBuilder(words)
            .redirectErrorStream(true)
            .redirectOutput(profile.resolve("log").toFile())
            .start();
    Path port = profile.resolve("DevToolsActivePort");
    var deadline = Deadline.after(Duration.ofSeconds(PATIENCE_SECONDS));
    while (!Files.exists(port) || Files.readAllLines(port).size() < 2) {
      if (!process.isAlive() || deadline.hasPassed()) {
        close();
        throw new IOException("no browser: " + Files.readString(profile.resolve("log")));
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    String base = "127.0.0.1:" + Files.readAllLines(port).getFirst();
    String id = awaitPage(base);
    this.page =
        client
            .newWebSocketBuilder()
            .buildAsync(URI.create("ws://" + base + "/devtools/page/" + id), new Replies())
            .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns the id of the first page, which Chromium opens only after it has begun to listen. */
  private String awaitPage(String base) throws Exception {
    HttpRequest list = HttpRequest.newBuilder(URI.create("http://" + base + "/json/list")).build();
    var deadline = Deadline.after(Duration.ofSeconds(PATIENCE_SECONDS));
    while (!deadline.hasPassed()) {
      for (JsonNode target : JSON.readTree(client.send(list, BodyHandlers.ofString()).body())) {
        if (target.path("type").asString().equals("page")) {
          return target.path("id").asString();
        }
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    close();
    throw new IOException("the browser has opened no page");
  }

  void open(URI address) throws Exception {
    command("Page.navigate", Map.of("url", address.toString()));
    await("document.readyState === 'complete' && location.href.startsWith('" + address + "')");
  }

  /** Evaluates the script and returns its result as text. Promises are awaited. */
  String ask(String script) throws Exception {
    JsonNode answer =
        command(
            "Runtime.evaluate",
            Map.of("expression", script, "awaitPromise", true, "returnByValue", true));
    if (answer.has("exceptionDetails")) {
      throw new IOException(answer.path("exceptionDetails").toString());
    }
    JsonNode value = answer.at("/result/value");
    return value.isNull() ? "null" : value.asString("");
  }

  /** As {@link #ask}; nothing while another page takes the place of this one. */
  private Optional<String> tryToAsk(String script) throws Exception {
    try {
      return Optional.of(ask(script));
    } catch (IOException left) {
      if (left.getMessage().contains("navigated or closed")) {
        return Optional.empty();
      }
      throw left;
    }
  }

  /** Waits until the script yields true. */
  void await(String script) throws Exception {
    var deadline = Deadline.after(Duration.ofSeconds(PATIENCE_SECONDS));
    while (!tryToAsk("Boolean(" + script + ")").equals(Optional.of("true"))) {
      if (deadline.hasPassed()) {
        throw new AssertionError(script + " does not come true; " + ask("document.body.innerText"));
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /**
   * @param key as in {@code KeyboardEvent.key}
   */
  void press(String key) throws Exception {
    for (String type : List.of("rawKeyDown", "keyUp")) {
      command("Input.dispatchKeyEvent", Map.of("type", type, "key", key));
    }
  }

  /** Presses Enter, which activates the focused control, and holds it for some repetitions. */
  void holdEnter(int repetitions) throws Exception {
    for (int i = 0; i <= repetitions; i++) {
      command(
          "Input.dispatchKeyEvent",
          Map.of(
              "type",
              "keyDown",
              "key",
              "Enter",
              "text",
              "\r",
              "windowsVirtualKeyCode",
              13,
              "autoRepeat",
              i > 0));
    }
    command("Input.dispatchKeyEvent", Map.of("type", "keyUp", "key", "Enter"));
  }

  void pressWithControl(String key) throws Exception {
    for (String type : List.of("rawKeyDown", "keyUp")) {
      command("Input.dispatchKeyEvent", Map.of("type", type, "key", key, "modifiers", 2));
    }
  }

  /** Types into the element that has the focus. */
  void type(String text) throws Exception {
    command("Input.insertText", Map.of("text", text));
  }

  /** Returns the addresses that the frames have loaded. One that was blocked has an error page. */
  String frameAddresses() throws Exception {
    return command("Page.getFrameTree", Map.of()).findValuesAsString("url").toString();
  }

  /**
   * Presses and releases in the middle of what the selector finds. The pointer goes there first, as
   * people's does: what is below it stays where it is. A dialog's buttons move when the member's
   * comparison arrives, so the click waits for that.
   */
  void click(String selector) throws Exception {
    await("!document.querySelector('dialog[open] [aria-busy=true]')");
    pointAt(selector);
    String middle = middle(selector);
    for (String type : List.of("mouseMoved", "mousePressed", "mouseReleased")) {
      mouse(type, middle);
    }
  }

  /** Moves the pointer to the middle of what the selector finds. */
  void pointAt(String selector) throws Exception {
    mouse("mouseMoved", middle(selector));
  }

  /** Returns the centre of the selected element, after scrolling it into view if necessary. */
  private String middle(String selector) throws Exception {
    return ask(
        """
        (item => {
          item.scrollIntoView({block: 'nearest'});
          const box = item.getBoundingClientRect();
          return (box.x + box.width / 2) + ' ' + (box.y + box.height / 2);
        })(document.querySelector("%s"))\
        """
            .formatted(selector));
  }

  private void mouse(String type, String at) throws Exception {
    double x = Double.parseDouble(at.split(" ")[0]);
    double y = Double.parseDouble(at.split(" ")[1]);
    command(
        "Input.dispatchMouseEvent",
        Map.of("type", type, "x", x, "y", y, "button", "left", "clickCount", 1));
  }

  void setWidth(int pixels) throws Exception {
    command(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", pixels, "height", 900, "deviceScaleFactor", 1, "mobile", false));
  }

  void setDark(boolean dark) throws Exception {
    Map<String, String> scheme =
        Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light");
    command("Emulation.setEmulatedMedia", Map.of("features", List.of(scheme)));
  }

  void photograph(Path file) throws Exception {
    String data = command("Page.captureScreenshot", Map.of()).path("data").asString();
    Files.write(file, Base64.getDecoder().decode(data));
  }

  private JsonNode command(String method, Map<String, ?> parameters) throws Exception {
    CompletableFuture<JsonNode> reply = new CompletableFuture<>();
    int id = ++commands;
    waiting.put(id, reply);
    ObjectNode message = JSON.createObjectNode().put("id", id).put("method", method);
    message.set("params", JSON.valueToTree(parameters));
    page.sendText(message.toString(), true).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    JsonNode answer = reply.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    if (answer.has("error")) {
      throw new IOException(method + ": " + answer.path("error"));
    }
    return answer.path("result");
  }

  @Override
  public void close() {
    client.shutdownNow();
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    process.onExit().join();
  }

  /** Assembles messages and passes each reply to the waiting command. Events are ignored. */
  private final class Replies implements WebSocket.Listener {
    private final StringBuilder text = new StringBuilder();

    @Override
    public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
      text.append(part);
      if (last) {
        try {
          JsonNode message = JSON.readTree(text.toString());
          CompletableFuture<JsonNode> reply = waiting.remove(message.path("id").asInt());
          if (reply != null) {
            reply.complete(message);
          }
        } catch (JacksonException impossible) {
          onError(socket, impossible);
        }
        text.setLength(0);
      }
      socket.request(1);
      return null;
    }

    @Override
    public void onError(WebSocket socket, Throwable error) {
      waiting.values().forEach(reply -> reply.completeExceptionally(error));
    }
  }
}
