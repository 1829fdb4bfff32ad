package io.conclave.api.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role.Names;
import io.conclave.auth.TokenSecret;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** SimpleTokens of users, as any member checks them. */
final class SimpleTokensTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private static final Caller STRANGER = new Caller.InvalidCredentials();
  private static final long NOW = 1_000_000;

  private static final long TTL_MILLIS = 60_000;

  private volatile TokenSecret secret = TokenSecret.NONE.withKey(Bytes.utf8("key"), 0);
  private long wallTime = 5_000_000;
  private final SimpleTokens tokens =
      new SimpleTokens(Duration.ofMillis(TTL_MILLIS), () -> secret, () -> wallTime);

  private static AuthState users(String... namesAndHashes) {
    List<User> users =
        List.of(namesAndHashes).stream()
            .map(each -> each.split("="))
            .map(one -> new User(Bytes.utf8(one[0]), Bytes.utf8(one[1]), Names.NULL))
            .toList();
    return AuthState.of(true, 1, users, List.of());
  }

  private static Caller.Known user(String name, String hash) {
    return new Caller.Known(Bytes.utf8(name), Bytes.utf8(hash));
  }

  @Test
  void anEarlyUseExtendsATokenByTheWholeTtl() {
    String token = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    AuthState auth = users("ann=h1");
    long used = NOW + TTL_MILLIS / 10;
    assertEquals(user("ann", "h1"), tokens.check(token, HERE, auth, used));
    assertEquals(user("ann", "h1"), tokens.check(token, HERE, auth, used + TTL_MILLIS - 1));
  }

  @Test
  void provesItsUserUntilItEnds() {
    String token = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    AuthState auth = users("ann=h1", "bob=h2");
    assertEquals(user("ann", "h1"), tokens.check(token, HERE, auth, NOW));
    assertEquals(STRANGER, tokens.check(token, HERE, auth, NOW + TTL_MILLIS));
  }

  @Test
  void doesNotEndWhileItIsUsed() {
    String token = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    AuthState auth = users("ann=h1");
    long time = NOW;
    for (int uses = 0; uses < 10; uses++) {
      time += TTL_MILLIS - 1;
      assertEquals(user("ann", "h1"), tokens.check(token, HERE, auth, time));
    }
    assertEquals(STRANGER, tokens.check(token, HERE, users("ann=h2"), time));
    assertEquals(STRANGER, tokens.check(token, HERE, auth, time + TTL_MILLIS));
  }

  @Test
  void endsWithThePasswordAndWithTheUser() {
    String token = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    assertEquals(STRANGER, tokens.check(token, HERE, users("ann=h3"), NOW));
    assertEquals(STRANGER, tokens.check(token, HERE, users("bob=h1"), NOW));
  }

  @Test
  void endsWhenAuthenticationIsDisabled() {
    Caller.Known root = user("root", "h1");
    AuthState auth = users("root=h1");
    for (int round = 0; round < 3; round++) {
      String token = tokens.issue(root, auth, NOW).orElseThrow();
      assertEquals(root, tokens.check(token, HERE, auth, NOW));
      auth = auth.apply(new AuthChange.ThroughV3(new AuthChange.Switch(false))).after();
      auth = auth.apply(new AuthChange.ThroughV3(new AuthChange.Enable())).after();
      assertEquals(STRANGER, tokens.check(token, HERE, auth, NOW));
    }
  }

  @Test
  void isInvalidAtAnotherClusterWithTheSameUsers() {
    String token = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    secret = TokenSecret.KEYLESS;
    String keyless = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    for (TokenSecret other :
        List.of(TokenSecret.NONE, TokenSecret.NONE.withKey(Bytes.utf8("other"), wallTime))) {
      secret = other;
      assertEquals(STRANGER, tokens.check(token, HERE, users("ann=h1"), NOW));
      assertEquals(STRANGER, tokens.check(keyless, HERE, users("ann=h1"), NOW));
    }
  }

  @Test
  void aLoginWaitsForTheSecret() {
    secret = TokenSecret.NONE;
    var login = tokens.issue(user("ann", "h1"), users("ann=h1"), 7, NOW).toCompletableFuture();
    assertFalse(login.isDone());
    secret = secret.withKey(Bytes.utf8("key"), wallTime);
    assertEquals(
        user("ann", "h1"), tokens.check(login.join().orElseThrow(), HERE, users("ann=h1"), NOW));
  }

  /** Cluster time stands still here, as if restarts had set it back. */
  @Test
  void afterAnUpgradeATokenWithoutTheSecretLastsOnlyWhileItIsUsed() {
    Caller.Known ann = user("ann", "h1");
    AuthState auth = users("ann=h1");
    secret = TokenSecret.KEYLESS;
    String used = tokens.issue(ann, auth, NOW).orElseThrow();
    String unused = tokens.issue(ann, auth, Long.MAX_VALUE / 2).orElseThrow();
    secret = secret.withKey(Bytes.utf8("key"), wallTime);
    assertEquals(used, tokens.issue(ann, auth, NOW).orElseThrow());

    wallTime += TTL_MILLIS - 1;
    assertEquals(ann, tokens.check(used, HERE, auth, NOW));
    wallTime += TTL_MILLIS;
    assertEquals(ann, tokens.check(used, HERE, auth, NOW));
    assertEquals(STRANGER, tokens.check(unused, HERE, auth, NOW));
    assertEquals(ann, tokens.check(tokens.issue(ann, auth, NOW).orElseThrow(), HERE, auth, NOW));
  }

  @Test
  void keepsTheReleasedFormatDuringAnUpgrade() {
    secret = TokenSecret.KEYLESS;
    String released = "AAAAAAAQLKDUVm2YpiuKXN6MO38Zdu-P0LUL2w0IlH4Mb97oBWK7YmFubg";
    AuthState auth = AuthState.of(true, 3, users("ann=h1").users(), List.of());
    assertEquals(released, tokens.issue(user("ann", "h1"), auth, NOW).orElseThrow());
    assertEquals(user("ann", "h1"), tokens.check(released, HERE, auth, NOW));
  }

  @Test
  void whatIsNoneProvesNothing() {
    String token = tokens.issue(user("ann", "h1"), users("ann=h1"), NOW).orElseThrow();
    AuthState auth = users("ann=h1");
    for (int i = 0; i < token.length(); i++) {
      char other = token.charAt(i) == 'A' ? 'Q' : 'A';
      String changed = token.substring(0, i) + other + token.substring(i + 1);
      assertEquals(STRANGER, tokens.check(changed, HERE, auth, NOW), changed);
      assertEquals(STRANGER, tokens.check(token.substring(0, i), HERE, auth, NOW));
    }
    assertEquals(STRANGER, tokens.check("Basic YW5uOmgx", HERE, auth, NOW));
  }
}
