package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A working directory for commands of {@code conclave-setup} and {@code make-certificates}. Its
 * name has a space and a quote, which the scripts must tolerate.
 *
 * @param home the test's temporary directory, which also gets the commands' output
 */
record ScriptDirectory(Path home) {
  private static final String NAME = "it's here";

  Path resolve(String file) {
    return home.resolve(NAME).resolve(file);
  }

  String text(String file) throws IOException {
    return Files.readString(resolve(file));
  }

  /** Runs commands that must all succeed, and returns their output. */
  String run(String commands) throws IOException, InterruptedException {
    Outcome outcome = attempt(commands);
    assertEquals(0, outcome.exitCode(), () -> commands + "\n" + outcome.output());
    return outcome.output();
  }

  /** Asserts that the command fails with this reason, and changes no file. */
  void assertRefused(String command, String reason) throws IOException, InterruptedException {
    Map<Path, String> before = content();
    Outcome outcome = attempt(command);
    assertNotEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().contains(reason), outcome::output);
    assertEquals(before, content());
  }

  /** Returns the text of each file, and an empty one for each directory. */
  Map<Path, String> content() throws IOException {
    Map<Path, String> content = new TreeMap<>();
    try (Stream<Path> files = Files.walk(Files.createDirectories(resolve("")))) {
      for (Path file : files.toList()) {
        content.put(
            file,
            Files.isDirectory(file) ? "" : Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return content;
  }

  X509Certificate certificate(String file) throws IOException, GeneralSecurityException {
    try (var in = Files.newInputStream(resolve(file))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  boolean isRevoked(X509Certificate certificate, String list)
      throws IOException, GeneralSecurityException {
    try (var in = Files.newInputStream(resolve(list))) {
      return ((X509CRL) CertificateFactory.getInstance("X.509").generateCRL(in))
          .isRevoked(certificate);
    }
  }

  private Outcome attempt(String commands) throws IOException, InterruptedException {
    Path deploy = ShellScript.root().resolve("deploy");
    String path = deploy + "/bin:" + deploy + "/tls:" + System.getenv("PATH");
    String directory = Files.createDirectories(resolve("")).toString();
    return ShellScript.run(
        List.of("-euc", "cd \"$0\"\n" + commands, directory), home, Map.of("PATH", path));
  }
}
