package io.conclave.auth;

import io.conclave.base.Bytes;

/**
 * The random key of a cluster that goes into the signature of its simple tokens. It is replicated,
 * but no backup has it, so a backup is not enough to compute a token.
 *
 * <p>Release 1.7.0 signs without a key. A cluster that has issued such tokens continues to do so
 * until shortly after it has a key, and accepts them for one more lifetime of a token.
 *
 * @param key empty until the leader has chosen it
 * @param keylessUntil the Unix time in milliseconds before which tokens are signed without the key;
 *     0 if this cluster has never issued such a token. It is no cluster time, because a restart
 *     sets that of an idle cluster back
 */
public record TokenSecret(Bytes key, long keylessUntil) {
  public static final int KEY_BYTES = 32;

  /** The state of a new or restored cluster, which neither issues nor accepts tokens yet. */
  public static final TokenSecret NONE = new TokenSecret(Bytes.EMPTY, 0);

  /** The state of a cluster that signs like release 1.7.0. */
  public static final TokenSecret KEYLESS = new TokenSecret(Bytes.EMPTY, Long.MAX_VALUE);

  /** The time that the other members have to learn the key before tokens depend on it. */
  private static final long SPREAD_MILLIS = 2000;

  /** Returns the state with a key. The first key stays, because tokens may depend on it. */
  public TokenSecret withKey(Bytes chosen, long wallTime) {
    return key.isEmpty()
        ? new TokenSecret(chosen, keylessUntil == 0 ? 0 : wallTime + SPREAD_MILLIS)
        : this;
  }
}
