package io.conclave.member.peer;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.Refused;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.Holdings;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.Standing;
import io.conclave.member.recovery.Takeover;
import io.conclave.raft.core.MemberId;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes refusals and {@link HandshakeNote}s in the form that released members expect.
 *
 * <p>Those members log an error for each handshake of an unknown kind, and fail on additional
 * fields. So the sender's data is appended to the text of a refusal. A note travels as the text of
 * a refusal of its own sender, which a release ignores unless it knows the note.
 */
final class RefusalCodec {
  private static final Pattern DATA =
      Pattern.compile(
          "(?: \\[side (?<side>[A-Za-z0-9+/=]{1,1000})])?"
              + "(?: \\[last (?<change>WRITE|RESTORE|FORCED_START)/(?<flags>\\p{XDigit}{1,16})])?"
              + " \\[data (?<millis>\\d{1,18})/(?<index>\\d{1,18})]$");
  private static final IdentityRefusal NOTE = IdentityRefusal.OTHER_DATA_DIR;

  private RefusalCodec() {}

  @SuppressWarnings("EnumOrdinal") // the ordinal is the released format
  static void write(BinaryWriter out, Refused refused) {
    PeerEnvelopeCodec.write(out, refused.incarnation());
    PeerEnvelopeCodec.write(out, refused.boot());
    out.writeByte(refused.why().ordinal())
        .writeText(
            refused.text()
                + refused.standing().map(own -> " [side " + base64(own::write) + "]").orElse("")
                + refused.data().map(data -> suffix(refused.why(), data)).orElse(""));
  }

  static void write(BinaryWriter out, Origin sender, HandshakeNote note) {
    String text =
        switch (note) {
          case HandshakeNote.RefusedToo(MemberId objector) -> objector.toString();
          case HandshakeNote.Behind() -> "behind";
          case HandshakeNote.Overruled(MemberId objector) -> "overruled " + objector;
          case HandshakeNote.RemovalOverruled(MemberId objector) -> "removal-overruled " + objector;
          case HandshakeNote.RemovedToo(MemberId objector) -> "removed-too " + objector;
          case HandshakeNote.Follows(Takeover takeover) -> "follows " + base64(takeover::write);
          case HandshakeNote.Rivalry(Standing own, Standing theirs, boolean isMutual) ->
              "rivalry %s %s %s".formatted(base64(own::write), base64(theirs::write), isMutual);
          case HandshakeNote.Runs(Release release) -> "runs " + release.name();
          case HandshakeNote.Starts(Lineage lineage) -> "starts " + base64(lineage.encode());
          case HandshakeNote.Holds(Conflict own) ->
              "holds " + base64(Conflict.encode(List.of(own)));
          case HandshakeNote.Knows(Conflict conflict) ->
              "knows " + base64(Conflict.encode(List.of(conflict)));
        };
    write(out, new Refused(sender.incarnation(), sender.boot(), NOTE, text));
  }

  /**
   * Leaves out a position that is not compared, so that the text does not change with each write.
   */
  private static String suffix(IdentityRefusal why, Holdings data) {
    boolean isCompared =
        why.objection() == Objection.OLDER_STATE || why.objection() == Objection.REMOVED;
    NewestWrite sent = data.newest().exists() && !isCompared ? NewestWrite.SOME : data.newest();
    String last =
        data.equals(Holdings.of(data.newest()))
            ? ""
            : " [last %s/%x]".formatted(data.lastChange(), data.restoreFlags());
    return last + " [data " + sent.wallMillis() + "/" + sent.index() + "]";
  }

  /** Returns a note of a later version as a refusal of its sender, which concerns no receiver. */
  static PeerMessage read(BinaryReader in, Origin sender) {
    var plain =
        new Refused(
            PeerEnvelopeCodec.readIncarnation(in),
            PeerEnvelopeCodec.readBoot(in),
            in.readEnum(IdentityRefusal.values(), "refusal"),
            in.readText());
    boolean isNote =
        plain.why() == NOTE
            && plain.boot().equals(sender.boot())
            && plain.incarnation().equals(sender.incarnation());
    return isNote
        ? note(plain.text()).<PeerMessage>map(PeerMessage.Note::new).orElse(plain)
        : withData(plain);
  }

  private static Refused withData(Refused plain) {
    Matcher data = DATA.matcher(plain.text());
    if (!data.find()) {
      return plain;
    }
    var newest =
        new NewestWrite(Long.parseLong(data.group("millis")), Long.parseLong(data.group("index")));
    Holdings held =
        data.group("change") == null
            ? Holdings.of(newest)
            : new Holdings(
                newest,
                Holdings.LastChange.valueOf(data.group("change")),
                Long.parseUnsignedLong(data.group("flags"), 16));
    return new Refused(
        plain.incarnation(),
        plain.boot(),
        plain.why(),
        plain.text().substring(0, data.start()),
        Optional.of(held),
        Optional.ofNullable(data.group("side")).map(RefusalCodec::standing));
  }

  /** A later version may append fields. */
  private static Standing standing(String base64) {
    try {
      return Standing.read(new BinaryReader(bytes(base64)));
    } catch (IllegalArgumentException invalid) {
      throw new MalformedData("the standing of a refusal is not in Base64");
    }
  }

  private static HandshakeNote rivalry(String[] words) {
    if (words.length < 3) {
      throw new MalformedData("the note lacks a side");
    }
    return new HandshakeNote.Rivalry(
        standing(words[0]), standing(words[1]), Boolean.parseBoolean(words[2]));
  }

  private static Optional<HandshakeNote> note(String text) {
    String[] words = text.split(" ", 2);
    String argument = words[words.length - 1];
    try {
      return Optional.of(
          switch (words[0]) {
            case "behind" -> new HandshakeNote.Behind();
            case "overruled" -> new HandshakeNote.Overruled(MemberId.parse(argument));
            case "removal-overruled" ->
                new HandshakeNote.RemovalOverruled(MemberId.parse(argument));
            case "removed-too" -> new HandshakeNote.RemovedToo(MemberId.parse(argument));
            case "follows" ->
                new HandshakeNote.Follows(Takeover.read(new BinaryReader(bytes(argument))));
            case "rivalry" -> rivalry(argument.split(" ", -1));
            case "runs" -> new HandshakeNote.Runs(new Release(argument));
            case "starts" -> new HandshakeNote.Starts(Lineage.decode(bytes(argument)));
            case "holds" -> new HandshakeNote.Holds(conflict(argument));
            case "knows" -> new HandshakeNote.Knows(conflict(argument));
            default -> new HandshakeNote.RefusedToo(MemberId.parse(text));
          });
    } catch (IllegalArgumentException | MalformedData unknown) {
      return Optional.empty();
    }
  }

  private static Conflict conflict(String base64) {
    return Conflict.decode(bytes(base64)).stream()
        .findFirst()
        .orElseThrow(() -> new MalformedData("the note has no conflict"));
  }

  private static String base64(Consumer<BinaryWriter> fields) {
    var out = new BinaryWriter(128);
    fields.accept(out);
    return base64(out.finish());
  }

  private static String base64(Bytes bytes) {
    return Base64.getEncoder().encodeToString(bytes.unsafeArray());
  }

  private static Bytes bytes(String base64) {
    return Bytes.adopt(Base64.getDecoder().decode(base64));
  }
}
