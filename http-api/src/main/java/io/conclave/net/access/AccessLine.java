package io.conclave.net.access;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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
   */
  record Keys(String operation, KeyRange range, String branch) {}

  /** A name or an id that a request has instead of keys, or beside them. */
  record Argument(String field, Bytes text) {}

  final Bytes call;
  final List<Keys> keys = new ArrayList<>(2);
  final List<Argument> arguments = new ArrayList<>();
  InetAddress address = InetAddress.getLoopbackAddress();
  String user = "";
  boolean isWrite;
  boolean isFailedLogin;
  boolean hasUnknownKeys;
  Optional<Boolean> succeeded = Optional.empty();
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
    keys.add(
        new Keys(operation, new KeyRange(range.key().trimmed(), range.end().trimmed()), branch));
    bytes += (long) OBJECT_BYTES + range.key().length() + range.end().length() + branch.length();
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
