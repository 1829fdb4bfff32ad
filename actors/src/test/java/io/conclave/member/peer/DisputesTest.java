package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.DirectoryRules;
import io.conclave.member.recovery.Holdings;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.TakeoverTracker;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RecoveredState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the handshakes of whole clusters in memory, and checks which members stop. */
final class DisputesTest {
  private static final int RUNS = 50;
  private static final int SETTLE_TICKS = 15;
  private static final RaftMessage VOTE = new RaftMessage.RequestVoteResponse(1, true);

  private final Map<Integer, PeerProcess> running = new TreeMap<>();
  private final Map<Integer, String> exits = new TreeMap<>();
  private final Queue<Runnable> pending = new ArrayDeque<>();
  private final Random random = new Random(1);
  private int size = 3;
  private final Map<Integer, NewestWrite> written = new TreeMap<>();
  private Set<Integer> cutLink = Set.of();

  private record Disk(int member, Incarnation incarnation, long boots, long seq, Pins pins) {}

  @Test
  @Tag("gate")
  void staleMembersStopAndTheRestoredMajorityContinuesInAnyOrderOfStarts() {
    for (int round = 0; round < RUNS; round++) {
      size = 3 + round % 3;
      int quorum = Membership.quorumOf(size);
      ids().forEach(id -> written.put(id, NewestWrite.SOME));
      form();
      startInAnyOrder(ids().map(id -> id <= quorum ? wipe(id) : stop(id)).toList());
      assertEquals(ids().limit(quorum).toList(), List.copyOf(running.keySet()));
      running.values().forEach(process -> assertTrue(process.handshakes.admits(VOTE)));
      exits.values().forEach(text -> assertInOrder(text, "--force-new-cluster", "backup"));
      exits.values().forEach(text -> assertInOrder(text, "backup", "remove this member"));
    }
  }

  @Test
  void emptyMembersStopForAMemberWithDataAndNameTheVolume() {
    form();
    written.put(3, NewestWrite.SOME);
    startInAnyOrder(List.of(wipe(1), wipe(2), stop(3)));
    assertEquals(Set.of(3), running.keySet());
    exits.values().forEach(text -> assertInOrder(text, "check the volume", "remove this member"));
    assertEquals(Set.of(Wait.REFUSES_PEER), running.get(3).handshakes.waits());
  }

  @Test
  void anEmptyClusterDoesNotExpelAMemberWhoseVolumeReturns() {
    form();
    Disk withData = stop(3);
    form();
    stop(3);
    written.put(3, NewestWrite.SOME);
    startInAnyOrder(List.of(withData));
    assertEquals(Set.of(3), running.keySet());
  }

  @Test
  void anOldCopyStopsAlthoughItsUncommittedWriteIsTheNewest() {
    form();
    Disk old = copyAndRestart(3);
    written.put(3, new NewestWrite(2, 9));
    startInAnyOrder(List.of(old));
    assertEquals(Set.of(1, 2), running.keySet());
  }

  @Test
  void aPausedMemberDoesNotCountOnTheQuorumThatItHad() {
    form();
    PeerProcess paused = running.remove(3);
    startInAnyOrder(List.of(wipe(1), wipe(2)));
    running.put(3, paused);
    run(SETTLE_TICKS);
    assertEquals(Set.of(1, 2), running.keySet());
  }

  @Test
  void aRemovalThatOnlyAStaleMemberKnowsStopsNobody() {
    form();
    running.get(3).handshakes.configured(membership(), Set.of(new MemberId(1)));
    startInAnyOrder(List.of(wipe(1), wipe(2)));
    assertEquals(Set.of(1, 2), running.keySet());
  }

  @Test
  void aRefusalWithoutEvidenceStopsNobody() {
    form();
    Origin objector = running.remove(3).directory.origin();
    PeerProcess refused = running.get(1);
    Origin own = refused.directory.origin();
    List<PeerMessage> refusals =
        List.of(
            new PeerMessage.Refused(own.incarnation(), own.boot(), IdentityRefusal.OLD_COPY, "old"),
            new PeerMessage.Refused(
                own.incarnation(),
                own.boot(),
                IdentityRefusal.REMOVED,
                "gone",
                Optional.of(Holdings.of(NewestWrite.SOME)),
                Optional.empty()));
    for (PeerMessage refusal : refusals) {
      refused.handshakes.received(new PeerEnvelope(objector, own.boot(), 0, refusal));
      run(SETTLE_TICKS);
      assertEquals(Map.of(), exits);
      assertTrue(refused.handshakes.admits(VOTE));
    }
  }

  @Test
  void aWipedMemberStopsInAnyOrderOfStarts() {
    for (int round = 0; round < RUNS; round++) {
      size = 2 + round % 4;
      form();
      startInAnyOrder(ids().map(id -> id == 1 ? wipe(id) : stop(id)).toList());
      assertEquals(Set.of(1), exits.keySet());
    }
  }

  @Test
  void aWipedMemberThatOnlyOnePeerKnowsNeverVotesAndStops() {
    startInAnyOrder(List.of(empty(1), empty(2)));
    PeerProcess wiped = start(wipe(2));
    run(2 * SETTLE_TICKS);
    start(empty(3));
    for (int tick = 0; tick < SETTLE_TICKS; tick++) {
      assertFalse(wiped.handshakes.admits(VOTE));
      run(1);
    }
    assertEquals(Set.of(2), exits.keySet());
  }

  @Test
  @Tag("gate")
  void onlyTheNewestCopyOfARollingBackupRemainsHoweverOftenTheyStart() {
    for (int round = 0; round < RUNS; round++) {
      form();
      List<Disk> copies = ids().map(this::copyAndRestart).toList();
      for (int attempt = 0; attempt < 3; attempt++) {
        running.clear();
        copies = startInAnyOrder(copies).stream().map(PeerProcess::disk).toList();
        assertEquals(Set.of(3), running.keySet());
        assertInOrder(exits.get(2), "its latest data directory", "--force-new-cluster");
      }
    }
  }

  @Test
  void anOldCopyNeverVotesIfItsOnlyObjectorStopsBeforeALaggingMemberReturns() {
    form();
    Disk lagging = stop(3);
    PeerProcess old = start(copyAndRestart(2));
    run(SETTLE_TICKS);
    stop(1);
    start(lagging);
    for (int tick = 0; tick < SETTLE_TICKS; tick++) {
      run(1);
      assertFalse(old.handshakes.admits(VOTE));
    }
  }

  @Test
  void aRefusalOutlastsAPartitionItsObjectorAndARestartUntilTheObjectorIsRemoved() {
    startInAnyOrder(List.of(empty(1), empty(2)));
    cutLink = Set.of(1, 3);
    PeerProcess wiped = start(wipe(2));
    startInAnyOrder(List.of(empty(3)));
    assertFalse(wiped.handshakes.admits(VOTE));
    stop(1);
    PeerProcess restarted = start(stop(2));
    run(SETTLE_TICKS);
    assertFalse(restarted.handshakes.admits(VOTE));
    restarted.handshakes.configured(membership(), Set.of(new MemberId(1)));
    assertTrue(restarted.handshakes.admits(VOTE));
  }

  @Test
  void aStaleMemberThatRunsOnlyBrieflyLeavesNoRefusalBehind() {
    form();
    Disk stale = stop(3);
    startInAnyOrder(List.of(wipe(1), wipe(2)));
    start(stale);
    run(1);
    stop(3);
    run(SETTLE_TICKS);
    assertTrue(start(stop(1)).handshakes.admits(VOTE));
  }

  @Test
  void oldCopiesWithoutOwnWritesYieldToTheCurrentMember() {
    meetTwoOldCopies(1);
    assertEquals(Set.of(3), running.keySet());
  }

  @Test
  void oldCopiesWithOwnWritesContinue() {
    meetTwoOldCopies(3);
    assertEquals(Set.of(1, 2), running.keySet());
    running.values().forEach(process -> assertTrue(process.handshakes.admits(VOTE)));
  }

  private void meetTwoOldCopies(long writtenAt) {
    form();
    List<Disk> copies = ids().map(this::stop).toList();
    startInAnyOrder(copies);
    Disk original = stop(3);
    running.clear();
    ids().forEach(id -> written.put(id, new NewestWrite(id == 3 ? 2 : writtenAt, 1)));
    startInAnyOrder(List.of(copies.get(0), copies.get(1), original));
  }

  private Disk copyAndRestart(int id) {
    Disk copy = stop(id);
    PeerProcess restarted = start(copy);
    run(1);
    restarted.directory.persisted(copy.seq() + 1);
    run(2);
    return copy;
  }

  private static void assertInOrder(String text, String first, String second) {
    assertTrue(text.contains(first) && text.indexOf(first) < text.indexOf(second), text);
  }

  private Stream<Integer> ids() {
    return IntStream.rangeClosed(1, size).boxed();
  }

  private Membership membership() {
    return Membership.of(
        ids()
            .map(id ->
                new Membership.Member(new MemberId(id), "m" + id, List.of("http://m:" + id), false))
            .toList());
  }

  private void form() {
    running.clear();
    exits.clear();
    startInAnyOrder(ids().map(this::empty).toList());
  }

  private Disk empty(int id) {
    return new Disk(id, new Incarnation(random.nextLong(), random.nextLong()), 0, 0, Pins.NONE);
  }

  private Disk stop(int id) {
    return running.remove(id).disk();
  }

  private Disk wipe(int id) {
    stop(id);
    return empty(id);
  }

  private List<PeerProcess> startInAnyOrder(List<Disk> disks) {
    List<Disk> shuffled = new ArrayList<>(disks);
    Collections.shuffle(shuffled, random);
    List<PeerProcess> started = new ArrayList<>();
    for (Disk disk : shuffled) {
      started.add(start(disk));
      run(random.nextBoolean() ? 0 : random.nextInt(SETTLE_TICKS));
    }
    run(SETTLE_TICKS);
    return started;
  }

  private PeerProcess start(Disk disk) {
    PeerProcess process = new PeerProcess(disk);
    running.put(disk.member(), process);
    process.handshakes.configured(membership(), Set.of());
    return process;
  }

  private void run(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      List.copyOf(running.values()).forEach(process -> process.handshakes.tick(MemberId.NONE));
      while (!pending.isEmpty()) {
        pending.remove().run();
      }
    }
  }

  private final class PeerProcess implements PeerHandshakes.Effects {
    private final int id;
    private final PeerDirectory directory;
    private final PeerHandshakes handshakes;
    private Pins pins;

    private PeerProcess(Disk disk) {
      id = disk.member();
      pins = disk.pins();
      Boot boot = new Boot(disk.boots() + 1, random.nextLong());
      directory =
          new PeerDirectory(new Origin(7, new MemberId(id), disk.incarnation(), boot, disk.seq()));
      var introduction = new Introduction(new Pins.Known(disk.seq(), 0), 1, "m:" + id);
      handshakes =
          new PeerHandshakes(
              directory,
              pins,
              introduction,
              () ->
                  new DirectoryRules.Evidence(
                      Holdings.of(written.getOrDefault(id, NewestWrite.NONE)),
                      false,
                      false,
                      Optional.empty()),
              new Ancestry(List.of(), RecoveredState.NOTHING),
              new TakeoverTracker(
                  Optional.empty(), new Ancestry(List.of(), RecoveredState.NOTHING)),
              this,
              _ -> {});
    }

    private Disk disk() {
      Origin origin = directory.origin();
      return new Disk(id, origin.incarnation(), origin.boot().counter(), origin.durableSeq(), pins);
    }

    @Override
    public void send(String address, Boot receiver, PeerMessage message) {
      var envelope = new PeerEnvelope(directory.origin(), receiver, 0, message);
      int to = Integer.parseInt(address.substring("m:".length()));
      pending.add(() -> {
        if (running.containsKey(to) && !cutLink.containsAll(List.of(id, to))) {
          running.get(to).handshakes.received(envelope);
        }
      });
    }

    @Override
    public void reconnect(String address) {}

    @Override
    public void save(Pins changed) {
      pins = Pins.decode(changed.encode()).withLineage(changed.lineage());
      pending.add(() -> handshakes.saved(true));
    }

    @Override
    public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address) {
      return (_, unused2) -> {};
    }

    @Override
    public void refused(MemberId peer, IdentityRefusal why, String text) {}

    @Override
    public void refusedBy(MemberId peer, IdentityRefusal why, String text) {}

    @Override
    public void exit(IdentityRefusal why, String message) {
      running.remove(id);
      exits.put(id, message);
    }
  }
}
