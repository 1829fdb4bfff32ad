package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates peer certificates with the script {@code deploy/tls/make-certificates}. */
final class PeerCertificates {
  private PeerCertificates() {}

  /**
   * @param authority the name of its directory below {@code directory}
   */
  static void make(Path directory, String authority, String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of("..", "deploy", "tls", "make-certificates").toAbsolutePath().toString());
    command.add(directory.resolve(authority).toString());
    command.addAll(List.of(arguments));
    assertEquals(0, new ProcessBuilder(command).inheritIO().start().waitFor());
  }

  /** Issues a certificate with only this {@code subjectAltName}; the script would add loopback. */
  static void makeFor(Path authority, String name, String hosts) throws Exception {
    String command =
        ("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=%1$s"
                + " -keyout %1$s.key -out %1$s.crt -CA ca.crt -CAkey ca.key"
                + " -addext basicConstraints=CA:FALSE -addext subjectAltName=%2$s")
            .formatted(name, hosts);
    assertEquals(
        0, new ProcessBuilder(command.split(" ")).directory(authority.toFile()).start().waitFor());
  }
}
