package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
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
    Files.writeString(authority.resolve(name + ".ext"), "subjectAltName=" + hosts + "\n");
    for (String step :
        List.of(
            "ecparam -name prime256v1 -genkey -noout -out NAME.key",
            "req -new -key NAME.key -subj /CN=NAME -out NAME.csr",
            "x509 -req -sha256 -in NAME.csr -CA ca.crt -CAkey ca.key -CAcreateserial -extfile"
                + " NAME.ext -out NAME.crt")) {
      var command = new ProcessBuilder(("openssl " + step.replace("NAME", name)).split(" "));
      assertEquals(0, command.directory(authority.toFile()).start().waitFor(), step);
    }
  }
}
