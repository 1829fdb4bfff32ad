package io.conclave.member.peer;

import static java.util.function.Predicate.not;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.member.recovery.ClientWrites;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.Takeover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The latest starts on one data directory, oldest first. An old copy that is started often enough
 * overtakes the counters of its original, but its starts are not those that the peers have seen.
 * Starts may be missing, for example in a directory of release 1.1.0.
 *
 * @param covered what the directory knew about its writes when a snapshot replaced their entries
 * @param takeover the last forced start of the directory's side
 */
public record Lineage(
    List<Start> starts, Optional<ClientWrites.Covered> covered, Optional<Takeover> takeover) {
  public static final Lineage NONE = new Lineage(List.of());

  /** Precedes a takeover in place of a missing {@code covered}. No snapshot has its index. */
  private static final ClientWrites.Covered NOT_COVERED =
      new ClientWrites.Covered(Long.MAX_VALUE, NewestWrite.NONE, false);

  private static final int STARTS_MAX = 64;
  private static final int START_BYTES_MIN = 11;

  /** A boot, with the journal and the log that it found. */
  public record Start(Boot boot, Pins.Known recovered) {}

  public Lineage {
    starts = List.copyOf(starts.subList(Math.max(0, starts.size() - STARTS_MAX), starts.size()));
  }

  public Lineage(List<Start> starts) {
    this(starts, Optional.empty(), Optional.empty());
  }

  /** Appends a start. Starts with its counter or a higher one belong to an earlier member. */
  Lineage then(Start start) {
    List<Start> longer = new ArrayList<>(starts);
    boolean isOfEarlierMember =
        longer.removeIf(earlier -> earlier.boot.counter() >= start.boot.counter());
    longer.add(start);
    return isOfEarlierMember ? new Lineage(longer) : new Lineage(longer, covered, takeover);
  }

  /** Whether the directory has parted from the one that {@code pin} describes. */
  boolean contradicts(Pins.Pin pin) {
    long seen = pin.boot().counter();
    return starts.stream()
        .anyMatch(start ->
            start.boot.counter() == seen
                ? !start.boot.equals(pin.boot())
                : start.boot.counter() > seen && start.recovered.lacks(pin.now()));
  }

  /** Whether a start found at least the entry {@code first}, but not yet the entry {@code last}. */
  boolean startedBetween(long first, long last) {
    return starts.stream()
        .anyMatch(start -> first <= start.recovered.index() && start.recovered.index() < last);
  }

  public Bytes encode() {
    BinaryWriter out = new BinaryWriter(32 * starts.size() + 1).writeVarint(starts.size());
    for (Start start : starts) {
      PeerEnvelopeCodec.write(out, start.boot);
      PeerEnvelopeCodec.write(out, start.recovered);
    }
    covered.or(() -> takeover.map(_ -> NOT_COVERED)).ifPresent(writes -> writes.write(out));
    takeover.ifPresent(last -> last.write(out));
    return out.finish();
  }

  /** Reads the result of {@link #encode}. A later version may append fields. */
  public static Lineage decode(Bytes bytes) {
    var reader = new BinaryReader(bytes);
    return new Lineage(
        reader.readList(
            START_BYTES_MIN,
            in -> new Start(PeerEnvelopeCodec.readBoot(in), PeerEnvelopeCodec.readKnown(in))),
        reader.remaining() > 0
            ? Optional.of(ClientWrites.Covered.read(reader)).filter(not(NOT_COVERED::equals))
            : Optional.empty(),
        reader.remaining() > 0 ? Optional.of(Takeover.read(reader)) : Optional.empty());
  }
}
