package io.conclave.node.flags;

import io.conclave.base.Bytes;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.SelfSigned;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsMaterial;
import io.conclave.net.tls.UnusableFile;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The self-signed certificate of {@code --auto-tls} or {@code --peer-auto-tls}. Its files have the
 * same names as in etcd.
 *
 * @param directory {@code fixtures/client} or {@code fixtures/peer} in the data directory
 * @param years the validity of a new certificate
 */
public record AutoTls(Path directory, long years) {
  /** Longer validities are cut to this, because X.509 has no dates after the year 9999. */
  private static final long YEARS_MAX = 7000;

  /** How long a new certificate has been valid already, for clients whose clocks are behind. */
  private static final Duration BACKDATED = Duration.ofHours(1);

  Path certificate() {
    return directory.resolve("cert.pem");
  }

  Path key() {
    return directory.resolve("key.pem");
  }

  /**
   * Creates the certificate for the hosts of {@code urls}, unless an earlier start has left one
   * that is usable and does not expire soon.
   */
  void provide(List<MemberUrl> urls, StartupLog log) throws StartRefused {
    if (years < 1) {
      throw StartRefused.flags("--self-signed-cert-validity must be at least 1 (year)");
    }
    Instant now = Instant.now();
    if (Files.exists(certificate()) && isReusable(now, log)) {
      return;
    }
    Instant end = now.plus(Duration.ofDays(365 * Math.min(years, YEARS_MAX)));
    List<String> hosts = urls.stream().map(MemberUrl::host).distinct().toList();
    SelfSigned created = SelfSigned.generate(hosts, now.minus(BACKDATED), end);
    try {
      DurableFiles.createDirectories(directory);
      DurableFiles.write(key(), Bytes.utf8(created.key()));
      DurableFiles.write(certificate(), Bytes.utf8(created.certificate()));
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot write the self-signed certificate: %s", StartRefused.problemOf(e));
    }
    log.info("created the self-signed certificate " + certificate());
  }

  private boolean isReusable(Instant now, StartupLog log) {
    String problem;
    try {
      Instant end = TlsFiles.of(certificate().toString(), key().toString(), "").read().expiry();
      if (end.isAfter(now.plus(TlsMaterial.RENEW_BEFORE))) {
        return true;
      }
      problem = certificate() + " expires at " + end;
    } catch (UnusableFile unusable) {
      problem = unusable.getMessage();
    }
    log.warn("replacing the self-signed certificate: " + problem);
    return false;
  }
}
