package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import io.conclave.watch.range.HandedBackWatches;
import io.conclave.watch.range.RangeWatches;
import io.conclave.watch.range.WatchResponse;
import io.conclave.watch.range.WatchSpec;
import io.conclave.watch.range.WatchStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ForcedStartTest {
  private static final ForcedStart.Options NO_FLAGS =
      new ForcedStart.Options(Optional.empty(), false);
  private static final Stamp STAMP = new Stamp(5, Jump.EPOCH_MILLIS + 999_995);

  /** The index of the clock at the forced start, 1,010 seconds after its epoch. */
  private static final long CLOCK = 202_000_000;

  private static final MemberId FIRST = new MemberId(1);
  private static final MemberId FOURTH = new MemberId(4);
  private static final ForcedStart.Options AUTO_JOIN =
      new ForcedStart.Options(Optional.empty(), true);

  private final List<LogEntry> log = new ArrayList<>();
  private Membership membership = Membership.EMPTY;

  private void found(int voters, int standbys, int version) {
    List<Membership.Member> members =
        IntStream.rangeClosed(1, voters + standbys)
            .mapToObj(n ->
                n <= voters
                    ? new Membership.Member(new MemberId(n), "m" + n, urls(n), false)
                    : Membership.Member.standby(new MemberId(n), urls(n)))
            .toList();
    membership = Membership.of(members.subList(0, voters));
    log.addAll(BootstrapEntry.event(membership.members().values()).entries());
    append(new LogEntry.Payload.Empty());
    for (Membership.Member standby : members.subList(voters, members.size())) {
      var change = new Membership.Change.Add(standby);
      membership = membership.after(change);
      append(new LogEntry.Payload.Reconfigure(membership, change));
    }
    for (int n = 1; n <= members.size(); n++) {
      append(new Command.Publish(new MemberId(n), "m" + n, List.of("http://m:2379"), version));
    }
    put();
  }

  private static List<String> urls(int number) {
    return List.of("http://m" + number + ":2380");
  }

  private void put() {
    append(
        new Command.Operate(
            new KeyOperation.Put(Bytes.utf8("/a"), Bytes.utf8("1"), false, false, false)));
  }

  private void append(Command command) {
    append(new LogEntry.Payload.Command(CommandCodec.encode(command)));
  }

  private void append(LogEntry.Payload payload) {
    var position = new LogPosition(Math.max(2, log.getLast().term()), log.size() + 1L);
    log.add(new LogEntry(position, new RequestId(FIRST, 1, log.size()), STAMP, payload));
  }

  private RecoveredState state() {
    var hard = new HardState(log.getLast().term(), MemberId.NONE, log.size());
    return new RecoveredState(hard, Optional.empty(), LogPosition.ORIGIN, List.copyOf(log));
  }

  private ForcedStart.Plan force(MemberId self, boolean isHeld, ForcedStart.Options options) {
    ForcedStart.Plan plan =
        ForcedStart.plan(
            state(),
            KeySpace.initial(10),
            self,
            VersionPolicy.of(isHeld),
            options,
            STAMP.wallTime() + 10_000);
    plan.event().map(JournalEvent.Appended::entries).ifPresent(log::addAll);
    return plan;
  }

  private KeySpace tree() {
    var applied = new AppliedTree(KeySpace.initial(10), LogPosition.ORIGIN);
    applied.apply(log);
    return applied.tree();
  }

  private static WatchResponse watchFrom(long revision, KeySpace tree) {
    var watches = new RangeWatches(new ChangeIndex(0), new HandedBackWatches(0));
    watches.advance(tree);
    var stream = new WatchStream(watches, () -> {});
    stream.create(new WatchSpec(1, KeyRange.ALL, true, true, false, false, false), revision);
    assertInstanceOf(WatchResponse.Created.class, stream.next().orElseThrow());
    Optional<WatchResponse> response = stream.next();
    stream.takePageRequest().ifPresent(request -> stream.pageLoaded(request.load()));
    return response.or(stream::next).orElseThrow();
  }

  @Test
  void clientsThatNameASkippedRevisionAreToldSoAlsoAfterASnapshot() {
    found(3, 0, CommandVersion.INFERRED_MARKS.number);
    long last = tree().revision();
    long distance = force(FIRST, false, NO_FLAGS).distance();
    assertTrue(last + distance >= CLOCK && last + distance <= CLOCK + last);
    put();
    var reader = new TreeCodec.Reader();
    TreeCodec.write(tree(), reader::accept);
    KeySpace tree = reader.finish();
    assertEquals(tree(), tree);
    assertTrue(tree.revision() > last + distance);
    for (long skipped : List.of(last + 1, last + 5, last + distance - 1)) {
      assertFalse(tree.canReadAt(skipped));
      var canceled = assertInstanceOf(WatchResponse.Canceled.class, watchFrom(skipped, tree));
      assertEquals(last + distance, canceled.compacted());
      assertEquals(Optional.empty(), tree.history().from(skipped));
    }
    assertEquals(1, tree.at(last).orElseThrow().keyCount());
    assertEquals(
        2, assertInstanceOf(WatchResponse.Changes.class, watchFrom(last, tree)).changes().size());
  }

  @Test
  void aJumpEndsOnlyTheOpenWatchesThatWaitForASkippedRevision() {
    found(3, 0, CommandCodec.VERSION);
    long last = tree().revision();
    var watches = new RangeWatches(new ChangeIndex(0), new HandedBackWatches(0));
    watches.advance(tree());
    var stream = new WatchStream(watches, () -> {});
    stream.create(new WatchSpec(1, KeyRange.ALL, true, true, false, false, false), last + 1);
    stream.create(new WatchSpec(2, KeyRange.ALL, true, true, false, false, false), last + 500);
    assertInstanceOf(WatchResponse.Created.class, stream.next().orElseThrow());
    assertInstanceOf(WatchResponse.Created.class, stream.next().orElseThrow());

    append(new Command.SkipIndexes(1000));
    watches.advance(tree());
    var canceled = assertInstanceOf(WatchResponse.Canceled.class, stream.next().orElseThrow());
    assertEquals(List.of(2L, last + 1000), List.of(canceled.id(), canceled.compacted()));
    put();
    watches.advance(tree());
    assertEquals(
        1, assertInstanceOf(WatchResponse.Changes.class, stream.next().orElseThrow()).id());
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void aCompactionIsNoWriteWhoeverSendsIt() {
    Bytes name = Bytes.utf8("root");
    for (Caller caller : List.of(new Caller.Guest(), new Caller.Known(name, name))) {
      for (Bytes certificate : List.of(Bytes.EMPTY, name)) {
        Predicate<Command> isWrite =
            command ->
                CommandCodec.isClientWrite(
                    CommandCodec.encode(
                        new Command.WithCaller(caller, false, false, certificate, command)));
        assertFalse(isWrite.test(new Command.Compact(5)));
        assertTrue(isWrite.test(new Command.Revoke(5)));
      }
    }
  }

  @Test
  void theMemberServesOnlyAfterItsJump() {
    found(3, 0, CommandCodec.VERSION);
    HardState before = state().hardState();
    force(FIRST, false, NO_FLAGS);
    var hard = new HardState(log.getLast().term(), MemberId.NONE, before.commit());
    var restarted = new RecoveredState(hard, Optional.empty(), LogPosition.ORIGIN, log);
    assertEquals(before.commit() + 2, ForcedStart.pendingJump(restarted));
    assertEquals(0, ForcedStart.pendingJump(state()));
  }

  @Test
  void aSoleVoterJumpsOnlyOnRequest() {
    found(1, 1, CommandCodec.VERSION);
    ForcedStart.Plan plan = force(FIRST, false, NO_FLAGS);
    assertEquals(0, plan.distance());
    assertFalse(plan.mayRepeat());
    long index = tree().index();
    force(FIRST, false, new ForcedStart.Options(Optional.of(new Jump.By(500)), false));
    assertEquals(index + 500, tree().index());
    var bareFlag = new ForcedStart.Options(Optional.of(Jump.TO_CLOCK), false);
    force(FIRST, false, bareFlag);
    assertEquals(CLOCK + 1, tree().index(), "the plan does not count the put");
  }

  @Test
  void aHeldMemberJumpsWithTheFormatOfThePreviousRelease() {
    found(3, 0, CommandVersion.INFERRED_MARKS.number);
    assertTrue(force(FIRST, true, NO_FLAGS).distance() > 0);
    assertEquals(CommandCodec.PREVIOUS_RELEASE_VERSION, tree().commandVersion());
  }

  @ParameterizedTest
  @CsvSource({"14, false, true", "14, true, false", "15, true, true"})
  void theJumpEndsTheSessionsUnlessAHoldKeepsTheOldFormat(
      int version, boolean isHeld, boolean ends) {
    found(3, 0, version);
    append(new Command.Grant(7, 60));
    assertEquals(ends, force(FIRST, isHeld, NO_FLAGS).endsSessions());
    assertEquals(ends, tree().lease(7).isEmpty());
    assertEquals(ends ? CommandCodec.VERSION : version, tree().commandVersion());
  }

  @Test
  void aHoldThatCameTooLateAllowsTheJump() {
    found(3, 0, CommandCodec.VERSION);
    assertTrue(force(FIRST, true, NO_FLAGS).distance() > 0);
  }

  @Test
  void theSitesExchangeTheirRoles() {
    found(3, 3, CommandCodec.VERSION);
    force(FOURTH, false, AUTO_JOIN);
    KeySpace tree = tree();
    assertEquals(List.of(FOURTH), tree.membership().voters());
    assertEquals(5, tree.membership().removed().size());
    assertEquals(6, tree.members().size());
    for (ClusterMember member : tree.members()) {
      assertEquals(member.name().matches("m[123]"), tree.membership().isStandby(member.id()));
    }
  }

  @Test
  void aForcedVoterLeavesTheLearnersAsLearners() {
    found(3, 3, CommandCodec.VERSION);
    assertEquals(List.of("m4", "m5", "m6"), force(FIRST, false, AUTO_JOIN).expected());
    assertEquals(List.of(FIRST), tree().membership().voters());
    assertEquals(3, tree().membership().standbys().size());
    assertEquals(4, tree().members().size());
  }

  @Test
  void withoutAutoJoinNoMemberGetsAnEntry() {
    found(3, 3, CommandCodec.VERSION);
    force(FOURTH, false, NO_FLAGS);
    assertEquals(1, tree().members().size());
  }

  @Test
  void membersThatAreForcedAtOnceUseDifferentTerms() {
    found(3, 3, CommandCodec.VERSION);
    List<LogEntry> shared = List.copyOf(log);
    force(FIRST, false, AUTO_JOIN);
    assertEquals(1002, log.getLast().term());
    log.retainAll(shared);
    force(FOURTH, false, AUTO_JOIN);
    assertEquals(1302, log.getLast().term());
  }

  @Test
  void aSingleStandbyContinuesAlone() {
    found(3, 1, CommandCodec.VERSION);
    force(FOURTH, false, AUTO_JOIN);
    assertEquals(1, tree().members().size());
  }

  /** The lost leader may have acknowledged the entry before it recorded the commit. */
  @Test
  void theEntriesThatAForcedLearnerLacksWereNotReplacedByAnElection() {
    found(3, 1, CommandVersion.INFERRED_MARKS.number);
    var later = new Ancestry.Mark(2, STAMP.wallOffset(), log.size() + 1L, log.size());
    force(FOURTH, true, NO_FLAGS);
    assertFalse(new Ancestry(List.of(), state()).includes(later));
  }

  @ParameterizedTest
  @CsvSource({
    "true, false, true",
    "true, true, false",
    "false, false, false",
    "false, true, false"
  })
  void theFlagActsOnce(boolean isGiven, boolean wasGivenAtLastStart, boolean acts) {
    assertEquals(acts, ForcedStart.acts(isGiven, wasGivenAtLastStart));
  }

  @Test
  void onlyItsOwnChangesOfTheMembersShowAForcedStart() {
    found(3, 3, CommandCodec.VERSION);
    assertEquals(0, log.stream().filter(ForcedStart::hasWritten).count());
    force(FOURTH, false, AUTO_JOIN);
    assertEquals(5 + 5, log.stream().filter(ForcedStart::hasWritten).count());
  }

  @Test
  void aCommittedJumpIsNotPending() {
    found(1, 0, CommandCodec.VERSION);
    force(FIRST, false, new ForcedStart.Options(Optional.of(new Jump.By(500)), false));
    assertEquals(0, ForcedStart.pendingJump(state()));
  }
}
