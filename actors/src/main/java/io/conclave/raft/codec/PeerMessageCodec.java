package io.conclave.raft.codec;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.base.ShortLists;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesRejected;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.RaftMessage.ForwardRefused;
import io.conclave.raft.core.RaftMessage.ForwardedProposals;
import io.conclave.raft.core.RaftMessage.Heartbeat;
import io.conclave.raft.core.RaftMessage.HeartbeatResponse;
import io.conclave.raft.core.RaftMessage.PreVote;
import io.conclave.raft.core.RaftMessage.PreVoteResponse;
import io.conclave.raft.core.RaftMessage.ReadIndexRequest;
import io.conclave.raft.core.RaftMessage.ReadIndexResponse;
import io.conclave.raft.core.RaftMessage.RequestVote;
import io.conclave.raft.core.RaftMessage.RequestVoteResponse;
import io.conclave.raft.core.RaftMessage.TimeoutNow;
import io.conclave.raft.core.Refusal;
import io.conclave.raft.core.RequestId;
import java.util.ArrayList;
import java.util.List;

/**
 * The binary form of {@link RaftMessage}. As in {@link EntryCodec}, a message is a version, a byte
 * for the kind, then the fields. Kinds may be added but never changed, which a golden test
 * enforces. Unreadable input throws {@link MalformedData}.
 */
public final class PeerMessageCodec {
  /** The format version that is written. */
  public static final int VERSION = 2;

  private static final int APPEND_ENTRIES = 1;
  private static final int APPEND_ENTRIES_RESPONSE = 2;
  private static final int APPEND_ENTRIES_REJECTED = 3;
  private static final int HEARTBEAT = 4;
  private static final int HEARTBEAT_RESPONSE = 5;
  private static final int PRE_VOTE = 6;
  private static final int PRE_VOTE_RESPONSE = 7;
  private static final int REQUEST_VOTE = 8;
  private static final int REQUEST_VOTE_RESPONSE = 9;
  private static final int TIMEOUT_NOW = 10;
  private static final int FORWARDED_PROPOSALS = 11;
  private static final int FORWARDED_CHANGE = 12;
  private static final int FORWARD_REFUSED = 13;
  private static final int READ_INDEX_REQUEST = 14;
  private static final int READ_INDEX_RESPONSE = 15;
  private static final int FORWARDED_STRICT_CHANGE = 16;

  /** Maximum size of a message that holds only numbers, and of the header of any other. */
  private static final int HEAD_BYTES_MAX = 64;

  private static final int REQUEST_ID_BYTES_MIN = 17;
  private static final int REQUEST_ID_BYTES_MAX = 26;

  private PeerMessageCodec() {}

  public static Bytes encode(RaftMessage message) {
    BinaryWriter out = new BinaryWriter(encodedBytesMax(message));
    write(out, message);
    return out.finish();
  }

  public static RaftMessage decode(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    RaftMessage message = read(in);
    in.requireEnd();
    return message;
  }

  /**
   * Returns a close upper bound on the size of {@link #encode}'s result. It is cheap to compute.
   */
  public static int encodedBytesMax(RaftMessage message) {
    long body =
        switch (message) {
          case AppendEntries append ->
              ShortLists.sum(append.entries(), EntryCodec::encodedBytesMax);
          case ForwardedProposals forwarded ->
              ShortLists.sum(
                  forwarded.proposals(),
                  p -> REQUEST_ID_BYTES_MAX + 5L + encodedBytesMax(p.content()));
          case ForwardRefused refused -> (long) REQUEST_ID_BYTES_MAX * refused.ids().size();
          case AppendEntriesResponse response -> 0;
          case AppendEntriesRejected rejected -> 0;
          case Heartbeat heartbeat -> 0;
          case HeartbeatResponse response -> 0;
          case PreVote preVote -> 0;
          case PreVoteResponse response -> 0;
          case RequestVote request -> 0;
          case RequestVoteResponse response -> 0;
          case TimeoutNow timeout -> 0;
          case ReadIndexRequest request -> 0;
          case ReadIndexResponse response -> 0;
        };
    return Math.toIntExact(HEAD_BYTES_MAX + body);
  }

  /** Appends what {@link #encode} would return. */
  public static void write(BinaryWriter out, RaftMessage message) {
    out.writeByte(VERSION);
    switch (message) {
      case AppendEntries append -> write(out, append);
      case AppendEntriesResponse(long term, long number, long matchIndex) ->
          begin(out, APPEND_ENTRIES_RESPONSE, term).writeVarint(number).writeVarint(matchIndex);
      case AppendEntriesRejected(long term, long number, LogPosition hint) -> {
        begin(out, APPEND_ENTRIES_REJECTED, term).writeVarint(number);
        EntryCodec.write(out, hint);
      }
      case Heartbeat(long term, long round, long commit) ->
          begin(out, HEARTBEAT, term).writeVarint(round).writeVarint(commit);
      case HeartbeatResponse(long term, long round) ->
          begin(out, HEARTBEAT_RESPONSE, term).writeVarint(round);
      case PreVote(long term, LogPosition last) ->
          EntryCodec.write(begin(out, PRE_VOTE, term), last);
      case PreVoteResponse(long term, boolean granted) ->
          begin(out, PRE_VOTE_RESPONSE, term).writeBoolean(granted);
      case RequestVote(long term, LogPosition last, boolean transfer) -> {
        EntryCodec.write(begin(out, REQUEST_VOTE, term), last);
        out.writeBoolean(transfer);
      }
      case RequestVoteResponse(long term, boolean granted) ->
          begin(out, REQUEST_VOTE_RESPONSE, term).writeBoolean(granted);
      case TimeoutNow(long term) -> begin(out, TIMEOUT_NOW, term);
      case ForwardedProposals forwarded -> write(out, forwarded);
      case ForwardRefused refused -> write(out, refused);
      case ReadIndexRequest(long term, long question) ->
          begin(out, READ_INDEX_REQUEST, term).writeVarint(question);
      case ReadIndexResponse(long term, long question, long index) ->
          begin(out, READ_INDEX_RESPONSE, term).writeVarint(question).writeVarint(index);
    }
  }

  /** Reads what {@link #write} appended; more may follow. */
  public static RaftMessage read(BinaryReader in) {
    int version = in.readByte();
    if (version != VERSION) {
      throw new MalformedData(
          "message version " + version + " is not supported; this build reads " + VERSION);
    }
    int kind = in.readByte();
    long term = in.readNatural();
    return switch (kind) {
      case APPEND_ENTRIES -> readAppendEntries(in, term);
      case APPEND_ENTRIES_RESPONSE ->
          new AppendEntriesResponse(term, in.readNatural(), in.readNatural());
      case APPEND_ENTRIES_REJECTED ->
          new AppendEntriesRejected(term, in.readNatural(), EntryCodec.readPosition(in));
      case HEARTBEAT -> new Heartbeat(term, in.readNatural(), in.readNatural());
      case HEARTBEAT_RESPONSE -> new HeartbeatResponse(term, in.readNatural());
      case PRE_VOTE -> new PreVote(term, EntryCodec.readPosition(in));
      case PRE_VOTE_RESPONSE -> new PreVoteResponse(term, in.readBoolean());
      case REQUEST_VOTE -> new RequestVote(term, EntryCodec.readPosition(in), in.readBoolean());
      case REQUEST_VOTE_RESPONSE -> new RequestVoteResponse(term, in.readBoolean());
      case TIMEOUT_NOW -> new TimeoutNow(term);
      case FORWARDED_PROPOSALS -> readForwardedProposals(in, term);
      case FORWARDED_CHANGE, FORWARDED_STRICT_CHANGE ->
          new ForwardedProposals(
              term,
              List.of(
                  new Proposal(
                      EntryCodec.readRequestId(in),
                      new Proposal.Change(
                          MembershipCodec.readChange(in), kind == FORWARDED_STRICT_CHANGE))));
      case FORWARD_REFUSED -> readForwardRefused(in, term);
      case READ_INDEX_REQUEST -> new ReadIndexRequest(term, in.readVarint());
      case READ_INDEX_RESPONSE -> new ReadIndexResponse(term, in.readVarint(), in.readNatural());
      default -> throw new MalformedData("unknown kind of message " + kind);
    };
  }

  private static BinaryWriter begin(BinaryWriter out, int kind, long term) {
    return out.writeByte(kind).writeVarint(term);
  }

  private static void write(BinaryWriter out, AppendEntries append) {
    begin(out, APPEND_ENTRIES, append.term()).writeVarint(append.number());
    EntryCodec.write(out, append.before());
    out.writeVarint(append.commit()).writeVarint(append.entries().size());
    for (LogEntry entry : append.entries()) {
      EntryCodec.write(out, entry);
    }
  }

  private static AppendEntries readAppendEntries(BinaryReader in, long term) {
    long number = in.readNatural();
    LogPosition before = EntryCodec.readPosition(in);
    long commit = in.readNatural();
    int count = in.readCount(EntryCodec.ENTRY_BYTES_MIN);
    if (before.index() > Long.MAX_VALUE - count) {
      throw new MalformedData("no entry can follow " + before);
    }
    List<LogEntry> entries = new ArrayList<>(count);
    for (int i = 1; i <= count; i++) {
      entries.add(EntryCodec.readEntry(in, before.index() + i));
    }
    return new AppendEntries(term, number, before, entries, commit);
  }

  private static int encodedBytesMax(Proposal.Content content) {
    return switch (content) {
      case Proposal.Command(Bytes bytes) -> bytes.length();
      case Proposal.Change(Membership.Change change, boolean strict) ->
          MembershipCodec.encodedBytes(change);
    };
  }

  /** Writes forwarded proposals. A membership change has its own message kind. */
  private static void write(BinaryWriter out, ForwardedProposals forwarded) {
    if (forwarded.proposals().getFirst().content() instanceof Proposal.Change proposed) {
      int kind = proposed.strict() ? FORWARDED_STRICT_CHANGE : FORWARDED_CHANGE;
      EntryCodec.write(begin(out, kind, forwarded.term()), forwarded.proposals().getFirst().id());
      MembershipCodec.write(out, proposed.change());
      return;
    }
    begin(out, FORWARDED_PROPOSALS, forwarded.term()).writeVarint(forwarded.proposals().size());
    for (Proposal proposal : forwarded.proposals()) {
      EntryCodec.write(out, proposal.id());
      out.writePayload(((Proposal.Command) proposal.content()).bytes());
    }
  }

  private static ForwardedProposals readForwardedProposals(BinaryReader in, long term) {
    return new ForwardedProposals(
        term,
        in.readList(
            REQUEST_ID_BYTES_MIN + 1,
            from -> new Proposal(EntryCodec.readRequestId(from), from.readPayload())));
  }

  private static void write(BinaryWriter out, ForwardRefused refused) {
    begin(out, FORWARD_REFUSED, refused.term()).writeVarint(refused.meantFor());
    out.writeByte(refused.why().ordinal()).writeVarint(refused.ids().size());
    refused.ids().forEach(id -> EntryCodec.write(out, id));
  }

  private static ForwardRefused readForwardRefused(BinaryReader in, long term) {
    long meantFor = in.readNatural();
    Refusal why = in.readEnum(Refusal.values(), "refusal");
    List<RequestId> ids = in.readList(REQUEST_ID_BYTES_MIN, EntryCodec::readRequestId);
    return new ForwardRefused(term, meantFor, ids, why);
  }
}
