package io.conclave.api.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.EtcdTokens;
import io.conclave.base.Bytes;
import io.conclave.base.Sha256;
import io.conclave.json.JsonMappers;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The tokens of {@code --auth-token jwt}: JSON Web Tokens (RFC 7519) with etcd's claims {@code
 * username}, {@code revision} and {@code exp}. They expire by the wall clock, because other holders
 * of the key may issue or verify them too.
 *
 * <p>etcd ends all tokens at every change of users or roles, by their revision. We check the
 * current permissions on each call instead, and add the claim {@code pwd}, a digest of the user's
 * salted password hash, so that a new password ends that user's tokens. Only a token without that
 * claim is checked by its revision; see {@link EtcdTokens}.
 */
public final class JwtTokens implements Tokens {
  private static final int TOKEN_CHARS_MAX = 8 << 10;

  /** Limit on the total length of the tokens whose verified claims are cached. */
  private static final int CACHED_CHARS_MAX = 4 << 20;

  /**
   * Limit on the failed verifications per client address and second. They run on the event loop,
   * and a failure cannot be cached, because every forged token can differ.
   */
  static final int FAILURES_PER_SECOND_MAX = 10;

  private static final int DIGEST_BYTES = 12;
  private static final Caller STRANGER = new Caller.InvalidCredentials();
  private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

  private final ObjectMapper json = JsonMappers.create();
  private final JwtKey key;
  private final Duration ttl;
  private final InstantSource clock;

  /**
   * Saves the check of the signature, which takes up to milliseconds, on all but the first call.
   */
  private final Map<String, Claims> verified = new ConcurrentHashMap<>();

  private int cachedChars;

  /** The failed verifications in the second {@link #failuresSecond}, by client address. */
  private final Map<InetAddress, Integer> failures = new HashMap<>();

  private long failuresSecond;

  /**
   * The claims of a token with a valid signature. Times are in seconds since the epoch.
   *
   * @param passwordDigest empty if the token comes from another issuer
   */
  private record Claims(
      Bytes user, String passwordDigest, double revision, double notBefore, double expires) {}

  JwtTokens(JwtKey key, Duration ttl, InstantSource clock) {
    this.key = key;
    this.ttl = ttl;
    this.clock = clock;
  }

  /**
   * Signs on another thread, because the caller may be the thread that applies the log. The token
   * is cached at once, so that it also works from an address that has used up its budget.
   */
  @Override
  public CompletionStage<Optional<String>> issue(
      Caller.Known user, AuthState auth, long revision, long clusterTime) {
    ObjectNode header = json.createObjectNode().put("alg", key.method()).put("typ", "JWT");
    ObjectNode claims =
        json.createObjectNode()
            .put("exp", clock.instant().plus(ttl).getEpochSecond())
            .put("revision", revision)
            .put("username", user.name().utf8())
            .put("pwd", digest(user.passwordHash()));
    String signed = encoded(header) + "." + encoded(claims);
    return CompletableFuture.supplyAsync(
        () ->
            key.sign(signed.getBytes(US_ASCII))
                .map(signature -> {
                  String token = signed + "." + BASE64.encodeToString(signature);
                  claimsOf(claims).ifPresent(own -> cache(token, own));
                  return token;
                }),
        Thread::startVirtualThread);
  }

  private static String encoded(JsonNode part) {
    return BASE64.encodeToString(Bytes.utf8(part.toString()).toArray());
  }

  @Override
  public Caller check(String token, InetAddress from, AuthState auth, long clusterTime) {
    double now = clock.millis() / 1000.0;
    return Optional.ofNullable(verified.get(token))
        .or(() -> verifyWithinBudget(token, from))
        .filter(claims -> claims.notBefore <= now && now < claims.expires)
        .flatMap(claims ->
            auth.user(claims.user)
                .filter(user ->
                    claims.passwordDigest.isEmpty()
                        ? claims.revision >= EtcdTokens.revisionMin(auth)
                        : claims.passwordDigest.equals(digest(user.passwordHash()))))
        .<Caller>map(user -> new Caller.Known(user.name(), user.passwordHash()))
        .orElse(STRANGER);
  }

  private Optional<Claims> verifyWithinBudget(String token, InetAddress from) {
    if (failuresOf(from) >= FAILURES_PER_SECOND_MAX) {
      return Optional.empty();
    }
    Optional<Claims> claims = verify(token);
    claims.ifPresentOrElse(valid -> cache(token, valid), () -> countFailure(from));
    return claims;
  }

  private synchronized int failuresOf(InetAddress from) {
    long second = clock.instant().getEpochSecond();
    if (second != failuresSecond) {
      failuresSecond = second;
      failures.clear();
    }
    return failures.getOrDefault(from, 0);
  }

  private synchronized void countFailure(InetAddress from) {
    failures.merge(from, 1, Integer::sum);
  }

  /** Uses only the configured method, and parses no JSON before the signature has passed. */
  private Optional<Claims> verify(String token) {
    String[] parts = token.length() > TOKEN_CHARS_MAX ? new String[0] : token.split("\\.", -1);
    if (parts.length != 3) {
      return Optional.empty();
    }
    Base64.Decoder base64 = Base64.getUrlDecoder();
    try {
      byte[] signed = (parts[0] + "." + parts[1]).getBytes(US_ASCII);
      if (!key.verifies(signed, base64.decode(parts[2]))
          || !json.readTree(base64.decode(parts[0]))
              .path("alg")
              .asString("")
              .equals(key.method())) {
        return Optional.empty();
      }
      return claimsOf(json.readTree(base64.decode(parts[1])));
    } catch (IllegalArgumentException | JacksonException malformed) {
      return Optional.empty();
    }
  }

  private static Optional<Claims> claimsOf(JsonNode claims) {
    JsonNode password = claims.path("pwd");
    // A null is a digest that matches no password, and not the absence of one.
    String passwordDigest = password.isNull() ? "null" : password.asString("");
    return claims
        .path("username")
        .stringValueOpt()
        .map(user ->
            new Claims(
                Bytes.utf8(user),
                passwordDigest,
                Math.max(0, claims.path("revision").asDouble(0)),
                claims.path("nbf").asDouble(0),
                claims.has("exp") ? claims.get("exp").asDouble(0) : Double.MAX_VALUE));
  }

  private synchronized void cache(String token, Claims claims) {
    cachedChars += token.length();
    if (cachedChars > CACHED_CHARS_MAX) {
      verified.clear();
      cachedChars = token.length();
    }
    verified.put(token, claims);
  }

  private static String digest(Bytes passwordHash) {
    byte[] digest = Sha256.newDigest().digest(passwordHash.toArray());
    return BASE64.encodeToString(Arrays.copyOf(digest, DIGEST_BYTES));
  }
}
