package io.conclave.member;

import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.Role;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The member actor as a candidate. The behaviour lasts for a whole campaign: the pre-vote, the
 * election, and their repetitions after a timeout. A candidate has no child actors and sends
 * directly to its peers. It logs the result and the duration of the campaign.
 */
final class CandidateBehavior extends RoleBehavior {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  private final long startedNanos;

  CandidateBehavior(RaftMember member) {
    super(member);
    this.startedNanos = member.nanos();
  }

  @Override
  boolean covers(Role role) {
    return role == Role.PRE_CANDIDATE || role == Role.CANDIDATE;
  }

  @Override
  void leave(RaftCore core) {
    LOG.atDebug()
        .addKeyValue("member", core.self())
        .addKeyValue("term", core.term())
        .addKeyValue("won", core.role() == Role.LEADER)
        .addKeyValue("millis", TimeUnit.NANOSECONDS.toMillis(member.nanos() - startedNanos))
        .log("campaign ended");
  }
}
