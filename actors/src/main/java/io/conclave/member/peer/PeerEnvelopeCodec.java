package io.conclave.member.peer;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.member.peer.PeerMessage.BriefFitness;
import io.conclave.member.peer.PeerMessage.Chunk;
import io.conclave.member.peer.PeerMessage.CompactionNeed;
import io.conclave.member.peer.PeerMessage.FetchChunk;
import io.conclave.member.peer.PeerMessage.FitnessReport;
import io.conclave.member.peer.PeerMessage.Greeting;
import io.conclave.member.peer.PeerMessage.LeaseRequest;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.member.peer.PeerMessage.Piece;
import io.conclave.member.peer.PeerMessage.Raft;
import io.conclave.member.peer.PeerMessage.Refused;
import io.conclave.member.peer.PeerMessage.SnapshotGone;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.PeerMessage.ValueRequest;
import io.conclave.member.peer.PeerMessage.ValueResponse;
import io.conclave.member.peer.PeerMessage.Welcome;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.codec.PeerMessageCodec;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;

/**
 * The binary form of {@link PeerEnvelope}: a version, a byte for the kind, the sender and receiver,
 * then the fields of the message. The compatibility rules are those of {@link PeerMessageCodec}.
 */
public final class PeerEnvelopeCodec {
  /** The format version that is written. */
  public static final int VERSION = 1;

  /** Maximum size of an envelope without its message. */
  static final int HEAD_BYTES_MAX = 112;

  private static final int RAFT = 1;
  private static final int GREETING = 2;
  private static final int WELCOME = 3;
  private static final int REFUSED = 4;
  private static final int PIECE = 5;
  private static final int SNAPSHOT_OFFER = 6;
  private static final int FETCH_CHUNK = 7;
  private static final int CHUNK = 8;
  private static final int SNAPSHOT_GONE = 9;
  private static final int LEASE_REQUEST = 10;
  private static final int LEASE_RESPONSE = 11;
  private static final int VALUE_REQUEST = 12;
  private static final int VALUE_RESPONSE = 13;
  private static final int COMPACTION_NEED = 20;
  private static final int ALARM_REPORT = 21;
  private static final int BRIEF_FITNESS = 22;
  private static final int FITNESS_REPORT = 23;

  private static final int KNOWN_PEER_BYTES_MIN = 35;
  private static final int KNOWN_PEER_BYTES_MAX = 62;

  /** The expected size of a message without lists or payload. */
  private static final int SMALL_MESSAGE_BYTES = 128;

  /** A longer message mostly has large commands, which need no room in the writer's array. */
  private static final int RAFT_BYTES_GUESS_MAX = 128;

  private PeerEnvelopeCodec() {}

  public static Bytes encode(PeerEnvelope envelope) {
    return Bytes.join(encodeInParts(envelope));
  }

  /** Like {@link #encode}, but large commands are parts of their own, and are not copied. */
  public static List<Bytes> encodeInParts(PeerEnvelope envelope) {
    PeerMessage message = envelope.message();
    BinaryWriter out = new BinaryWriter(HEAD_BYTES_MAX + expectedBytes(message));
    out.writeByte(VERSION).writeByte(kindOf(message));
    write(out, envelope.origin());
    write(out, envelope.receiver());
    out.writeVarint(envelope.number());
    write(out, envelope.origin(), message);
    return out.finishParts();
  }

  /** Throws {@link MalformedData} for anything that {@link #encode} did not make. */
  public static PeerEnvelope decode(Bytes bytes) {
    return decode(new BinaryReader(bytes));
  }

  /** Reads an envelope that ends with the input. */
  public static PeerEnvelope decode(BinaryReader in) {
    int version = in.readByte();
    if (version != VERSION) {
      throw new MalformedData(
          "envelope version " + version + " is not supported; this build reads " + VERSION);
    }
    int kind = in.readByte();
    Origin origin =
        new Origin(
            in.readLong(),
            new MemberId(in.readLong()),
            readIncarnation(in),
            readBoot(in),
            in.readNatural());
    PeerEnvelope envelope =
        new PeerEnvelope(origin, readBoot(in), in.readNatural(), readMessage(in, kind, origin));
    in.requireEnd();
    return envelope;
  }

  private static int kindOf(PeerMessage message) {
    return switch (message) {
      case Raft raft -> RAFT;
      case Greeting greeting -> GREETING;
      case Welcome welcome -> WELCOME;
      case Refused refused -> REFUSED;
      case PeerMessage.Note note -> REFUSED;
      case Piece piece -> PIECE;
      case SnapshotOffer offer -> SNAPSHOT_OFFER;
      case FetchChunk fetch -> FETCH_CHUNK;
      case Chunk chunk -> CHUNK;
      case SnapshotGone gone -> SNAPSHOT_GONE;
      case LeaseRequest request -> LEASE_REQUEST;
      case LeaseResponse response -> LEASE_RESPONSE;
      case AlarmReport report -> ALARM_REPORT;
      case FitnessReport report -> FITNESS_REPORT;
      case BriefFitness brief -> BRIEF_FITNESS;
      case CompactionNeed need -> COMPACTION_NEED;
      case ValueRequest request -> VALUE_REQUEST;
      case ValueResponse response -> VALUE_RESPONSE;
    };
  }

  private static int expectedBytes(PeerMessage message) {
    return switch (message) {
      case Raft raft ->
          Math.min(PeerMessageCodec.encodedBytesMax(raft.message()), RAFT_BYTES_GUESS_MAX)
              + 5
              + raft.knownPeers().size() * KNOWN_PEER_BYTES_MAX;
      case Piece piece -> piece.bytes().length() + 32;
      case Chunk chunk -> chunk.bytes().length() + 40;
      case LeaseRequest request -> Long.BYTES * request.leases().size() + 32;
      case LeaseResponse response -> Long.BYTES * response.seconds().size() + 32;
      case ValueRequest request ->
          32 + request.names().stream().mapToInt(name -> name.keyBytes() + 32).sum();
      case ValueResponse response ->
          32 + response.values().stream().mapToInt(value -> value.length() + 4).sum();
      default -> SMALL_MESSAGE_BYTES;
    };
  }

  private static void write(BinaryWriter out, Origin sender, PeerMessage message) {
    switch (message) {
      case Raft raft -> {
        PeerMessageCodec.write(out, raft.message());
        out.writeVarint(raft.knownPeers().size());
        raft.knownPeers().forEach(peer -> write(out, peer));
      }
      case Greeting(Introduction introduction) -> write(out, introduction);
      case Welcome(Introduction introduction) -> write(out, introduction);
      case Refused refused -> RefusalCodec.write(out, refused);
      case PeerMessage.Note(HandshakeNote note) -> RefusalCodec.write(out, sender, note);
      case Piece piece ->
          out.writeVarint(piece.transmission())
              .writeVarint(piece.part())
              .writeVarint(piece.parts())
              .writeBytes(piece.bytes());
      case SnapshotOffer offer -> writeOffer(out, offer);
      case FetchChunk(LogPosition snapshot, long offset) ->
          EntryCodec.write(out, snapshot).writeVarint(offset);
      case Chunk(LogPosition snapshot, long offset, Bytes bytes) ->
          EntryCodec.write(out, snapshot).writeVarint(offset).writeBytes(bytes);
      case SnapshotGone(LogPosition snapshot) -> EntryCodec.write(out, snapshot);
      case ValueRequest request -> ValueMessageCodec.write(out, request);
      case ValueResponse response -> ValueMessageCodec.write(out, response);
      case LeaseRequest request -> {
        out.writeVarint(request.id())
            .writeBoolean(request.renews())
            .writeVarint(request.leases().size());
        request.leases().forEach(out::writeLong);
      }
      case AlarmReport report ->
          out.writeBoolean(report.diskFull())
              .writeBoolean(report.noSpace())
              .writeBoolean(report.corrupt())
              .writeBoolean(report.disputed());
      case FitnessReport(Fitness fitness) -> FitnessCodec.write(out, fitness);
      case BriefFitness(boolean fit) -> out.writeBoolean(fit);
      case CompactionNeed need -> out.writeBoolean(need.asks()).writeVarint(need.revision());
      case LeaseResponse response -> {
        out.writeVarint(response.id()).writeVarint(response.seconds().size());
        response.seconds().forEach(out::writeSignedVarint);
        out.writeVarint(response.revision());
      }
    }
  }

  private static PeerMessage readMessage(BinaryReader in, int kind, Origin sender) {
    return switch (kind) {
      case RAFT ->
          new Raft(
              PeerMessageCodec.read(in),
              in.readList(KNOWN_PEER_BYTES_MIN, PeerEnvelopeCodec::readKnownPeer));
      case GREETING -> new Greeting(readIntroduction(in));
      case WELCOME -> new Welcome(readIntroduction(in));
      case REFUSED -> RefusalCodec.read(in, sender);
      case PIECE -> readPiece(in);
      case SNAPSHOT_OFFER -> readOffer(in);
      case FETCH_CHUNK -> new FetchChunk(EntryCodec.readPosition(in), in.readNatural());
      case CHUNK -> new Chunk(EntryCodec.readPosition(in), in.readNatural(), in.readBytes());
      case SNAPSHOT_GONE -> new SnapshotGone(EntryCodec.readPosition(in));
      case ALARM_REPORT ->
          new AlarmReport(in.readBoolean(), in.readBoolean(), in.readBoolean(), in.readBoolean());
      case BRIEF_FITNESS -> new BriefFitness(in.readBoolean());
      case FITNESS_REPORT -> new FitnessReport(FitnessCodec.read(in));
      case COMPACTION_NEED -> new CompactionNeed(in.readBoolean(), in.readNatural());
      case LEASE_REQUEST ->
          new LeaseRequest(
              in.readNatural(), in.readBoolean(), in.readList(Long.BYTES, BinaryReader::readLong));
      case LEASE_RESPONSE ->
          new LeaseResponse(
              in.readNatural(), in.readList(1, BinaryReader::readSignedVarint), in.readNatural());
      case VALUE_REQUEST -> ValueMessageCodec.readRequest(in);
      case VALUE_RESPONSE -> ValueMessageCodec.readResponse(in);
      default -> throw new MalformedData("unknown kind of envelope " + kind);
    };
  }

  /** The number of terms since the snapshot's last entry shares a field with the checksum. */
  private static void writeOffer(BinaryWriter out, SnapshotOffer offer) {
    long termsSince = offer.term() - offer.meta().position().term();
    out.writeBytes(EntryCodec.encode(offer.meta()))
        .writeVarint(offer.sizeBytes())
        .writeLong(termsSince << Integer.SIZE | Integer.toUnsignedLong(offer.crc32c()));
  }

  private static SnapshotOffer readOffer(BinaryReader in) {
    SnapshotMeta meta = EntryCodec.decodeSnapshotMeta(in.readBytes());
    long sizeBytes = in.readNatural();
    long shared = in.readLong();
    return new SnapshotOffer(
        meta, sizeBytes, (int) shared, meta.position().term() + (shared >>> Integer.SIZE));
  }

  private static Piece readPiece(BinaryReader in) {
    long transmission = in.readNatural();
    long part = in.readNatural();
    long parts = in.readNatural();
    if (part >= parts || parts > Integer.MAX_VALUE) {
      throw new MalformedData("invalid message part " + part + " of " + parts);
    }
    return new Piece(transmission, (int) part, (int) parts, in.readBytes());
  }

  private static void write(BinaryWriter out, Origin origin) {
    out.writeLong(origin.clusterId()).writeLong(origin.member().value());
    write(out, origin.incarnation());
    write(out, origin.boot());
    out.writeVarint(origin.durableSeq());
  }

  private static void write(BinaryWriter out, KnownPeer peer) {
    out.writeLong(peer.member().value());
    write(out, peer.incarnation());
    write(out, peer.boot());
    write(out, peer.known());
  }

  private static KnownPeer readKnownPeer(BinaryReader in) {
    return new KnownPeer(
        new MemberId(in.readLong()), readIncarnation(in), readBoot(in), readKnown(in));
  }

  private static void write(BinaryWriter out, Introduction introduction) {
    write(out, introduction.recovered());
    out.writeLong(introduction.bootstrapHash()).writeText(introduction.address());
  }

  private static Introduction readIntroduction(BinaryReader in) {
    return new Introduction(readKnown(in), in.readLong(), in.readText());
  }

  static void write(BinaryWriter out, Pins.Known known) {
    out.writeVarint(known.durableSeq()).writeVarint(known.index());
  }

  static Pins.Known readKnown(BinaryReader in) {
    return new Pins.Known(in.readNatural(), in.readNatural());
  }

  static void write(BinaryWriter out, Incarnation incarnation) {
    out.writeLong(incarnation.high()).writeLong(incarnation.low());
  }

  static Incarnation readIncarnation(BinaryReader in) {
    return new Incarnation(in.readLong(), in.readLong());
  }

  static void write(BinaryWriter out, Boot boot) {
    out.writeVarint(boot.counter()).writeLong(boot.nonce());
  }

  static Boot readBoot(BinaryReader in) {
    return new Boot(in.readNatural(), in.readLong());
  }
}
