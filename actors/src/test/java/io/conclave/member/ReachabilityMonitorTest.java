package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests what one of three members logs about the other two, second by second. */
final class ReachabilityMonitorTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);

  private final Logger log = log();

  /** The thread that calls the monitor. */
  private volatile Thread self;

  /** Members of other tests in this JVM log, too. */
  private final ListAppender<ILoggingEvent> lines =
      new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (Thread.currentThread() == self) {
            super.append(event);
          }
        }
      };

  private ReachabilityMonitor news = new ReachabilityMonitor(ONE, Duration.ofSeconds(1), 0);
  private final Map<MemberId, Long> messages = new HashMap<>();
  private final Membership members =
      Membership.of(
          Stream.of(ONE, TWO, THREE)
              .map(id ->
                  new Membership.Member(
                      id, "infra" + id.value(), List.of("http://10.0.0." + id.value()), false))
              .toList());
  private long nowNanos;

  /** While another test's thread initializes SLF4J, there are only substitutes. */
  private static Logger log() {
    while (true) {
      if (LoggerFactory.getLogger(ReachabilityMonitor.class) instanceof Logger log) {
        return log;
      }
      Thread.onSpinWait();
    }
  }

  @BeforeEach
  void listen() {
    log.setLevel(Level.INFO);
    lines.start();
    log.setAdditive(false);
    log.addAppender(lines);
  }

  @AfterEach
  void stopListening() {
    log.detachAppender(lines);
    log.setLevel(null);
    log.setAdditive(true);
  }

  @Test
  void aQuietDayHasOnlyTheLinesOfTheStart() {
    pass(3600, ONE, TWO, THREE);
    assertEquals(
        List.of(
            "established TCP streaming connection with remote peer peer=infra2",
            "established TCP streaming connection with remote peer peer=infra3",
            "elected leader leader=infra1 term=7"),
        told());
  }

  @Test
  void aMemberThatGoesAndComesBackHasTwo() {
    pass(10, ONE, TWO, THREE);
    lines.list.clear();
    assertEquals(new TreeSet<>(Set.of(ONE, TWO)), pass(40, ONE, TWO));
    assertEquals(new TreeSet<>(Set.of(ONE, TWO, THREE)), pass(10, ONE, TWO, THREE));
    assertEquals(
        List.of(
            "peer became inactive peer=infra3 seconds=5",
            "peer became active peer=infra3 seconds=40"),
        told());
  }

  @Test
  void aLostQuorumIsToldAgainEachMinute() {
    pass(10, TWO, TWO, THREE);
    lines.list.clear();
    pass(90, MemberId.NONE);
    pass(1, THREE, TWO, THREE);
    assertEquals(
        List.of(
            "lost leader leader=infra2",
            "peer became inactive peer=infra2 seconds=5",
            "peer became inactive peer=infra3 seconds=5",
            "no quorum: writes fail reachable=1 of 3 seconds=10 silent=[infra2, infra3]",
            "no quorum: writes fail reachable=1 of 3 seconds=70 silent=[infra2, infra3]",
            "peer became active peer=infra2 seconds=90",
            "peer became active peer=infra3 seconds=90",
            "elected leader leader=infra3 term=7",
            "quorum is back seconds=90"),
        told());
  }

  @Test
  void aLongElectionTimeoutDelaysTheErrorAboutAMissingLeader() {
    news = new ReachabilityMonitor(ONE, Duration.ofSeconds(5), 0);
    pass(20, MemberId.NONE, TWO, THREE);
    pass(1, TWO, TWO, THREE);
    pass(30, MemberId.NONE, TWO, THREE);
    assertEquals(
        List.of(
            "established TCP streaming connection with remote peer peer=infra2",
            "established TCP streaming connection with remote peer peer=infra3",
            "elected leader leader=infra2 term=7",
            "lost leader leader=infra2",
            "no leader, though a quorum is reachable: writes fail reachable=3 of 3 seconds=25"),
        told());
  }

  @Test
  void aPeerIsNotSilentWhileItMayStillBeConnecting() {
    pass(10, ONE, TWO);
    assertEquals(Set.of(), news.silent());
    pass(15, ONE, TWO);
    assertEquals(Set.of(THREE), news.silent());
    pass(1, ONE, TWO, THREE);
    assertEquals(Set.of(), news.silent());
  }

  @Test
  void aPauseOfThisProcessMakesNobodySilent() {
    pass(10, ONE, TWO, THREE);
    lines.list.clear();
    nowNanos += Duration.ofHours(1).toNanos();
    pass(10, ONE, TWO, THREE);
    assertEquals(List.of(), told());
  }

  /** Runs the monitor twice a second, while the members in {@code heard} send messages. */
  private NavigableSet<MemberId> pass(int seconds, MemberId leader, MemberId... heard) {
    NavigableSet<MemberId> reachable = new TreeSet<>();
    for (int i = 0; i < 2 * seconds; i++) {
      nowNanos += Duration.ofMillis(500).toNanos();
      for (MemberId peer : heard) {
        messages.merge(peer, 1L, Long::sum);
      }
      self = Thread.currentThread();
      reachable =
          news.check(
              new ReachabilityMonitor.KnownState(
                  leader, 7, members, List.of(), peer -> messages.getOrDefault(peer, -1L)),
              nowNanos);
    }
    return reachable;
  }

  /** Returns the logged lines without IDs and URLs. */
  private List<String> told() {
    return lines.list.stream()
        .map(line -> {
          var text = new StringBuilder(line.getFormattedMessage());
          line.getKeyValuePairs().stream()
              .filter(pair -> !Set.of("id", "urls").contains(pair.key))
              .forEach(pair -> text.append(' ').append(pair.key).append('=').append(pair.value));
          return text.toString();
        })
        .toList();
  }
}
