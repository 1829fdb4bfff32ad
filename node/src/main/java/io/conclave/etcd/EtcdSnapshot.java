package io.conclave.etcd;

import static io.conclave.etcd.format.StoredMessages.decode;
import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.EtcdStore.Event;
import io.conclave.etcd.EtcdStore.Node;
import io.conclave.etcd.EtcdStore.View;
import io.conclave.json.JsonFactories;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.net.grpc.SnapMetadata;
import io.conclave.net.grpc.SnapTrailer;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * A snapshot file of etcd 2 or 3: the v2 store as JSON, inside two protobuf messages. It may be
 * hundreds of megabytes long, so it is parsed as a stream.
 *
 * @param store the file offset at which the JSON begins
 * @see "etcd 2.3.8 snap/snapshotter.go, store/store.go"
 */
record EtcdSnapshot(Path file, LogPosition position, long store) {
  /**
   * JSON factory without a depth limit: only the length of etcd's request line limits a store's
   * depth.
   */
  static final JsonFactory JSON =
      JsonFactories.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .streamWriteConstraints(
              StreamWriteConstraints.builder().maxNestingDepth(Integer.MAX_VALUE).build())
          .build();

  static final String ZERO_TIME = "0001-01-01T00:00:00Z";

  /** Maximum size of the protobuf fields before the JSON, in bytes. */
  private static final int HEAD_BYTES = 64;

  /**
   * Heap bytes required per byte of snapshot. Keys may use at most a third of a member's heap, and
   * need about as much memory as they take in the file.
   */
  private static final int HEAP_PER_BYTE = 3;

  private static final int BUFFER_BYTES = 1 << 16;

  /**
   * Verifies the file's checksum, and reads its log position.
   *
   * @throws IOException if the file is damaged
   */
  static EtcdSnapshot check(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path, READ)) {
      var in = new BinaryReader(read(file, 0, HEAD_BYTES));
      int known = in.remaining();
      require(in.readByte() == 0x08, path);
      int crc = (int) in.readVarint();
      require(in.readByte() == 0x12, path);
      long length = in.readNatural();
      long begin = known - in.remaining();
      require(crc != 0 && length == file.size() - begin && crc == crc(file, begin), path);
      require(in.readByte() == 0x0a, path);
      long storeLength = in.readNatural();
      long store = known - in.remaining();
      long metadataOffset = store + storeLength;
      require(metadataOffset <= file.size() && file.size() - metadataOffset <= BUFFER_BYTES, path);
      Bytes trailer = read(file, metadataOffset, (int) (file.size() - metadataOffset));
      SnapMetadata metadata = decode(SnapTrailer::parse, trailer).metadataOrEmpty();
      return new EtcdSnapshot(path, new LogPosition(metadata.term(), metadata.index()), store);
    } catch (MalformedData unreadable) {
      throw damage(path);
    }
  }

  private static Bytes read(FileChannel file, long offset, int length) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    while (buffer.hasRemaining() && file.read(buffer, offset + buffer.position()) >= 0) {}
    return Bytes.copyOf(buffer.flip());
  }

  private static int crc(FileChannel file, long from) throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    for (long at = from; file.read(buffer, at) >= 0; buffer.clear()) {
      at += buffer.position();
      crc.update(buffer.flip());
    }
    return (int) crc.getValue();
  }

  private static void require(boolean holds, Path path) throws IOException {
    if (!holds) {
      throw damage(path);
    }
  }

  private static IOException damage(Path path) {
    return new IOException(path + " is damaged");
  }

  /**
   * Loads the snapshot into a store.
   *
   * @throws IOException if it cannot be read, or the heap is too small for it
   */
  void load(EtcdStore into) throws IOException {
    long size = Files.size(file) >> 20;
    long heap = Runtime.getRuntime().maxMemory() >> 20;
    if (size * HEAP_PER_BYTE > heap) {
      throw new IOException(
          "%d MB of keys need a larger heap: -Xmx%dm in JAVA_OPTS"
              .formatted(size, size * HEAP_PER_BYTE));
    }
    try (FileChannel channel = FileChannel.open(file, READ)) {
      load(Channels.newInputStream(channel.position(store)), into);
    } catch (IllegalArgumentException | DateTimeException strange) {
      throw new IOException(file + " has parts that can't be read: " + strange.getMessage());
    }
  }

  /** Loads the JSON of a store, and ignores any bytes after it. */
  static void load(InputStream json, EtcdStore into) throws IOException {
    try {
      store(JSON.createParser(ObjectReadContext.empty(), json), into);
    } catch (JacksonException unreadable) {
      throw JsonFactories.checked(unreadable);
    }
  }

  private static void store(JsonParser parser, EtcdStore into) {
    Node root = null;
    expect(parser.nextToken() == JsonToken.START_OBJECT);
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String part = parser.currentName();
      parser.nextToken();
      switch (part) {
        case "Root" -> root = tree(parser, into);
        case "WatcherHub" -> events(parser, into);
        case "CurrentIndex" -> into.index = parser.getLongValue();
        case "Stats" -> counts(parser, into);
        default -> parser.skipChildren();
      }
    }
    expect(root != null);
    into.restore(root);
  }

  private static void expect(boolean holds) {
    if (!holds) {
      throw new IllegalArgumentException("it does not contain an etcd store");
    }
  }

  /** Parses the node tree without recursion, because it may be too deep for the stack. */
  private static Node tree(JsonParser json, EtcdStore into) {
    expect(json.currentToken() == JsonToken.START_OBJECT);
    StoredNode node = new StoredNode(null, Bytes.EMPTY);
    boolean amongChildren = false;
    while (true) {
      JsonToken token = json.nextToken();
      if (token == JsonToken.END_OBJECT && amongChildren) {
        amongChildren = false;
      } else if (token == JsonToken.END_OBJECT) {
        Node done = node.finish();
        if (node.parent == null) {
          return done;
        }
        into.attach(done);
        node = node.parent;
        amongChildren = true;
      } else if (amongChildren) {
        Bytes name = Bytes.utf8(json.currentName());
        expect(json.nextToken() == JsonToken.START_OBJECT);
        node = new StoredNode(node, name);
        amongChildren = false;
      } else {
        expect(token == JsonToken.PROPERTY_NAME);
        amongChildren = node.read(json);
      }
    }
  }

  /** A node that is still being parsed. Its children are its last field. */
  private static final class StoredNode {
    private final StoredNode parent;
    private final Bytes name;
    private long created;
    private long modified;
    private long expires = EtcdStore.NEVER;
    private Bytes value = Bytes.EMPTY;
    private boolean directory;
    private Node node;

    private StoredNode(StoredNode parent, Bytes name) {
      this.parent = parent;
      this.name = name;
    }

    /**
     * Reads one field.
     *
     * @return whether the children follow
     */
    private boolean read(JsonParser json) {
      String field = json.currentName();
      JsonToken token = json.nextToken();
      switch (field) {
        case "CreatedIndex" -> created = json.getLongValue();
        case "ModifiedIndex" -> modified = json.getLongValue();
        case "ExpireTime" -> expires = nanos(json.getString());
        case "Value" -> value = Bytes.utf8(json.getString());
        case "Children" -> {
          directory = token == JsonToken.START_OBJECT;
          if (directory) {
            make(); // for the children to be attached to
          }
          return directory;
        }
        default -> json.skipChildren();
      }
      return false;
    }

    private void make() {
      node = new Node(parent == null ? null : parent.node, name, created, directory);
    }

    private Node finish() {
      if (node == null) {
        make();
      }
      node.modified = modified;
      node.expires = expires;
      node.value = value;
      return node;
    }
  }

  private static void counts(JsonParser json, EtcdStore into) {
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String name = json.currentName();
      json.nextToken();
      Optional<Counter> counter =
          Arrays.stream(Counter.values()).filter(one -> one.json().equals(name)).findFirst();
      if (counter.isPresent()) {
        into.counts[counter.get().ordinal()] = json.getLongValue();
      }
    }
  }

  /**
   * Reads the event history: every object in an array at any depth is an event, and unused slots
   * are null.
   */
  private static void events(JsonParser json, EtcdStore into) {
    int depth = 1;
    while (depth > 0) {
      JsonToken token = json.nextToken();
      if (token == JsonToken.START_ARRAY) {
        while (json.nextToken() != JsonToken.END_ARRAY) {
          if (json.currentToken() == JsonToken.START_OBJECT) {
            Event event = event(json);
            into.events.put(event.node().modified(), event);
          }
        }
      } else if (token == JsonToken.START_OBJECT) {
        depth++;
      } else if (token == JsonToken.END_OBJECT) {
        depth--;
      }
    }
  }

  private static Event event(JsonParser json) {
    String action = "";
    View node = null;
    View before = null;
    boolean refresh = false;
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String field = json.currentName();
      JsonToken token = json.nextToken();
      switch (field) {
        case "action" -> action = json.getString();
        case "refresh" -> refresh = token == JsonToken.VALUE_TRUE;
        case "node" -> node = view(json);
        case "prevNode" -> before = token == JsonToken.VALUE_NULL ? null : view(json);
        default -> json.skipChildren();
      }
    }
    expect(node != null);
    String named = action;
    Action known =
        Arrays.stream(Action.values())
            .filter(one -> one.json().equals(named))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("unknown action " + named));
    return new Event(
        known, known == Action.EXPIRE ? node.withoutDirectory() : node, before, refresh);
  }

  private static View view(JsonParser json) {
    Bytes key = Bytes.EMPTY;
    Bytes value = null;
    boolean directory = false;
    long expires = EtcdStore.NEVER;
    long ttl = 0;
    long modified = 0;
    long created = 0;
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String field = json.currentName();
      JsonToken token = json.nextToken();
      switch (field) {
        case "key" -> key = Bytes.utf8(json.getString());
        case "value" -> value = token == JsonToken.VALUE_NULL ? null : Bytes.utf8(json.getString());
        case "dir" -> directory = token == JsonToken.VALUE_TRUE;
        case "expiration" ->
            expires = token == JsonToken.VALUE_NULL ? EtcdStore.NEVER : nanos(json.getString());
        case "ttl" -> ttl = json.getLongValue();
        case "modifiedIndex" -> modified = json.getLongValue();
        case "createdIndex" -> created = json.getLongValue();
        default -> json.skipChildren();
      }
    }
    return new View(key, directory, value, expires, ttl, modified, created);
  }

  /**
   * Parses a time in Go's format to nanoseconds since 1970. Go's zero time gives {@link
   * EtcdStore#NEVER}.
   */
  static long nanos(String text) {
    if (text.isEmpty() || text.equals(ZERO_TIME)) {
      return EtcdStore.NEVER;
    }
    Instant time = OffsetDateTime.parse(text).toInstant();
    try {
      long seconds = Math.multiplyExact(time.getEpochSecond(), 1_000_000_000L);
      return Math.addExact(seconds, time.getNano());
    } catch (ArithmeticException centuriesAway) {
      return time.getEpochSecond() > 0 ? EtcdStore.NEVER - 1 : Long.MIN_VALUE;
    }
  }
}
