package io.conclave.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.event.KeyValuePair;

final class LogLineLayoutTest {
  private final LoggerContext context = new LoggerContext();
  private final List<String> lines = new ArrayList<>();

  @BeforeEach
  void collectLines() {
    var layout = new LogLineLayout();
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(layout.doLayout(event));
          }
        };
    appender.setContext(context);
    appender.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.TRACE);
    root.addAppender(appender);
  }

  @Test
  void aLineHasEtcdsForm() {
    Logger log = context.getLogger("io.conclave.member.RaftMember");
    log.atInfo().addKeyValue("term", 2).addKeyValue("cause", "a \"b\"").log("became leader");
    assertEquals(1, lines.size());
    assertTrue(
        lines
            .getFirst()
            .matches(
                "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{6} I \\| raft: became leader"
                    + " term=2 cause=\"a \\\\\"b\\\\\"\"\n"),
        lines.getFirst());
  }

  @Test
  void eachLevelHasItsLetter() {
    Logger log = context.getLogger("x");
    log.error("");
    log.warn("");
    log.info("");
    log.debug("");
    log.trace("");
    int letter = "2006-01-02 15:04:05.000000 ".length();
    assertEquals(
        List.of("E", "W", "I", "D", "D"),
        lines.stream().map(line -> line.substring(letter, letter + 1)).toList());
  }

  @Test
  void aTextCantForgeALine() {
    context.getLogger("x").info("one\ntwo\u001b[0m");
    assertTrue(lines.getFirst().endsWith("one\\ntwo\\u001b[0m\n"), lines.getFirst());
  }

  @Test
  void aStackTraceFollowsItsLine() {
    context.getLogger("x").error("broken", new IllegalStateException("why"));
    List<String> parts = lines.getFirst().lines().toList();
    assertTrue(parts.get(0).endsWith("broken"));
    assertEquals("java.lang.IllegalStateException: why", parts.get(1));
  }

  @Test
  void aLineCanBeJson() {
    assertEquals(
        "{\"time\":\"1970-01-01T00:00:00Z\",\"level\":\"warning\",\"package\":\"raft\","
            + "\"message\":\"a \\\"b\\\"\\n\",\"term\":2,\"peer\":\"x\"}",
        LogFormat.JSON.line(
            Instant.EPOCH,
            'W',
            "raft",
            "a \"b\"\n",
            List.of(new KeyValuePair("term", 2L), new KeyValuePair("peer", "x"))));
  }

  @Test
  void zapLinesHaveItsKeysOnce() {
    var pairs = List.of(new KeyValuePair("term", 2L), new KeyValuePair("level", "x"));
    String time = "\\d{4}-\\d\\d-\\d\\dT[0-9:]{8}\\.\\d{6}(Z|[-+]\\d{4})";
    assertEquals(
        "{'level':'warn','ts':'T','caller':'raft','msg':'a\\nb','term':2,'level_':'x'}"
            .replace('\'', '"'),
        LogFormat.ZAP.line(Instant.EPOCH, 'W', "raft", "a\nb", pairs).replaceFirst(time, "T"));
    assertEquals(
        "T\twarn\traft\ta\\nb\t{\"term\":2,\"level\":\"x\"}",
        LogFormat.CONSOLE.line(Instant.EPOCH, 'W', "raft", "a\nb", pairs).replaceFirst(time, "T"));
  }

  @Test
  void originsAreShort() {
    assertEquals("raft/peer", LogOrigins.of("io.conclave.member.peer.PeerTransport"));
    assertEquals("pekko/actor", LogOrigins.of("org.apache.pekko.actor.ActorSystemImpl"));
    assertEquals("persistence", LogOrigins.of("io.conclave.persistence.journal.LeveldbEngine"));
    assertEquals("ROOT", LogOrigins.of("ROOT"));
    assertEquals("node", LogOrigins.of("io.conclave.node.Main$1"));
  }

  @Test
  void releasedOriginsSelectTheirPackages() {
    assertEquals("http/auth", LogOrigins.of("io.conclave.api.auth.FairQueue"));
    assertEquals(List.of("io.conclave.member", "io.conclave.raft"), LogOrigins.loggers("raft"));
    assertEquals(
        List.of(
            "io.conclave.api", "io.conclave.http", "io.conclave.net.http", "io.conclave.net.wire"),
        LogOrigins.loggers("http"));
    assertEquals(List.of("org.apache.pekko.actor"), LogOrigins.loggers("pekko/actor"));
  }
}
