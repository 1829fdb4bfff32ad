package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.JournalDamage;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Role;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * A simulated machine: its disk, address and clocks, and its member process while that runs. A disk
 * copy that is started elsewhere is another host with the same member id.
 */
final class SimHost {
  private static final int RESTART_DELAY_MICROS_MAX = 4_000;

  /** Whether the process can start again ({@code GOOD}), or why not. */
  enum Standing {
    GOOD,
    /** The member was removed: exit code 0. */
    REMOVED,
    /** The peers refused the data directory: exit code 13. */
    REFUSED,
    /** The disk has lost data: exit code 11. */
    DAMAGED
  }

  final MemberId id;
  final SimJournal.Quality quality = new SimJournal.Quality();
  final SimKeySpace.Pace applying = new SimKeySpace.Pace();

  /** Not part of {@link SimDisk}, because runs with value files never copy or replace a disk. */
  final SimValueDisk valueDisk = new SimValueDisk(this);

  /** Present if the disk has a size. Otherwise it is full only after {@link #fillDisk}. */
  final Optional<SimVolume> volume;

  private final SimCluster cluster;
  private final String address;
  private SimDisk disk;
  private SimDisk beforeBoot;
  private SimDisk beforeBootBefore;
  private SimMember member;
  private ProcessScheduler life;

  /** Present while a process runs in a run with value files. */
  private Optional<SimValues> values = Optional.empty();

  private Standing standing = Standing.GOOD;
  private boolean diskHasSpace = true;
  private boolean damageExpected;
  private Set<IdentityRefusal> refusalsExpected = Set.of();

  /** The alarms that the member measures; {@link AlarmTrial} sets them. */
  Optional<AlarmReport> alarms = Optional.empty();

  /**
   * Whether a falsified data directory has had its one start. Each further start would raise its
   * boot counter, until the peers could no longer detect it.
   */
  private boolean spent;

  private long wallSkewMillis;
  double tickDrift = 1;

  SimHost(SimCluster cluster, MemberId id, String address, SimDisk disk) {
    this.cluster = cluster;
    this.id = id;
    this.address = address;
    this.disk = disk;
    this.volume = cluster.plan.trial().map(trial -> new SimVolume(this, trial.volumeBytes()));
  }

  /** Writes the first entry, as every initial member does into its empty journal. */
  void writeBootstrapEntry(Membership initial) {
    disk.journal.begin();
    disk.journal.write(1, EntryCodec.encode(BootstrapEntry.event(initial.members().values())));
    disk.journal.sync();
  }

  String address() {
    return address;
  }

  SimDisk disk() {
    return disk;
  }

  /** Returns a copy of the disk from right before the current boot. */
  SimDisk diskBeforeBoot() {
    return beforeBoot;
  }

  /** Returns a copy of the disk from right before the previous boot, if there was one. */
  Optional<SimDisk> diskBeforeLastBoot() {
    return Optional.ofNullable(beforeBootBefore);
  }

  boolean isUp() {
    return member != null;
  }

  boolean leads() {
    return member != null && member.core().role() == Role.LEADER;
  }

  SimMember member() {
    return member;
  }

  Standing standing() {
    return standing;
  }

  boolean isRemoved() {
    return standing == Standing.REMOVED;
  }

  @Override
  public String toString() {
    return address;
  }

  /** Starts a process, unless there is one or it would end at once. */
  void start() {
    if (member != null || standing != Standing.GOOD || spent) {
      return;
    }
    spent = !refusalsExpected.isEmpty();
    beforeBootBefore = beforeBoot;
    beforeBoot = disk.copy();
    life = new ProcessScheduler(cluster.clock);
    if (cluster.plan.kind() == RunPlan.Kind.VALUES && values.isEmpty()) {
      values = Optional.of(new SimValues(this, cluster.clock));
    }
    disk.snapshots.use(values);
    try {
      member = new SimMember(this, cluster, life);
    } catch (ProcessScheduler.Crashed duringRecovery) {
      return;
    } catch (JournalDamage damage) {
      SafetyChecker.check(damageExpected, "%s can't start: %s", id, damage.getMessage());
      count(CountedEvent.DAMAGE_FOUND);
      trace("finds damage: " + damage.getMessage());
      end(Standing.DAMAGED);
      return;
    }
    SafetyChecker.check(!damageExpected, "%s does not notice what its disk has lost", id);
    network().attach(address, this::arrived);
    member.begin();
  }

  private void arrived(SimNetwork.Channel channel, Bytes envelope) {
    SimMember receiver = member;
    life.run(() -> receiver.arrived(channel, envelope));
  }

  void crash(boolean powerLost) {
    trace(powerLost ? "loses its power" : "dies");
    if (powerLost && isUp() && member.isAhead()) {
      count(CountedEvent.POWER_LOST_WHILE_AHEAD);
    }
    stop();
    disk.crash(powerLost, cluster.random);
    if (cluster.plan.kind() == RunPlan.Kind.VALUES) {
      if (powerLost) {
        valueDisk.losePower(cluster.random);
      }
      ValueChecks.expectCompleteSnapshots(this);
    }
  }

  /** Is called before each step that changes value files or snapshots, and may not return. */
  void mayCrashInValueFiles() {
    if (cluster.random.nextDouble() < quality.stepCrashRate) {
      count(CountedEvent.VALUE_STEP_CRASHED);
      throw crashInValueFiles();
    }
  }

  /** Crashes the process and schedules its next start. The caller must throw the result. */
  ProcessScheduler.Crashed crashInValueFiles() {
    crash(cluster.random.nextInt(4) > 0);
    if (cluster.random.nextInt(4) == 0) {
      cluster.faults.damageSnapshot(this);
    }
    cluster.clock.after(cluster.random.nextLong(cluster.plan.electionMicros()), this::start);
    return new ProcessScheduler.Crashed();
  }

  /** May schedule a restart of the actors, as after a failure that their supervisor handles. */
  void mayRestartActors() {
    if (cluster.random.nextDouble() < quality.stepCrashRate) {
      life.after(cluster.random.nextInt(RESTART_DELAY_MICROS_MAX), this::restartActors);
    }
  }

  private void restartActors() {
    trace("restarts its actors");
    count(CountedEvent.ACTORS_RESTARTED);
    stopActors();
    disk.crash(false, cluster.random);
    if (cluster.random.nextBoolean()) {
      cluster.faults.damageSnapshot(this);
    }
    values.orElseThrow().log.restart();
    start();
  }

  /** Returns the value files of the running process, if the run has any. */
  Optional<SimValues> values() {
    return values;
  }

  private void stop() {
    stopActors();
    values.ifPresent(running -> running.threads.end());
    valueDisk.processEnded();
    values = Optional.empty();
  }

  private void stopActors() {
    if (member != null) {
      SimMember gone = member;
      life.end();
      member = null;
      network().attach(address, (channel, envelope) -> {});
      gone.abandon();
    }
  }

  private void end(Standing reason) {
    stop();
    standing = reason;
  }

  void pause(long micros) {
    if (life != null) {
      life.pause(micros);
    }
  }

  /** Makes all work on snapshots and value files wait for {@code micros}, without an error. */
  void hangDataDisk(long micros) {
    values.orElseThrow().threads.pause(micros);
  }

  /** Runs work of the current boot that needs the data disk, as soon as that disk responds. */
  void onDataDisk(Runnable work) {
    ProcessScheduler boot = life;
    values
        .map(running -> running.threads)
        .filter(ProcessScheduler::isPaused)
        .ifPresentOrElse(threads -> threads.run(() -> boot.run(work)), work);
  }

  /** Whether checkers may read values. They would find and even repair damage for the member. */
  boolean mayCheckValues() {
    return !cluster.plan.trial().equals(Optional.of(ProgressRun.Trial.DAMAGED_VALUES));
  }

  /** Ends the process because the member applied its own removal. */
  void removed() {
    if (standing == Standing.GOOD) {
      trace("stops, it is removed");
      count(CountedEvent.REMOVED_STOPPED);
      end(Standing.REMOVED);
    }
  }

  /** Ends the process because a peer refused it, and checks that the reason was expected. */
  void refused(IdentityRefusal why, String text) {
    if (why == IdentityRefusal.REMOVED) {
      count(CountedEvent.REMOVAL_TOLD);
      end(Standing.REMOVED);
      return;
    }
    SafetyChecker.check(
        refusalsExpected.contains(why), "%s is refused as %s: %s", address, why, text);
    switch (why) {
      case OTHER_DATA_DIR -> count(CountedEvent.DATA_DIR_REFUSED);
      case OLD_COPY -> count(CountedEvent.OLD_COPY_REFUSED);
      case CLONE -> count(CountedEvent.CLONE_REFUSED);
      case LOST_WRITES -> count(CountedEvent.LOST_WRITES_REFUSED);
      case OTHER_CLUSTER, OTHER_FIRST_ENTRY, REMOVED, TOO_MANY_MEMBERS ->
          throw new SafetyViolation(address + " ends because of " + why);
    }
    end(Standing.REFUSED);
  }

  /** Replaces the disk of the stopped host. Peers must refuse it for an {@code expected} reason. */
  void replaceDisk(SimDisk other, Set<IdentityRefusal> expected) {
    disk = other;
    refusalsExpected = Set.copyOf(expected);
  }

  /** Records that the next start must detect lost data. */
  void expectDamage() {
    damageExpected = true;
  }

  /** Whether the member may still run and its disk was not wiped, replaced or damaged. */
  boolean isSound() {
    return standing == Standing.GOOD && refusalsExpected.isEmpty() && !damageExpected;
  }

  boolean diskHasSpace() {
    return diskHasSpace && volume.map(SimVolume::takesCommands).orElse(true);
  }

  /** Fills the disk up to its reserve: terms and votes still fit, but entries are refused. */
  void fillDisk() {
    diskHasSpace = false;
    cluster.diskWasFull = true;
  }

  /** Fills the disk completely, including the reserve. */
  void fillDiskCompletely() {
    fillDisk();
    quality.full = true;
  }

  void freeDisk() {
    diskHasSpace = true;
    quality.full = false;
  }

  long wallMillis() {
    return 1_000_000_000L + cluster.clock.nowMillis() + wallSkewMillis;
  }

  void skewWallClock(long millis) {
    wallSkewMillis = millis;
  }

  SimNetwork network() {
    return cluster.network;
  }

  RandomGenerator random() {
    return cluster.random;
  }

  void count(CountedEvent happening) {
    cluster.tally.count(happening);
  }

  void trace(Object event) {
    cluster.trace(address, event);
  }
}
