package io.conclave.net.access;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.List;

/**
 * Chooses the requests that the access log records.
 *
 * @param prefixes omits the requests that cannot concern keys with these prefixes, unless empty
 */
public record AccessFilter(Level level, List<Bytes> prefixes) {
  /** Each level includes those before it. */
  public enum Level {
    REFUSALS,
    WRITES,
    ALL
  }

  public AccessFilter {
    prefixes = List.copyOf(prefixes);
  }

  boolean accepts(AccessLine line) {
    if (line.isFailedLogin) {
      return true;
    }
    boolean hasLevel =
        level == Level.ALL
            || line.result == AccessLine.Result.REFUSED
            || (level == Level.WRITES && line.isWrite);
    return hasLevel
        && (prefixes.isEmpty()
            || line.hasUnknownKeys
            || line.keys.stream().anyMatch(keys -> overlaps(keys.range()))
            || line.possibleKeys.stream().anyMatch(this::overlaps));
  }

  private boolean overlaps(KeyRange range) {
    return prefixes.stream()
        .anyMatch(prefix -> range.key().startsWith(prefix) || range.contains(prefix));
  }
}
