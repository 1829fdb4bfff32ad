package io.conclave.testkit.sim;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Pins;
import io.conclave.member.peer.Pins.Pin;
import io.conclave.raft.core.JournalDamage;
import io.conclave.raft.core.MemberId;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Injects faults that falsify a data directory: it is wiped, copied, stale, truncated or loses a
 * record. A fault is injected only if the other members can detect it and keep a majority: a peer
 * that has never had a handshake with a member accepts any data directory for it, and a cluster
 * that has lost its majority cannot recover.
 */
final class IdentityFaults {
  private final SimCluster cluster;
  private final RandomGenerator random;

  IdentityFaults(SimCluster cluster, RandomGenerator random) {
    this.cluster = cluster;
    this.random = random;
  }

  void inject() {
    List<SimHost> sound = cluster.memberHosts().stream().filter(SimHost::isSound).toList();
    SimHost victim = sound.get(random.nextInt(sound.size()));
    if (!victim.isUp() || !isDispensable(victim) || !isKnownToAll(victim)) {
      return;
    }
    switch (random.nextInt(6)) {
      case 0 -> wipe(victim);
      case 1 -> victim.diskBeforeLastBoot().ifPresent(copy -> startOldCopy(victim, copy));
      case 2 -> startClone(victim);
      case 3 -> loseRecord(victim);
      case 4 -> startStale(victim);
      default -> loseTail(victim);
    }
  }

  /**
   * Whether the cluster keeps a majority without {@code victim}, given earlier losses, even if its
   * learners are promoted right afterwards.
   */
  private boolean isDispensable(SimHost victim) {
    if (cluster.isChangeOpen()) {
      return false;
    }
    Collection<MemberId> voters = cluster.applied().voters();
    return voters.size() >= 3
        && isMajorityLeft(voters, victim)
        && isMajorityLeft(cluster.applied().members().keySet(), victim);
  }

  private boolean isMajorityLeft(Collection<MemberId> members, SimHost victim) {
    long left =
        members.stream()
            .map(cluster::memberHost)
            .filter(host -> host != victim && host.isSound())
            .count();
    return left >= members.size() / 2 + 1;
  }

  /** Whether all other members have saved the current boot of {@code victim} on disk. */
  private boolean isKnownToAll(SimHost victim) {
    Boot boot = victim.member().directory().origin().boot();
    return cluster.memberHosts().stream()
        .filter(host -> host != victim && host.standing() == SimHost.Standing.GOOD)
        .allMatch(host ->
            host.disk().pins().of(victim.id).map(Pin::boot).filter(boot::equals).isPresent());
  }

  private void wipe(SimHost victim) {
    cluster.tally.count(CountedEvent.DISK_WIPED);
    victim.crash(false);
    SimDisk blank = SimDisk.empty(random, cluster.tally);
    victim.replaceDisk(blank, Set.of(IdentityRefusal.OTHER_DATA_DIR));
    if (cluster.founders().member(victim.id).isPresent()) {
      victim.writeBootstrapEntry(cluster.founders());
    }
    startAgain(victim);
  }

  /** Restarts the victim on a disk copy that is two boots old. All peers know the later boot. */
  private void startOldCopy(SimHost victim, SimDisk copy) {
    cluster.tally.count(CountedEvent.OLD_COPY_STARTED);
    victim.crash(false);
    victim.replaceDisk(copy, Set.of(IdentityRefusal.OLD_COPY));
    startAgain(victim);
  }

  /** Starts a clone beside the original, whose boot all peers know. */
  private void startClone(SimHost victim) {
    cluster.tally.count(CountedEvent.CLONE_STARTED);
    SimHost clone = cluster.impostor(victim.id, victim.diskBeforeBoot().copy());
    // A stale member refuses the clone as it refuses everyone.
    clone.replaceDisk(
        clone.disk(),
        Set.of(IdentityRefusal.CLONE, IdentityRefusal.OLD_COPY, IdentityRefusal.OTHER_DATA_DIR));
    clone.start();
  }

  /**
   * Restarts the victim as if all others had been restored without it, so that it refuses them.
   * That must not stop any of them.
   */
  private void startStale(SimHost victim) {
    List<SimHost> hosts = List.copyOf(cluster.memberHosts());
    if (!hosts.stream()
        .allMatch(host ->
            host.isSound()
                && host.isUp()
                && host.member().core().membership().equals(cluster.applied()))) {
      return; // a member with an older configuration may depend on the victim for its quorum
    }
    if (hosts.stream().anyMatch(host -> host != victim && !hasDurableKeys(host.member()))) {
      return; // A member without data yields to a peer with data, unlike a restored one (ADR 18).
    }
    victim.crash(false);
    cluster.tally.count(CountedEvent.STALE_MEMBER_STARTED);
    var former = new TreeMap<MemberId, Pin>();
    for (SimHost host : hosts) {
      former.put(
          host.id,
          new Pin(
              new Incarnation(random.nextLong(), random.nextLong()),
              Boot.NONE,
              Pins.Known.NOTHING,
              Pins.Known.NOTHING));
    }
    former.remove(victim.id);
    victim.disk().save(new Pins(former));
    victim.replaceDisk(victim.disk(), Set.of(IdentityRefusal.OTHER_DATA_DIR));
    startAgain(victim);
  }

  private static boolean hasDurableKeys(SimMember member) {
    return member.keySpace().tree().keyCount() > 0 && !member.isAhead();
  }

  /** Removes a journal record that the witness note proves to have been synced. */
  private void loseRecord(SimHost victim) {
    victim.crash(false);
    if (victim.disk().loseRecord(random)) {
      cluster.tally.count(CountedEvent.RECORD_LOST);
      victim.expectDamage();
    }
    startAgain(victim);
  }

  /**
   * Truncates records that all peers know to be durable, and removes the witness note that would
   * reveal it. The peers have that knowledge only in memory, so crashes are suspended until the
   * loss is detected.
   */
  private void loseTail(SimHost victim) {
    OptionalLong known = knownToAll(victim);
    if (known.isEmpty()) {
      return;
    }
    SimDisk disk = victim.disk();
    OptionalLong left = lastSeqAfterCut(disk.copy(), known.getAsLong());
    if (left.isPresent() && left.getAsLong() >= known.getAsLong()) {
      return; // a snapshot holds it
    }
    victim.crash(false);
    disk.cutBack(known.getAsLong() - 1);
    if (left.isPresent()) {
      cluster.tally.count(CountedEvent.TAIL_LOST);
      victim.replaceDisk(disk, Set.of(IdentityRefusal.LOST_WRITES));
      cluster.faults.holdOffUntilRefused(victim);
    } else {
      cluster.tally.count(CountedEvent.RECORD_LOST);
      victim.expectDamage();
    }
    startAgain(victim);
  }

  /** Returns a sequence number that all peers know to be durable at the victim, if there is one. */
  private OptionalLong knownToAll(SimHost victim) {
    Boot boot = victim.member().directory().origin().boot();
    long least = Long.MAX_VALUE;
    for (SimHost host : cluster.memberHosts()) {
      if (host == victim || host.standing() != SimHost.Standing.GOOD) {
        continue;
      }
      if (!host.isUp()) {
        return OptionalLong.empty();
      }
      long heard =
          host.member().directory().knownPeers().stream()
              .filter(w -> w.member().equals(victim.id) && w.boot().equals(boot))
              .mapToLong(known -> known.known().durableSeq())
              .max()
              .orElse(0);
      least = Math.min(least, heard);
    }
    return least > 1 && least < Long.MAX_VALUE ? OptionalLong.of(least) : OptionalLong.empty();
  }

  /**
   * Returns the last sequence number that recovery would find after a truncation before {@code
   * seq}, or empty if recovery would detect the damage itself.
   */
  private OptionalLong lastSeqAfterCut(SimDisk copy, long seq) {
    copy.cutBack(seq - 1);
    try {
      return OptionalLong.of(
          new SimJournal(
                  copy,
                  new SimJournal.Quality(),
                  new ProcessScheduler(cluster.clock),
                  random,
                  cluster.tally)
              .recover(cluster.emptyTree())
              .lastSeq());
    } catch (JournalDamage damage) {
      return OptionalLong.empty();
    }
  }

  private void startAgain(SimHost victim) {
    cluster.clock.after(random.nextLong(200_000), victim::start);
  }
}
