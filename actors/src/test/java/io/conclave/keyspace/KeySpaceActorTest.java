package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.ProposalTracker;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import io.conclave.watch.EventLog;
import io.conclave.watch.WatchCursor;
import io.conclave.watch.WatchFeed;
import io.conclave.watch.WatchQuery;
import io.conclave.watch.WatchRequest;
import io.conclave.watch.WatcherHub;
import io.conclave.watch.range.HandedBackWatches;
import io.conclave.watch.range.RangeWatches;
import io.conclave.watch.range.WatchResponse;
import io.conclave.watch.range.WatchSpec;
import io.conclave.watch.range.WatchStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class KeySpaceActorTest {
  private final Published<KeySpace> published = new Published<>(KeySpace.initial(100));
  private final TestInbox<WatcherHub.Command> hub = TestInbox.create();
  private final EventLog eventLog = new EventLog(1000, 40 << 20);
  private final TestInbox<KeySpaceActor.Applied> member = TestInbox.create();
  private final List<String> told = new ArrayList<>();
  private final BehaviorTestKit<KeySpaceActor.Command> keySpace =
      start(KeySpace.initial(100), LogPosition.ORIGIN);
  private final WatchCursor watch =
      new WatchCursor(new WatchQuery(KeyPath.ROOT, true, false, true, 0), 1000, () -> true);
  private final BehaviorTestKit<WatcherHub.Command> hubWithOneWatch =
      BehaviorTestKit.create(WatcherHub.create(published::get, unused -> {}, eventLog));
  private long index;
  private long skippedMillis;

  /** Events are appended to the log only while a watch is open. */
  @BeforeEach
  void openWatch() {
    TestInbox<WatchRequest.Reply> replies = TestInbox.create();
    hubWithOneWatch.run(new WatchRequest.Subscribe(watch, replies.getRef()));
  }

  @Test
  void aBatchIsPublishedOnceThenToldToTheHubThenAnswered() {
    apply(set("/a", "1"), set("/b", "2"), set("/a", "3"));
    assertEquals(3, published.get().index());
    assertEquals(3, eventLog.backlogEvents());
    assertEquals(1, hub.getAllReceived().size());
    assertEquals(List.of("1/1 index 1", "1/2 index 2", "1/3 index 3"), told);
    member.expectMessage(applied(new LogPosition(1, 3)));
  }

  /** A few entries can produce large events: here each set reports a value of 100 kB twice. */
  @Test
  void whatManyEntriesDidIsNeverHeldAtOnce() {
    Payload[] sets = new Payload[50];
    Arrays.setAll(sets, i -> set("/a", "x".repeat(100_000)));
    List<KeySpace> trees = new ArrayList<>();
    published.onChange(() -> trees.add(published.get()));
    apply(sets);
    assertEquals(50, told.size());
    assertEquals(50, eventLog.backlogEvents());
    assertTrue(trees.size() >= 50 * 200_000 / (2 << 20), trees.size() + " trees were published");
    member.expectMessage(applied(new LogPosition(1, 50)));
  }

  @Test
  void whoeverIsAnsweredFindsTheTreePublishedAndTheHubTold() {
    Proposer proposer =
        waiting((unused, unused2) -> {
          assertEquals(1, published.get().index());
          assertEquals(1, eventLog.backlogEvents());
          told.add("checked");
        });
    keySpace.run(
        new KeySpaceActor.Apply(
            List.of(new Attached<>(entry(set("/a", "1")), Optional.of(proposer))),
            member.getRef()));
    assertEquals(List.of("checked"), told);
  }

  /** The watches see only the last tree of a member that applies a minute of entries at once. */
  @ParameterizedTest
  @EnumSource(names = {"REVISION", "VALUE_FILES", "LARGE_DELETE"})
  void anIdleWatchSurvivesTheCompactionsThatItsMemberCatchesUpWith(CommandVersion version) {
    var one = new Membership.Member(new MemberId(1), "one", List.of("http://a:1"), false);
    apply(
        new Payload.Bootstrap(Membership.of(List.of(one))),
        encoded(new Command.Publish(one.id(), "one", List.of(), version.number)));
    var watches = new RangeWatches(new ChangeIndex(1 << 20), new HandedBackWatches(0));
    var stream = new WatchStream(watches, () -> {});
    watches.advance(published.get());
    var idle = new KeyRange(Bytes.utf8("/idle"), Bytes.EMPTY);
    stream.create(new WatchSpec(0, idle, true, true, false, false, false), 0);
    assertInstanceOf(WatchResponse.Created.class, stream.next().orElseThrow());

    for (; skippedMillis <= 60_000; skippedMillis += 20_000) {
      apply(set("/a", "1"), set("/a", "2"));
      apply(encoded(new Command.Compact(published.get().revision())));
    }
    watches.advance(published.get());

    assertEquals(published.get().revision(), published.get().changes().compacted());
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void aRefusalIsAnOutcomeAndNoEvent() {
    apply(
        new Payload.Command(
            CommandCodec.encode(new Command.Delete(KeyPath.of("/none"), false, false))));
    assertEquals(List.of("1/1 refused 100"), told);
    assertEquals(0, eventLog.backlogEvents());
    assertTrue(!hub.hasMessages());
  }

  @Test
  void entriesWithoutACommandMoveOnlyTheLog() {
    apply(new Payload.Empty());
    assertEquals(0, published.get().index());
    member.expectMessage(applied(new LogPosition(1, 1)));
  }

  @Test
  void theFirstEntryAndChangesBecomeTheAppliedConfiguration() {
    Membership.Member one =
        new Membership.Member(new MemberId(1), "one", List.of("http://a:1"), false);
    Membership.Member two = new Membership.Member(new MemberId(2), "", List.of("http://b:1"), true);
    Membership first = Membership.of(List.of(one));
    Membership.Change add = new Membership.Change.Add(two);
    Payload bootstrap = BootstrapEntry.event(List.of(one)).entries().getFirst().payload();
    apply(bootstrap, new Payload.Reconfigure(first.after(add), add));
    assertEquals(2, published.get().members().size());
    assertEquals(2, published.get().index());
  }

  @Test
  void watchersAreToldTheEventsOfAnInstalledTreeThatTheyMissed() {
    apply(set("/a", "1"));
    hub.getAllReceived();
    KeySpace further = published.get();
    for (int i = 2; i <= 9; i++) {
      further = further.apply(command("/a", "" + i), Stamp.ZERO).after();
    }
    install(further, 20);
    assertSame(further, published.get());
    assertEquals(9, eventLog.backlogEvents(), "the first and the eight missed");
    assertEquals(applied(new LogPosition(1, 20)), member.getAllReceived().getLast());
    index = 20;
    apply(set("/a", "10"));
    assertEquals(10, published.get().index());
  }

  @Test
  void watchesEndIfAnInstalledTreeHasForgottenWhatTheyMissed() {
    apply(set("/a", "1"));
    KeySpace further = published.get().withHistory(HistoryLimits.ofEvents(3));
    for (int i = 2; i <= 9; i++) {
      further = further.apply(command("/a", "" + i), Stamp.ZERO).after();
    }
    install(further, 20);
    assertEquals(1, eventLog.backlogEvents(), "only the event from before the snapshot");
    hubWithOneWatch.run(hub.receiveMessage());
    assertTrue(watch.hasEnded());
  }

  @Test
  void aWatchMissesNothingAfterATreeThatDifferedByAHigherIndex() {
    apply(set("/a", "1"));
    KeySpace right = published.get();
    apply(set("/wrong", "2"), set("/wrong", "3"));
    install(right, 20);
    hub.getAllReceived().forEach(hubWithOneWatch::run);

    index = 20;
    apply(set("/a", "2"));
    assertEquals(1, eventLog.backlogEvents());
    assertTrue(watch.hasEnded());
  }

  @Test
  void aSnapshotBehindTheTreeOfTheLastStartRepeatsNoEvent() {
    apply(set("/a", "1"));
    KeySpace snapshot = published.get();
    apply(set("/a", "2"));
    hub.getAllReceived().forEach(hubWithOneWatch::run);

    BehaviorTestKit<KeySpaceActor.Command> restarted =
        start(KeySpace.initial(100), LogPosition.ORIGIN);
    restarted.run(new KeySpaceActor.Replace(snapshot, new LogPosition(1, 1), member.getRef()));
    index = 1;
    restarted.run(
        new KeySpaceActor.Apply(
            List.of(new Attached<>(entry(set("/a", "2")), Optional.empty())), member.getRef()));
    hub.getAllReceived().forEach(hubWithOneWatch::run);

    assertEquals(1, watch.next().orElseThrow().index());
    assertEquals(2, watch.next().orElseThrow().index());
    assertTrue(watch.isFinished());
  }

  @Test
  void aReloadedTreeReplacesAPlaceholderWithAHigherIndex() {
    apply(set("/a", "1"));
    KeySpace right = published.get();
    apply(set("/wrong", "2"));
    published.set(published.get().withoutKeys());
    start(right, new LogPosition(1, 20));
    assertSame(right, published.get());
  }

  @Test
  void aSnapshotNeverTakesTheTreeBack() {
    apply(set("/a", "1"), set("/a", "2"));
    KeySpace older = published.get();
    assertThrows(IllegalStateException.class, () -> install(older, 2));
  }

  private void install(KeySpace tree, long at) {
    keySpace.run(new KeySpaceActor.Replace(tree, new LogPosition(1, at), member.getRef()));
  }

  private KeySpaceActor.Applied applied(LogPosition position) {
    return new KeySpaceActor.Applied(published.get(), position);
  }

  private static Command command(String key, String value) {
    return new Command.Set(KeyPath.of(key), Bytes.utf8(value), false, Ttl.PERMANENT, false);
  }

  @Test
  void aRestartFromAnOlderTreeShowsNothingOlder() {
    KeySpace old = published.get();
    apply(set("/a", "1"), set("/a", "2"));
    KeySpace newest = published.get();
    BehaviorTestKit<KeySpaceActor.Command> again = start(old, LogPosition.ORIGIN);
    assertSame(newest, published.get());
    index = 0;
    again.run(new KeySpaceActor.Apply(List.of(attached(set("/a", "1"))), member.getRef()));
    assertSame(newest, published.get());
    again.run(new KeySpaceActor.Apply(List.of(attached(set("/a", "2"))), member.getRef()));
    again.run(new KeySpaceActor.Apply(List.of(attached(set("/a", "3"))), member.getRef()));
    assertEquals(3, published.get().index());
  }

  /** The snapshot was saved, but the actors stopped before its tree was published. */
  @Test
  void aRestartFromAnInstalledSnapshotTellsWhatItBrought() {
    apply(set("/a", "1"));
    KeySpace further = published.get().apply(command("/a", "2"), Stamp.ZERO).after();
    start(further, new LogPosition(1, 20));
    assertEquals(2, eventLog.backlogEvents());
    assertSame(further, published.get());
  }

  @Test
  void aGapInTheLogIsABug() {
    index = 1;
    assertThrows(IllegalStateException.class, () -> apply(set("/a", "1")));
    assertEquals(0, published.get().index());
  }

  @Test
  void aCommandThatCannotBeReadIsNotSkipped() {
    assertThrows(
        MalformedData.class, () -> apply(new Payload.Command(Bytes.copyOf(new byte[] {1, 99}))));
    assertEquals(List.of(), told);
  }

  private BehaviorTestKit<KeySpaceActor.Command> start(KeySpace tree, LogPosition applied) {
    return BehaviorTestKit.create(
        KeySpaceActor.create(
            tree, applied, published, new WatchFeed(hub.getRef(), eventLog), ValueStore.IN_HEAP));
  }

  private void apply(Payload... payloads) {
    List<Attached<Proposer>> entries = new ArrayList<>();
    for (Payload payload : payloads) {
      entries.add(attached(payload));
    }
    keySpace.run(new KeySpaceActor.Apply(entries, member.getRef()));
  }

  private Attached<Proposer> attached(Payload payload) {
    return new Attached<>(entry(payload), Optional.of(waiting(this::remember)));
  }

  private static Proposer waiting(BiConsumer<Outcome, LogPosition> applied) {
    return new Proposer() {
      @Override
      public void applied(Outcome outcome, LogPosition position) {
        applied.accept(outcome, position);
      }

      @Override
      public void failed(ProposalTracker.Failure why) {
        throw new AssertionError(why.cause());
      }
    };
  }

  private LogEntry entry(Payload payload) {
    return new LogEntry(
        new LogPosition(1, ++index), RequestId.NONE, new Stamp(index + skippedMillis, 0), payload);
  }

  private void remember(Outcome outcome, LogPosition position) {
    String what =
        switch (outcome) {
          case Outcome.Changed(var event) -> "index " + event.index();
          case Outcome.Refused(var error) -> "refused " + error.code().number();
          case Outcome.Done(long at) -> "done " + at;
          case Outcome.Operated operated -> "revision " + operated.revision();
          case Outcome.Rejected unfit -> "unfit " + unfit;
          case Outcome.Renewed renewed -> "renewed " + renewed.seconds();
          case Outcome.AuthChanged(var result) -> "auth " + result;
          case Outcome.OverQuota over -> "over quota";
          case Outcome.Pruned pruned -> "pruned";
          case Outcome.Forbidden() -> "forbidden";
        };
    told.add(position + " " + what);
  }

  private static Payload encoded(Command command) {
    return new Payload.Command(CommandCodec.encode(command));
  }

  private static Payload set(String key, String value) {
    return new Payload.Command(
        CommandCodec.encode(
            new Command.Set(KeyPath.of(key), Bytes.utf8(value), false, Ttl.PERMANENT, false)));
  }
}
