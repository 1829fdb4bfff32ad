package io.conclave.api.auth;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.TokenSecret;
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
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The tokens of {@code --auth-token simple}, which expire when they are not used. A token consists
 * of an expiry time, a signature and the user's name. The signing key consists of the cluster's
 * {@link TokenSecret} and the user's salted password hash. So any member can verify a token, no
 * other cluster can, and a password change invalidates all tokens of that user. Disabling
 * authentication invalidates the tokens of all users.
 */
public final class SimpleTokens implements Tokens {
  /**
   * Maximum number of tokens in each of the two generations. An entry takes a few hundred bytes.
   */
  private static final int GENERATION_MAX = 10_000;

  private static final String ALGORITHM = "HmacSHA256";
  private static final int SIGNATURE_BYTES = 32;
  private static final Caller STRANGER = new Caller.InvalidCredentials();

  /** A login waits for the secret of a new or restored cluster in this many steps. */
  private static final int WAITS_MAX = 500;

  private static final Executor AFTER_WAIT =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

  private final Supplier<TokenSecret> newestSecret;
  private final LongSupplier wallTime;

  /** Lifetime of a token in cluster time, which is the same on all members. */
  private final long ttlMillis;

  /** The time of each token's last use, by signature. */
  private volatile Map<Bytes, Long> young = new ConcurrentHashMap<>();

  private volatile Map<Bytes, Long> old = Map.of();

  /**
   * @param wallTime supplies the Unix time in milliseconds, as the leader has it
   */
  public SimpleTokens(Duration ttl, Supplier<TokenSecret> newestSecret, LongSupplier wallTime) {
    this.wallTime = wallTime;
    this.newestSecret = newestSecret;
    this.ttlMillis = ttl.toMillis();
  }

  @Override
  public CompletionStage<Optional<String>> issue(
      Caller.Known user, AuthState auth, long revision, long clusterTime) {
    return issueWithin(WAITS_MAX, () -> issue(user, auth, clusterTime));
  }

  private static CompletionStage<Optional<String>> issueWithin(
      int waits, Supplier<Optional<String>> attempt) {
    Optional<String> token = attempt.get();
    return token.isPresent() || waits == 0
        ? CompletableFuture.completedFuture(token)
        : CompletableFuture.completedFuture(waits - 1)
            .thenComposeAsync(rest -> issueWithin(rest, attempt), AFTER_WAIT);
  }

  /** Returns a token, or empty if the cluster has no secret yet. */
  public Optional<String> issue(Caller.Known user, AuthState auth, long clusterTime) {
    TokenSecret secret = newestSecret.get();
    if (secret.equals(TokenSecret.NONE)) {
      return Optional.empty();
    }
    long end = clusterTime + ttlMillis;
    Bytes key = wallTime.getAsLong() < secret.keylessUntil() ? Bytes.EMPTY : secret.key();
    ByteBuffer token =
        ByteBuffer.allocate(Long.BYTES + SIGNATURE_BYTES + user.name().length())
            .putLong(end)
            .put(signature(auth, end, user, key))
            .put(user.name().asBuffer());
    return Optional.of(Base64.getUrlEncoder().withoutPadding().encodeToString(token.array()));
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
    if (user.isEmpty() || user.get().passwordHash().isEmpty()) {
      return STRANGER;
    }
    var known = new Caller.Known(user.get().name(), user.get().passwordHash());
    TokenSecret secret = newestSecret.get();
    long validUntil;
    if (!secret.key().isEmpty()
        && MessageDigest.isEqual(given, signature(auth, end, known, secret.key()))) {
      validUntil = end;
    } else if (secret.keylessUntil() > 0
        && MessageDigest.isEqual(given, signature(auth, end, known, Bytes.EMPTY))) {
      // The holder of a backup can sign any end in this way.
      long keyAge = wallTime.getAsLong() - secret.keylessUntil();
      validUntil = keyAge < 0 ? end : Math.min(end, clusterTime - keyAge + ttlMillis);
    } else {
      return STRANGER;
    }
    return isInUse(Bytes.adopt(given), validUntil, clusterTime) ? known : STRANGER;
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

  private static byte[] signature(AuthState auth, long end, Caller.Known user, Bytes key) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key.concat(user.passwordHash()).toArray(), ALGORITHM));
      if (signsSwitches(auth)) {
        mac.update(ByteBuffer.allocate(Long.BYTES).putLong(0, auth.switches()));
      }
      mac.update(ByteBuffer.allocate(Long.BYTES).putLong(0, end));
      return mac.doFinal(user.name().toArray());
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
