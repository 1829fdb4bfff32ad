package io.conclave.keyspace.key;

import io.conclave.base.Bytes;
import io.conclave.collection.OrderedMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.StreamSupport;

/** The quotas of a store, as an immutable collection that is ordered by prefix. */
public final class PrefixQuotas {
  /** The number of quotas is limited, because each has its own series of metrics. */
  public static final int COUNT_MAX = 1000;

  private static final OrderedMap.Naming<PrefixQuota> BY_PREFIX =
      new OrderedMap.Naming<>() {
        @Override
        public byte[] name(PrefixQuota quota) {
          return quota.prefix().unsafeArray();
        }

        @Override
        public int compare(byte[] name, PrefixQuota quota) {
          return Arrays.compareUnsigned(name, name(quota));
        }
      };

  public static final PrefixQuotas NONE = new PrefixQuotas(OrderedMap.empty(BY_PREFIX));

  private final OrderedMap<PrefixQuota> byPrefix;

  private PrefixQuotas(OrderedMap<PrefixQuota> byPrefix) {
    this.byPrefix = byPrefix;
  }

  public boolean isEmpty() {
    return byPrefix.isEmpty();
  }

  public List<PrefixQuota> list() {
    return StreamSupport.stream(byPrefix.spliterator(), false).toList();
  }

  public Optional<PrefixQuota> find(Bytes prefix) {
    return Optional.ofNullable(byPrefix.findOrNull(prefix.unsafeArray()));
  }

  /** Returns the quotas that apply to a key, innermost first, with one lookup for each slash. */
  public List<PrefixQuota> covering(Bytes key) {
    List<PrefixQuota> found = new ArrayList<>();
    for (int end = Math.min(key.length(), PrefixQuota.PREFIX_BYTES_MAX); end > 0; end--) {
      if (key.at(end - 1) == '/') {
        find(key.slice(0, end)).ifPresent(found::add);
      }
    }
    return found;
  }

  /** Adds a quota, or replaces that of the same prefix. */
  public PrefixQuotas with(PrefixQuota quota) {
    return new PrefixQuotas(byPrefix.with(quota.prefix().unsafeArray(), quota, new Object()));
  }

  /** Sets the limit of a prefix and forgets its refusals. A limit of 0 removes the quota. */
  public PrefixQuotas withLimit(Bytes prefix, long limitBytes) {
    if (limitBytes > 0) {
      return with(new PrefixQuota(prefix, limitBytes, 0, 0));
    }
    return find(prefix).isEmpty()
        ? this
        : new PrefixQuotas(byPrefix.without(prefix.unsafeArray(), new Object()));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PrefixQuotas that && list().equals(that.list());
  }

  @Override
  public int hashCode() {
    return list().hashCode();
  }
}
