package io.conclave.node;

import io.conclave.log.Causes;
import io.conclave.persistence.disk.DataFile;
import io.netty.channel.epoll.Epoll;
import io.netty.handler.ssl.OpenSsl;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses where Netty unpacks its native libraries for sockets and TLS, and logs whether they were
 * loaded. Without them everything works, but more slowly.
 */
final class NettyLibraries {
  private static final Logger LOG = LoggerFactory.getLogger(NettyLibraries.class);
  private static final String WORKDIR_PROPERTY = "io.netty.native.workdir";

  private NettyLibraries() {}

  /**
   * Chooses the directory for unpacking. Call this before Netty is used, because it reads the
   * setting only once.
   *
   * @param dataDirectory used if the temporary directory does not allow execution, as on hardened
   *     machines
   */
  static void unpackBeside(Path dataDirectory) {
    if (System.getProperty(WORKDIR_PROPERTY) == null
        && !executes(System.getProperty("java.io.tmpdir"))) {
      System.setProperty(WORKDIR_PROPERTY, DataFile.NATIVE.in(dataDirectory).toString());
    }
  }

  /**
   * Whether files in {@code directory} may be executed. This needs a probe file, because the system
   * reports it only for files (man page access(2), EACCES).
   */
  private static boolean executes(String directory) {
    try {
      File probe = File.createTempFile("conclave", ".probe", new File(directory));
      boolean executes = probe.setExecutable(true) && probe.canExecute();
      return probe.delete() && executes;
    } catch (IOException unwritable) {
      return false;
    }
  }

  /**
   * Logs which transport and TLS implementation this process uses.
   *
   * @param tls whether the process uses TLS
   * @param demandsCertificate whether clients must present a certificate, in which case the JDK's
   *     TLS is used
   */
  static void logTransport(boolean tls, boolean demandsCertificate) {
    boolean epoll = Epoll.isAvailable();
    boolean wantsOpenSsl = tls && !demandsCertificate;
    boolean boring = wantsOpenSsl && OpenSsl.isAvailable(); // this call loads the library
    LOG.atInfo()
        .addKeyValue("transport", epoll ? "epoll" : "nio")
        .addKeyValue("tls", boring ? "BoringSSL" : tls ? "Java" : "off")
        .log("listening");
    if (System.getProperty("os.name").equals("Linux") && (!epoll || wantsOpenSsl && !boring)) {
      Throwable cause = epoll ? OpenSsl.unavailabilityCause() : Epoll.unavailabilityCause();
      LOG.atWarn()
          .addKeyValue("cause", Causes.root(cause).getMessage())
          .log("Netty's native code can't be loaded: using the slower Java implementation");
    }
  }
}
