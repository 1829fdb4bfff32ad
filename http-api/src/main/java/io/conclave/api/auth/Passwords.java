package io.conclave.api.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.base.Sha256;
import io.conclave.net.http.AccessSettings;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Verifies and hashes passwords. The first check of a password runs bcrypt, which is slow on
 * purpose and therefore goes through a {@link FairQueue}. Valid credentials are then cached, as a
 * fast hash with a salt private to this process, and count until the password changes or
 * authentication is switched on or off.
 */
public final class Passwords {
  /**
   * The highest cost of a hash that a client may supply, unless the configured cost is higher. Any
   * client can trigger a password check, and each step doubles its time.
   */
  public static final int USUAL_COST_MAX = 12;

  private static final Pattern BCRYPT = Pattern.compile("\\$2[aby]\\$(\\d\\d)\\$[./A-Za-z0-9]{53}");

  /**
   * Maximum number of cache entries in each of the two generations. A login adds two entries, of a
   * few hundred bytes each.
   */
  private static final int GENERATION_MAX = 10_000;

  private static final String SCHEME = "basic ";
  private static final Caller STRANGER = new Caller.InvalidCredentials();

  /**
   * Number of significant bytes of a password, including its terminating zero. The rest is ignored,
   * as in etcd.
   */
  private static final int PASSWORD_BYTES_MAX = 72;

  /**
   * A bcrypt version that appends no terminator. The library's default would replace the last byte
   * of a 72-byte password with a zero.
   */
  private static final BCrypt.Version VERSION =
      new BCrypt.Version(
          BCrypt.Version.VERSION_2A.versionIdentifier,
          true,
          false,
          PASSWORD_BYTES_MAX,
          BCrypt.Version.VERSION_2A.formatter,
          BCrypt.Version.VERSION_2A.parser);

  private static final BCrypt.Hasher HASHER = BCrypt.with(VERSION);
  private static final BCrypt.Verifyer VERIFIER = BCrypt.verifyer(VERSION);

  private final FairQueue queue;
  private final FailedLogins failures = new FailedLogins();
  private final int cost;
  private final int adoptedCostMax;

  /** The hash checked for unknown users, so that they take as long as existing ones. */
  private final Bytes unknownUserHash;

  private final byte[] salt = new byte[32];
  private final ThreadLocal<MessageDigest> digests = ThreadLocal.withInitial(Sha256::newDigest);

  /**
   * The young generation of cached credentials, by fast hash. It holds the recently used entries.
   */
  private volatile Map<Bytes, Remembered> young = new ConcurrentHashMap<>();

  private volatile Map<Bytes, Remembered> old = Map.of();

  /**
   * The checks in progress, shared because hundreds of machines may start with the same
   * credentials.
   */
  private final Map<CheckKey, CompletableFuture<Caller>> underWay = new ConcurrentHashMap<>();

  /**
   * @param cost the bcrypt cost of new hashes
   */
  Passwords(FairQueue queue, int cost) {
    this.queue = queue;
    this.cost = cost;
    this.adoptedCostMax = Math.max(cost, USUAL_COST_MAX);
    String digits = (cost < 10 ? "0" : "") + cost;
    this.unknownUserHash =
        Bytes.utf8("$2a$" + digits + "$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy");
    new SecureRandom().nextBytes(salt);
  }

  private record CheckKey(Bytes header, AuthState auth) {
    @Override
    public boolean equals(Object other) {
      return other instanceof CheckKey that && auth == that.auth && header.equals(that.header);
    }

    @Override
    public int hashCode() {
      return header.hashCode();
    }
  }

  /**
   * A cached successful login, which is validated at each use.
   *
   * @param user the user with the password hash that it had at the login
   * @param switches the state's count of authentication switches at that time
   */
  private record Remembered(Caller.Known user, long switches) {
    boolean isValid(AuthState auth) {
      return switches == auth.switches()
          && auth.user(user.name()).map(Passwords::caller).filter(user::equals).isPresent();
    }
  }

  /** A user name and a password, as sent by a client. */
  private record Credentials(Bytes name, Bytes password) {
    /** Parses a Basic authorization header. Returns empty if the header has another form. */
    static Optional<Credentials> parse(String header) {
      if (!header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
        return Optional.empty();
      }
      String encoded = header.substring(SCHEME.length());
      if (encoded.length() % 4 != 0) {
        return Optional.empty();
      }
      byte[] text;
      try {
        text = Base64.getDecoder().decode(encoded);
      } catch (IllegalArgumentException malformed) {
        return Optional.empty();
      }
      for (int i = 0; i < text.length; i++) {
        if (text[i] == ':') {
          return Optional.of(
              new Credentials(
                  Bytes.copyOf(Arrays.copyOf(text, i)),
                  Bytes.copyOf(Arrays.copyOfRange(text, i + 1, text.length))));
        }
      }
      return Optional.empty();
    }
  }

  /**
   * @param header the value of the {@code Authorization} header
   * @return the user, or a stranger if the credentials are invalid; fails with {@link
   *     FairQueue.Full}
   */
  CompletionStage<Caller> check(String header, AuthState auth, InetAddress from) {
    Bytes hash = fastHash(header);
    Optional<Remembered> known = remembered(hash, auth);
    if (known.isPresent()) {
      return CompletableFuture.completedFuture(known.get().user());
    }
    Optional<Credentials> given = Credentials.parse(header);
    return given.isEmpty()
        ? CompletableFuture.completedFuture(STRANGER)
        : check(given.get(), hash, auth, from);
  }

  /** Returns the user name in a Basic header, or no bytes if the header has another form. */
  static Bytes nameIn(String header) {
    return Credentials.parse(header).map(Credentials::name).orElse(Bytes.EMPTY);
  }

  /** Checks a name and a password that did not come in a header, as in v3. */
  public CompletionStage<Caller> check(
      Bytes name, Bytes password, AuthState auth, InetAddress from) {
    Credentials given = new Credentials(name, password);
    return check(given, fastHash(given), auth, from);
  }

  /**
   * @param hash the fast hash of the credentials as they were sent, for example of the whole header
   */
  private CompletionStage<Caller> check(
      Credentials given, Bytes hash, AuthState auth, InetAddress from) {
    Bytes same = fastHash(given);
    Optional<Remembered> known = remembered(same, auth);
    if (known.isPresent()) {
      return CompletableFuture.completedFuture(known.get().user());
    }
    CheckKey key = new CheckKey(hash, auth);
    CompletableFuture<Caller> mine = new CompletableFuture<>();
    CompletableFuture<Caller> others = underWay.putIfAbsent(key, mine);
    if (others != null) {
      return others;
    }
    queue
        .add(from, () -> verify(given, auth, List.of(hash, same), from), STRANGER::equals)
        .whenComplete((caller, refused) -> {
          underWay.remove(key);
          if (refused == null) {
            mine.complete(caller);
          } else {
            mine.completeExceptionally(refused);
          }
        });
    return mine;
  }

  /** Computes the bcrypt hash that is stored for a new password. */
  public CompletionStage<Bytes> hash(Bytes password, InetAddress from) {
    Bytes significant = significantBytes(password);
    return queue.add(from, () -> Bytes.adopt(HASHER.hash(cost, significant.toArray())));
  }

  /** Computes a bcrypt hash on the calling thread, with a given salt of 16 bytes. */
  public static Bytes hash(Bytes password, int cost, byte[] salt) {
    return Bytes.adopt(HASHER.hash(cost, salt, significantBytes(password).toArray()));
  }

  /**
   * Returns what is stored for a hash that a client has computed, or empty if it is unusable. The
   * stored value is the key that signs the user's {@link SimpleTokens}, so a random secret is
   * appended: otherwise anyone who has seen the hash, in a repository for example, could forge
   * tokens.
   */
  public Optional<Bytes> adopt(Bytes base64) {
    String hash;
    try {
      hash = Bytes.adopt(Base64.getDecoder().decode(base64.unsafeArray())).utf8();
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
    Matcher parts = BCRYPT.matcher(hash);
    int given = parts.matches() ? Integer.parseInt(parts.group(1)) : 0;
    return given >= AccessSettings.BCRYPT_COST_MIN && given <= adoptedCostMax
        ? Optional.of(Bytes.utf8(hash + UUID.randomUUID()))
        : Optional.empty();
  }

  /** Returns the error for a hash that {@link #adopt} refuses. */
  public String unusableHashMessage() {
    return "hashedPassword must be the base64 of a bcrypt hash with a cost from %d to %d"
        .formatted(AccessSettings.BCRYPT_COST_MIN, adoptedCostMax);
  }

  private Caller verify(Credentials given, AuthState auth, List<Bytes> hashes, InetAddress from) {
    Optional<Remembered> meanwhile = remembered(hashes.getLast(), auth);
    if (meanwhile.isPresent()) {
      return meanwhile.get().user();
    }
    Optional<User> user = auth.user(given.name()).filter(known -> !known.passwordHash().isEmpty());
    Bytes expected = user.map(User::bcryptHash).orElse(unknownUserHash);
    boolean right =
        VERIFIER.verify(significantBytes(given.password()).toArray(), expected.toArray()).verified;
    if (!right || user.isEmpty()) {
      failures.add(given.name(), from);
      return STRANGER;
    }
    var login = new Remembered(caller(user.get()), auth.switches());
    hashes.forEach(hash -> remember(hash, login));
    return login.user();
  }

  private static Caller.Known caller(User user) {
    return new Caller.Known(user.name(), user.passwordHash());
  }

  private Optional<Remembered> remembered(Bytes hash, AuthState auth) {
    Remembered known = young.get(hash);
    if (known == null) {
      known = old.get(hash);
      if (known != null) {
        remember(hash, known);
      }
    }
    return Optional.ofNullable(known).filter(entry -> entry.isValid(auth));
  }

  private void remember(Bytes hash, Remembered user) {
    if (young.size() >= GENERATION_MAX) {
      old = young;
      young = new ConcurrentHashMap<>();
    }
    young.put(hash, user);
  }

  private Bytes fastHash(String header) {
    MessageDigest digest = digests.get();
    digest.update(salt);
    return Bytes.adopt(digest.digest(header.getBytes(StandardCharsets.ISO_8859_1)));
  }

  /**
   * Hashes credentials so that all passwords that bcrypt treats as equal get the same hash: bcrypt
   * repeats a password up to 72 bytes. Otherwise a client that knows one password could trigger a
   * slow check for each of its variants.
   */
  private Bytes fastHash(Credentials given) {
    byte[] significant = significantBytes(given.password()).toArray();
    byte[] repeated = new byte[PASSWORD_BYTES_MAX];
    for (int i = 0; i < repeated.length; i++) {
      repeated[i] = significant[i % significant.length];
    }
    MessageDigest digest = digests.get();
    digest.update(salt);
    digest.update(repeated);
    return Bytes.adopt(digest.digest(given.name().toArray()));
  }

  private static Bytes significantBytes(Bytes password) {
    Bytes ended = password.concat(Bytes.adopt(new byte[1]));
    return ended.slice(0, Math.min(ended.length(), PASSWORD_BYTES_MAX));
  }
}
