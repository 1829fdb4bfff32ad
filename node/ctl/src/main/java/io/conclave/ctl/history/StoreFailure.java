package io.conclave.ctl.history;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;

/** A request that failed, or a result with which the command cannot continue. */
public final class StoreFailure extends Exception {
  private static final long serialVersionUID = 1L;

  public StoreFailure(CallFailure cause) {
    super(cause.text(), cause);
  }

  public StoreFailure(String message) {
    super(message);
  }

  /** Reports a failure to read an archive or a snapshot. */
  StoreFailure(IOException cause) {
    super(TerminalText.line(cause.getMessage() + reasonOf(cause)), cause);
  }

  private static String reasonOf(IOException cause) {
    if (cause instanceof AccessDeniedException) {
      return ": permission denied; run the command as the owner of the file";
    }
    return cause instanceof NoSuchFileException ? ": no such file" : "";
  }

  /** A read of an archive or a snapshot. */
  public interface Read<T> {
    T get() throws IOException;
  }

  /** Keeps the failure of such a read apart from those of temporary files. */
  public static <T> T reading(Read<T> read) throws StoreFailure {
    try {
      return read.get();
    } catch (IOException failure) {
      throw new StoreFailure(failure);
    }
  }

  static StoreFailure compacted() {
    return new StoreFailure(EtcdError.COMPACTED.message());
  }

  /** Returns whether the request may succeed later. A write may then have been applied. */
  boolean isTemporary() {
    return getCause() instanceof CallFailure call
        && (call.isTemporary()
            || call.code() == Code.INTERNAL
            || call.code() == Code.CANCELED
            || is(EtcdError.TOO_MANY_REQUESTS));
  }

  public boolean isCompacted() {
    return is(EtcdError.COMPACTED);
  }

  public boolean isFutureRevision() {
    return is(EtcdError.FUTURE_REVISION);
  }

  public boolean isDenied() {
    return is(EtcdError.PERMISSION_DENIED) || is(EtcdError.USER_EMPTY);
  }

  boolean isTooLarge() {
    return is(EtcdError.REQUEST_TOO_LARGE);
  }

  public boolean isKeyTooLong() {
    return getCause() instanceof CallFailure call
        && call.code() == Code.INVALID_ARGUMENT
        && call.description().startsWith("the key has ");
  }

  boolean hasTooManyOperations() {
    return is(EtcdError.TOO_MANY_OPERATIONS);
  }

  boolean isUnknownLease() {
    return is(EtcdError.LEASE_NOT_FOUND);
  }

  boolean isUnknownTime() {
    return is(EtcdError.UNKNOWN_TIME);
  }

  private boolean is(EtcdError error) {
    return error.isIn(getMessage());
  }
}
