package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import java.util.Optional;

/**
 * Implements the commands that read or change a v2 key with one request, such as {@code get} and
 * {@code set}.
 */
public final class KeyCommands {
  private static final String NO_JSON =
      "client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint.";

  private final Arguments arguments;
  private final Console console;
  private final Cluster cluster;

  public KeyCommands(Arguments arguments, Console console) throws Failure {
    this.arguments = arguments;
    this.console = console;
    this.cluster = Cluster.connect(arguments, console, ErrorFormat.IN_DETAIL);
  }

  public void run(Command command) throws Failure {
    switch (command) {
      case GET -> get();
      case LS -> ls();
      case SET -> change(put(Optional.empty()));
      case MK -> change(arguments.is(Option.IN_ORDER) ? post() : put(Optional.of(false)));
      case UPDATE -> change(put(Optional.of(true)));
      case MKDIR -> change(putDirectory(Optional.of(false)));
      case SETDIR -> change(putDirectory(Optional.empty()));
      case UPDATEDIR -> change(putDirectory(Optional.of(true)));
      case RM -> change(delete());
      case RMDIR -> change(new KeyRequestBuilder("DELETE", key()).with("dir", true));
      default -> throw new IllegalArgumentException(command.words());
    }
  }

  private void get() throws Failure {
    KeyEvent found = event(cluster.send(read(key()).build(), true));
    if (found.isDirectory()) {
      throw new Failure(Failure.REFUSED, found.key() + ": is a directory");
    }
    found.print(console, arguments.format());
  }

  private void ls() throws Failure {
    String key = arguments.positional().isEmpty() ? "/" : arguments.positional().getFirst();
    KeyEvent found = event(cluster.send(read(key).build(), true));
    if (!found.isDirectory()) {
      console.line(Bytes.utf8(found.key()));
    }
    list(found.node());
  }

  private void list(Json directory) {
    for (Json node : directory.at("nodes").items()) {
      boolean slash = arguments.is(Option.SLASHES) && node.at("dir").isTrue();
      console.line(Bytes.utf8(node.at("key").text() + (slash ? "/" : "")));
      list(node);
    }
  }

  private KeyRequestBuilder read(String key) {
    return new KeyRequestBuilder("GET", key)
        .with("quorum", arguments.is(Option.QUORUM))
        .with("recursive", arguments.is(Option.RECURSIVE))
        .with("sorted", arguments.is(Option.SORT));
  }

  private KeyRequestBuilder put(Optional<Boolean> exists) throws Failure {
    String key = key();
    KeyRequestBuilder request = new KeyRequestBuilder("PUT", key).withForm("value", value());
    exists.ifPresent(expected -> request.with("prevExist", expected));
    compare(request, Option.SWAP_WITH_VALUE, Option.SWAP_WITH_INDEX);
    return withTtl(request);
  }

  private KeyRequestBuilder post() throws Failure {
    String key = key();
    return withTtl(new KeyRequestBuilder("POST", key).withForm("value", value()));
  }

  private KeyRequestBuilder putDirectory(Optional<Boolean> exists) throws Failure {
    KeyRequestBuilder request = new KeyRequestBuilder("PUT", key()).with("dir", true);
    exists.ifPresent(expected -> request.with("prevExist", expected));
    return withTtl(request);
  }

  private KeyRequestBuilder delete() throws Failure {
    KeyRequestBuilder request = new KeyRequestBuilder("DELETE", key());
    if (arguments.is(Option.DIR)) {
      request.with("dir", true);
    }
    if (arguments.is(Option.RECURSIVE)) {
      request.with("recursive", true);
    }
    compare(request, Option.WITH_VALUE, Option.WITH_INDEX);
    return request;
  }

  private void compare(KeyRequestBuilder request, Option value, Option index) {
    arguments
        .text(value)
        .filter(text -> !text.isEmpty())
        .ifPresent(text -> request.with("prevValue", text));
    if (arguments.number(index) != 0) {
      request.with("prevIndex", Long.toUnsignedString(arguments.number(index)));
    }
  }

  /** Adds the {@code --ttl} to the request, unless it is zero or negative. */
  private KeyRequestBuilder withTtl(KeyRequestBuilder request) {
    long seconds = arguments.number(Option.TTL);
    return seconds > 0 ? request.withForm("ttl", Bytes.utf8(Long.toString(seconds))) : request;
  }

  private void change(KeyRequestBuilder request) throws Failure {
    KeyEvent event = event(cluster.send(request.build(), false));
    if (!event.isDirectory()) {
      event.print(console, arguments.format());
    }
  }

  private String key() throws Failure {
    return key(arguments);
  }

  private Bytes value() throws Failure {
    if (arguments.positional().size() > 1) {
      return Bytes.utf8(arguments.positional().get(1));
    }
    Bytes value = console.rest();
    cluster.restartDeadline();
    if (value.isEmpty()) {
      throw Failure.error(Failure.REFUSED, "value required");
    }
    return value;
  }

  static String key(Arguments arguments) throws Failure {
    if (arguments.positional().isEmpty()) {
      throw Failure.error(Failure.REFUSED, "key required");
    }
    return arguments.positional().getFirst();
  }

  public static KeyEvent event(Response response) throws Failure {
    return event(
        response.status(), response.headers().getOrDefault("x-etcd-index", "0"), response.body());
  }

  /**
   * Parses a response of the keys API.
   *
   * @throws Failure if the response is an error, with the message of etcd's client
   */
  public static KeyEvent event(int status, String index, Bytes body) throws Failure {
    Json json = Json.parseOrNone(body);
    if (!json.isObject()) {
      throw Failure.error(Failure.SERVER, NO_JSON);
    }
    if (status == 200 || status == 201) {
      return new KeyEvent(json, index);
    }
    String code = json.at("errorCode").text();
    if (code.isEmpty()) {
      throw Failure.error(Failure.SERVER, "unexpected status code " + status);
    }
    String message = json.at("message").text() + " (" + json.at("cause").text() + ")";
    String text = code + ": " + message + " [" + json.at("index").number() + "]";
    throw Failure.error(Failure.SERVER, text);
  }
}
