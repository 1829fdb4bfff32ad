package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.Retention;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.keyspace.state.RevisionGap;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.Pins;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.NewCore;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/**
 * Tests a single-member cluster whose disk and key space finish their work whenever the test polls.
 */
final class MemberLoopTest {
  private static final MemberId SELF = new MemberId(1);
  private static final long TICK = 10_000_000;
  private static final long WALL_MILLIS = Jump.EPOCH_MILLIS + 1_000_000;
  private static final Membership FOUNDERS =
      Membership.of(List.of(new Membership.Member(SELF, "one", List.of("http://a:2380"), false)));

  private final Deque<Runnable> news = new ArrayDeque<>();
  private final AtomicLong nanos = new AtomicLong();
  private final QuickPort port = new QuickPort();
  private MemberLoop loop = start(VersionPolicy.DEFAULT);

  @Test
  void whileMoreKeysAreDueTheNextSyncFollowsAtOnce() {
    passUntilReady();
    for (int i = 0; i < 2_500; i++) {
      loop.take(
          new Request.Propose(
              CommandCodec.encode(
                  new Command.Set(
                      KeyPath.of("/" + i), Bytes.utf8("v"), false, new Ttl.Seconds(5), false)),
              Long.MAX_VALUE,
              new Ignoring()));
    }
    settle();
    assertTrue(loop.applied().tree().nextExpiry().isPresent());
    nanos.addAndGet(5_000_000_000L);
    loop.expire();
    settle();
    assertTrue(loop.applied().tree().nextExpiry().isEmpty(), "without another look");
  }

  @Test
  void whoeverWaitsWhenItStopsIsTold() {
    passUntilReady();
    Ignoring proposer = new Ignoring();
    Command set = new Command.Set(KeyPath.of("/a"), Bytes.utf8("v"), false, Ttl.PERMANENT, false);
    loop.take(new Request.Propose(CommandCodec.encode(set), Long.MAX_VALUE, proposer));
    loop.flush();
    loop.stop();
    assertEquals(new Failure.Stopped(), proposer.failure);
  }

  @Test
  void aHeldMemberBecomesReadyAtThePreviousVersion() {
    loop = start(new VersionPolicy(CommandCodec.VERSION, CommandCodec.VERSION - 1, true));
    passUntilReady();
    assertEquals(CommandCodec.VERSION - 1, loop.applied().tree().commandVersion());
  }

  @Test
  void theFirstLeaderOfARestoredClusterJumpsBeforeAnythingTakesAnIndex() {
    assertJumpOfRestore(false);
  }

  @Test
  void aHeldLeaderJumpsInTheOldFormatAndKeepsTheSessions() {
    assertJumpOfRestore(true);
  }

  private void assertJumpOfRestore(boolean isHeld) {
    KeySpaceBatch saved = KeySpace.initial(100).batch();
    saved.applyBootstrap(FOUNDERS, Stamp.ZERO);
    saved.apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number), Stamp.ZERO);
    saved.apply(new Command.Grant(7, 60), Stamp.ZERO);
    KeySpace restored = saved.seal().restoredFor(FOUNDERS, Jump.TO_CLOCK);
    var position = new LogPosition(1, 1);
    var snapshot = new SnapshotMeta(position, FOUNDERS, BootstrapEntry.hash(FOUNDERS), Stamp.ZERO);
    var hard = new HardState(1, MemberId.NONE, 1);
    var log = new RecoveredState(hard, Optional.of(snapshot), position, List.of());
    loop = start(VersionPolicy.of(isHeld), log, restored);
    assertTrue(loop.isFounding());
    Command set = new Command.Set(KeyPath.of("/a"), Bytes.utf8("v"), false, Ttl.PERMANENT, false);
    loop.take(new Request.Propose(CommandCodec.encode(set), Long.MAX_VALUE, new Ignoring()));
    List<Long> readRevisions = new ArrayList<>();
    loop.take(
        new Request.Read(
            Long.MAX_VALUE,
            new Request.Reader() {
              @Override
              public void applied(KeySpace read, LogPosition at) {
                readRevisions.add(read.revision());
              }

              @Override
              public void failed(Failure why) {
                throw new AssertionError(why);
              }
            }));

    passUntilReady();
    KeySpace tree = loop.applied().tree();
    assertEquals(1, readRevisions.size());
    assertTrue(
        readRevisions.getFirst() >= Jump.targetAfter(0, WALL_MILLIS),
        "a read came before the jump");
    assertEquals(
        new RevisionGap(restored.index(), Jump.targetAfter(0, WALL_MILLIS)),
        tree.storage().gaps().getLast());
    assertTrue(
        tree.history().between(tree.history().oldestIndex(), tree.index()).findAny().isPresent(),
        "the write came before the jump, or never");
    assertEquals(isHeld, tree.lease(7).isPresent());
    assertEquals(!isHeld, VersionPolicy.DEFAULT.usesNewFormats(tree));
  }

  private void passUntilReady() {
    for (int ticks = 0; !loop.isReady(); ticks++) {
      assertTrue(ticks < 1_000, "it is never ready");
      nanos.addAndGet(TICK);
      loop.tick();
      settle();
    }
  }

  private void settle() {
    loop.flush();
    for (Runnable next = news.poll(); next != null; next = news.poll()) {
      next.run();
      loop.flush();
    }
  }

  private MemberLoop start(VersionPolicy versions) {
    JournalEvent.Appended first = BootstrapEntry.event(FOUNDERS.members().values());
    var log =
        new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries());
    return start(versions, log, KeySpace.initial(100));
  }

  private MemberLoop start(VersionPolicy versions, RecoveredState log, KeySpace tree) {
    port.applied = new AppliedTree(tree, log.covered());
    return new MemberLoop(
        new MemberLoop.Settings(
            new MemberIdentity(SELF, 7, "one", List.of("http://a:2379"), versions),
            NewCore.OPTIONS,
            1 << 30,
            HistoryLimits.ofEvents(100),
            new CompactionPolicy(
                Retention.UNLIMITED, new TreeLimit(-1, 1L << 40), 1L << 60, 1L << 60),
            new MemberLoop.Intervals(TICK, 100 * TICK, 100 * TICK, 500 * TICK)),
        new PeerDirectory(new Origin(7, SELF, new Incarnation(1, 1), new Boot(1, 7), 1)),
        new MemberLoop.Start(log, tree, Pins.NONE, "a:2380", 0),
        new Clocks(nanos::get, () -> WALL_MILLIS),
        port,
        new Alone(),
        new SplittableRandom(1));
  }

  private final class QuickPort extends NoOpPort {
    private AppliedTree applied;
    private long appended;

    @Override
    public void append(JournalEvent event) {
      long seq = ++appended;
      news.add(() -> loop.persisted(seq));
    }

    @Override
    public void apply(List<Attached<Proposer>> entries) {
      var plain = entries.stream().map(Attached::entry).toList();
      for (int done = 0; done < plain.size(); ) {
        done += applied.apply(plain.subList(done, plain.size())).outcomes().size();
      }
      entries.forEach(each ->
          each.reply()
              .ifPresent(waiting -> waiting.applied(new Outcome.Done(0), each.entry().position())));
      KeySpace tree = applied.tree();
      LogPosition position = applied.position();
      news.add(() -> loop.applied(tree, position));
    }
  }

  private static final class Ignoring implements Proposer {
    private Failure failure;

    @Override
    public void applied(Outcome outcome, LogPosition position) {}

    @Override
    public void failed(Failure why) {
      failure = why;
    }
  }

  private static final class Alone implements PeerHandshakes.Effects {
    @Override
    public void send(String address, Boot receiver, PeerMessage message) {}

    @Override
    public void reconnect(String address) {}

    @Override
    public void save(Pins pins) {}

    @Override
    public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address) {
      throw new AssertionError("there is nobody else");
    }

    @Override
    public void refused(MemberId peer, IdentityRefusal why, String text) {}

    @Override
    public void refusedBy(MemberId peer, IdentityRefusal why, String text) {}

    @Override
    public void exit(IdentityRefusal why, String message) {}
  }
}
