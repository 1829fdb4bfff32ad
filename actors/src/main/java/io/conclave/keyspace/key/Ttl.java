package io.conclave.keyspace.key;

/** The time to live that a v2 request specifies (spec v2-keys §8). */
public sealed interface Ttl {
  /** The node becomes, or stays, permanent. */
  Ttl PERMANENT = new Permanent();

  /** No TTL: an existing one is removed. */
  record Permanent() implements Ttl {}

  /**
   * A number of seconds from the moment the leader stamps the entry.
   *
   * @param unsigned the client's value, as an unsigned 64-bit number; spec v2-keys §8 describes how
   *     values out of range behave
   */
  record Seconds(long unsigned) implements Ttl {}
}
