package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code make-certificates} overwrites no key that is in use, and forgets no revocation. */
@Needs(Program.ANY_OPENSSL)
final class MakeCertificatesTest {
  @TempDir private static Path template;
  @TempDir private Path home;

  @BeforeAll
  static void makeTwoAuthorities() throws Exception {
    new ScriptDirectory(template)
        .run(
            """
            make-certificates certs --member m1=10.0.0.1 --client shop --client batch
            cp certs/revoked.index old.index
            make-certificates certs --revoke shop
            make-certificates other --client batch
            """);
  }

  private ScriptDirectory copy() throws Exception {
    var directory = new ScriptDirectory(home);
    directory.run("cp -Rp '" + template + "'/it*/. .");
    return directory;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rm certs/ca.key                          | ca.key is missing
          rm certs/ca.crt                          | ca.crt is missing
          rm certs/ca.crt certs/ca.key             | ca.crt is missing
          rm certs/ca.* certs/revoked.*            | has files of batch, but no CA
          rm certs/revoked.index                   | revoked.index is missing
          rm certs/revoked.crl                     | revoked.crl is missing
          rm certs/revoked.*                       | revoked.index is missing
          cp other/ca.key certs                    | ca.key is not the key of ca.crt
          cp other/revoked.crl certs               | belongs to another CA
          cp other/batch.crt certs                 | issued by another CA
          cp old.index certs/revoked.index         | revoked.index is older
          echo x >>certs/revoked.index             | revoked.index is damaged
          : >certs/revoked.crl; rm certs/*.index   | revoked.crl is unreadable
          echo x >certs/batch.key                  | batch.key is no unencrypted key
          mkdir certs/.make-certificates; echo $$ >certs/.make-certificates/pid | was killed
          """)
  void anIncompleteDirectoryIsRefused(String damage, String reason) throws Exception {
    ScriptDirectory directory = copy();
    directory.run(damage);
    directory.assertRefused("make-certificates certs --client new --client batch", reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          --client ca                | belongs to the CA
          --member CA=10.0.0.1       | belongs to the CA
          --client ../x              | no valid name
          --client -x                | no valid name
          --client ''                | no valid name
          --client root=x            | no valid name
          --client m1                | m1 is a member
          --member batch             | batch is a client
          --member new               | new is a client
          --member m2=10.0.0.256     | IP address of m2 is invalid
          --member m2=https://x/     | no list of host names
          --days 0 --client x        | --days must be
          --days 1y --client x       | --days must be
          --revoke nobody            | nobody has no certificate
          --client                   | needs a value
          --clients x                | is no option
          """)
  void aBadLastOptionChangesNothing(String option, String reason) throws Exception {
    copy().assertRefused("make-certificates certs --client new --revoke shop " + option, reason);
  }

  @Test
  void aRefusedFirstRunLeavesNoDirectory() throws Exception {
    new ScriptDirectory(home).assertRefused("make-certificates new --revoke x", "no certificate");
  }

  @Test
  void aRenewalKeepsTheKeyAndARevocationCoversBothCertificates() throws Exception {
    ScriptDirectory directory = copy();
    X509Certificate first = directory.certificate("certs/batch.crt");
    directory.run("make-certificates certs --client batch");
    X509Certificate second = directory.certificate("certs/batch.crt");
    assertNotEquals(first, second);
    assertEquals(first.getPublicKey(), second.getPublicKey());

    directory.run("make-certificates certs --revoke batch --client batch");
    X509Certificate third = directory.certificate("certs/batch.crt");
    assertNotEquals(first.getPublicKey(), third.getPublicKey());
    assertTrue(directory.isRevoked(first, "certs/revoked.crl"));
    assertTrue(directory.isRevoked(second, "certs/revoked.crl"));
    assertFalse(directory.isRevoked(third, "certs/revoked.crl"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rm certs/shop.crt",
        "cp -p certs/shop.* .; make-certificates certs --client shop; mv shop.* certs"
      })
  void aRevokedKeyIsNeverCertifiedAgain(String change) throws Exception {
    ScriptDirectory directory = copy();
    X509Certificate revoked = directory.certificate("certs/shop.crt");
    directory.run(change + "; make-certificates certs --client shop");
    assertNotEquals(revoked.getPublicKey(), directory.certificate("certs/shop.crt").getPublicKey());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rm certs/revoked.index",
        "rm certs/revoked.crl",
        "cp old.index certs/revoked.index"
      })
  void aRepairKeepsTheRevocations(String damage) throws Exception {
    ScriptDirectory directory = copy();
    directory.run(
        damage + "; make-certificates certs --repair; make-certificates certs --revoke batch");
    assertTrue(directory.isRevoked(directory.certificate("certs/shop.crt"), "certs/revoked.crl"));
    assertTrue(directory.isRevoked(directory.certificate("certs/batch.crt"), "certs/revoked.crl"));
  }

  @Test
  void aRevocationWritesADamagedListAgainFromTheIndex() throws Exception {
    ScriptDirectory directory = copy();
    String output = directory.run(": >certs/revoked.crl; make-certificates certs --revoke batch");
    assertTrue(output.contains("revoked.crl is damaged"), output);
    assertTrue(directory.isRevoked(directory.certificate("certs/shop.crt"), "certs/revoked.crl"));
  }

  @Test
  void aNameMayHaveTheSignsOfUserNames() throws Exception {
    ScriptDirectory directory = copy();
    String name = "system:jo doe+ci@example.com";
    directory.run("make-certificates certs --client '%s' --revoke '%s'".formatted(name, name));
    X509Certificate certificate = directory.certificate("certs/" + name + ".crt");
    assertEquals(
        "CN=system:jo doe\\+ci@example.com", certificate.getSubjectX500Principal().getName());
    assertTrue(directory.isRevoked(certificate, "certs/revoked.crl"));
  }

  @Test
  @Tag("gate")
  void simultaneousRevocationsAreAllListed() throws Exception {
    ScriptDirectory directory = copy();
    directory.run(
        "make-certificates certs --revoke m1 & make-certificates certs --revoke batch; wait $!");
    for (String name : new String[] {"m1", "batch", "shop"}) {
      X509Certificate certificate = directory.certificate("certs/" + name + ".crt");
      assertTrue(directory.isRevoked(certificate, "certs/revoked.crl"), name);
    }
  }
}
