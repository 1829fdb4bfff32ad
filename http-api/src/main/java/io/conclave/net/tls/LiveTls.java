package io.conclave.net.tls;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TLS context that is reloaded when its files change. New connections use the new context, and
 * open ones keep theirs, unless {@link Revocations} closes them. Files are compared by content, so
 * it does not matter whether they are rewritten, renamed or switched by a symbolic link. Unusable
 * files are ignored, such as a certificate and a key that do not match halfway through a renewal;
 * if the problem persists at the next check, it is logged.
 *
 * @param <C> the kind of context: {@code SSLContext}, or Netty's {@code SslContext}
 */
public final class LiveTls<C> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LiveTls.class);
  private static final Duration CHECK_EVERY = Duration.ofSeconds(5);
  private static final Duration WARN_EVERY = Duration.ofDays(1);

  private final TlsFiles files;
  private final Function<TlsMaterial, C> contextFactory;
  private final Revocations revocations = new Revocations();
  private final Thread checker;
  private List<PemFile> content;
  private TlsMaterial material;
  private String problem = "";
  private boolean problemLogged;
  private Instant warnAt = Instant.MIN;
  private volatile C context;
  private volatile Instant expiry;

  private LiveTls(TlsFiles files, Function<TlsMaterial, C> contextFactory) throws UnusableFile {
    this.files = files;
    this.contextFactory = contextFactory;
    this.content = files.content();
    use(files.material(content));
    this.checker = Thread.ofVirtual().name("tls-files").unstarted(this::checkPeriodically);
  }

  /**
   * Reads the files, and checks them for changes every few seconds until {@link #close}.
   *
   * @param contextFactory builds a context from the files' content; called on a thread that may
   *     block
   * @throws UnusableFile if the files are unusable now
   */
  public static <C> LiveTls<C> open(TlsFiles files, Function<TlsMaterial, C> contextFactory)
      throws UnusableFile {
    LiveTls<C> live = new LiveTls<>(files, contextFactory);
    live.warnOfExpiry(Instant.now());
    live.checker.start();
    return live;
  }

  /** Returns the current context, which should be fetched again for each new connection. */
  public C context() {
    return context;
  }

  public Revocations revocations() {
    return revocations;
  }

  /**
   * Returns the seconds until {@link TlsMaterial#expiry} of the current files; negative after that.
   */
  public long secondsLeft() {
    return expiry.equals(Instant.MAX)
        ? Long.MAX_VALUE
        : Duration.between(Instant.now(), expiry).toSeconds();
  }

  @Override
  public void close() {
    checker.interrupt();
  }

  private void use(TlsMaterial next) {
    context = contextFactory.apply(next);
    material = next;
    expiry = next.expiry();
    revocations.use(next);
  }

  private void checkPeriodically() {
    try {
      while (true) {
        Thread.sleep(CHECK_EVERY);
        checkFiles();
        warnOfExpiry(Instant.now());
      }
    } catch (InterruptedException closed) {
      // close() has stopped the checks.
    }
  }

  /** Reloads what has changed. A problem is logged once, when a second check still finds it. */
  void checkFiles() {
    List<String> problems = new ArrayList<>();
    List<PemFile> now = files.content(content, problems);
    if (!now.equals(content) || !problem.isEmpty() || files.authoritiesChanged(now, material)) {
      content = now;
      switchTo(files.material(now, material, problems), problems);
    }
    String reason = String.join("; ", problems);
    if (!reason.equals(problem)) {
      problem = reason;
      problemLogged = false;
    } else if (!reason.isEmpty() && !problemLogged) {
      problemLogged = true;
      LOG.atWarn()
          .addKeyValue("reason", reason)
          .log("the new TLS files are unusable; the old ones stay in use");
    }
  }

  private void switchTo(TlsMaterial next, List<String> problems) {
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

  private void warnOfExpiry(Instant now) {
    if (now.plus(TlsMaterial.RENEW_BEFORE).isAfter(expiry) && !now.isBefore(warnAt)) {
      warnAt = now.plus(WARN_EVERY);
      var line = LOG.atWarn().addKeyValue("files", files).addKeyValue("end", expiry);
      (problem.isEmpty() ? line : line.addKeyValue("problem", problem))
          .log("a certificate expires soon: replace the file; no restart is needed");
    }
  }
}
