package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * A cluster that is upgraded member by member from this program to the next one, which knows a
 * command more. Members apply what they have of one log, each at its own pace.
 */
final class RollingUpgradeTest {
  private static final int NEXT = CommandCodec.VERSION + 1;
  private static final Bytes NEW_COMMAND = Bytes.copyOf(new byte[] {NEXT, 99});
  private static final Command MEANING =
      new Command.Set(KeyPath.of("/new"), Bytes.utf8("x"), false, Ttl.PERMANENT, false);

  private final List<LogEntry> log = new ArrayList<>();
  private final TreeMap<MemberId, Program> members = new TreeMap<>();
  private Membership membership = Membership.EMPTY;

  /** A running member. */
  private interface Program {
    /** Applies the next entry, if there is one. */
    void apply(List<LogEntry> log);

    KeySpace tree();

    int applied();
  }

  /** The current release. */
  private record Present(AppliedTree state) implements Program {
    @Override
    public void apply(List<LogEntry> log) {
      if (applied() < log.size()) {
        state.apply(List.of(log.get(applied())));
      }
    }

    @Override
    public KeySpace tree() {
      return state.tree();
    }

    @Override
    public int applied() {
      return (int) state.position().index();
    }
  }

  /** A simulated next release. */
  private static final class Next implements Program {
    private KeySpace tree;
    private int applied;

    private Next(Program before) {
      tree = before.tree();
      applied = before.applied();
    }

    @Override
    public void apply(List<LogEntry> log) {
      if (applied < log.size()) {
        LogEntry entry = log.get(applied++);
        KeySpaceBatch batch = tree.batch();
        switch (entry.payload()) {
          case Payload.Command(Bytes command) ->
              batch.apply(
                  command.equals(NEW_COMMAND) ? MEANING : CommandCodec.decode(command),
                  entry.stamp());
          case Payload.Bootstrap(var first) -> batch.applyBootstrap(first, entry.stamp());
          case Payload.Reconfigure(var all, var change) ->
              batch.applyReconfigure(all, change, entry.stamp());
          case Payload.Empty() -> {}
        }
        tree = batch.seal();
      }
    }

    @Override
    public KeySpace tree() {
      return tree;
    }

    @Override
    public int applied() {
      return applied;
    }
  }

  private static Membership.Member member(MemberId id, boolean learner) {
    return new Membership.Member(id, "", List.of("http://" + id + ":1"), learner);
  }

  private static Present empty() {
    return new Present(new AppliedTree(KeySpace.initial(10), LogPosition.ORIGIN));
  }

  private void append(Payload payload) {
    LogPosition position = new LogPosition(1, log.size() + 1);
    log.add(new LogEntry(position, RequestId.NONE, Stamp.ZERO, payload));
  }

  private void starts(MemberId id, Program program, int version) {
    members.put(id, program);
    Command publish = new Command.Publish(id, "m" + id, List.of(), version);
    append(new Payload.Command(CommandCodec.encode(publish)));
  }

  private void found() {
    List<Membership.Member> founders = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      founders.add(member(new MemberId(i), false));
    }
    log.addAll(BootstrapEntry.event(founders).entries());
    membership = Membership.of(founders);
    founders.forEach(founder -> starts(founder.id(), empty(), CommandCodec.VERSION));
  }

  private void add(MemberId id) {
    var change = new Membership.Change.Add(member(id, true));
    membership = membership.after(change);
    append(new Payload.Reconfigure(membership, change));
  }

  private void applyAll() {
    members.values().forEach(program -> log.forEach(unused -> program.apply(log)));
  }

  private boolean propose(Program program) {
    boolean possible = CommandCodec.refusal(NEW_COMMAND, program.tree()).isEmpty();
    if (possible) {
      append(new Payload.Command(NEW_COMMAND));
    }
    return possible;
  }

  /** Otherwise a command wrapped with its caller would stop every member that does not know it. */
  @Test
  void whoAsksDoesNotHideWhatIsAskedFor() {
    Command compact = new Command.Compact(1);
    Bytes asked =
        CommandCodec.encode(new Command.WithCaller(new Caller.Guest(), false, false, compact));
    KeySpace older = treeOf(CommandVersion.LEASE.number - 1);
    assertTrue(CommandCodec.refusal(asked, older).isPresent());
    assertTrue(CommandCodec.refusal(asked, treeOf(CommandVersion.LEASE.number)).isEmpty());
  }

  private static KeySpace treeOf(int version) {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    MemberId one = new MemberId(1);
    batch.applyBootstrap(Membership.of(List.of(member(one, false))), Stamp.ZERO);
    batch.apply(new Command.Publish(one, "", List.of(), version), Stamp.ZERO);
    return batch.seal();
  }

  private KeySpace treeAfterAll() {
    Program program = empty();
    log.forEach(unused -> program.apply(log));
    return program.tree();
  }

  private void foundWith(int... versions) {
    found();
    log.subList(1, log.size()).clear();
    for (int i = 0; i < versions.length; i++) {
      starts(new MemberId(i + 1), empty(), versions[i]);
    }
  }

  @Test
  void aNewClusterNeedsOnlyAQuorumOfItsFounders() {
    int version = CommandCodec.VERSION;
    foundWith(version);
    assertTrue(treeAfterAll().isFounding(version));
    assertFalse(treeAfterAll().wantsVersion(version));
    starts(new MemberId(2), empty(), version);
    KeySpace before = treeAfterAll();
    assertTrue(before.wantsVersion(version));
    assertEquals(1, before.commandVersion(), "only an entry raises it, so old logs replay alike");
    append(new Payload.Command(CommandCodec.encode(new Command.RaiseVersion(version))));
    assertEquals(version, treeAfterAll().commandVersion());
    assertEquals(before.index(), treeAfterAll().index());
    assertFalse(treeAfterAll().isFounding(version));
  }

  @Test
  void aRestoredClusterNeedsOnlyAQuorumOfItsFounders() {
    int version = CommandCodec.VERSION;
    found();
    KeySpaceBatch restored = treeOf(version - 1).restoredFor(membership, Jump.NONE).batch();
    for (int id = 1; id <= 2; id++) {
      restored.apply(new Command.Publish(new MemberId(id), "", List.of(), version), Stamp.ZERO);
    }
    assertTrue(restored.seal().wantsVersion(version));
  }

  /** Members split the log into different batches, and the raise takes no index. */
  @Test
  void theRevisionAfterARaiseDoesNotDependOnTheBatches() {
    List<KeyOperation> puts =
        List.of(
            new KeyOperation.Put(Bytes.utf8("/a"), Bytes.EMPTY, false, false, false),
            new KeyOperation.Put(Bytes.utf8("/b"), Bytes.EMPTY, false, false, false));
    Command txn = new Command.Operate(new KeyOperation.Txn(List.of(), puts, List.of()));
    KeySpace before = treeOf(CommandVersion.REVISION.number - 1).apply(txn, Stamp.ZERO).after();
    Command raise = new Command.RaiseVersion(CommandVersion.REVISION.number);
    Command compact = new Command.Compact(before.index());
    KeySpace.Result apart = before.apply(raise, Stamp.ZERO).after().apply(compact, Stamp.ZERO);
    KeySpaceBatch together = before.batch();
    together.apply(raise, Stamp.ZERO);
    assertEquals(apart.outcome(), together.apply(compact, Stamp.ZERO).outcome());
    assertEquals(apart.after(), together.seal());
  }

  @Test
  void aLateFounderWithAnOlderProgramStopsWhereTheVersionIsRaised() {
    foundWith(NEXT, NEXT);
    KeySpace before = treeAfterAll();
    append(new Payload.Command(CommandCodec.encode(new Command.RaiseVersion(NEXT))));
    append(new Payload.Command(CommandCodec.encode(MEANING)));
    Program late = empty();
    assertThrows(LaterVersion.class, () -> log.forEach(unused -> late.apply(log)));
    assertEquals(before, late.tree());
  }

  @Test
  void anUpgradeWaitsForAllMembersAndTheRefusalNamesThem() {
    int version = CommandCodec.VERSION;
    foundWith(version, version, version - 1);
    add(new MemberId(4));
    Bytes command = CommandCodec.encode(new Command.RaiseVersion(version));
    assertFalse(treeAfterAll().isFounding(version));
    String refusal = CommandCodec.refusal(command, treeAfterAll()).orElseThrow();
    assertTrue(
        refusal.contains(
            "but m3 last started with an older version or --hold-version, 4 has never started;"),
        refusal);
    starts(new MemberId(3), empty(), version);
    assertFalse(treeAfterAll().isFounding(version), "the learner is no founder");
    assertEquals(version - 1, treeAfterAll().commandVersion());
  }

  /** A member that runs the current release never receives an unknown command, and never exits. */
  @Test
  void noMemberMeetsACommandBeforeAllKnowIt() {
    for (int seed = 0; seed < 200; seed++) {
      log.clear();
      members.clear();
      found();
      SplittableRandom random = new SplittableRandom(seed);
      MemberId joiner = new MemberId(4);
      while (members.values().stream().anyMatch(Present.class::isInstance)) {
        List<MemberId> ids = List.copyOf(members.keySet());
        MemberId id = ids.get(random.nextInt(ids.size()));
        Program program = members.get(id);
        switch (random.nextInt(30)) {
          case 0 -> starts(id, new Next(program), NEXT);
          case 1 -> {
            if (!members.containsKey(joiner)) {
              add(joiner);
              starts(joiner, empty(), CommandCodec.VERSION);
            }
          }
          case 2, 3, 4 -> assertTrue(!propose(program), "proposed while one does not know it");
          default -> program.apply(log);
        }
      }
      applyAll();
      assertTrue(members.values().stream().allMatch(this::propose), "seed " + seed);
      applyAll();
      assertEquals(1, members.values().stream().map(Program::tree).distinct().count());
    }
  }

  @Test
  void whoeverComesTooLateWithThePresentProgramStopsInFrontOfTheFirstSuchCommand() {
    found();
    List.copyOf(members.keySet()).forEach(id -> starts(id, new Next(members.get(id)), NEXT));
    applyAll();
    MemberId joiner = new MemberId(4);
    add(joiner);
    int before = log.size();
    assertTrue(propose(members.firstEntry().getValue()), "who has not started does not count");
    applyAll();
    Program late = empty();
    LaterVersion told =
        assertThrows(LaterVersion.class, () -> log.forEach(unused -> late.apply(log)));
    assertTrue(told.getMessage().contains("start the member with the version"), told.getMessage());
    assertTrue(late.applied() < before, "it has applied " + late.applied());

    TreeCodec.Reader snapshot = new TreeCodec.Reader();
    KeySpace tree = members.firstEntry().getValue().tree();
    assertThrows(LaterVersion.class, () -> TreeCodec.write(tree, snapshot::accept));
  }
}
