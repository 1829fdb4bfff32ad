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
import java.util.Set;
import java.util.TreeMap;

/**
 * The binary form of a {@link Fitness}. A later release may append fields, which this one skips.
 */
final class FitnessCodec {
  /** A report must fit a small packet, because it travels with the heartbeats. */
  private static final int ERROR_CHARS_MAX = 100;

  private FitnessCodec() {}

  @SuppressWarnings("EnumOrdinal") // A golden file pins the numbers.
  static void write(BinaryWriter out, Fitness fitness) {
    out.writeByte(fitness.condition().ordinal()).writeVarint(fitness.links().size());
    new TreeMap<>(fitness.links())
        .forEach(
            (peer, link) ->
                out.writeLong(peer.value())
                    .writeByte(link.quality().ordinal())
                    .writeText(printable(link.error()))
                    .writeVarint(link.roundTripMicros()));
    for (Set<MemberId> members : List.of(fitness.stuck(), fitness.withoutDisk())) {
      out.writeVarint(members.size());
      members.stream().sorted().forEach(member -> out.writeLong(member.value()));
    }
    out.writeVarint(fitness.commitIndex());
    out.writeVarint(fitness.departure().term()).writeByte(fitness.departure().reason().ordinal());
    out.writeBytes(Bytes.EMPTY); // the fields of later releases
  }

  static Fitness read(BinaryReader in) {
    Condition condition = constant(Condition.values(), in);
    Map<MemberId, Link> links = new TreeMap<>();
    for (int left = in.readCount(Long.BYTES); left > 0; left--) {
      links.put(
          new MemberId(in.readLong()),
          new Link(constant(Quality.values(), in), printable(in.readText()), in.readNatural()));
    }
    var fitness =
        new Fitness(
            condition,
            links,
            readMembers(in),
            readMembers(in),
            in.readNatural(),
            new Fitness.Departure(in.readNatural(), constant(Fitness.Reason.values(), in)));
    in.skipBytes();
    return fitness;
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

  private static <T> T constant(T[] all, BinaryReader in) {
    int number = in.readByte();
    if (number >= all.length) {
      throw new MalformedData("unknown state " + number + " in a fitness report");
    }
    return all[number];
  }
}
