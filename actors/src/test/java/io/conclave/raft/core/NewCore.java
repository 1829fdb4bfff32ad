package io.conclave.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** A member that has just founded its cluster, for tests. */
public final class NewCore {
  /** Options that give etcd's intervals with a tick of 10 ms, and keep no backlog. */
  public static final RaftOptions OPTIONS =
      new RaftOptions(
          RaftOptions.Timing.DEFAULT,
          RaftOptions.Batching.DEFAULT,
          new RaftOptions.Compaction(10_000, 64L << 20, 5000, 16L << 20, 96L << 20, 0),
          true,
          1);

  private NewCore() {}

  public static RaftCore of(MemberId self, RaftOptions options, MemberId... voters) {
    List<Membership.Member> members = new ArrayList<>();
    for (MemberId id : voters) {
      members.add(new Membership.Member(id, "", List.of("http://" + id + ":1"), false));
    }
    JournalEvent.Appended first = BootstrapEntry.event(members);
    return new RaftCore(
        self,
        options,
        new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries()),
        new SplittableRandom(1));
  }
}
