package io.conclave.net.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the key and certificate formats that users have, in files made by OpenSSL. */
@Needs(Program.ANY_OPENSSL)
final class TlsFilesTest {
  @TempDir private static Path directory;
  private static Certificates made;

  @BeforeAll
  static void makeCertificates() throws Exception {
    made = new Certificates(directory);
    made.make("--member", "m1", "--member", "m2", "--client", "alice");
  }

  private static TlsMaterial read(String certificate, String key) throws UnusableFile {
    return TlsFiles.of(certificate, key, made.file("ca.crt")).read();
  }

  private static String problem(String certificate, String key) {
    return assertThrows(UnusableFile.class, () -> read(certificate, key)).getMessage();
  }

  private static String subject(TlsMaterial material, int at) {
    return material.chain().get(at).getSubjectX500Principal().getName();
  }

  /** Each parameter is the OpenSSL command that creates the key. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "genrsa -traditional -out KEY 2048",
        "genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -out KEY",
        "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384 -out KEY",
        "genpkey -algorithm ed25519 -out KEY",
        "ecparam -name prime256v1 -genkey -out KEY",
        "ecparam -name secp384r1 -genkey -out KEY",
        "ecparam -name secp521r1 -genkey -noout -out KEY",
      })
  @Tag("gate")
  void keysOfAllFormsAreRead(String command) throws Exception {
    String key = made.file("form-" + command.hashCode() + ".key");
    String certificate = key.replace(".key", ".crt");
    made.openssl(command.replace("KEY", key));
    made.openssl("req -x509 -new -key " + key + " -subj /CN=form -days 9 -out " + certificate);
    assertEquals("CN=form", subject(read(certificate, key), 0));
  }

  @Test
  void aBundleMayHaveAnyOrderTextAroundItsBlocksAndWindowsLineEnds() throws Exception {
    String chain =
        "What is what:\n- the CA\n" + made.text("ca.crt") + "\n- and we\n" + made.text("m1.crt");
    String bundle = made.write("bundle.pem", chain.replace("\n", "\r\n"));
    String both = made.write("both.pem", made.text("m1.crt") + made.text("m1.key"));
    TlsMaterial material = read(bundle, both);
    assertEquals("CN=m1", subject(material, 0));
    assertEquals("CN=Conclave CA", subject(material, 1));
    assertEquals(2, TlsFiles.of("", "", bundle).read().authorities().size());
  }

  @Test
  void aCertificateWithoutAnIssuerIsExplainedAndSkippedAmongCas() throws Exception {
    String key = made.file("m1.key");
    String empty = made.file("empty.crt");
    made.openssl("req -x509 -new -key " + key + " -subj / -out " + empty);
    String explained = empty + ": a certificate in it " + EmptyName.PROBLEM;
    assertEquals(explained, problem(empty, key));
    assertEquals(
        explained, assertThrows(UnusableFile.class, TlsFiles.of("", "", empty)::read).getMessage());
    String mixed = made.write("mixed.pem", made.text("empty.crt") + made.text("ca.crt"));
    assertEquals(1, TlsFiles.of("", "", mixed).read().authorities().size());
  }

  @Test
  void eachWayToBeUnusableHasItsSentence() throws Exception {
    String crt = made.file("m1.crt");
    String key = made.file("m1.key");
    assertEquals("open /no.pem: no such file or directory", problem("/no.pem", key));
    assertEquals("KeyFile and CertFile must both be present[key: , cert: /x]", problem("/x", ""));
    assertEquals(key + ": there is no certificate in it", problem(key, key));
    assertEquals(crt + ": there is no private key in it", problem(crt, crt));
    assertEquals(
        made.file("m2.key") + ": the key does not match the certificate " + crt,
        problem(crt, made.file("m2.key")));

    made.openssl("ec -in " + key + " -aes128 -passout pass:x -out " + made.file("old.key"));
    made.openssl("pkcs8 -topk8 -in " + key + " -passout pass:x -out " + made.file("new.key"));
    for (String encrypted : List.of(made.file("old.key"), made.file("new.key"))) {
      assertTrue(problem(crt, encrypted).startsWith(encrypted + ": the key is encrypted"));
    }
    String broken = made.write("broken.crt", made.text("m1.crt").replace("MII", "MIX"));
    assertTrue(problem(broken, key).startsWith(broken + ": a certificate in it is damaged: "));
    String doubled = withDoubledExtension(key);
    assertEquals(
        doubled
            + ": a certificate in it has a duplicate extension: issue it again with each extension"
            + " once",
        problem(doubled, key));
    String half =
        made.write("half.pem", made.text("ca.crt") + made.text("m1.crt").substring(0, 300));
    assertTrue(
        assertThrows(UnusableFile.class, TlsFiles.of("", "", half)::read)
            .getMessage()
            .startsWith(half + ": a certificate in it is damaged: "));
    String cut = made.write("cut.key", made.text("m1.key").replaceFirst("\n.{20}", "\n"));
    assertEquals(
        cut + ": the key is damaged, or neither RSA nor EC with a named curve", problem(crt, cut));
    var noList = new TlsFiles("", "", List.of(), List.of(crt));
    assertEquals(
        crt + ": there is no list of revoked certificates (X509 CRL) in it",
        assertThrows(UnusableFile.class, noList::read).getMessage());
  }

  @Test
  void aRevocationListMayBeInDer() throws Exception {
    made.make("--revoke", "alice");
    made.openssl("crl -in revoked.crl -outform DER -out revoked.der");
    PemFile der = PemFile.read(made.file("revoked.der"));
    assertEquals(PemFile.read(made.file("revoked.crl")).revocations(), der.revocations());
    assertEquals(2, new PemFile("two", der.text().repeat(2)).revocations().size());
    String half = der.text().substring(0, der.text().length() / 2);
    for (String cut : List.of(half, der.text() + half)) {
      assertEquals(
          "cut: a list of revoked certificates in it is damaged",
          assertThrows(UnusableFile.class, new PemFile("cut", cut)::revocations).getMessage());
    }
  }

  @Test
  void whatIsOverOrNotYetBegunIsRefused() throws Exception {
    String key = made.file("m1.key");
    assertTrue(
        problem(dated("200101000000Z", "210101000000Z"), key)
            .contains(": the certificate expired at 2021-01-01T00:00:00Z"));
    assertTrue(
        problem(dated("490101000000Z", "491231000000Z"), key)
            .contains(": the certificate is not valid before 2049-01-01T00:00:00Z"));
  }

  /** A new CA may be added to the bundle long before it becomes valid. */
  @Test
  void anAuthorityCountsFromItsTimeOnWithoutANewFile() throws Exception {
    dated("490101000000Z", "491231000000Z");
    String bundle = made.write("cas.pem", made.text("dated.crt") + made.text("ca.crt"));
    TlsFiles files = TlsFiles.of("", "", bundle);
    TlsMaterial now = files.read();
    assertEquals(1, now.authorities().size());
    assertFalse(files.authoritiesChanged(files.content(), now));
    TlsMaterial before = new TlsMaterial(now.chain(), now.key(), List.of(), now.revoked());
    assertTrue(files.authoritiesChanged(files.content(), before));
  }

  /** An expired CA stays loaded if it was the only one, until there is another. */
  @Test
  void anAuthorityThatIsOverIsNotBelieved() throws Exception {
    List<X509Certificate> over =
        PemFile.read(dated("200101000000Z", "210101000000Z")).certificates();
    TlsMaterial material = new TlsMaterial(List.of(), Optional.empty(), over, List.of());
    assertTrue(material.expiry().isBefore(Instant.now()));
    X509Certificate[] chain = over.toArray(X509Certificate[]::new);
    var trust = material.trust(AllowedNames.ANY);
    String refused =
        assertThrows(CertificateException.class, () -> trust.checkClientTrusted(chain, "EC"))
            .getMessage();
    assertEquals("all trusted CA certificates are revoked, expired or not yet valid", refused);
  }

  /** As "openssl req -x509 -addext basicConstraints=CA:TRUE" of OpenSSL 1.1.1 makes it. */
  private static String withDoubledExtension(String key) throws Exception {
    made.write("extensions", "basicConstraints=CA:TRUE\n2.5.29.99=DER:30:03:01:01:FF");
    made.openssl("req -new -key " + key + " -subj /CN=doubled -out request");
    made.openssl(
        "x509 -req -in request -signkey %s -extfile extensions -outform DER -out doubled.der"
            .formatted(key));
    String der = HexFormat.of().formatHex(Files.readAllBytes(Path.of(made.file("doubled.der"))));
    byte[] doubled = HexFormat.of().parseHex(der.replace("0603551d63", "0603551d13"));
    return made.write(
        "doubled.crt",
        "-----BEGIN CERTIFICATE-----\n"
            + Base64.getMimeEncoder().encodeToString(doubled)
            + "\n-----END CERTIFICATE-----\n");
  }

  private static String dated(String from, String to) throws IOException, InterruptedException {
    String request = "req -new -key " + made.file("m1.key") + " -subj /CN=late -out ";
    made.openssl(request + made.file("request"));
    made.write("index", "");
    String config =
        made.write(
            "config",
            """
            [ca]
            default_ca=d
            [d]
            database=index
            default_md=sha256
            policy=p
            new_certs_dir=.
            rand_serial=yes
            unique_subject=no
            [p]
            commonName=supplied
            """);
    made.openssl(
        "ca -batch -notext -config %s -in request -out dated.crt -startdate %s -enddate %s -cert ca.crt -keyfile ca.key"
            .formatted(config, from, to));
    return made.file("dated.crt");
  }
}
