package io.conclave.member.recovery;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides what {@code --force-new-cluster} does to a member's log.
 *
 * <p>If one of several standbys is forced with {@code --auto-join}, its site takes over. Each
 * former member then gets a new entry, as if it had been added and had lost its directory. So
 * {@link Admissions} takes the standbys back as voters, and the voters of the lost site as
 * standbys. If a voter is forced with that flag, only the standbys get entries, and stay standbys.
 */
public final class ForcedStart {
  /** The member may have missed elections, and some clients refuse a term that has fallen. */
  public static final long TERM_JUMP = 1000;

  /** Members that are forced at once get distant terms, so that their entries differ. */
  private static final long TERMS_PER_MEMBER = 100;

  private ForcedStart() {}

  /**
   * Whether the flag acts. It does so once, because a supervisor repeats a command line unasked.
   */
  public static boolean acts(boolean isGiven, boolean wasGivenAtLastStart) {
    return isGiven && !wasGivenAtLastStart;
  }

  /**
   * The choices of the operator.
   *
   * @param jump the choice of {@code --bump-revision}. Without one, the member jumps by the clock
   *     unless it was the only voter
   * @param joinsAutomatically whether the member has {@code --auto-join}
   */
  public record Options(Optional<Jump> jump, boolean joinsAutomatically) {}

  /**
   * What a forced start does.
   *
   * @param event the entries to append; empty if the member is alone already, and does not jump
   * @param distance the jump of the store index, or 0
   * @param endsSessions whether the jump revokes the leases of locks and elections
   * @param mayRepeat whether it does not jump although other voters may have issued later indexes
   * @param expected the former members that have entries for their return
   */
  public record Plan(
      Optional<JournalEvent.Appended> event,
      long distance,
      boolean endsSessions,
      boolean mayRepeat,
      List<String> expected) {}

  /** Whether {@link #plan} has added or removed a member with this entry. Others are requested. */
  static boolean hasWritten(LogEntry entry) {
    return entry.requestId().equals(RequestId.NONE)
        && entry.payload() instanceof Payload.Reconfigure step
        && (step.change() instanceof Change.Remove || step.change() instanceof Change.Add);
  }

  /**
   * Returns the index of a jump that is not committed yet, or 0. The member must apply it before it
   * serves, or else a watch could begin at a revision that is about to be skipped.
   */
  public static long pendingJump(RecoveredState state) {
    return state.entries().stream()
        .filter(entry -> entry.index() > state.hardState().commit())
        .filter(entry -> entry.requestId().equals(RequestId.NONE))
        .filter(entry ->
            entry.payload() instanceof Payload.Command(Bytes command)
                && CommandCodec.decode(command) instanceof Command.SkipIndexes)
        .mapToLong(LogEntry::index)
        .max()
        .orElse(0);
  }

  /**
   * Plans the entries that leave {@code self} as the only voter. The others are lost for good and
   * cannot vote on their removal, so it is written as if they had. The whole local log then counts
   * as committed, because any of it may have been acknowledged (spec v2-cluster §17).
   *
   * @param tree the tree of the log's snapshot
   */
  public static Plan plan(
      RecoveredState state,
      KeySpace tree,
      MemberId self,
      VersionPolicy versions,
      Options options,
      long wallMillis) {
    Membership before = state.membership();
    KeySpace cluster = withMembersOf(state, tree);
    Stamp stamp =
        state.entries().isEmpty()
            ? state.snapshot().orElseThrow().stamp()
            : state.entries().getLast().stamp();
    boolean hasOtherVoters = !before.voters().equals(List.of(self));
    Jump jump = options.jump().orElse(hasOtherVoters ? Jump.TO_CLOCK : Jump.NONE);
    long distance =
        switch (jump) {
          // This index lacks the writes since the snapshot, so the jump ends that much higher.
          case Jump.ToClock clock ->
              Jump.targetAfter(cluster.index(), wallMillis) - cluster.index();
          case Jump.By(long chosen) -> chosen;
          default -> 0;
        };

    var steps = new Steps(before);
    if (distance > 0) { // It comes first, because a removal takes indexes too.
      steps.add(new Command.RaiseVersion(versions.published())); // The others no longer count.
      steps.add(new Command.SkipIndexes(distance));
    }
    if (before.isLearner(self)) {
      steps.add(new Change.Promote(self));
    }
    List<ClusterMember> others =
        cluster.members().stream().filter(member -> !member.id().equals(self)).toList();
    before.members().keySet().stream()
        .filter(member -> !member.equals(self))
        .forEach(other -> steps.add(new Change.Remove(other)));
    boolean takesOverAsSite = before.isStandby(self) && before.standbys().size() > 1;
    List<ClusterMember> expected =
        others.stream()
            .filter(other -> options.joinsAutomatically() && !other.name().isEmpty())
            .filter(other -> takesOverAsSite || before.isStandby(other.id()))
            .toList();
    for (ClusterMember other : expected) {
      MemberId id = MemberIds.ofFounder(other.peerUrls(), "forced/" + other.id());
      steps.add(
          new Change.Add(
              takesOverAsSite && before.isStandby(other.id())
                  ? Membership.Member.named(id, other.name(), other.peerUrls())
                  : Membership.Member.standby(id, other.peerUrls())));
      // Its release is unknown until it has started and published for itself.
      steps.add(new Command.Publish(id, other.name(), other.clientUrls(), versions.previous()));
    }
    return new Plan(
        steps.after(
            state, stamp, TERM_JUMP + TERMS_PER_MEMBER * before.members().headMap(self).size()),
        distance,
        distance > 0 && (!versions.isHeld() || cluster.supports(CommandVersion.ENDED_SESSIONS)),
        hasOtherVoters && distance == 0,
        expected.stream().map(ClusterMember::name).toList());
  }

  /** Returns a tree with the members and the command version at the end of the log. */
  private static KeySpace withMembersOf(RecoveredState state, KeySpace tree) {
    KeySpaceBatch batch = tree.batch();
    for (LogEntry entry : state.entries()) {
      if (entry.index() > state.covered().index()) {
        switch (entry.payload()) {
          case Payload.Bootstrap(Membership first) -> batch.applyBootstrap(first, entry.stamp());
          case Payload.Reconfigure(Membership next, Change change) ->
              batch.applyReconfigure(next, change, entry.stamp());
          case Payload.Command(Bytes command) when CommandCodec.isAboutMembers(command) ->
              batch.apply(CommandCodec.decode(command), entry.stamp());
          default -> {}
        }
      }
    }
    return batch.seal();
  }

  /** Collects the payloads of the entries. */
  private static final class Steps {
    private final List<Payload> payloads = new ArrayList<>();
    private Membership membership;

    Steps(Membership before) {
      this.membership = before;
    }

    void add(Change change) {
      membership = membership.after(change);
      payloads.add(new Payload.Reconfigure(membership, change));
    }

    void add(Command command) {
      payloads.add(new Payload.Command(CommandCodec.encode(command)));
    }

    Optional<JournalEvent.Appended> after(RecoveredState state, Stamp stamp, long termJump) {
      LogPosition last = state.newest();
      long term = state.hardState().term() + termJump;
      List<LogEntry> entries = new ArrayList<>();
      for (Payload payload : payloads) {
        var position = new LogPosition(term, last.index() + entries.size() + 1);
        entries.add(new LogEntry(position, RequestId.NONE, stamp, payload));
      }
      var hardState = new HardState(term, MemberId.NONE, last.index());
      return entries.isEmpty()
          ? Optional.empty()
          : Optional.of(new JournalEvent.Appended(hardState, last, entries));
    }
  }
}
