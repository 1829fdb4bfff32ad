package io.conclave.member.agreement;

import io.conclave.member.recovery.StateRules;
import io.conclave.member.recovery.StateRules.Finding;
import io.conclave.member.recovery.StateRules.Replacement;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.RaftCore;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stands between a snapshot that has arrived and the core, which installs it. It protects disputed
 * data, and records durably that the member's state is a copy before it becomes one.
 */
final class SnapshotGate {
  /** How many election timeouts to wait for the leader's alarms, whose reports may be lost. */
  private static final int ALARMS_WAIT_IF_DISPUTED = 15;

  /** How many election timeouts to wait after the disk has failed. */
  private static final int RETRY = 10;

  private final RaftCore core;
  private final LoopActions loop;
  private final AgreementPort port;
  private final long electionNanos;
  private Optional<Input.SnapshotReceived> arrived = Optional.empty();
  private long waitingSinceNanos;
  private long retryNanos;
  private boolean isHeld;
  private boolean isCopy;
  private boolean hasKeptFiles;

  /** The checks up to this index concern the state before the copy. */
  private long copiedIndex;

  SnapshotGate(RaftCore core, LoopActions loop, AgreementPort port, long electionNanos) {
    this.core = core;
    this.loop = loop;
    this.port = port;
    this.electionNanos = electionNanos;
    this.isCopy = port.isCopy();
  }

  void arrived(Input.SnapshotReceived snapshot, Finding alarm, long nowNanos) {
    arrived = Optional.of(snapshot);
    retryNanos = nowNanos;
    waitingSinceNanos = nowNanos;
    advance(alarm, nowNanos);
  }

  void advance(Finding alarm, long nowNanos) {
    if (arrived.isEmpty() || nowNanos - retryNanos < 0) {
      return;
    }
    Input.SnapshotReceived snapshot = arrived.get();
    if (snapshot.meta().position().index() <= core.commitIndex()) {
      arrived = Optional.empty();
      isHeld = false;
      loop.step(snapshot);
      return;
    }
    if (core.leader().isNone() && alarm == Finding.NO_MAJORITY) {
      waitingSinceNanos = nowNanos;
    }
    boolean hasNothingToLose = core.commitIndex() == 0;
    int timeouts =
        alarm == Finding.NO_MAJORITY ? ALARMS_WAIT_IF_DISPUTED : port.alarmsWaitTimeouts();
    Optional<Boolean> peerHasAlarm = loop.doesAnyPeerDispute(core.leader());
    Replacement decision =
        StateRules.replacement(alarm, hasNothingToLose, peerHasAlarm.orElse(false));
    boolean alarmsMatter = decision != StateRules.replacement(alarm, hasNothingToLose, true);
    isHeld = decision == Replacement.HOLD;
    if (isHeld) {
      waitingSinceNanos = nowNanos;
    } else if (peerHasAlarm.isPresent()
        || !alarmsMatter
        || nowNanos - waitingSinceNanos >= timeouts * electionNanos) {
      retryNanos = nowNanos + RETRY * electionNanos;
      install(snapshot, decision == Replacement.KEEP_FILES_FIRST);
    }
  }

  private void install(Input.SnapshotReceived snapshot, boolean keepsFiles) {
    arrived = Optional.empty();
    Runnable install =
        () -> {
          hasKeptFiles = keepsFiles;
          isCopy = true;
          copiedIndex = snapshot.meta().position().index();
          port.recordCopy(true, orHold(snapshot, () -> loop.step(snapshot)));
        };
    if (keepsFiles) {
      port.keepFiles(orHold(snapshot, install));
    } else {
      install.run();
    }
  }

  /** Returns a callback that continues after a success, and otherwise holds the snapshot. */
  private Consumer<Boolean> orHold(Input.SnapshotReceived snapshot, Runnable next) {
    return succeeded -> {
      if (succeeded) {
        next.run();
      } else {
        arrived = Optional.of(snapshot);
        isHeld = true;
      }
    };
  }

  /** Reports that the check at {@code index} has confirmed this member's state. */
  void confirmed(long index) {
    if (isCopy && index > copiedIndex) {
      isCopy = false;
      port.recordCopy(false, _ -> {});
    }
  }

  /** Whether the state before the last snapshot was disputed, so that its files were kept. */
  boolean hasKeptFiles() {
    return hasKeptFiles;
  }

  boolean isCopy() {
    return isCopy;
  }

  boolean isHeld() {
    return isHeld;
  }
}
