package io.conclave.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

final class RepetitionsTest {
  private final LoggerContext context = new LoggerContext();
  private final ListAppender<ILoggingEvent> told = new ListAppender<>();

  @BeforeEach
  void install() {
    context.addTurboFilter(new Repetitions());
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(told);
    told.start();
  }

  @Test
  void aFloodOfFailuresIsOneLine() {
    Logger pekko = context.getLogger("org.apache.pekko.io.TcpListener");
    for (int i = 0; i < 1000; i++) {
      pekko.error(
          "Accept error: could not accept new connection", new IOException("Too many open files"));
    }
    assertEquals(1, told.list.size());
    ILoggingEvent event = told.list.getFirst();
    assertEquals(Level.WARN, event.getLevel());
    assertEquals("can't accept connections", event.getMessage());
    assertEquals("Too many open files", event.getKeyValuePairs().getFirst().value);
  }

  /**
   * Artery warns, for example, of a peer that uses an address which this member does not know as
   * its own.
   */
  @Test
  void aWarningOfArteryIsNotRepeated() {
    for (int i = 0; i < 1000; i++) {
      context.getLogger("org.apache.pekko.remote.artery.InboundHandshake").warn("Dropping {}", i);
      context.getLogger("org.apache.pekko.remote.artery.Other").warn("other");
    }
    assertEquals(2, told.list.size());
  }

  @Test
  void thatArteryConnectsAgainIsNotTold() {
    Logger artery = context.getLogger("org.apache.pekko.remote.artery.Association");
    String text = "Outbound control stream to [pekko://conclave@a:1] failed. Restarting it. cause";
    artery.warn("{}", text);
    artery.warn(text, new IOException("cause"));
    assertEquals(List.of(), told.list);
  }

  @Test
  void everythingElsePasses() {
    context
        .getLogger("org.apache.pekko.io.TcpListener")
        .error("Bind failed", new IOException("no such address"));
    context.getLogger("other").error("failed", new IOException("Too many open files"));
    List<String> messages = told.list.stream().map(ILoggingEvent::getMessage).toList();
    assertEquals(List.of("Bind failed", "failed"), messages);
  }
}
