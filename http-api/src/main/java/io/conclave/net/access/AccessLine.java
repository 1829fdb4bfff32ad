package io.conclave.net.access;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The line of one request in the access log. It has no field for a value, a password or a token.
 * One thread at a time fills it in, until it is passed to {@link AccessLog#add}.
 */
public final class AccessLine {
  private static final int OBJECT_BYTES = 128;

  /** How a request has ended. */
  public enum Result {
    OK,
    /** The client lacks credentials or a permission, or has reached a quota or a limit. */
    REFUSED,
    FAILED
  }

  /**
   * A key or a range that a request names.
   *
   * @param branch the branches of a transaction that lead to the operation, or else ""
   * @param change what happens to a permission of v2, or else ""
   */
  record Keys(String operation, KeyRange range, String branch, String change) {
    long bytes() {
      return (long) OBJECT_BYTES + range.key().length() + range.end().length() + branch.length();
    }

    boolean isRead() {
      return operation.equals("get") || operation.equals("compare");
    }
  }

  /** The roles that a user of v2 gets or loses. */
  record Roles(String field, List<Bytes> names) {}

  /** A name or an id that a request has instead of keys, or beside them. */
  record Argument(String field, Bytes text) {}

  final Bytes call;
  List<Keys> keys = new ArrayList<>(2);

  /** Keys that the request may concern without naming them. Only the filter sees them. */
  List<KeyRange> possibleKeys = List.of();

  List<Roles> roles = List.of();
  final List<Argument> arguments = new ArrayList<>();
  InetAddress address = InetAddress.getLoopbackAddress();
  String user = "";
  int omittedKeys;
  boolean isWrite;
  boolean isFailedLogin;
  boolean hasUnknownKeys;
  Optional<Boolean> succeeded = Optional.empty();
  OptionalLong deleted = OptionalLong.empty();
  Result result = Result.OK;
  String status = "";
  String error = "";
  long revision;
  long timeMillis;

  /** The heap that this line takes while it waits to be written. */
  long bytes;

  public AccessLine(Bytes call, boolean isWrite) {
    this.call = call;
    this.isWrite = isWrite;
    this.bytes = 2L * OBJECT_BYTES + call.length();
  }

  public void setClient(String name, InetAddress from) {
    user = name;
    address = from;
  }

  /** Adds a range. Its bytes are copied if they share an array with the rest of the request. */
  public void addKeys(String operation, KeyRange range, String branch) {
    add(new Keys(operation, trimmed(range), branch, ""));
  }

  void addPermission(String change, KeyRange range) {
    add(new Keys("permission", trimmed(range), "", change));
  }

  private void add(Keys more) {
    keys.add(more);
    bytes += more.bytes();
  }

  /**
   * Omits keys until the line fits, because its JSON can take six times as much. The keys that are
   * only read go first, and then the longest.
   */
  void shortenTo(long bytesMax) {
    if (bytes > bytesMax) {
      keys.sort(Comparator.comparing(Keys::isRead).thenComparingLong(Keys::bytes));
      for (; bytes > bytesMax && !keys.isEmpty(); omittedKeys++) {
        bytes -= keys.removeLast().bytes();
      }
    }
  }

  private static KeyRange trimmed(KeyRange range) {
    return new KeyRange(range.key().trimmed(), range.end().trimmed());
  }

  /** Replaces each range by its parts that the client may read. */
  public void limitTo(KeyRanges readable) {
    if (readable.encloses(KeyRange.ALL)) {
      return;
    }
    List<Keys> requested = keys;
    keys = new ArrayList<>();
    for (Keys each : requested) {
      if (each.range().isOneKey()) {
        keys.add(each);
      } else {
        List<KeyRange> parts = readable.within(each.range());
        parts.forEach(part -> addKeys(each.operation(), part, ""));
        if (parts.isEmpty()) {
          addPossibleKeys(each.range()); // This amounts to a refusal.
        }
      }
    }
  }

  /** Lets the line pass a filter for these keys. */
  public void addPossibleKeys(KeyRange range) {
    possibleKeys = possibleKeys.isEmpty() ? new ArrayList<>() : possibleKeys;
    possibleKeys.add(range);
    bytes += (long) OBJECT_BYTES + range.key().length() + range.end().length();
  }

  void setRoles(List<Roles> changed) {
    roles = changed;
    for (Roles each : changed) {
      each.names().forEach(name -> bytes += (long) OBJECT_BYTES + name.length());
    }
  }

  public void setDeleted(long count) {
    deleted = OptionalLong.of(count);
  }

  public void addArgument(String field, Bytes text) {
    arguments.add(new Argument(field, text.trimmed()));
    bytes += (long) OBJECT_BYTES + text.length();
  }

  public void markWrite() {
    isWrite = true;
  }

  /** Marks a request that may concern any prefix: a change of rights, or one that was not read. */
  public void markUnknownKeys() {
    hasUnknownKeys = true;
  }

  public void markFailedLogin() {
    isFailedLogin = true;
  }

  /** Records whether the comparisons of a transaction held. */
  public void setSucceeded(boolean held) {
    succeeded = Optional.of(held);
  }

  public void setRevision(long revision) {
    this.revision = revision;
  }

  /**
   * Records how the request has ended.
   *
   * @param code the code of gRPC or the status of HTTP
   * @param message the error, or ""; it must not quote the request
   */
  public void end(Result how, String code, String message) {
    result = how;
    status = code;
    error = message;
    bytes += message.length();
  }
}
