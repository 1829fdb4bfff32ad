package io.conclave.net.tls;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded member may start many times in one JVM, so it must free its native memory. */
final class ServerTlsCloseTest {
  @TempDir private Path directory;

  @Test
  void theContextOfOpenSslIsFreedWithItsLastConnection() throws Exception {
    assumeTrue(OpenSsl.isAvailable(), "Netty has no native TLS library for this platform");
    new Certificates(directory)
        .openssl(
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a"
                + " -keyout a.key -out a.crt");
    var files =
        TlsFiles.of(
            directory.resolve("a.crt").toString(), directory.resolve("a.key").toString(), "");
    ServerTls tls = ServerTls.open(files, false, TlsPolicy.DEFAULT, ServerTls.Preferred.HTTP_2);
    var open = new EmbeddedChannel();
    tls.secure(open);

    tls.close();
    tls.close();
    var engine = open.pipeline().get(SslHandler.class).engine();
    assertFalse(engine.isInboundDone());
    open.finishAndReleaseAll();
    assertThrows(RuntimeException.class, () -> tls.secure(new EmbeddedChannel()));
  }
}
