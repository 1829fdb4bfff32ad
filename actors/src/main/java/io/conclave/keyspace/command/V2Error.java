package io.conclave.keyspace.command;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.key.PrefixQuota;
import java.util.List;
import java.util.Objects;

/**
 * An error of the v2 API (spec v2-keys §16).
 *
 * @param causeParts the cause as raw bytes, because it may contain keys and values. It is kept in
 *     parts so that a large value is shared with the tree instead of copied. No bytes means no
 *     cause
 * @param index the store index, or 0 if the request never reached the store
 */
public record V2Error(Code code, List<Value> causeParts, long index) {

  /** Number, message and HTTP status of each error. */
  public enum Code {
    KEY_NOT_FOUND(100, 404, "Key not found"),
    COMPARE_FAILED(101, 412, "Compare failed"),
    NOT_A_FILE(102, 403, "Not a file"),
    NOT_A_DIRECTORY(104, 400, "Not a directory"),
    KEY_EXISTS(105, 412, "Key already exists"),
    ROOT_READ_ONLY(107, 400, "Root is read only"),
    DIRECTORY_NOT_EMPTY(108, 403, "Directory not empty"),
    UNAUTHORIZED(110, 401, "The request requires user authentication"),
    /** etcd lacks this error. With a status of 500, its clients would retry and hide the cause. */
    QUOTA_EXCEEDED(111, 403, "Quota exceeded"),
    PREV_VALUE_REQUIRED(201, 400, "PrevValue is Required in POST form"),
    TTL_NOT_A_NUMBER(202, 400, "The given TTL in POST form is not a number"),
    INDEX_NOT_A_NUMBER(203, 400, "The given index in POST form is not a number"),
    INVALID_FIELD(209, 400, "Invalid field"),
    INVALID_FORM(210, 400, "Invalid POST form"),
    REFRESH_VALUE(211, 400, "Value provided on refresh"),
    REFRESH_TTL_REQUIRED(212, 400, "A TTL must be provided on refresh"),
    RAFT_INTERNAL(300, 500, "Raft Internal Error"),
    EVENT_INDEX_CLEARED(401, 400, "The event in requested index is outdated and cleared");

    private final int number;
    private final int httpStatus;
    private final String message;

    Code(int number, int httpStatus, String message) {
      this.number = number;
      this.httpStatus = httpStatus;
      this.message = message;
    }

    public int number() {
      return number;
    }

    public int httpStatus() {
      return httpStatus;
    }

    public String message() {
      return message;
    }
  }

  public V2Error {
    causeParts = List.copyOf(causeParts);
  }

  public V2Error(Code code, Bytes cause, long index) {
    this(code, List.of(cause), index);
  }

  public static V2Error of(Code code, String cause, long index) {
    return new V2Error(code, Bytes.utf8(cause), index);
  }

  /** Returns the error for a write that does not fit a quota. */
  public static V2Error of(PrefixQuota exceeded, long index) {
    return of(Code.QUOTA_EXCEEDED, exceeded.refusalMessage(), index);
  }

  /** Returns the joined cause, which may read the disk. */
  public Bytes cause() {
    return Bytes.join(causeParts.stream().map(Value::read).toList());
  }

  /** Returns the length of the cause, in bytes. */
  public long causeBytes() {
    return causeParts.stream().mapToLong(Value::length).sum();
  }

  /** Compares the joined causes, regardless of how they are split into parts. */
  @Override
  public boolean equals(Object other) {
    return other instanceof V2Error that
        && code == that.code
        && index == that.index
        && cause().equals(that.cause());
  }

  @Override
  public int hashCode() {
    return Objects.hash(code, index);
  }
}
