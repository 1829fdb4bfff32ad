package io.conclave.member.recovery;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.raft.core.MemberId;
import java.util.Comparator;

/**
 * The last forced start in the history of a side, and whether a client has written since. Members
 * tell it to each other, because one that joins with a snapshot never sees those entries.
 *
 * @param term the term of the forced start's entries
 * @param member the member that was forced
 * @param sinceMillis when that member began to lead, by its clock, or 0 if that is not known
 * @param inherited the newest write before the forced start
 * @param base the place of that write in the log
 * @param unwrittenIndex the index up to which the log is known to have no later write
 * @param isWritten whether a later write of a client is committed
 */
public record Takeover(
    long term,
    MemberId member,
    long sinceMillis,
    NewestWrite inherited,
    Ancestry.Mark base,
    long unwrittenIndex,
    boolean isWritten) {
  private static final Comparator<Takeover> ORDER =
      Comparator.comparingLong(Takeover::term).thenComparing(Takeover::member);

  boolean isSameAs(Takeover other) {
    return ORDER.compare(this, other) == 0;
  }

  /** A forced start follows those in its own history. The order of all others is only fixed. */
  boolean isBefore(Takeover other) {
    return ORDER.compare(this, other) < 0;
  }

  /** Returns what two members of one side know together. */
  Takeover merge(Takeover other) {
    if (!isSameAs(other)) {
      return isBefore(other) ? other : this;
    }
    // A member that lacks the entry of the write takes a later one for it.
    Takeover exact = other.inherited.index() < inherited.index() ? other : this;
    return new Takeover(
        term,
        member,
        sinceMillis == 0 ? other.sinceMillis : sinceMillis,
        exact.inherited,
        exact.base,
        Math.max(unwrittenIndex, other.unwrittenIndex),
        isWritten || other.isWritten);
  }

  Takeover since(long wallMillis) {
    return new Takeover(term, member, wallMillis, inherited, base, unwrittenIndex, isWritten);
  }

  Takeover unwrittenUpTo(long index) {
    return new Takeover(term, member, sinceMillis, inherited, base, index, isWritten);
  }

  Takeover written() {
    return new Takeover(term, member, sinceMillis, inherited, base, unwrittenIndex, true);
  }

  /** Leaves out what the entries after {@code index} show, so that the result seldom changes. */
  public Takeover withoutEntriesAfter(long index) {
    return unwrittenUpTo(Math.min(unwrittenIndex, index));
  }

  public void write(BinaryWriter out) {
    out.writeVarint(term)
        .writeLong(member.value())
        .writeLong(sinceMillis)
        .writeLong(inherited.wallMillis())
        .writeVarint(inherited.index());
    base.write(out);
    out.writeVarint(unwrittenIndex).writeBoolean(isWritten);
  }

  public static Takeover read(BinaryReader in) {
    return new Takeover(
        in.readNatural(),
        new MemberId(in.readLong()),
        in.readLong(),
        new NewestWrite(in.readLong(), in.readNatural()),
        Ancestry.Mark.read(in),
        in.readNatural(),
        in.readBoolean());
  }
}
