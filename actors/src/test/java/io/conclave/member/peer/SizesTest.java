package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.codec.PeerMessageCodec;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Sizes;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that each size limit is large enough for the messages that it must hold. */
final class SizesTest {
  /** Artery's own header with the paths of both actors. */
  private static final int ARTERY_HEAD_MAX = 4 << 10;

  private static final LogPosition BEFORE = new LogPosition(Long.MAX_VALUE, Long.MAX_VALUE - 1);

  private static final LogEntry LONGEST =
      new LogEntry(
          new LogPosition(Long.MAX_VALUE, Long.MAX_VALUE),
          new RequestId(new MemberId(-1), -1, Long.MAX_VALUE),
          new Stamp(Long.MAX_VALUE, Long.MAX_VALUE),
          new LogEntry.Payload.Command(Bytes.adopt(new byte[Sizes.COMMAND_MAX])));

  @Test
  void theLongestCommandReachesAllMembers() {
    var append =
        new RaftMessage.AppendEntries(
            Long.MAX_VALUE, Long.MAX_VALUE, BEFORE, List.of(LONGEST), Long.MAX_VALUE);
    assertTrue(PeerMessageCodec.encodedBytesMax(append) <= Sizes.MESSAGE_MAX);
  }

  @Test
  void aLongerCommandIsNotProposed() {
    KeySpace tree = KeySpace.initial(1);
    assertTrue(CommandCodec.refusal(Bytes.adopt(new byte[Sizes.COMMAND_MAX]), tree).isEmpty());
    assertTrue(
        CommandCodec.refusal(Bytes.adopt(new byte[Sizes.COMMAND_MAX + 1]), tree).isPresent());
  }

  @Test
  void messagesFitIntoFrames() {
    int around = PeerEnvelopeCodec.HEAD_BYTES_MAX + ARTERY_HEAD_MAX;
    assertTrue(Sizes.WHOLE_MAX + around <= Sizes.FRAME);
    assertTrue(Math.max(Sizes.PIECE_MAX, Sizes.SNAPSHOT_CHUNK) + around <= Sizes.LARGE_FRAME);
  }

  @Test
  void theLongestEventFitsIntoTheJournal() {
    var event = new JournalEvent.Appended(HardState.INITIAL, BEFORE, List.of(LONGEST));
    int longest = Math.max(EntryCodec.encode(event).length(), Sizes.EVENT_MAX);
    assertTrue(Sizes.EVENT_MAX + longest <= Sizes.JOURNAL_WRITE_MAX);
  }
}
