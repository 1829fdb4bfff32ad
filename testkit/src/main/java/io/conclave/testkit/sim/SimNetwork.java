package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerLane;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * A simulated network that loses, delays and reorders encoded envelopes. Like Pekko, it never
 * duplicates them. An envelope goes to the process at its address on arrival, which may be a later
 * boot than the intended one.
 */
final class SimNetwork {
  /** The actor that a message is for; {@link #GREETINGS} is the same for all boots. */
  enum Channel {
    GREETINGS,
    MEMBER,
    BULK,
    VALUES,
    SNAPSHOT_RECEIVER,
    SNAPSHOT_SENDER;

    static Channel of(PeerLane lane) {
      return switch (lane) {
        case MEMBER -> MEMBER;
        case BULK -> BULK;
        case VALUES -> VALUES;
        case SNAPSHOT_RECEIVER -> SNAPSHOT_RECEIVER;
        case SNAPSHOT_SENDER -> SNAPSHOT_SENDER;
      };
    }

    /** Large messages have connections of their own and are slower. */
    private boolean isLarge() {
      return this != GREETINGS && this != MEMBER;
    }
  }

  /** Receives the envelopes for one address. */
  @FunctionalInterface
  interface Receiver {
    void arrive(Channel channel, Bytes envelope);
  }

  private record Link(String from, String to) {}

  /**
   * A connection. Its messages may overtake those of other streams, but each other only while
   * {@code reorders} is set.
   */
  private record Stream(String from, String to, boolean large) {}

  /** The ordered lane of entries from one boot of a leader to a follower. */
  private record Lane(Boot leader, String from, String to) {}

  /** Bandwidth of connections for large messages, unless the receiver is slowed down. */
  private static final long BYTES_PER_SECOND = 100_000_000;

  /** Allowance for the framing of all messages in flight in one lane. */
  private static final long FRAMES_BYTES_MAX = 32 << 10;

  private final SimClock clock;
  private final RandomGenerator random;
  private final Tally tally;
  private final Map<String, Receiver> receivers = new HashMap<>();
  private final Set<Link> cut = new HashSet<>();

  /** The links that pass heartbeats but no entries, each with the time at which that began. */
  private final Map<Link, Long> narrow = new HashMap<>();

  private final Map<Link, Long> distanceMicros = new HashMap<>();
  private final Map<Link, Long> lastDeliveries = new HashMap<>();
  private final Map<Link, Long> largeDeliveries = new HashMap<>();
  private final Map<Stream, Long> arrivals = new HashMap<>();
  private final Map<Stream, Long> busyUntil = new HashMap<>();
  private final Map<String, Long> slowReceivers = new HashMap<>();
  private final Map<Lane, AtomicLong> bytesInFlight = new HashMap<>();
  private final long laneBytesMax;
  private long messages;
  double dropRate;
  long delayMicrosMax = 1000;
  boolean reorders;

  /** Whether probes show a narrow link to its sender. They do not behind a proxy. */
  boolean showsNarrowLinks = true;

  /**
   * @param laneBytesMax maximum size of the entries that a leader may have in flight to one
   *     follower; a single entry may be larger
   */
  SimNetwork(SimClock clock, RandomGenerator random, Tally tally, long laneBytesMax) {
    this.clock = clock;
    this.laneBytesMax = laneBytesMax;
    this.random = random;
    this.tally = tally;
  }

  /** Delivers all further envelopes for {@code address} to {@code receiver}. */
  void attach(String address, Receiver receiver) {
    receivers.put(address, receiver);
  }

  void cut(String from, String to) {
    cut.add(new Link(from, to));
  }

  void join(String from, String to) {
    cut.remove(new Link(from, to));
  }

  void healAll() {
    cut.clear();
    narrow.clear();
    distanceMicros.clear();
  }

  /** Makes a link drop all messages of the connection for entries. */
  void narrow(String from, String to) {
    narrow.putIfAbsent(new Link(from, to), clock.nowMicros());
  }

  /** Adds a constant delay to all messages of a link. */
  void lengthen(String from, String to, long micros) {
    distanceMicros.put(new Link(from, to), micros);
  }

  /** Returns what a member measures on a link. A fault shows after {@code noticeMicros}. */
  Optional<Fitness.Link> observe(String from, String to, long noticeMicros) {
    Link out = new Link(from, to);
    Link back = new Link(to, from);
    if (!lastDeliveries.containsKey(back)) {
      return Optional.empty();
    }
    long noticed = clock.nowMicros() - noticeMicros;
    Fitness.Quality quality = Fitness.Quality.SOUND;
    if (lastDeliveries.get(back) < noticed) {
      quality = Fitness.Quality.SILENT;
    } else if (showsNarrowLinks && narrow.getOrDefault(out, Long.MAX_VALUE) < noticed) {
      quality = Fitness.Quality.DROPS_LARGE_PACKETS;
    }
    return Optional.of(
        new Fitness.Link(quality, "", delayMicrosMax + distance(out) + distance(back)));
  }

  /** Returns a count that grows while the connection for entries moves. */
  long deliveries(String from, String to) {
    Link link = new Link(from, to);
    boolean transmits =
        !narrow.containsKey(link)
            && !cut.contains(link)
            && busyUntil.getOrDefault(new Stream(from, to, true), 0L) > clock.nowMicros();
    return largeDeliveries.merge(link, transmits ? 1L : 0L, Long::sum);
  }

  private long distance(Link link) {
    return distanceMicros.getOrDefault(link, 0L);
  }

  /** Large messages to {@code receiver} queue behind each other at this speed. */
  void slowDown(String receiver, long bytesPerSecond) {
    tally.count(CountedEvent.LINK_SLOW);
    slowReceivers.put(receiver, bytesPerSecond);
  }

  void speedUpAll() {
    slowReceivers.clear();
  }

  void send(String from, String to, Channel channel, PeerEnvelope envelope) {
    send(from, to, channel, envelope, false);
  }

  /**
   * @param entries whether the envelope has a leader's entries, which count towards its in-flight
   *     limit
   */
  void send(String from, String to, Channel channel, PeerEnvelope envelope, boolean entries) {
    messages++;
    Bytes bytes = PeerEnvelopeCodec.encode(envelope);
    Lane lane = new Lane(envelope.origin().boot(), from, to);
    if (random.nextDouble() < dropRate) {
      tally.count(CountedEvent.MESSAGE_DROPPED);
      return;
    }
    Stream stream = new Stream(from, to, channel.isLarge());
    long delay =
        delay(channel) + distance(new Link(from, to)) + transmission(stream, bytes.length());
    if (!reorders) {
      delay = behindOthers(stream, delay);
    }
    // With reordering, a leader cannot know what is still in flight, so the limit is not checked.
    // That includes the entries from before the reordering, which this message may overtake.
    if (reorders) {
      bytesInFlight.remove(lane);
    }
    long counted = entries && !reorders ? bytes.length() : 0;
    AtomicLong inFlight = enter(lane, counted);
    clock.after(
        delay,
        () -> {
          inFlight.addAndGet(-counted);
          deliver(from, to, channel, bytes);
        });
  }

  /** Returns the number of messages sent so far. */
  long messages() {
    return messages;
  }

  /** Adds bytes to the count of a lane, and returns that count. */
  private AtomicLong enter(Lane lane, long bytes) {
    AtomicLong inFlight = bytesInFlight.computeIfAbsent(lane, first -> new AtomicLong());
    long before = inFlight.getAndAdd(bytes);
    SafetyChecker.check(
        bytes == 0 || before == 0 || before + bytes <= laneBytesMax + FRAMES_BYTES_MAX,
        "%s sends %d bytes to %s, where %d are on their way already",
        lane.from(),
        bytes,
        lane.to(),
        before);
    return inFlight;
  }

  /**
   * Returns the microseconds until a message is transmitted. Large ones queue behind each other.
   */
  private long transmission(Stream stream, long bytes) {
    if (!stream.large()) {
      return 0;
    }
    long now = clock.nowMicros();
    long perSecond = slowReceivers.getOrDefault(stream.to(), BYTES_PER_SECOND);
    long begins = Math.max(now, busyUntil.getOrDefault(stream, 0L));
    long ends = begins + bytes * 1_000_000 / perSecond;
    busyUntil.put(stream, ends);
    return ends - now;
  }

  private long behindOthers(Stream stream, long delay) {
    long now = clock.nowMicros();
    long arrival = Math.max(now + delay, arrivals.getOrDefault(stream, 0L));
    arrivals.put(stream, arrival);
    return arrival - now;
  }

  /** Draws a latency in microseconds. Most are short, but some span a change of term. */
  private long delay(Channel channel) {
    long delay = 50 + random.nextLong(delayMicrosMax);
    if (channel.isLarge()) {
      delay += random.nextLong(delayMicrosMax);
    }
    return reorders && random.nextDouble() < dropRate ? delay * 100 : delay;
  }

  private void deliver(String from, String to, Channel channel, Bytes bytes) {
    Receiver receiver = receivers.get(to);
    Link link = new Link(from, to);
    if (receiver == null || cut.contains(link) || (channel.isLarge() && narrow.containsKey(link))) {
      tally.count(CountedEvent.MESSAGE_DROPPED);
      return;
    }
    lastDeliveries.put(link, clock.nowMicros());
    if (channel.isLarge()) {
      largeDeliveries.merge(link, 1L, Long::sum);
    }
    receiver.arrive(channel, bytes);
  }
}
