package io.conclave.testkit.flags;

import static io.conclave.testkit.process.ProcessCluster.PATIENCE;

import io.conclave.net.tls.TlsFiles;
import io.conclave.testkit.process.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;

/** A TLS server that records the subject of the first client certificate that it receives. */
final class CertificateRecorder implements AutoCloseable {
  private final SSLServerSocket listener;
  private final CompletableFuture<String> subject = new CompletableFuture<>();

  CertificateRecorder(Certificates files) throws Exception {
    SSLContext context =
        TlsFiles.of(files.file("member.crt"), files.file("member.key"), files.file("ca.crt"))
            .read()
            .context();
    listener =
        (SSLServerSocket)
            context
                .getServerSocketFactory()
                .createServerSocket(0, 0, InetAddress.getLoopbackAddress());
    listener.setNeedClientAuth(true);
    Thread.ofPlatform().daemon().start(this::serve);
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (var socket = (SSLSocket) listener.accept()) {
        subject.complete(socket.getSession().getPeerPrincipal().getName());
      } catch (IOException ended) {
        // The client will try again, or the listener was closed.
      }
    }
  }

  String url() {
    return "https://127.0.0.1:" + listener.getLocalPort();
  }

  String awaitSubject() throws Exception {
    return subject.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
