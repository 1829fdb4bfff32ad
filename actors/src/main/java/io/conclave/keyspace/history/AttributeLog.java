package io.conclave.keyspace.history;

import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The latest {@link AttributeChange}s, which an archiver reads. The log is immutable and local to a
 * member: no snapshot has it, so it begins at the snapshot that the member has loaded.
 */
public final class AttributeLog {
  private static final HistoryLimits LIMITS = new HistoryLimits(Integer.MAX_VALUE, 2 << 20);
  private static final int CHANGE_BYTES = 150;
  private static final int NAME_BYTES = 48;
  private static final long CLOCK_TOLERANCE_MILLIS = 500;

  private final BoundedLog<AttributeChange> changes;
  private final long first;

  private AttributeLog(BoundedLog<AttributeChange> changes, long first) {
    this.changes = changes;
    this.first = first;
  }

  /** Returns an empty log that knows nothing up to a revision. */
  public static AttributeLog startingAfter(long revision) {
    return new AttributeLog(
        BoundedLog.startingAfter(0, LIMITS, AttributeLog::bytesOf), revision + 1);
  }

  /** Returns the revision from which the log has every change. */
  public long first() {
    return first;
  }

  /** Adds a change, and drops the oldest ones if the log is full. */
  public AttributeLog append(AttributeChange change) {
    BoundedLog<AttributeChange> longer = changes.append(change);
    boolean drops = longer.oldest() > changes.oldest();
    return new AttributeLog(longer, drops ? changes.at(longer.oldest() - 1).revision() + 1 : first);
  }

  /** Whether the newest change relates wall clock and cluster time as {@code stamp} does. */
  public boolean hasClockOf(Stamp stamp) {
    return changes.size() > 0
        && Math.abs(changes.at(changes.newest()).stamp().wallOffset() - stamp.wallOffset())
            <= CLOCK_TOLERANCE_MILLIS;
  }

  /** Drops the changes before a revision. */
  public AttributeLog discardedBefore(long revision) {
    return revision <= first ? this : new AttributeLog(changes.from(placeOf(revision)), revision);
  }

  /** Returns the changes from one revision to another, inclusive and oldest first. */
  public List<AttributeChange> between(long from, long to) {
    return LongStream.range(placeOf(from), placeOf(to + 1)).mapToObj(changes::at).toList();
  }

  private long placeOf(long revision) {
    return changes.firstReaching(revision, AttributeChange::revision);
  }

  /** Estimates the heap that a change takes. */
  public static long bytesOf(AttributeChange change) {
    return CHANGE_BYTES
        + switch (change.effect()) {
          case AttributeChange.Auth auth ->
              names(auth.change()).mapToLong(name -> NAME_BYTES + name.length()).sum();
          case AttributeChange.DirectorySet set -> set.path().length();
          case AttributeChange.DirectoryRemoved removed -> removed.path().length();
          case AttributeChange.KeyTtl ttl -> ttl.path().length();
          case AttributeChange.Quota quota -> quota.prefix().length();
          case AttributeChange.Clock clock -> 0;
        };
  }

  private static Stream<Bytes> names(AuthChange change) {
    return switch (change) {
      case AuthChange.PutUser put ->
          Stream.of(
                  List.of(put.name(), put.passwordHash()),
                  put.roles().list(),
                  put.grant(),
                  put.revoke())
              .flatMap(List::stream);
      case AuthChange.PutRole put ->
          Stream.concat(
              Stream.of(put.name()),
              Stream.of(put.permissions(), put.grant(), put.revoke())
                  .flatMap(each -> Stream.of(each.read(), each.write()))
                  .flatMap(patterns -> patterns.list().stream()));
      case AuthChange.SetPassword(Bytes name, Bytes hash, boolean isNew) -> Stream.of(name, hash);
      case AuthChange.Permit permit -> Stream.of(permit.role(), permit.pattern());
      case AuthChange.DeleteUser(Bytes name) -> Stream.of(name);
      case AuthChange.DeleteRole(Bytes name) -> Stream.of(name);
      case AuthChange.DropRole(Bytes name) -> Stream.of(name);
      case AuthChange.Switch on -> Stream.empty();
      case AuthChange.Enable on -> Stream.empty();
      case AuthChange.ThroughV3(AuthChange inner) -> names(inner);
    };
  }
}
