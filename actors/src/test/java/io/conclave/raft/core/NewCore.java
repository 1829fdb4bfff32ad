package io.conclave.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** A member that has just founded its cluster, for tests. */
public final class NewCore {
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
