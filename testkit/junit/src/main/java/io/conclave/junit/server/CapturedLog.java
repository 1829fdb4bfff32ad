package io.conclave.junit.server;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.function.Consumer;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.LoggingEventAware;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * The SLF4J provider of the server's class loader. It passes each line to the member whose thread
 * wrote it. Logback would not do here, because it obeys system properties that belong to the test.
 */
public final class CapturedLog implements SLF4JServiceProvider {
  /** The threads of a member inherit this from the thread that started the member. */
  private static final ThreadLocal<Consumer<String>> RECEIVER = new InheritableThreadLocal<>();

  private final IMarkerFactory markers = new BasicMarkerFactory();
  private final MDCAdapter noContext = new NOPMDCAdapter();

  /** Sets the receiver for the current thread, and for all threads that descend from it. */
  static void sendTo(Consumer<String> receiver) {
    RECEIVER.set(receiver);
  }

  @Override
  public ILoggerFactory getLoggerFactory() {
    return MemberLogger::new;
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return markers;
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return noContext;
  }

  @Override
  public String getRequestedApiVersion() {
    return "2.0.99";
  }

  @Override
  public void initialize() {}

  private static final class MemberLogger extends LegacyAbstractLogger
      implements LoggingEventAware {
    private static final long serialVersionUID = 1L;

    /** False for the libraries, of which only errors are kept: Pekko warns of each lost message. */
    private final boolean isVerbose;

    private MemberLogger(String name) {
      this.name = name;
      this.isVerbose = name.startsWith("io.conclave");
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return isVerbose;
    }

    @Override
    public boolean isWarnEnabled() {
      return isVerbose;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }

    @Override
    protected String getFullyQualifiedCallerName() {
      return null;
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level, Marker marker, String pattern, Object[] arguments, Throwable cause) {
      write(level, MessageFormatter.basicArrayFormat(pattern, arguments), cause);
    }

    @Override
    public void log(LoggingEvent event) {
      var text =
          new StringBuilder(
              MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()));
      if (event.getKeyValuePairs() != null) {
        event.getKeyValuePairs().forEach(pair -> text.append(" " + pair.key + "=" + pair.value));
      }
      write(event.getLevel(), text.toString(), event.getThrowable());
    }

    private static void write(Level level, String text, Throwable causeOrNull) {
      Consumer<String> receiver = RECEIVER.get();
      if (receiver == null) {
        return;
      }
      var line = new StringWriter();
      line.append(level.name().charAt(0)).append(' ').append(text.replaceAll("\\p{Cntrl}", "?"));
      if (causeOrNull != null) {
        line.append(": ");
        causeOrNull.printStackTrace(new PrintWriter(line));
      }
      receiver.accept(line.toString().stripTrailing());
    }
  }
}
