package io.conclave.member.peer;

import static io.conclave.base.Require.require;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.ClientWrites;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.Takeover;
import io.conclave.member.recovery.TakeoverTracker;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RecoveredState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The identities of the other members as this member has seen them, stored in one synced file.
 * {@link PeerIdentity} checks each handshake against them.
 *
 * @param byMember the pin of each member; read-only
 * @param refusals the peers whose refusals keep this member out of elections; read-only
 * @param lineage this member's own starts. This and the following components are not part of {@link
 *     #encode}, which earlier releases read
 */
public record Pins(
    NavigableMap<MemberId, Pin> byMember,
    Map<MemberId, IdentityRefusal> refusals,
    Lineage lineage,
    List<Ancestry.Span> ancestry,
    List<Conflict> conflicts) {
  public static final Pins NONE = new Pins(new TreeMap<>());

  /** Maximum number of pins, which is far more than a cluster has members. */
  public static final int MEMBERS_MAX = 256;

  private static final int VERSION = 1;

  /** Written only while a refusal stands, so older releases can read every other file. */
  private static final int VERSION_WITH_REFUSALS = 2;

  private static final int REFUSAL_BYTES = 9;
  private static final int PIN_BYTES_MIN = 37;

  /** The progress that a member is known to have on disk. Both numbers only grow. */
  public record Known(long durableSeq, long index) {
    public static final Known NOTHING = new Known(0, 0);

    public Known {
      require(
          durableSeq >= 0 && index >= 0,
          "negative journal or log position: %d, %d",
          durableSeq,
          index);
    }

    boolean lacks(Known needed) {
      return durableSeq < needed.durableSeq || index < needed.index;
    }

    Known max(Known other) {
      return new Known(Math.max(durableSeq, other.durableSeq), Math.max(index, other.index));
    }
  }

  /**
   * The pinned identity and progress of one member.
   *
   * @param boot the latest boot seen
   * @param before the progress known when that boot was first seen; it must have recovered at least
   *     this much
   * @param now the progress known now
   */
  public record Pin(Incarnation incarnation, Boot boot, Known before, Known now) {}

  public Pins {
    require(byMember.size() <= MEMBERS_MAX, "more than %d pins", MEMBERS_MAX);
    byMember = Collections.unmodifiableNavigableMap(new TreeMap<>(byMember));
    refusals = Collections.unmodifiableMap(new TreeMap<>(refusals));
    ancestry = List.copyOf(ancestry);
    conflicts = List.copyOf(conflicts);
  }

  public Pins(NavigableMap<MemberId, Pin> byMember) {
    this(byMember, Map.of(), Lineage.NONE, List.of(), List.of());
  }

  public Pins withLineage(Lineage own) {
    return new Pins(byMember, refusals, own, ancestry, conflicts);
  }

  public Pins withAncestry(List<Ancestry.Span> spans) {
    return new Pins(byMember, refusals, lineage, spans, conflicts);
  }

  public Pins withConflicts(List<Conflict> known) {
    return new Pins(byMember, refusals, lineage, ancestry, known);
  }

  Pins withRefusals(Map<MemberId, IdentityRefusal> standing) {
    return new Pins(byMember, standing, lineage, ancestry, conflicts);
  }

  /** Whether this member has accepted its removal, or has yielded to another side. */
  public boolean hasYielded() {
    return refusals.containsValue(IdentityRefusal.REMOVED);
  }

  /** Returns the pins of a member that has accepted its removal by {@code remover}. */
  public Pins removedBy(MemberId remover) {
    Map<MemberId, IdentityRefusal> standing = new TreeMap<>(refusals);
    standing.put(remover, IdentityRefusal.REMOVED);
    return withRefusals(standing);
  }

  public Pins withoutRefusals() {
    return withRefusals(Map.of());
  }

  /**
   * Returns the newest write of a member that does not run, from its log and its snapshot's tree.
   */
  public Optional<Ancestry.Mark> newestWrite(RecoveredState log, KeySpace tree, long restoreFlags) {
    var history = new Ancestry(ancestry, log);
    // The elections of a majority that has overruled this member prove nothing.
    boolean mayBeOverruled = refusals.containsValue(IdentityRefusal.OTHER_DATA_DIR);
    return evidence(log, tree, restoreFlags, history)
        .mark(history)
        .map(mark -> mayBeOverruled ? mark.asCommitted() : mark);
  }

  /** Returns the time of that write, by the clock of its leader. */
  public long newestWriteMillis(RecoveredState log, KeySpace tree) {
    return evidence(log, tree, 0, new Ancestry(ancestry, log)).newest().wallMillis();
  }

  /** Without peers to ask, a takeover that may have had writes counts as one that has. */
  private Evidence evidence(
      RecoveredState log, KeySpace tree, long restoreFlags, Ancestry history) {
    Optional<Takeover> takeover =
        lineage.takeover().filter(last -> last.unwrittenIndex() >= log.before().index());
    return new ClientWrites(
            log, tree, restoreFlags, lineage.covered(), new TakeoverTracker(takeover, history))
        .get();
  }

  public Optional<Pin> of(MemberId member) {
    return Optional.ofNullable(byMember.get(member));
  }

  Pins with(MemberId member, Pin pin) {
    NavigableMap<MemberId, Pin> next = new TreeMap<>(byMember);
    next.put(member, pin);
    return new Pins(next, refusals, lineage, ancestry, conflicts);
  }

  Pins without(MemberId member) {
    NavigableMap<MemberId, Pin> next = new TreeMap<>(byMember);
    next.remove(member);
    return new Pins(next, refusals, lineage, ancestry, conflicts);
  }

  /** The versioned binary form; the file that holds it adds a checksum. */
  public Bytes encode() {
    BinaryWriter out = new BinaryWriter(16 + 80 * byMember.size());
    out.writeByte(refusals.isEmpty() ? VERSION : VERSION_WITH_REFUSALS)
        .writeVarint(byMember.size());
    byMember.forEach((member, pin) -> {
      out.writeLong(member.value());
      PeerEnvelopeCodec.write(out, pin.incarnation());
      PeerEnvelopeCodec.write(out, pin.boot());
      PeerEnvelopeCodec.write(out, pin.before());
      PeerEnvelopeCodec.write(out, pin.now());
    });
    if (!refusals.isEmpty()) {
      out.writeVarint(refusals.size());
      refusals.forEach((peer, why) -> out.writeLong(peer.value()).writeByte(why.ordinal()));
    }
    return out.finish();
  }

  /** Throws {@link MalformedData} for anything that {@link #encode} did not make. */
  public static Pins decode(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION && version != VERSION_WITH_REFUSALS) {
      throw new MalformedData(
          "unsupported pins version "
              + version
              + "; this build reads 1 and "
              + VERSION_WITH_REFUSALS);
    }
    NavigableMap<MemberId, Pin> byMember = new TreeMap<>();
    int count = in.readCount(PIN_BYTES_MIN);
    if (count > MEMBERS_MAX) {
      throw new MalformedData(count + " pins");
    }
    for (int i = 0; i < count; i++) {
      MemberId member = new MemberId(in.readLong());
      Incarnation incarnation = PeerEnvelopeCodec.readIncarnation(in);
      Boot boot = PeerEnvelopeCodec.readBoot(in);
      Known before = PeerEnvelopeCodec.readKnown(in);
      byMember.put(member, new Pin(incarnation, boot, before, PeerEnvelopeCodec.readKnown(in)));
    }
    Map<MemberId, IdentityRefusal> refusals = new TreeMap<>();
    for (int left = version == VERSION ? 0 : in.readCount(REFUSAL_BYTES); left > 0; left--) {
      MemberId peer = new MemberId(in.readLong());
      refusals.put(peer, in.readEnum(IdentityRefusal.values(), "refusal"));
    }
    in.requireEnd();
    return new Pins(byMember, refusals, Lineage.NONE, List.of(), List.of());
  }
}
