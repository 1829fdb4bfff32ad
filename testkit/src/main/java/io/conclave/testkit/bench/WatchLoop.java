package io.conclave.testkit.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;

/**
 * Measures watch fan-out: sends one write, waits until all its watchers have the event, then sends
 * the next. A latency lasts from sending the write to the event's arrival at one watcher; the first
 * latency of a watcher is that of its subscription, from the start of connecting to the head of the
 * response.
 */
final class WatchLoop implements Callable<LoadResult> {
  private static final int PAUSE_MILLIS = 10;
  private static final int READ_BYTES = 64 * 1024;
  private static final int KEYS = 100;
  private static final String DIRECTORY = V2Requests.ROOT + "/watch";

  private final Target target;
  private final Workload workload;

  /** Whether a watcher keeps one response for all events. */
  private final boolean streaming;

  private final LoadShape shape;
  private final List<ByteBuffer> writes = new ArrayList<>();

  /** All watchers by number, including failed ones. */
  private final List<Watcher> watchers = new ArrayList<>();

  private final ByteBuffer scratch = ByteBuffer.allocateDirect(READ_BYTES);
  private final LatencyRecorder deliveries = new LatencyRecorder();
  private final LatencyRecorder subscriptions = new LatencyRecorder();
  private final Map<Failure, Long> failures = new EnumMap<>(Failure.class);
  private Writer writer;
  private int failed;
  private int notArmed;
  private int notDelivered;
  private long written;
  private long writtenIndex;
  private long sentNanos;

  /**
   * Prepares a loop.
   *
   * @param workload one of those that {@linkplain Workload#isWatch watch}
   */
  WatchLoop(Target target, Workload workload, int valueBytes, LoadShape shape) {
    this.target = target;
    this.workload = workload;
    this.streaming = !workload.polls();
    this.shape = shape;
    int keys = workload.hasKeyEach() ? shape.connections() : workload == Workload.WATCH ? KEYS : 1;
    if (workload.isV3()) {
      V3Messages calls = new V3Messages(keys, valueBytes);
      for (int key = 0; key < keys; key++) {
        writes.add(calls.put(key));
      }
      return;
    }
    SplittableRandom random = new SplittableRandom(valueBytes);
    for (int key = 0; key < keys; key++) {
      writes.add(V2Requests.put(target, path(key), V2Requests.value(random, valueBytes), true));
    }
  }

  private static String path(int key) {
    return DIRECTORY + "/k" + key;
  }

  @Override
  public LoadResult call() throws IOException {
    try (Selector selector = Selector.open()) {
      writer = new Writer(selector);
      notArmed = shape.connections();
      for (int i = 0; i < shape.connections(); i++) {
        watchers.add(new Watcher(selector, i));
      }
      try {
        writer.start();
        watchers.forEach(Watcher::start);
        return run(selector);
      } finally {
        writer.connection.close();
        watchers.forEach(watcher -> watcher.connection.close());
      }
    }
  }

  private LoadResult run(Selector selector) throws IOException {
    long startNanos = 0;
    long now = System.nanoTime();
    while (failed < watchers.size() && writer.alive) {
      boolean ready = notArmed == 0 && notDelivered == 0 && !writer.waiting && writer.connected;
      if (ready) {
        startNanos = startNanos == 0 ? now : startNanos;
        if (now - startNanos >= shape.length().toNanos()) {
          break;
        }
        writer.writeNext();
      }
      selector.select(this::onReady, PAUSE_MILLIS);
      now = System.nanoTime();
      sweep(now);
    }
    double seconds = Math.max(1, now - startNanos) / 1e9;
    return new LoadResult(deliveries.count() / seconds, deliveries, subscriptions, failures);
  }

  private void onReady(SelectionKey key) {
    Party party = (Party) key.attachment();
    try {
      if (key.isConnectable()) {
        party.connection.finishConnect();
        party.onConnected();
        return;
      }
      if (key.isWritable()) {
        party.connection.flush();
      }
      if (key.isReadable()) {
        if (party.connection.read(scratch) < 0) {
          party.fail(Failure.CLOSED_EARLY);
        } else {
          party.onBytes();
        }
      }
    } catch (MalformedResponse e) {
      party.fail(Failure.MALFORMED);
    } catch (IOException e) {
      party.fail(Failure.RESET);
    }
  }

  private void sweep(long now) {
    long limitNanos = shape.timeout().toNanos();
    if (writer.waiting && now - writer.requestedNanos > limitNanos) {
      writer.fail(Failure.TIMEOUT);
    }
    if (now - Math.max(sentNanos, writer.requestedNanos) > limitNanos) {
      for (Watcher watcher : watchers) {
        if (watcher.events < watcher.wanted || !watcher.armed) {
          watcher.fail(Failure.TIMEOUT);
        }
      }
    }
  }

  /** One connection of the loop: the writer's or a watcher's. */
  private abstract static class Party {
    final ClientConnection connection;
    final Exchange exchange;
    long requestedNanos;
    boolean alive = true;

    Party(Selector selector, Target target, boolean countLines) {
      connection = new ClientConnection(selector, target, this);
      exchange =
          target.grpcPath().isEmpty() ? new ResponseParser(countLines) : new GrpcCalls(target);
    }

    /** Parses bytes, sends any due control frames, and returns whether the response is complete. */
    final boolean feed(ByteBuffer bytes) throws IOException {
      boolean complete = exchange.feed(bytes);
      if (exchange instanceof GrpcCalls calls && calls.hasReplies()) {
        connection.send(calls.replies());
      }
      return complete;
    }

    final void start() {
      requestedNanos = System.nanoTime();
      try {
        if (connection.open()) {
          onConnected();
        }
      } catch (IOException e) {
        fail(Failure.CONNECT);
      }
    }

    abstract void onConnected() throws IOException;

    abstract void onBytes() throws IOException;

    abstract void fail(Failure kind);
  }

  private final class Writer extends Party {
    private boolean connected;
    private boolean waiting;

    /** The watchers that must receive the last write. */
    private List<Watcher> concerned = List.of();

    Writer(Selector selector) {
      super(selector, workload.isV3() ? target.calling(V3Messages.PUT) : target, false);
    }

    @Override
    void onConnected() {
      connected = true;
    }

    void writeNext() {
      waiting = true;
      int next = (int) (written++ % writes.size());
      concerned = workload.hasKeyEach() ? List.of(watchers.get(next)) : watchers;
      concerned.forEach(Watcher::expectEvent);
      requestedNanos = System.nanoTime();
      sentNanos = requestedNanos;
      try {
        connection.send(exchange.beginRequest(writes.get(next).rewind()));
      } catch (IOException e) {
        fail(Failure.RESET);
      }
    }

    @Override
    void onBytes() throws IOException {
      if (!feed(scratch)) {
        return;
      }
      if (exchange.failure().isPresent()) {
        fail(exchange.failure().get());
        return;
      }
      waiting = false;
      if (!streaming && exchange instanceof ResponseParser response) {
        writtenIndex = response.etcdIndex();
        concerned.forEach(Watcher::pollAgain);
      }
    }

    @Override
    void fail(Failure kind) {
      failures.merge(kind, 1L, Long::sum);
      alive = false;
    }
  }

  private final class Watcher extends Party {
    private final int number;
    private long wanted;
    private long events;
    private long eventsSeen;
    private boolean armed;
    private boolean begun;
    private boolean responded;

    Watcher(Selector selector, int number) {
      super(selector, target.calling(workload.grpcPath()), true);
      this.number = number;
    }

    @Override
    void onConnected() throws IOException {
      if (workload.isV3()) {
        send(V3Messages.watch(number % writes.size()));
        return;
      }
      send(V2Requests.get(target, watched() + (streaming ? "&stream=true" : ""), true));
    }

    private String watched() {
      return workload == Workload.WATCH
          ? DIRECTORY + "?wait=true&recursive=true"
          : path(number % writes.size()) + "?wait=true";
    }

    void expectEvent() {
      if (alive) {
        wanted++;
        notDelivered++;
        armed = streaming;
        notArmed += armed ? 0 : 1;
      }
    }

    /** Renews a completed long poll from the index after the last write, as real clients do. */
    void pollAgain() {
      if (!alive || !responded || writer.waiting) {
        return;
      }
      try {
        send(V2Requests.get(target, watched() + "&waitIndex=" + (writtenIndex + 1), true));
      } catch (IOException e) {
        fail(Failure.RESET);
      }
    }

    private void send(ByteBuffer request) throws IOException {
      begun = false;
      responded = false;
      eventsSeen = 0;
      connection.send(exchange.beginRequest(request));
    }

    @Override
    void onBytes() throws IOException {
      boolean complete = feed(scratch);
      if (exchange.failure().isPresent()) {
        fail(exchange.failure().get());
        return;
      }
      if (exchange.events() >= 0 && !begun) {
        begun = true;
        onArmed();
      }
      for (; eventsSeen < exchange.events(); eventsSeen++) {
        if (events == wanted) {
          throw new MalformedResponse("more events than writes");
        }
        events++;
        notDelivered--;
        deliveries.record(System.nanoTime() - sentNanos);
      }
      if (complete && streaming) {
        fail(Failure.CLOSED_EARLY);
      } else if (complete) {
        responded = true;
        pollAgain();
      }
    }

    private void onArmed() {
      armed = true;
      notArmed--;
      if (written == 0) {
        subscriptions.record(System.nanoTime() - requestedNanos);
      }
    }

    @Override
    void fail(Failure kind) {
      if (alive) {
        alive = false;
        failed++;
        failures.merge(kind, 1L, Long::sum);
        connection.close();
        notDelivered -= events < wanted ? 1 : 0;
        notArmed -= armed ? 0 : 1;
      }
    }
  }
}
