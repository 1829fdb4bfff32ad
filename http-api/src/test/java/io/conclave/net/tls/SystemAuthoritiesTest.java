package io.conclave.net.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests which CAs a machine trusts, given the two variables that Go and OpenSSL read. */
final class SystemAuthoritiesTest {
  @TempDir private Path directory;

  private static List<String> names(List<X509Certificate> authorities) {
    return authorities.stream().map(one -> one.getSubjectX500Principal().getName()).toList();
  }

  @Test
  void fileAndDirectoriesAreReadAndNothingTwice() throws Exception {
    Certificates made = new Certificates(directory);
    Files.createDirectories(directory.resolve("certs/deeper"));
    for (String name : List.of("one", "two", "three")) {
      made.openssl(
          "req -x509 -newkey rsa:2048 -nodes -keyout key -subj /CN=" + name + " -out " + name);
    }
    made.write("certs/a.pem", made.text("two") + "-----BEGIN CERTIFICATE-----\nMIIB\n");
    made.write("certs/b.0", made.text("three") + made.text("one"));
    made.write("certs/README", "not a certificate");
    String certs = made.file("certs");
    assertEquals(
        List.of("CN=one", "CN=two", "CN=three"),
        names(SystemAuthorities.read(made.file("one"), "/nowhere:" + certs)));
    assertEquals(
        List.of("CN=two", "CN=three", "CN=one"), names(SystemAuthorities.read("/nowhere", certs)));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a file name that is not UTF-8")
  void aFileNameNeedNotSuitTheLocale() throws Exception {
    new Certificates(directory)
        .openssl("req -x509 -newkey rsa:2048 -nodes -keyout key -subj /CN=one -out one");
    var rename = new ProcessBuilder("sh", "-c", "mv one \"$(printf '\\377')\"");
    assertEquals(0, rename.directory(directory.toFile()).start().waitFor());
    assertEquals(
        List.of("CN=one"), names(SystemAuthorities.read("/nowhere", directory.toString())));
  }

  @Test
  void theJvmKnowsSomeWhereTheMachineHasNone() {
    assertTrue(SystemAuthorities.read("/nowhere", "/nowhere").size() > 10);
  }
}
