package io.conclave.member.peer;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.Fitness.Condition;
import io.conclave.member.peer.Fitness.Link;
import io.conclave.member.peer.Fitness.Quality;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * The binary form of a {@link Fitness}. A later release may append fields, which this one skips.
 */
final class FitnessCodec {
  /** A report must fit a small packet, because it travels with the heartbeats. */
  private static final int ERROR_CHARS_MAX = 100;

  /** This bit stands beside the number of a link's quality. */
  private static final int INTERRUPTED = 0x40;

  private FitnessCodec() {}

  @SuppressWarnings("EnumOrdinal") // A golden file pins the numbers.
  static void write(BinaryWriter out, Fitness fitness) {
    out.writeByte(fitness.condition().ordinal()).writeVarint(fitness.links().size());
    new TreeMap<>(fitness.links())
        .forEach((peer, link) ->
            out.writeLong(peer.value())
                .writeByte(link.quality().ordinal() | (link.isInterrupted() ? INTERRUPTED : 0))
                .writeText(printable(link.error()))
                .writeVarint(link.roundTripMicros()));
    for (Set<MemberId> members : List.of(fitness.stuck(), fitness.withoutDisk())) {
      out.writeVarint(members.size());
      members.stream().sorted().forEach(member -> out.writeLong(member.value()));
    }
    out.writeVarint(fitness.commitIndex());
    out.writeVarint(fitness.departure().term()).writeByte(fitness.departure().reason().ordinal());
    // A later release may append its own fields to these.
    out.writeBytes(
        !fitness.awaitsQuorum() && fitness.behindMillis().isEmpty()
            ? Bytes.EMPTY
            : new BinaryWriter(Long.BYTES)
                .writeBoolean(fitness.awaitsQuorum())
                .writeVarint(fitness.behindMillis().orElse(-1) + 1)
                .finish());
  }

  static Fitness read(BinaryReader in) {
    Condition condition = constant(Condition.values(), in.readByte());
    Map<MemberId, Link> links = new TreeMap<>();
    for (int left = in.readCount(Long.BYTES); left > 0; left--) {
      links.put(new MemberId(in.readLong()), readLink(in));
    }
    Set<MemberId> stuck = readMembers(in);
    Set<MemberId> withoutDisk = readMembers(in);
    long commitIndex = in.readNatural();
    var departure =
        new Fitness.Departure(in.readNatural(), constant(Fitness.Reason.values(), in.readByte()));
    var later = new BinaryReader(in.readBytes());
    boolean awaitsQuorum = later.remaining() > 0 && later.readBoolean();
    long behind = later.remaining() > 0 ? later.readNatural() - 1 : -1;
    return new Fitness(
        condition,
        links,
        stuck,
        withoutDisk,
        commitIndex,
        departure,
        awaitsQuorum,
        behind < 0 ? OptionalLong.empty() : OptionalLong.of(behind));
  }

  private static Link readLink(BinaryReader in) {
    int state = in.readByte();
    return new Link(
        constant(Quality.values(), state & ~INTERRUPTED),
        (state & INTERRUPTED) != 0,
        printable(in.readText()),
        in.readNatural());
  }

  private static Set<MemberId> readMembers(BinaryReader in) {
    return Set.copyOf(in.readList(Long.BYTES, list -> new MemberId(list.readLong())));
  }

  private static String printable(String error) {
    return error.isEmpty()
        ? error
        : error
            .substring(0, Math.min(error.length(), ERROR_CHARS_MAX))
            .replaceAll("\\P{Print}", "?");
  }

  private static <T> T constant(T[] all, int number) {
    if (number >= all.length) {
      throw new MalformedData("unknown state " + number + " in a fitness report");
    }
    return all[number];
  }
}
