package io.conclave.member.peer;

import static io.conclave.base.Require.require;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.raft.core.MemberId;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The identities of the other members as this member has seen them, stored in one synced file.
 * {@link PeerIdentity} checks each handshake against them.
 *
 * @param byMember the pin of each member; read-only
 */
public record Pins(NavigableMap<MemberId, Pin> byMember) {
  public static final Pins NONE = new Pins(new TreeMap<>());

  /** Maximum number of pins, which is far more than a cluster has members. */
  public static final int MEMBERS_MAX = 256;

  private static final int VERSION = 1;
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
  }

  public Optional<Pin> of(MemberId member) {
    return Optional.ofNullable(byMember.get(member));
  }

  Pins with(MemberId member, Pin pin) {
    NavigableMap<MemberId, Pin> next = new TreeMap<>(byMember);
    next.put(member, pin);
    return new Pins(next);
  }

  Pins without(MemberId member) {
    NavigableMap<MemberId, Pin> next = new TreeMap<>(byMember);
    next.remove(member);
    return new Pins(next);
  }

  /** The versioned binary form; the file that holds it adds a checksum. */
  public Bytes encode() {
    BinaryWriter out = new BinaryWriter(16 + 80 * byMember.size());
    out.writeByte(VERSION).writeVarint(byMember.size());
    byMember.forEach(
        (member, pin) -> {
          out.writeLong(member.value());
          PeerEnvelopeCodec.write(out, pin.incarnation());
          PeerEnvelopeCodec.write(out, pin.boot());
          PeerEnvelopeCodec.write(out, pin.before());
          PeerEnvelopeCodec.write(out, pin.now());
        });
    return out.finish();
  }

  /** Throws {@link MalformedData} for anything that {@link #encode} did not make. */
  public static Pins decode(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new MalformedData(
          "unsupported pins version " + version + "; this build reads " + VERSION);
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
    in.requireEnd();
    return new Pins(byMember);
  }
}
