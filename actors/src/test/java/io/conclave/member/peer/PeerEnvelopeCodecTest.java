package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.key.ValueName;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.ClientWrites;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Holdings;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.Standing;
import io.conclave.member.recovery.Takeover;
import io.conclave.metrics.Metrics;
import io.conclave.raft.codec.GoldenValues;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Sizes;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Test;

final class PeerEnvelopeCodecTest {
  private static final MemberId ONE = MemberId.parse("ce2a822cea30bfca");
  private static final Incarnation DATA_DIR = new Incarnation(0x0123456789abcdefL, -2);
  private static final Boot BOOT = new Boot(3, 0x7766554433221100L);
  private static final LogPosition POSITION = new LogPosition(4, 10_000);
  private static final Takeover TAKEOVER =
      new Takeover(1004, ONE, 7, new NewestWrite(5, 6), new Ancestry.Mark(4, -7, 6, 6), 9, false);

  /** Returns the values in the golden file, by name. Never change a value: add new ones. */
  private static Map<String, PeerEnvelope> samples() {
    Map<String, PeerMessage> messages = new LinkedHashMap<>();
    messages.put("raft", new PeerMessage.Raft(new RaftMessage.HeartbeatResponse(5, 17), List.of()));
    messages.put(
        "raft-witnesses",
        new PeerMessage.Raft(
            new RaftMessage.Heartbeat(5, 17, 9),
            List.of(new KnownPeer(ONE, DATA_DIR, BOOT, new Pins.Known(300, 70_000)))));
    Introduction introduction = new Introduction(new Pins.Known(300, 70_000), -3, "10.0.0.1:2380");
    messages.put("greeting", new PeerMessage.Greeting(introduction));
    messages.put("welcome", new PeerMessage.Welcome(introduction));
    messages.put(
        "refused",
        new PeerMessage.Refused(DATA_DIR, BOOT, IdentityRefusal.TOO_MANY_MEMBERS, "no room"));
    messages.put("piece", new PeerMessage.Piece(7, 1, 3, Bytes.utf8("part")));
    messages.put(
        "snapshot-offer",
        new PeerMessage.SnapshotOffer(
            new SnapshotMeta(POSITION, Membership.EMPTY, 5, new Stamp(6, -7)), 1L << 33, -9));
    messages.put("fetch-chunk", new PeerMessage.FetchChunk(POSITION, 131_072));
    messages.put("chunk", new PeerMessage.Chunk(POSITION, 131_072, Bytes.utf8("bytes")));
    messages.put("snapshot-gone", new PeerMessage.SnapshotGone(POSITION));
    messages.put("lease-request", new PeerMessage.LeaseRequest(300, true, List.of(7L, -1L)));
    messages.put("lease-response", new PeerMessage.LeaseResponse(300, List.of(60L, -1L), 9));
    messages.put("alarm-report", new PeerMessage.AlarmReport(false, true, false));
    messages.put("fitness-report", new PeerMessage.BriefFitness(true));
    messages.put("fitness-details", reportWithSilentLink(false));
    messages.put("fitness-interrupted", reportWithSilentLink(true));
    messages.put("fitness-behind", reportOfALearnerThatIsBehind());
    messages.put("compaction-need", new PeerMessage.CompactionNeed(true, 300));
    messages.put(
        "value-request",
        new PeerMessage.ValueRequest(
            300,
            5,
            List.of(
                new ValueName.OfKey(Bytes.utf8("k"), 7, 9),
                new ValueName.OfChange(Bytes.utf8("c"), 3, 4),
                new ValueName.OfPage(1, 6, 2),
                new ValueName.OfEvent(8, true))));
    messages.put(
        "value-response",
        new PeerMessage.ValueResponse(300, List.of(Bytes.utf8("v"), Bytes.EMPTY)));
    messages.put(
        "refused-with-data",
        new PeerMessage.Refused(
            DATA_DIR,
            BOOT,
            IdentityRefusal.OLD_COPY,
            "old",
            Optional.of(Holdings.of(new NewestWrite(5, 6))),
            Optional.empty()));
    messages.put("note-refused-too", new PeerMessage.Note(new HandshakeNote.RefusedToo(ONE)));
    messages.put("note-behind", new PeerMessage.Note(new HandshakeNote.Behind()));
    messages.put("note-overruled", new PeerMessage.Note(new HandshakeNote.Overruled(ONE)));
    messages.put("note-starts", new PeerMessage.Note(new HandshakeNote.Starts(Lineage.NONE)));
    var forced = new Holdings(new NewestWrite(5, 6), Holdings.LastChange.FORCED_START, -1);
    messages.put(
        "refused-by-forced",
        new PeerMessage.Refused(
            DATA_DIR,
            BOOT,
            IdentityRefusal.REMOVED,
            "gone",
            Optional.of(forced),
            Optional.empty()));
    messages.put(
        "note-removal-overruled", new PeerMessage.Note(new HandshakeNote.RemovalOverruled(ONE)));
    messages.put("note-removed-too", new PeerMessage.Note(new HandshakeNote.RemovedToo(ONE)));
    var west =
        new Standing(ONE, Optional.of(TAKEOVER), TAKEOVER.base(), 5, 3, true, true, 1L << 33);
    var east =
        new Standing(
            new MemberId(2),
            Optional.empty(),
            new Ancestry.Mark(4, -7, 8, 7),
            11,
            5,
            false,
            false,
            0);
    messages.put(
        "refused-with-standing",
        new PeerMessage.Refused(
            DATA_DIR,
            BOOT,
            IdentityRefusal.REMOVED,
            "gone",
            Optional.of(forced),
            Optional.of(west)));
    messages.put("note-follows", new PeerMessage.Note(new HandshakeNote.Follows(TAKEOVER)));
    messages.put("note-rivalry", new PeerMessage.Note(new HandshakeNote.Rivalry(east, west, true)));
    for (var change : List.of(Holdings.LastChange.RESTORE, Holdings.LastChange.WRITE)) {
      var restored = new Holdings(new NewestWrite(5, 6), change, 0xab);
      messages.put(
          "refused-after-" + change,
          new PeerMessage.Refused(
              DATA_DIR,
              BOOT,
              IdentityRefusal.REMOVED,
              "gone",
              Optional.of(restored),
              Optional.empty()));
    }
    var mark = new Ancestry.Mark(4, -5, 300, 6);
    var open = Conflict.open(ONE, -3, "10.0.0.1:2380", mark);
    messages.put("note-holds", new PeerMessage.Note(new HandshakeNote.Holds(open)));
    var settled = new Conflict(ONE, -3, "10.0.0.1:2380", mark, true);
    messages.put("note-knows", new PeerMessage.Note(new HandshakeNote.Knows(settled)));
    messages.put("note-runs", new PeerMessage.Note(new HandshakeNote.Runs(new Release("2.0.0"))));
    Map<String, PeerEnvelope> samples = new LinkedHashMap<>();
    Origin origin = new Origin(0x00ff00ff00ff00ffL, ONE, DATA_DIR, BOOT, 1L << 40);
    messages.forEach((name, message) ->
        samples.put(name, new PeerEnvelope(origin, new Boot(9, 8), 129, message)));
    return samples;
  }

  private static PeerMessage reportWithSilentLink(boolean isInterrupted) {
    var link = new Fitness.Link(Fitness.Quality.SILENT, isInterrupted, "e", 5);
    return new PeerMessage.FitnessReport(
        new Fitness(
            Fitness.Condition.FULL,
            Map.of(new MemberId(2), link),
            Set.of(new MemberId(2)),
            Set.of(),
            7,
            new Fitness.Departure(9, Fitness.Reason.DISTANCE),
            false,
            OptionalLong.empty()));
  }

  private static PeerMessage reportOfALearnerThatIsBehind() {
    return new PeerMessage.FitnessReport(
        new Fitness(
            Fitness.Condition.FIT,
            Map.of(),
            Set.of(),
            Set.of(),
            7,
            new Fitness.Departure(9, Fitness.Reason.DISTANCE),
            true,
            OptionalLong.of(2500)));
  }

  @Test
  void everyEnvelopeHasTheBytesOfTheGoldenFile() {
    assertEquals(
        GoldenValues.text(GoldenValues.read("peer-envelope-codec-v1.txt"), bytes -> bytes),
        GoldenValues.text(samples(), PeerEnvelopeCodec::encode),
        "format changed");
  }

  @Test
  void everyGoldenEnvelopeIsReadBack() {
    Map<String, Bytes> golden = GoldenValues.read("peer-envelope-codec-v1.txt");
    samples()
        .forEach((name, value) -> assertEquals(value, PeerEnvelopeCodec.decode(golden.get(name))));
  }

  @Test
  void everyKindOfMessageHasASample() {
    Set<Class<?>> sampled = new HashSet<>();
    samples().values().forEach(envelope -> sampled.add(envelope.message().getClass()));
    assertEquals(Set.of(PeerMessage.class.getPermittedSubclasses()), sampled);
  }

  @Test
  void everyKindOfNoteHasASample() {
    assertEquals(
        Set.of(HandshakeNote.class.getPermittedSubclasses()),
        samples().values().stream()
            .map(PeerEnvelope::message)
            .filter(PeerMessage.Note.class::isInstance)
            .map(message -> ((PeerMessage.Note) message).note().getClass())
            .collect(Collectors.toSet()));
  }

  /** A report carries their ordinals, and a member refuses a report with an unknown one. */
  @Test
  void theStatesInAFitnessReportKeepTheirNumbers() {
    assertEquals(
        "[FIT, USABLE, SLOW, STARVED, UNREADY, HUNG, FULL, LAGGING]",
        List.of(Fitness.Condition.values()).toString());
    assertEquals(
        "[SOUND, LOSSY, DROPS_LARGE_PACKETS, ONE_WAY, SILENT]",
        List.of(Fitness.Quality.values()).toString());
    assertEquals(
        "[OPERATOR, STOPPING, STORAGE, NO_QUORUM, REACH, SLOWNESS, DISTANCE]",
        List.of(Fitness.Reason.values()).toString());
  }

  @Test
  void aCutEnvelopeIsRefused() {
    samples()
        .forEach((name, envelope) -> {
          Bytes whole = PeerEnvelopeCodec.encode(envelope);
          for (int length = 0; length < whole.length(); length++) {
            Bytes cut = whole.slice(0, length);
            assertThrows(MalformedData.class, () -> PeerEnvelopeCodec.decode(cut), name);
          }
        });
  }

  @Test
  void garbageIsRefusedOrReadButNeverBreaksAnything() {
    var random = new Random(11);
    samples()
        .forEach((name, envelope) -> {
          for (int run = 0; run < 2000; run++) {
            byte[] bytes = PeerEnvelopeCodec.encode(envelope).toArray();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
              PeerEnvelopeCodec.decode(Bytes.adopt(bytes));
            } catch (MalformedData refused) {
              assertTrue(refused.getMessage() != null, name);
            }
          }
        });
  }

  @Test
  void aLaterVersionIsRefusedByName() {
    byte[] later = PeerEnvelopeCodec.encode(samples().get("raft")).toArray();
    later[0] = 2;
    MalformedData refused =
        assertThrows(MalformedData.class, () -> PeerEnvelopeCodec.decode(Bytes.adopt(later)));
    assertTrue(refused.getMessage().contains("version 2"), refused.getMessage());
  }

  @Test
  void theSerializerCarriesEnvelopesAndCountsTheirBytes() {
    ActorTestKit kit = ActorTestKit.create();
    try {
      var serializer = new PekkoPeerSerializer((ExtendedActorSystem) kit.system().classicSystem());
      PeerEnvelope envelope = samples().get("chunk");
      var traffic = Metrics.of(kit.system()).peers.of(envelope.origin().member().toString());
      byte[] bytes = serializer.toBinary(envelope);
      assertEquals(envelope, serializer.fromBinaryJava(bytes, null));
      assertEquals(bytes.length, traffic.receivedBytes().sum());
      assertEquals(2379, serializer.identifier(), "stands in every message");
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void aLargestWholeMessageFitsIntoAFrame() {
    var proposal =
        new Proposal(new RequestId(ONE, 1, 1), Bytes.adopt(new byte[Sizes.WHOLE_MAX - 128]));
    var message = new RaftMessage.ForwardedProposals(1, List.of(proposal));
    Origin origin = samples().get("raft").origin();
    Bytes encoded =
        PeerEnvelopeCodec.encode(
            new PeerEnvelope(origin, BOOT, 1, new PeerMessage.Raft(message, List.of())));
    assertTrue(encoded.length() <= Sizes.WHOLE_MAX + PeerEnvelopeCodec.HEAD_BYTES_MAX);
  }

  @Test
  void startsAreReadBackFromTheirGoldenBytes() {
    var starts = List.of(new Lineage.Start(BOOT, new Pins.Known(3, 200)));
    var covered = new ClientWrites.Covered(300, new NewestWrite(5, 6), true);
    Map<String, Lineage> samples = new LinkedHashMap<>();
    samples.put("one", new Lineage(starts));
    samples.put("covered", new Lineage(starts, Optional.of(covered), Optional.empty()));
    samples.put("takeover", new Lineage(starts, Optional.empty(), Optional.of(TAKEOVER)));
    samples.put("both", new Lineage(starts, Optional.of(covered), Optional.of(TAKEOVER)));
    Map<String, Bytes> golden = GoldenValues.read("starts-v1.txt");
    assertEquals(
        GoldenValues.text(golden, bytes -> bytes), GoldenValues.text(samples, Lineage::encode));
    samples.forEach((name, lineage) -> assertEquals(lineage, Lineage.decode(golden.get(name))));
  }

  @Test
  void pinsAreReadBackFromTheirGoldenBytes() {
    var byMember = new TreeMap<MemberId, Pins.Pin>();
    byMember.put(
        ONE, new Pins.Pin(DATA_DIR, BOOT, new Pins.Known(3, 200), new Pins.Known(300, 70_000)));
    byMember.put(
        new MemberId(2),
        new Pins.Pin(new Incarnation(1, 2), Boot.NONE, Pins.Known.NOTHING, Pins.Known.NOTHING));
    Pins pins = new Pins(byMember);
    Map<String, Pins> samples = new LinkedHashMap<>();
    samples.put("none", Pins.NONE);
    samples.put("two", pins);
    Map<String, Bytes> golden = GoldenValues.read("pins-v1.txt");
    assertEquals(
        GoldenValues.text(golden, bytes -> bytes), GoldenValues.text(samples, Pins::encode));
    assertEquals(pins, Pins.decode(golden.get("two")));
    Bytes whole = golden.get("two");
    for (int length = 0; length < whole.length(); length++) {
      Bytes cut = whole.slice(0, length);
      assertThrows(MalformedData.class, () -> Pins.decode(cut));
    }
  }
}
