package io.conclave.net.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate authorities that this machine trusts, used when none are configured. They are
 * located as Go does it on Linux, so that etcd, etcdctl and this program trust the same ones:
 * {@code SSL_CERT_FILE} or the first existing bundle, plus all files in {@code SSL_CERT_DIR} or
 * {@code /etc/ssl/certs}. The JVM's trust store is used if that finds none, or if {@code
 * javax.net.ssl.trustStore} is set. They are read once.
 *
 * @see <a href="https://go.dev/src/crypto/x509/root_unix.go">Go, root_unix.go</a>
 */
public final class SystemAuthorities {
  /** Paths of the CA bundles of Debian, Fedora, openSUSE, OpenELEC, Red Hat and Alpine. */
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/cacert.pem",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private static final Logger LOG = LoggerFactory.getLogger(SystemAuthorities.class);
  private static final String DIRECTORY = "/etc/ssl/certs";

  private SystemAuthorities() {}

  /** Returns a client context that trusts the system's CAs and presents no certificate. */
  public static SSLContext context() {
    return new TlsMaterial(List.of(), Optional.empty(), List.of(), List.of()).context();
  }

  static List<X509Certificate> all() {
    return Read.ALL;
  }

  private static final class Read {
    static final List<X509Certificate> ALL =
        System.getProperty("javax.net.ssl.trustStore") == null
            ? read(System.getenv("SSL_CERT_FILE"), System.getenv("SSL_CERT_DIR"))
            : ofJvm();
  }

  /**
   * Reads the CA certificates, and falls back to the JVM's if there are none.
   *
   * @param file a CA bundle; null or empty for the system's
   * @param directories directories separated by colons; null or empty for the system's
   */
  static List<X509Certificate> read(String file, String directories) {
    List<Path> paths = new ArrayList<>();
    if (isGiven(file)) {
      paths.add(Path.of(file));
    } else {
      BUNDLES.stream().map(Path::of).filter(Files::isReadable).findFirst().ifPresent(paths::add);
    }
    for (String directory : (isGiven(directories) ? directories : DIRECTORY).split(":")) {
      paths.addAll(filesIn(Path.of(directory)));
    }
    // A bundle and the files of its directory hold the same certificates.
    Set<PemFile.Block> blocks = new LinkedHashSet<>();
    for (Path path : paths) {
      try {
        blocks.addAll(PemFile.read(path, path.toString()).blocks("CERTIFICATE"));
      } catch (IOException unreadable) {
        LOG.atDebug().addKeyValue("file", path).setCause(unreadable).log("no authorities");
      }
    }
    List<X509Certificate> all = new ArrayList<>();
    for (PemFile.Block block : blocks) {
      try {
        all.add(block.certificate());
      } catch (GeneralSecurityException | IllegalArgumentException damaged) {
        LOG.atDebug().setCause(damaged).log("skipped an unusable CA certificate of the system");
      }
    }
    return all.isEmpty() ? ofJvm() : all;
  }

  private static boolean isGiven(String variable) {
    return variable != null && !variable.isEmpty();
  }

  private static List<Path> filesIn(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    } catch (IOException none) {
      return List.of();
    }
  }

  private static List<X509Certificate> ofJvm() {
    try {
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init((KeyStore) null);
      return List.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers());
    } catch (GeneralSecurityException broken) {
      throw new IllegalStateException("the JVM does not support TLS", broken);
    }
  }
}
