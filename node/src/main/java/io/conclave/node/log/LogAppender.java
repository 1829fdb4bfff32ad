package io.conclave.node.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;

/** Writes Logback's events to the {@link LogOutputs}. Instantiated by {@code logback.xml}. */
public final class LogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private final LogLineLayout layout = new LogLineLayout();

  @Override
  protected void append(ILoggingEvent event) {
    LogOutputs.current().write(LogLineLayout.letter(event.getLevel()), layout.doLayout(event));
  }
}
