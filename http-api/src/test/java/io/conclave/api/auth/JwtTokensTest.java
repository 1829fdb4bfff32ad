package io.conclave.api.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.EtcdTokens;
import io.conclave.auth.Role.Names;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JwtTokensTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private static final Caller STRANGER = new Caller.InvalidCredentials();
  private static final Caller.Known ANN = new Caller.Known(Bytes.utf8("ann"), Bytes.utf8("h1"));

  @TempDir private static Path keys;

  private Instant now = Instant.ofEpochSecond(1_000_000);

  @BeforeAll
  static void writeKeys() throws Exception {
    writePair("rsa", "RSA", 2048);
    writePair("p256", "EC", 256);
    writePair("other", "EC", 256);
    writePair("p521", "EC", 521);
    writePair("ed", "Ed25519", 255);
  }

  private static void writePair(String name, String algorithm, int bits) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    KeyPair pair = generator.generateKeyPair();
    Files.writeString(keys.resolve(name + ".key"), pem("PRIVATE", pair.getPrivate()));
    Files.writeString(keys.resolve(name + ".pub"), pem("PUBLIC", pair.getPublic()));
  }

  private static String pem(String kind, Key key) {
    String text = Base64.getMimeEncoder().encodeToString(key.getEncoded());
    return "-----BEGIN %s KEY-----\n%s\n-----END %s KEY-----\n".formatted(kind, text, kind);
  }

  private JwtTokens tokens(String options) throws TokenOptions.Invalid {
    String text = options.replace("-key=", "-key=" + keys + "/");
    return TokenOptions.parse(text, () -> now).jwt().orElseThrow();
  }

  private static Optional<String> issue(JwtTokens tokens) {
    return tokens.issue(ANN, AuthState.NONE, 7, 0).toCompletableFuture().join();
  }

  private static AuthState annWith(String hash) {
    return AuthState.of(
        true, 1, List.of(new User(ANN.name(), Bytes.utf8(hash), Names.NULL)), List.of());
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  @ParameterizedTest
  @CsvSource({"RS256, rsa", "RS512, rsa", "PS384, rsa", "ES256, p256", "ES512, p521", "EdDSA, ed"})
  void aMemberWithOnlyThePublicKeyAcceptsTokensButIssuesNone(String method, String key)
      throws Exception {
    JwtTokens signer = tokens("jwt,sign-method=%s,priv-key=%s.key".formatted(method, key));
    JwtTokens verifier = tokens("jwt,sign-method=%s,pub-key=%s.pub".formatted(method, key));
    String token = issue(signer).orElseThrow();
    assertEquals(ANN, signer.check(token, HERE, annWith("h1"), 0));
    assertEquals(ANN, verifier.check(token, HERE, annWith("h1"), 0));
    assertEquals(Optional.empty(), issue(verifier));
  }

  @ParameterizedTest
  @CsvSource({"'', 300", "',ttl=4s', 4"})
  void aTokenEndsAtAFixedTimeEvenIfItIsUsed(String option, int seconds) throws Exception {
    JwtTokens tokens = tokens("jwt,sign-method=HS256,priv-key=ed.key" + option);
    String token = issue(tokens).orElseThrow();
    now = now.plusSeconds(seconds - 1);
    assertEquals(ANN, tokens.check(token, HERE, annWith("h1"), 0));
    now = now.plusSeconds(1);
    assertEquals(STRANGER, tokens.check(token, HERE, annWith("h1"), 0));
  }

  @Test
  void aTokenEndsWithItsPasswordAndItsUser() throws Exception {
    JwtTokens tokens = tokens("jwt,sign-method=ES256,priv-key=p256.key");
    String token = issue(tokens).orElseThrow();
    assertEquals(ANN, tokens.check(token, HERE, annWith("h1"), 0));
    assertEquals(STRANGER, tokens.check(token, HERE, annWith("h2"), 0));
    assertEquals(STRANGER, tokens.check(token, HERE, AuthState.NONE, 0));
  }

  @Test
  void onlyTheConfiguredKeyAndMethodCount() throws Exception {
    JwtTokens tokens = tokens("jwt,sign-method=ES256,priv-key=p256.key");
    String own = issue(tokens).orElseThrow();
    for (String token :
        List.of(
            issue(tokens("jwt,sign-method=ES256,priv-key=other.key")).orElseThrow(),
            issue(tokens("jwt,sign-method=HS256,priv-key=p256.pub")).orElseThrow(),
            own.substring(0, own.lastIndexOf('.') + 1),
            own + ".",
            "..",
            "a.b.!")) {
      assertEquals(STRANGER, tokens.check(token, HERE, annWith("h1"), 0), token);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "revision, 3, false",
    "other, 3, false",
    "revision, 100000000, true",
    "revision, 18446744073709551615, true"
  })
  void anotherIssuersTokenNeedsANewRevisionOnlyAfterAMove(
      String claim, String value, boolean countsAfterMove) throws Exception {
    String claims = "{\"exp\":1000001,\"%s\":%s,\"username\":\"ann\"}".formatted(claim, value);
    String signed =
        base64("{\"alg\":\"RS256\"}".getBytes(UTF_8)) + "." + base64(claims.getBytes(UTF_8));
    JwtKey key = JwtKey.read("RS256", keys.resolve("rsa.key").toString(), "");
    String token = signed + "." + base64(key.sign(signed.getBytes(UTF_8)).orElseThrow());
    JwtTokens tokens = tokens("jwt,sign-method=RS256,priv-key=rsa.key");
    assertEquals(ANN, tokens.check(token, HERE, annWith("h1"), 0));
    AuthState moved = EtcdTokens.revoke(annWith("h1"));
    assertEquals(countsAfterMove ? ANN : STRANGER, tokens.check(token, HERE, moved, 0));
    assertEquals(ANN, tokens.check(issue(tokens).orElseThrow(), HERE, moved, 0));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "oauth | simple or jwt",
        "jwt | sign-method must be",
        "jwt,sign-method=none | sign-method must be",
        "jwt,ttl | NAME=VALUE",
        "jwt,ttl=1s,ttl=2s | twice",
        "jwt,ttl=5 | positive duration",
        "jwt,sign-method=RS256 | needs priv-key",
        "jwt,sign-method=HS256,pub-key=rsa.pub | needs priv-key",
        "jwt,sign-method=RS256,priv-key=none | no such file",
        "jwt,sign-method=RS256,pub-key=rsa.key | no public key",
        "jwt,sign-method=RS256,priv-key=p256.key | does not suit",
        "jwt,sign-method=ES256,priv-key=p521.key | does not suit",
        "jwt,sign-method=ES256,priv-key=p256.key,pub-key=other.pub | does not belong"
      })
  void unusableOptionsAreRefusedWithTheCause(String options, String cause) {
    String message = assertThrows(TokenOptions.Invalid.class, () -> tokens(options)).getMessage();
    assertTrue(message.contains(cause), message);
  }

  @Test
  void anAddressWithTooManyInvalidTokensGetsNoVerificationForASecond() throws Exception {
    String options = "jwt,sign-method=ES256,priv-key=p256.key";
    JwtTokens tokens = tokens(options);
    JwtTokens otherMember = tokens(options);
    String first = issue(otherMember).orElseThrow();
    String second = issue(otherMember).orElseThrow();
    String forged = issue(tokens("jwt,sign-method=ES256,priv-key=other.key")).orElseThrow();
    AuthState auth = annWith("h1");
    for (int i = 0; i < JwtTokens.FAILURES_PER_SECOND_MAX; i++) {
      assertEquals(STRANGER, tokens.check(forged, HERE, auth, 0));
    }
    assertEquals(STRANGER, tokens.check(first, HERE, auth, 0));
    assertEquals(
        ANN, tokens.check(first, new InetSocketAddress("192.0.2.1", 0).getAddress(), auth, 0));
    assertEquals(ANN, tokens.check(first, HERE, auth, 0));
    assertEquals(ANN, tokens.check(issue(tokens).orElseThrow(), HERE, auth, 0));
    assertEquals(STRANGER, tokens.check(second, HERE, auth, 0));
    now = now.plusSeconds(1);
    assertEquals(ANN, tokens.check(second, HERE, auth, 0));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{'username':'ann','revision':'x','nbf':[]} | true",
        "{'username':'ann','pwd':null} | false",
        "{'username':'ann','exp':{}} | false",
        "{'username':7} | false",
        "{} | false",
        "{'username':'ann' | false"
      })
  void signedClaimsOfOtherTypesCauseNoFailure(String claims, boolean counts) throws Exception {
    String signed =
        base64("{\"alg\":\"RS256\"}".getBytes(UTF_8))
            + "."
            + base64(claims.replace('\'', '"').getBytes(UTF_8));
    JwtKey key = JwtKey.read("RS256", keys.resolve("rsa.key").toString(), "");
    String token = signed + "." + base64(key.sign(signed.getBytes(UTF_8)).orElseThrow());
    JwtTokens tokens = tokens("jwt,sign-method=RS256,priv-key=rsa.key");
    assertEquals(counts ? ANN : STRANGER, tokens.check(token, HERE, annWith("h1"), 0));
  }
}
