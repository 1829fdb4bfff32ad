package io.conclave.member.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.LocalPeer;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.ValueRequest;
import io.conclave.member.peer.PeerMessage.ValueResponse;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The repair protocol, the scrub and the survey, on trees with fake value files. */
final class ValueRepairTest implements ValueFetcher.Port {
  private final FakeMember self = new FakeMember();
  private final FakeMember one = new FakeMember();
  private final FakeMember two = new FakeMember();
  private final List<FakeMember> all = List.of(self, one, two);
  private final Deque<Request> inFlight = new ArrayDeque<>();
  private final ValueFetcher fetcher = new ValueFetcher(self, this, 1);
  private final Random random = new Random(1);

  private record Request(MemberId to, ValueRequest message) {}

  @Override
  public KeySpace tree() {
    return self.tree;
  }

  @Override
  public List<MemberId> peers() {
    return List.of(new MemberId(1), new MemberId(2));
  }

  @Override
  public void send(MemberId peer, ValueRequest request) {
    inFlight.add(new Request(peer, request));
  }

  @Override
  public void repaired(String file) {}

  private Command put(String key, int length) {
    byte[] value = new byte[length];
    random.nextBytes(value);
    return new Command.Operate(
        new KeyOperation.Put(Bytes.utf8(key), Bytes.adopt(value), false, false, false));
  }

  private static Command delete(String from, String to) {
    return new Command.Operate(
        new KeyOperation.DeleteRange(new KeyRange(Bytes.utf8(from), Bytes.utf8(to)), false));
  }

  private void applyToAll(Command command) {
    all.forEach(member -> member.apply(command));
  }

  private void fill(String prefix, int keys, int length) {
    for (int key = 0; key < keys; key++) {
      applyToAll(put(prefix + key, length));
    }
  }

  private void loseEverything() {
    self.values.forEach(FakeMember.Stored::damage);
    fetcher.beginRound(self.damaged());
  }

  private void respond(Request request) {
    ValueResponse response =
        new ValueServer().respond(request.message, all.get((int) request.to.value()).tree);
    assertTrue(
        response.values().stream().mapToInt(Bytes::length).sum() <= ValueServer.RESPONSE_BYTES_MAX);
    fetcher.received(request.to, response);
  }

  private void respondToAll() {
    while (!inFlight.isEmpty()) {
      assertEquals(1, inFlight.size());
      respond(inFlight.remove());
    }
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      fetcher.tick();
    }
  }

  private DamageSurvey survey() {
    return new DamageSurvey(self.damaged(), self.tree);
  }

  @Test
  @Tag("gate")
  void keysPagesRemovalsAndEventsAreRepairedAlthoughTheirChecksumsAreEqual() {
    fill("/old/", 400, 1500);
    fill("/k", 300, 1500);
    applyToAll(delete("/old/", "/old0"));
    fill("/k", 600, 1500);
    applyToAll(new Command.Compact(self.tree.revision() - 650));
    applyToAll(put("/large", 3_500_000));
    applyToAll(delete("/k1", "/k2"));

    loseEverything();
    respondToAll();

    assertEquals(one.export(), self.export());
    assertEquals(self.damaged().size(), survey().unused().size());
    assertFalse(fetcher.isInRound());
  }

  @Test
  void damageThatNoClientAwaitsIsRequestedFromAPeer() {
    fill("/k", 1, 2000);
    self.values.getFirst().damage();
    LocalPeer own = new LocalPeer(3);
    LocalPeer peer = new LocalPeer(1);
    own.meet(peer);
    var member =
        new ValueRepair.Environment(
            self, own.directory(), this::tree, () -> true, () -> Set.of(peer.id()), index -> {});
    new ValueRepair(
            member,
            new ScrubPace(1 << 20, Duration.ofHours(1)),
            random,
            new ValueRepair.Report() {})
        .tick();
    assertTrue(
        peer.received(PeerLane.VALUES).stream()
            .anyMatch(sent -> sent.message() instanceof ValueRequest));
  }

  @Test
  @Tag("gate")
  void aRoundWithMoreValuesThanOneWalkNamesIsCompleted() {
    fill("/k", 17_000, 1024);

    loseEverything();
    respondToAll();

    assertEquals(List.of(), self.damaged());
  }

  @Test
  void aPeerThatIsDamagedOrBehindIsFollowedByTheNext() {
    fill("/k", 3, 2000);
    one.values.get(0).damage();
    two.values.get(1).damage();
    Command late = put("/k2", 2000);
    self.apply(late);
    two.apply(late);

    loseEverything();
    respondToAll();

    two.values.get(1).repair(one.values.get(1).read());
    assertEquals(two.export(), self.export());
  }

  @Test
  void aPeerThatIsAheadFindsTheValueInItsHistory() {
    fill("/k", 1, 2000);
    Bytes value = self.values.getFirst().read();
    for (int i = 0; i < 1500; i++) {
      one.apply(put("/k0", 2000));
    }
    two.values.getFirst().damage();

    loseEverything();
    respondToAll();

    assertEquals(value, self.values.getFirst().read());
  }

  @Test
  void aValueThatNoPeerHasEndsTheRoundAndStaysDamaged() {
    fill("/k", 2, 2000);
    one.values.getFirst().damage();
    two.values.getFirst().damage();

    loseEverything();
    respondToAll();

    assertFalse(fetcher.isInRound());
    assertEquals(List.of(self.values.getFirst()), self.damaged());
  }

  @Test
  void aLostRequestGoesToTheNextPeerWhichContinuesALargeValue() {
    fill("/k", 2, 2_500_000);
    loseEverything();
    respond(inFlight.remove());
    inFlight.remove();

    tick(ValueFetcher.TIMEOUT_TICKS_MIN);

    assertEquals(ValueServer.RESPONSE_BYTES_MAX, inFlight.element().message.offset());
    while (!inFlight.isEmpty()) {
      assertEquals(new MemberId(2), inFlight.element().to);
      respond(inFlight.remove());
    }
    assertEquals(one.export(), self.export());
  }

  @Test
  void aLateResponseDoublesTheTimeout() {
    fill("/k", 1, 2000);
    loseEverything();
    tick(ValueFetcher.TIMEOUT_TICKS_MIN);
    respond(inFlight.remove());

    tick(2 * ValueFetcher.TIMEOUT_TICKS_MIN - 1);
    respondToAll();

    assertEquals(List.of(), self.damaged());
  }

  @Test
  void anAwaitedValueOvertakesTheRound() {
    fill("/k", 9, 600_000);
    loseEverything();
    FakeMember.Stored awaited =
        self.values.stream().filter(value -> value.length() == 600_000).toList().getLast();

    fetcher.fetchFirst(List.of(awaited));
    respond(inFlight.remove());
    respond(inFlight.remove());

    assertFalse(awaited.damaged);
    assertTrue(fetcher.isInRound());
  }

  @Test
  void nothingMoreIsFetchedWhileTheDiskIsFull() {
    fill("/k", 3, 600_000);
    self.diskIsFull = true;
    loseEverything();

    respond(inFlight.remove());

    assertTrue(inFlight.isEmpty());
    assertFalse(fetcher.isInRound());
  }

  @Test
  void theScrubKeepsItsRateButVerifiesADamagedFileAtOnce() {
    fill("/k", 10, 2000);
    self.values.get(1).flipped = true;
    self.values.get(9).flipped = true;
    Scrub scrub =
        new Scrub(
            self,
            this::tree,
            new ScrubPace(2000 * Scrub.TICKS_PER_SECOND, Duration.ofHours(1)),
            unused -> {});

    for (int i = 0; i < Scrub.FIRST_PASS_TICKS; i++) {
      scrub.tick();
    }
    assertEquals(2000, self.verifiedBytes);
    scrub.tick();

    assertEquals(List.of(self.values.get(1), self.values.get(9)), self.damaged());
  }

  @Test
  void theScrubWaitsForAnExportButNotForEver() {
    fill("/k", 10, 2000);
    var scrub =
        new Scrub(self, this::tree, new ScrubPace(1 << 20, Duration.ofHours(1)), unused -> {});
    self.isExporting = true;

    for (int i = 1; i < Scrub.FIRST_PASS_TICKS + Scrub.POSTPONED_TICKS_MAX; i++) {
      scrub.tick();
    }
    assertEquals(0, self.verifiedBytes);
    scrub.tick();

    assertEquals(10 * 2000, self.verifiedBytes);
  }

  @Test
  void theSurveyNamesKeysAsText() {
    self.apply(put("a\nb\\ü", 2000));
    self.values.getFirst().damage();
    List<String> lines = new ArrayList<>();

    survey().list(lines::add);

    assertEquals(List.of("key\ta\\x0ab\\x5c\\xc3\\xbc\tfile0", "history\t1\tfile0"), lines);
    assertEquals("a\\x0ab\\x5c\\xc3\\xbc", survey().files().get("file0").keys());
  }

  @Test
  void theRemainsOfCompactedRevisionsAreDiscardedOnlyAfterTheOperatorHasActed() {
    for (int others : new int[] {0, 5, 700}) {
      self.apply(put("/lost", 2000));
      self.values.getLast().damage();
      fill("/before", others, 10);
      assertEquals(OptionalLong.empty(), survey().compactedUsesEnd());
      self.apply(put("/lost", 1));
      assertEquals(OptionalLong.empty(), survey().compactedUsesEnd());
      self.apply(new Command.Compact(self.tree.revision()));
      fill("/after", others, 10);

      var discard = new Command.DiscardHistory(survey().compactedUsesEnd().orElseThrow());
      self.apply(CommandCodec.decode(CommandCodec.encode(discard)));

      assertEquals(self.damaged().size(), survey().unused().size());
      assertEquals(self.tree.changes().first() - 1, self.tree.changes().compacted());
      var reader = new TreeCodec.Reader();
      TreeCodec.write(
          self.tree, List.of(), reader::accept, large -> reader.acceptLarge(large.read()));
      assertEquals(self.tree.changes(), reader.finish().changes());
    }
  }
}
