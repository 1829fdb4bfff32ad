package io.conclave.api.auth;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The tokens of {@code --auth-token simple}, which expire when they are not used. A token consists
 * of an expiry time, a signature and the user's name. The signing key is the user's salted password
 * hash, so any member can verify a token, and a password change invalidates all tokens of that
 * user. Disabling authentication invalidates the tokens of all users.
 */
public final class SimpleTokens implements Tokens {
  /**
   * Maximum number of tokens in each of the two generations. An entry takes a few hundred bytes.
   */
  private static final int GENERATION_MAX = 10_000;

  private static final String ALGORITHM = "HmacSHA256";
  private static final int SIGNATURE_BYTES = 32;
  private static final Caller STRANGER = new Caller.InvalidCredentials();

  /** Lifetime of a token in cluster time, which is the same on all members. */
  private final long ttlMillis;

  /** The time of each token's last use, by signature. */
  private volatile Map<Bytes, Long> young = new ConcurrentHashMap<>();

  private volatile Map<Bytes, Long> old = Map.of();

  public SimpleTokens(Duration ttl) {
    this.ttlMillis = ttl.toMillis();
  }

  @Override
  public CompletionStage<Optional<String>> issue(
      Caller.Known user, AuthState auth, long revision, long clusterTime) {
    return CompletableFuture.completedFuture(Optional.of(issue(user, auth, clusterTime)));
  }

  public String issue(Caller.Known user, AuthState auth, long clusterTime) {
    long end = clusterTime + ttlMillis;
    ByteBuffer token =
        ByteBuffer.allocate(Long.BYTES + SIGNATURE_BYTES + user.name().length())
            .putLong(end)
            .put(signature(auth, end, user.name(), user.passwordHash()))
            .put(user.name().asBuffer());
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token.array());
  }

  @Override
  public Caller check(String token, InetAddress from, AuthState auth, long clusterTime) {
    ByteBuffer read;
    try {
      read = ByteBuffer.wrap(Base64.getUrlDecoder().decode(token));
    } catch (IllegalArgumentException malformed) {
      return STRANGER;
    }
    if (read.remaining() < Long.BYTES + SIGNATURE_BYTES) {
      return STRANGER;
    }
    long end = read.getLong();
    byte[] given = new byte[SIGNATURE_BYTES];
    read.get(given);
    Optional<User> user = auth.user(Bytes.copyOf(read));
    if (user.isEmpty()
        || user.get().passwordHash().isEmpty()
        || !MessageDigest.isEqual(
            given, signature(auth, end, user.get().name(), user.get().passwordHash()))
        || !isInUse(Bytes.adopt(given), end, clusterTime)) {
      return STRANGER;
    }
    return new Caller.Known(user.get().name(), user.get().passwordHash());
  }

  private boolean isInUse(Bytes token, long end, long clusterTime) {
    if (end - clusterTime > ttlMillis - ttlMillis / 100) {
      return true; // etcdctl logs in for each command: a use right after that is not recorded
    }
    Long last = young.getOrDefault(token, old.get(token));
    if (end <= clusterTime && (last == null || last + ttlMillis <= clusterTime)) {
      return false;
    }
    if (young.size() >= GENERATION_MAX) {
      old = young;
      young = new ConcurrentHashMap<>();
    }
    young.put(token, clusterTime);
    return true;
  }

  /**
   * Whether signatures cover the number of switches. Those of version 1.0.0 do not, so this begins
   * only when there can be tokens to invalidate, and the marks show that no such member remains.
   */
  private static boolean signsSwitches(AuthState auth) {
    return auth.switches() > 1 && auth.marks().isUsed();
  }

  private static byte[] signature(AuthState auth, long end, Bytes name, Bytes key) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key.toArray(), ALGORITHM));
      if (signsSwitches(auth)) {
        mac.update(ByteBuffer.allocate(Long.BYTES).putLong(0, auth.switches()));
      }
      mac.update(ByteBuffer.allocate(Long.BYTES).putLong(0, end));
      return mac.doFinal(name.toArray());
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
