package io.conclave.testkit.recovery;

import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/** The machines of one cluster in virtual time. The network loses nothing by itself. */
final class Machines {
  /** Jumps follow the clock only after its epoch. */
  private static final long START_MILLIS = Jump.EPOCH_MILLIS + 86_400_000;

  static final long TICK_NANOS = 250_000_000;
  static final int TICKS_PER_SECOND = 4;

  final SplittableRandom random;
  final List<Volume> volumes;

  final Map<Integer, MemberRun> running = new TreeMap<>();
  final Map<Integer, String> exits = new TreeMap<>();

  /** The places that exchange no messages with the others. */
  final Set<Integer> cutOff = new TreeSet<>();

  /** The network of each place that is not in the first. Messages stay within a network. */
  final Map<Integer, Integer> networks = new TreeMap<>();

  /** For each place whose address leads to another machine, the place of that machine. */
  final Map<Integer, Integer> misdirected = new TreeMap<>();

  /** The places that have {@code --force-new-cluster} among their flags. */
  final Set<Integer> forceFlags = new TreeSet<>();

  /** How far the wall clock of each machine is ahead. */
  final Map<Integer, Long> skewMillis = new TreeMap<>();

  Runnable afterTick = () -> {};
  Runnable afterTask = () -> {};
  long nanos;
  boolean joinsAutomatically;

  /** The number of journal events and pin files that all members have stored. */
  int diskWrites;

  private final Queue<Runnable> pending = new ArrayDeque<>();

  Machines(List<Volume> volumes, long nanos, long seed) {
    this.volumes = new ArrayList<>(volumes);
    this.nanos = nanos;
    this.random = new SplittableRandom(seed);
  }

  static String address(int place) {
    return "m:" + (place + 1);
  }

  void start(int place) {
    exits.remove(place);
    volumes
        .get(place)
        .prepareStart(forceFlags.contains(place), joinsAutomatically, wallMillis(place));
    running.put(place, new MemberRun(this, place));
    if (exits.containsKey(place)) {
      kill(place);
    }
  }

  long wallMillis(int place) {
    return START_MILLIS + nanos / 1_000_000 + skewMillis.getOrDefault(place, 0L);
  }

  void kill(int place) {
    running.remove(place);
  }

  void run(int seconds) {
    for (int tick = 0; tick < seconds * TICKS_PER_SECOND; tick++) {
      nanos += TICK_NANOS;
      for (MemberRun member : List.copyOf(running.values())) {
        member.soon(MemberLoop::tick);
        settle();
      }
      afterTick.run();
    }
  }

  /** Returns the tree of a member that has acknowledged the write, if one has. */
  Optional<KeySpace> write(String key) {
    for (MemberRun member : List.copyOf(running.values())) {
      if (member.writes(key)) {
        return Optional.of(member.tree());
      }
    }
    return Optional.empty();
  }

  void soon(Runnable task) {
    pending.add(task);
  }

  void settle() {
    while (!pending.isEmpty()) {
      pending.remove().run();
      afterTask.run();
    }
  }

  int reachedAt(String address) {
    int meant = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)) - 1;
    return misdirected.getOrDefault(meant, meant);
  }

  boolean connects(int from, int to) {
    return !cutOff.contains(from)
        && !cutOff.contains(to)
        && networks.getOrDefault(from, 0).equals(networks.getOrDefault(to, 0));
  }

  void send(MemberRun from, String address, PeerLane lane, PeerEnvelope envelope) {
    int to = reachedAt(address);
    soon(() -> {
      if (running.containsKey(to) && connects(from.place, to)) {
        running.get(to).receive(from, lane, decoded(envelope));
      }
    });
  }

  /** Passes refusals and notes through their codec, which leaves out a part of the evidence. */
  private static PeerEnvelope decoded(PeerEnvelope envelope) {
    return envelope.message() instanceof PeerMessage.Refused
            || envelope.message() instanceof PeerMessage.Note
        ? PeerEnvelopeCodec.decode(PeerEnvelopeCodec.encode(envelope))
        : envelope;
  }
}
