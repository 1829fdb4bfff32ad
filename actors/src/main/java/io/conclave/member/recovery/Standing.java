package io.conclave.member.recovery;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.raft.core.MemberId;
import java.util.Optional;

/**
 * What a member reports about its side, so that the {@link TakeoverRules} can compare two sides.
 *
 * @param newest the place of the member's newest write in its log
 * @param newestMillis the time of that write, by the clock of its leader
 * @param keepsForced whether the forced member of {@code takeover} is still a member there
 * @param jumpedIndex the store index if it has ever jumped, and otherwise 0
 */
public record Standing(
    MemberId member,
    Optional<Takeover> takeover,
    Ancestry.Mark newest,
    long newestMillis,
    long voters,
    boolean hasQuorum,
    boolean keepsForced,
    long jumpedIndex) {
  /** Whether both sides stem from one forced start, or both from none. */
  public boolean hasTakeoverOf(Standing other) {
    return !isBefore(other) && !other.isBefore(this);
  }

  /** Whether only the other side was forced, or this side's forced start comes first. */
  boolean isBefore(Standing other) {
    return other
        .takeover
        .filter(theirs -> takeover.map(own -> own.isBefore(theirs)).orElse(true))
        .isPresent();
  }

  public void write(BinaryWriter out) {
    out.writeLong(member.value()).writeBoolean(takeover.isPresent());
    takeover.ifPresent(known -> known.write(out));
    newest.write(out);
    out.writeLong(newestMillis)
        .writeVarint(voters)
        .writeBoolean(hasQuorum)
        .writeBoolean(keepsForced)
        .writeVarint(jumpedIndex);
  }

  public static Standing read(BinaryReader in) {
    return new Standing(
        new MemberId(in.readLong()),
        in.readBoolean() ? Optional.of(Takeover.read(in)) : Optional.empty(),
        Ancestry.Mark.read(in),
        in.readLong(),
        in.readNatural(),
        in.readBoolean(),
        in.readBoolean(),
        in.readNatural());
  }
}
