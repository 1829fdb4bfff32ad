package io.conclave.raft.codec;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.MalformedData;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Encodes and decodes configurations and their changes, as parts of larger formats. */
public final class MembershipCodec {
  private static final int CHANGE_ADD = 1;
  private static final int CHANGE_PROMOTE = 2;
  private static final int CHANGE_REMOVE = 3;
  private static final int CHANGE_UPDATE_PEER_URLS = 4;
  private static final int CHANGE_DEMOTE = 5;

  /** Minimum encoded size of a member: its id, name length, learner flag and URL count. */
  private static final int MEMBER_BYTES_MIN = 11;

  /** Marks a standby, in the name field that is otherwise empty for a learner. */
  private static final String STANDBY = Membership.STANDBY_MARK;

  private MembershipCodec() {}

  public static void write(BinaryWriter out, Membership membership) {
    out.writeVarint(membership.members().size());
    membership.members().values().forEach(member -> write(out, member));
    out.writeVarint(membership.removed().size());
    membership.removed().forEach(id -> out.writeLong(id.value()));
  }

  public static Membership read(BinaryReader in) {
    NavigableMap<MemberId, Membership.Member> members = new TreeMap<>();
    int count = in.readCount(MEMBER_BYTES_MIN);
    if (count > Membership.MEMBERS_MAX) {
      throw new MalformedData(count + " members");
    }
    for (int i = 0; i < count; i++) {
      Membership.Member member = readMember(in);
      members.put(member.id(), member);
    }
    List<MemberId> removed = in.readList(Long.BYTES, from -> new MemberId(from.readLong()));
    return new Membership(members, new TreeSet<>(removed));
  }

  static void write(BinaryWriter out, Membership.Change change) {
    switch (change) {
      case Membership.Change.Add(Membership.Member member) -> {
        out.writeByte(CHANGE_ADD);
        write(out, member);
      }
      case Membership.Change.Promote(MemberId id) ->
          out.writeByte(CHANGE_PROMOTE).writeLong(id.value());
      case Membership.Change.Demote(MemberId id) ->
          out.writeByte(CHANGE_DEMOTE).writeLong(id.value());
      case Membership.Change.Remove(MemberId id) ->
          out.writeByte(CHANGE_REMOVE).writeLong(id.value());
      case Membership.Change.UpdatePeerUrls(MemberId id, List<String> peerUrls) ->
          out.writeByte(CHANGE_UPDATE_PEER_URLS).writeLong(id.value()).writeTexts(peerUrls);
    }
  }

  static Membership.Change readChange(BinaryReader in) {
    int kind = in.readByte();
    return switch (kind) {
      case CHANGE_ADD -> new Membership.Change.Add(readMember(in));
      case CHANGE_PROMOTE -> new Membership.Change.Promote(new MemberId(in.readLong()));
      case CHANGE_DEMOTE -> new Membership.Change.Demote(new MemberId(in.readLong()));
      case CHANGE_REMOVE -> new Membership.Change.Remove(new MemberId(in.readLong()));
      case CHANGE_UPDATE_PEER_URLS ->
          new Membership.Change.UpdatePeerUrls(new MemberId(in.readLong()), in.readTexts());
      default -> throw new MalformedData("unknown kind of configuration change " + kind);
    };
  }

  static int encodedBytes(Membership membership) {
    BinaryWriter out = new BinaryWriter(1 << 10);
    write(out, membership);
    return out.length();
  }

  static int encodedBytes(Membership.Change change) {
    BinaryWriter out = new BinaryWriter(1 << 8);
    write(out, change);
    return out.length();
  }

  private static void write(BinaryWriter out, Membership.Member member) {
    out.writeLong(member.id().value())
        .writeText(member.standby() ? STANDBY : member.name())
        .writeBoolean(member.learner())
        .writeTexts(member.peerUrls());
  }

  private static Membership.Member readMember(BinaryReader in) {
    MemberId id = new MemberId(in.readLong());
    if (id.isNone()) {
      throw new MalformedData("a member has no id");
    }
    String name = in.readText();
    boolean learner = in.readBoolean();
    return learner && name.equals(STANDBY)
        ? Membership.Member.standby(id, in.readTexts())
        : new Membership.Member(id, name, in.readTexts(), learner);
  }
}
