package io.conclave.tls;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TLS context that is reloaded when its files change. New connections use the new context, and
 * open ones keep theirs. Files are compared by content, so it does not matter whether they are
 * rewritten, renamed or switched by a symbolic link. Unusable files are ignored, such as a
 * certificate and a key that do not match halfway through a renewal; if the problem persists at the
 * next check, it is logged.
 *
 * @param <C> the kind of context: {@code SSLContext}, or Netty's {@code SslContext}
 */
public final class LiveTls<C> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LiveTls.class);
  private static final Duration LOOK_EVERY = Duration.ofSeconds(5);
  private static final Duration WARN_BEFORE = Duration.ofDays(30);
  private static final Duration WARN_EVERY = Duration.ofDays(1);

  private final TlsFiles files;
  private final Function<TlsMaterial, C> make;
  private final Thread looking;
  private List<PemFile> content;
  private TlsMaterial material;
  private String problem = "";
  private boolean told;
  private Instant warnAt = Instant.MIN;
  private volatile C context;
  private volatile Instant end;

  private LiveTls(TlsFiles files, Function<TlsMaterial, C> make) throws UnusableFile {
    this.files = files;
    this.make = make;
    this.content = files.content();
    use(files.material(content));
    this.looking = Thread.ofVirtual().name("tls-files").unstarted(this::lookOn);
  }

  /**
   * Reads the files, and checks them for changes every few seconds until {@link #close}.
   *
   * @param make builds a context from the files' content; called on a thread that may block
   * @throws UnusableFile if the files are unusable now
   */
  public static <C> LiveTls<C> open(TlsFiles files, Function<TlsMaterial, C> make)
      throws UnusableFile {
    LiveTls<C> live = new LiveTls<>(files, make);
    live.warnOfEnd(Instant.now());
    live.looking.start();
    return live;
  }

  /** Returns the current context, which should be fetched again for each new connection. */
  public C context() {
    return context;
  }

  /**
   * Returns the seconds until {@link TlsMaterial#end} of the current files; negative after that.
   */
  public long secondsLeft() {
    return end.equals(Instant.MAX)
        ? Long.MAX_VALUE
        : Duration.between(Instant.now(), end).toSeconds();
  }

  @Override
  public void close() {
    looking.interrupt();
  }

  private void use(TlsMaterial next) {
    context = make.apply(next);
    material = next;
    end = next.end();
  }

  private void lookOn() {
    try {
      while (true) {
        Thread.sleep(LOOK_EVERY);
        look();
        warnOfEnd(Instant.now());
      }
    } catch (InterruptedException closed) {
      // close() has stopped the checks.
    }
  }

  /** Reloads what has changed. A problem is logged once, when a second check still finds it. */
  void look() {
    List<String> problems = new ArrayList<>();
    List<PemFile> now = files.content(content, problems);
    if (!now.equals(content) || !problem.isEmpty() || files.trustOthers(now, material)) {
      content = now;
      take(files.material(now, material, problems), problems);
    }
    String reason = String.join("; ", problems);
    if (!reason.equals(problem)) {
      problem = reason;
      told = false;
    } else if (!reason.isEmpty() && !told) {
      told = true;
      LOG.atWarn()
          .addKeyValue("reason", reason)
          .log("new TLS files are unusable, the old ones stay");
    }
  }

  private void take(TlsMaterial next, List<String> problems) {
    if (next.equals(material)) {
      return;
    }
    try {
      use(next);
      LOG.atInfo().addKeyValue("files", files).log("new TLS files are in use");
    } catch (RuntimeException refused) {
      problems.add(String.valueOf(refused.getMessage()));
    }
  }

  private void warnOfEnd(Instant now) {
    if (now.plus(WARN_BEFORE).isAfter(end) && !now.isBefore(warnAt)) {
      warnAt = now.plus(WARN_EVERY);
      var line = LOG.atWarn().addKeyValue("files", files).addKeyValue("end", end);
      (problem.isEmpty() ? line : line.addKeyValue("problem", problem))
          .log("a certificate ends soon: put a new one in its place, a restart is not needed");
    }
  }
}
