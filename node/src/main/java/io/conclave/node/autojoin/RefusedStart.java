package io.conclave.node.autojoin;

import com.typesafe.config.Config;
import io.conclave.base.HeapTooSmall;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.PeerAddress;
import io.conclave.member.peer.Pins;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinRules.Step.Hold;
import io.conclave.member.recovery.RejoinRules;
import io.conclave.member.recovery.RejoinRules.Step;
import io.conclave.member.recovery.Wait;
import io.conclave.net.http.Responses;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.OneTimeFlags;
import io.conclave.node.directory.PinFile;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.StoredLog;
import io.conclave.raft.core.JournalDamage;
import io.conclave.raft.core.MemberId;
import io.conclave.settings.InvalidSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Holds a process whose data directory is refused, until {@link RejoinRules} decide. It waits
 * instead of ending, because systemd does not restart a member that was refused or removed. The
 * member must not run in this process meanwhile.
 */
public final class RefusedStart {
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration LOG_AGAIN = Duration.ofMinutes(1);

  /** An election, or the peers' comparison of the writes, ends within this time. */
  private static final Duration SETTLING = Duration.ofSeconds(8);

  private final NodeSettings settings;
  private final StartupLog log;
  private final DataDirectory directory;
  private final JoinProtocol protocol;
  private final Pins pins;
  private final RejoinRules.Stored stored;
  private Optional<Conflict> writes = Optional.empty();
  private boolean hasReadJournal;
  private Optional<MemberId> remover = Optional.empty();
  private boolean hasStoredRemoval;
  private boolean hasWarnedOfRemoval;
  private RejoinRules.Log logFacts = RejoinRules.Log.OF_VOTER;
  private volatile Step step;

  /** The moments at which a process looks at its directory. */
  public enum Moment {
    BEFORE_START,
    REFUSED_WHILE_STARTING,
    REFUSED_WHILE_SERVING
  }

  private RefusedStart(
      NodeSettings settings, StartupLog log, DataDirectory directory, Moment moment)
      throws StartRefused {
    Identity identity = directory.identity().orElseThrow();
    this.settings = settings;
    this.log = log;
    this.directory = directory;
    this.protocol = new JoinProtocol(settings);
    this.pins = new PinFile(directory).load();
    this.stored =
        new RejoinRules.Stored(
            identity.clusterId(),
            identity.member(),
            JoinDirectory.ownUrls(settings),
            pins.refusals().keySet(),
            pins.hasYielded(),
            moment == Moment.REFUSED_WHILE_SERVING,
            this::writes,
            this::logFacts);
    this.step = Step.RUN;
  }

  /**
   * Waits without a time limit, and sets the files aside if the member is to join again.
   *
   * @param listening called if the wait lasts, because other members may be started only after this
   *     one
   * @return false if the cluster does not expect this member
   */
  public static boolean await(
      Moment moment, NodeSettings settings, Config config, StartupLog log, Runnable listening)
      throws StartRefused {
    if (OneTimeFlags.forces(settings)) {
      return false;
    }
    try (DataDirectory directory = DataDirectory.open(settings)) {
      var start = new RefusedStart(settings, log, directory, moment);
      start.decide();
      if (!start.isDecided() && (moment != Moment.BEFORE_START || start.step.replacesStart())) {
        try (var server = new WaitingServer(config)) {
          start.hold(server, listening);
        }
      }
      if (start.step == Step.JOIN) {
        log.warn(
            "a working quorum refuses member %s, which now joins under a new id: its files are in %s"
                .formatted(start.stored.id(), directory.setAside()));
      }
      return start.step != Step.LEAVE;
    } catch (InvalidSettings invalid) {
      throw StartRefused.because("%s", invalid.getMessage());
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot move the files of the refused member aside: %s", StartRefused.problemOf(e));
    }
  }

  private void decide() throws StartRefused {
    Collection<JoinReport> reports = protocol.survey().values();
    Step next = RejoinRules.next(stored, reports);
    step = next.replacesStart() && hasSuccessor() ? Step.LEAVE : next;
    if (step == Step.AWAIT_SETTLEMENT && remover.isEmpty()) {
      remover = RejoinRules.removerToStore(stored, reports);
    }
    if (remover.isPresent() && !hasStoredRemoval) {
      directory.refuseIfExchanged();
      storeRemoval(remover.get());
    }
  }

  private void storeRemoval(MemberId leader) {
    try {
      new PinFile(directory).save(pins.removedBy(leader));
      hasStoredRemoval = true;
      log.info("recorded that member %s has removed this one".formatted(leader));
    } catch (IOException e) {
      if (!hasWarnedOfRemoval) {
        hasWarnedOfRemoval = true;
        log.warn(
            ("cannot record that member %s has removed this one. This one keeps trying. Until it"
                    + " succeeds, start it again only while the cluster has a leader: %s")
                .formatted(leader, StartRefused.problemOf(e)));
      }
    }
  }

  private boolean hasSuccessor() {
    JoinReport atOwnUrls = protocol.ask(stored.peerUrls());
    return !(atOwnUrls instanceof JoinReport.Unknown || atOwnUrls instanceof JoinReport.Refused);
  }

  private boolean isDecided() {
    return step == Step.JOIN || step == Step.LEAVE;
  }

  private void hold(WaitingServer server, Runnable listening) throws StartRefused {
    HttpResponse report =
        writes()
            .map(own -> JoinProtocol.response(new JoinReport.Refused(stored.peerUrls(), own)))
            .orElseGet(() -> Responses.plainError(503, "its data directory is refused\n"));
    server.listen(settings, query -> report, this::state);
    long dueNanos = System.nanoTime() + SETTLING.toNanos();
    while (!isDecided()) {
      if (System.nanoTime() - dueNanos >= 0) {
        if (step == Step.RUN) {
          log.info("starting the member again, because its peers may accept it now");
          return;
        }
        log.warn(WaitingServer.describe(state()));
        listening.run();
        dueNanos = System.nanoTime() + LOG_AGAIN.toNanos();
      }
      EmptyStart.pause(PAUSE);
      Step before = step;
      decide();
      directory.refuseIfExchanged();
      if (step != before) {
        dueNanos = System.nanoTime() + SETTLING.toNanos();
      }
    }
  }

  private Hold state() {
    Wait state =
        step == Step.AWAIT_SETTLEMENT ? Wait.HOLDS_OVERRULED_WRITES : Wait.REJOIN_LACKS_LEADER;
    return new Hold(state, state.advice());
  }

  private Optional<Conflict> writes() {
    readJournal();
    return writes;
  }

  private RejoinRules.Log logFacts() {
    readJournal();
    return logFacts;
  }

  private void readJournal() {
    if (!hasReadJournal) {
      hasReadJournal = true;
      long incarnation = Incarnation.parse(directory.identity().orElseThrow().incarnation()).low();
      String address =
          stored.peerUrls().stream().findFirst().flatMap(PeerAddress::ofUrl).orElse("");
      writes = newestWrite().map(mark -> Conflict.open(stored.id(), incarnation, address, mark));
    }
  }

  private Optional<Ancestry.Mark> newestWrite() {
    try {
      StoredLog files = StoredLog.read(directory.member(), directory.journal(), true);
      logFacts =
          RejoinRules.Log.of(
              files.state().membership(),
              stored.id(),
              pins.newestWriteMillis(files.state(), files.tree()));
      return pins.newestWrite(
          files.state(), files.tree(), new OneTimeFlags(directory.member()).restoreFlags());
    } catch (IOException | JournalDamage | MalformedData | HeapTooSmall unreadable) {
      log.warn(
          "cannot find out which writes the refused directory has: " + unreadable.getMessage());
      return Optional.of(Ancestry.Mark.UNKNOWN);
    }
  }
}
