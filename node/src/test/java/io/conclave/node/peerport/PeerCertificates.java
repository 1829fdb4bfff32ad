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
}
