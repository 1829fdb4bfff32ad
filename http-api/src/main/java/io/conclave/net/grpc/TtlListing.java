package io.conclave.net.grpc;

/**
 * A range request that shows which keys expire by a v2 TTL. It passes etcd's gRPC proxy, which
 * forwards none of Conclave's own services. Released commands use both numbers, and
 * docs/reference/v3.md documents them, so they must not change.
 */
public final class TtlListing {
  /** Asks for the current keys with this mark. etcd and release 1.4.0 call it a future revision. */
  public static final long REVISION = Long.MAX_VALUE - 0x74746c;

  /** The lease of a listed key that has a TTL, or lies in a directory with one. */
  public static final long LEASE = -1;

  private TtlListing() {}
}
