package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v2.KeyCommands;
import io.conclave.ctl.v2.KeyRequestBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Implements {@code import}: writes the keys of an etcd 0.4 snapshot to the cluster, over several
 * connections in parallel. A key with a TTL gets at least five minutes, because the snapshot may be
 * old. Directories are created implicitly by the keys in them.
 */
public final class Import {
  private static final int CLIENTS = 10;
  private static final int CLIENTS_MAX = 1000;
  private static final long SNAPSHOT_BYTES_MAX = 1 << 30;
  private static final long TTL_SECONDS_MIN = 300;

  private final Arguments arguments;
  private final Console console;
  private final Queue<Node> pending = new ConcurrentLinkedQueue<>();
  private volatile Optional<Failure> failure = Optional.empty();

  private record Node(String key, Bytes value, long ttlSeconds) {}

  public Import(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  public void run() throws Failure {
    String file = arguments.text(Option.SNAP).orElse("");
    if (file.isEmpty()) {
      throw refused("no snapshot file provided (use --snap)");
    }
    Json store = read(file);
    int clients = clients();
    console.out().println("starting to import snapshot " + file + " with " + clients + " clients");
    Json root = store.at("Root");
    add(root);
    for (String hidden : String.join(",", arguments.all(Option.HIDDEN)).split(",")) {
      if (!hidden.isEmpty()) {
        add(find(root, hidden, store.at("CurrentIndex").number()));
      }
    }
    int keys = pending.size();
    setAll(clients);
    console.out().println("finished importing " + keys + " keys");
  }

  private int clients() throws Failure {
    long clients =
        arguments.text(Option.CLIENTS).isEmpty() ? CLIENTS : arguments.number(Option.CLIENTS);
    if (clients < 1 || clients > CLIENTS_MAX) {
      throw Failure.usage("--c takes a number from 1 to " + CLIENTS_MAX + ", not " + clients);
    }
    return (int) clients;
  }

  /** Reads the store from a file that holds either the bare JSON or etcd 0.4's snapshot wrapper. */
  private Json read(String file) throws Failure {
    Bytes text;
    try {
      Path path = Path.of(file);
      if (Files.size(path) > SNAPSHOT_BYTES_MAX) {
        throw refused("the snapshot " + file + " is longer than " + SNAPSHOT_BYTES_MAX + " bytes");
      }
      text = Bytes.adopt(Files.readAllBytes(path));
    } catch (IOException | IllegalArgumentException unreadable) {
      throw refused("cannot read snapshot file " + file);
    }
    try {
      boolean packed = text.length() > 9 && text.slice(0, 9).utf8().matches("[0-9a-f]{8}\n");
      Json store = Json.parse(packed ? text.slice(9, text.length()) : text);
      if (!store.at("state").text().isEmpty()) {
        store = Json.parse(Bytes.adopt(Base64.getDecoder().decode(store.at("state").text())));
      }
      if (store.at("Root").isObject()) {
        return store;
      }
    } catch (IOException | IllegalArgumentException none) {
      // Reported below.
    }
    throw refused(file + " is not a snapshot of etcd 0.4");
  }

  /** Queues this key, or all keys below this directory that are not hidden. */
  private void add(Json node) {
    if (!isDirectory(node)) {
      Bytes value = Bytes.utf8(node.at("Value").text());
      pending.add(new Node(node.at("Path").text(), value, ttlSeconds(node)));
      return;
    }
    for (Json child : node.at("Children").fields().values()) {
      String path = child.at("Path").text();
      if (!path.startsWith("_", path.lastIndexOf('/') + 1)) {
        add(child);
      }
    }
  }

  private static boolean isDirectory(Json node) {
    return node.at("Children").isObject() || node.at("Path").text().equals("/");
  }

  private static long ttlSeconds(Json node) {
    try {
      Instant end = OffsetDateTime.parse(node.at("ExpireTime").text()).toInstant();
      // Go's zero time means no expiry.
      return end.getEpochSecond() < 0
          ? 0
          : Math.max(TTL_SECONDS_MIN, end.getEpochSecond() - Instant.now().getEpochSecond());
    } catch (DateTimeParseException none) {
      return 0;
    }
  }

  private static Json find(Json root, String key, long index) throws Failure {
    Json node = root;
    for (String name : KeyRequestBuilder.clean(key).substring(1).split("/")) {
      node = node.at("Children").at(name);
    }
    if (!node.isObject()) {
      String text = "100: Key not found (" + key + ") [" + index + "]";
      throw Failure.error(Failure.SERVER, text);
    }
    return node;
  }

  private void setAll(int clients) throws Failure {
    Cluster cluster = Cluster.connect(arguments, console, ErrorFormat.IN_SHORT);
    cluster.removeDeadline();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      Cluster own = cluster.forAnotherThread();
      threads.add(Thread.ofVirtual().start(() -> setSome(own)));
    }
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
      throw refused("interrupted");
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  private void setSome(Cluster cluster) {
    String key = "";
    try {
      for (Node next = pending.poll(); next != null && failure.isEmpty(); next = pending.poll()) {
        key = next.key();
        KeyRequestBuilder set = new KeyRequestBuilder("PUT", key).withForm("value", next.value());
        if (next.ttlSeconds() > 0) {
          set.withForm("ttl", Bytes.utf8(Long.toString(next.ttlSeconds())));
        }
        KeyCommands.event(cluster.send(set.build(), false));
      }
    } catch (Failure broken) {
      String text = "failed to copy key " + key + ": " + broken.getMessage();
      failure = Optional.of(new Failure(Failure.REFUSED, text));
    }
  }

  /** Prints the error on stdout, as etcdctl does, and returns a failure without a message. */
  private Failure refused(String text) {
    console.out().println(text);
    return new Failure(Failure.REFUSED, "");
  }
}
