package io.conclave.member.recovery;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.raft.core.MemberId;
import java.util.List;

/**
 * A data directory that does not belong to this member's side, and that has writes of clients. The
 * component names are a format between members, and may only grow.
 *
 * @param directory a part of the incarnation, which distinguishes the directories of one member
 * @param address the host and port of the member's peer URL
 * @param newest the newest write in the directory
 * @param isSettled whether this side has all of these writes, or the operator has given them up
 */
public record Conflict(
    MemberId member, long directory, String address, Ancestry.Mark newest, boolean isSettled) {
  /** Stands for the conflicts in a damaged file. */
  public static final Conflict UNREADABLE = open(MemberId.NONE, 0, "", Ancestry.Mark.UNKNOWN);

  private static final int BYTES_MIN = 29;

  public static Conflict open(
      MemberId member, long directory, String address, Ancestry.Mark newest) {
    return new Conflict(member, directory, address, newest, false);
  }

  Conflict settled() {
    return new Conflict(member, directory, address, newest, true);
  }

  /** Returns the conflict about all writes in the directory, committed or not. */
  public Conflict asCommitted() {
    return new Conflict(member, directory, address, newest.asCommitted(), isSettled);
  }

  /** Copies of one directory can have writes of different leaders, which must be judged apart. */
  boolean hasBranchOf(Conflict other) {
    return member.equals(other.member)
        && directory == other.directory
        && newest.hasLeaderOf(other.newest);
  }

  /** Whether this record is about all writes that {@code other} is about. */
  boolean covers(Conflict other) {
    return hasBranchOf(other) && !other.newest.isAfter(newest);
  }

  public static Bytes encode(List<Conflict> conflicts) {
    BinaryWriter out = new BinaryWriter(80 * conflicts.size() + 1).writeVarint(conflicts.size());
    for (Conflict each : conflicts) {
      out.writeLong(each.member.value()).writeLong(each.directory).writeText(each.address);
      each.newest.write(out);
      out.writeBoolean(each.isSettled);
    }
    return out.finish();
  }

  /** Reads the result of {@link #encode}. A later version may append fields. */
  public static List<Conflict> decode(Bytes bytes) {
    return new BinaryReader(bytes)
        .readList(
            BYTES_MIN,
            in ->
                new Conflict(
                    new MemberId(in.readLong()),
                    in.readLong(),
                    in.readText(),
                    Ancestry.Mark.read(in),
                    in.readBoolean()));
  }
}
