package io.conclave.fake;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A value that behaves as if it were on disk. The tests of http-api and node compile it too. */
public class FakeDiskValue implements Value {
  private final Bytes bytes;
  private final Runnable onRead;
  private final BooleanSupplier isCached;

  /**
   * Creates a value that is never cached. {@code onRead} may count a read, or fail it with an
   * {@link UnreadableValue}.
   */
  public FakeDiskValue(Bytes bytes, Runnable onRead) {
    this(bytes, onRead, () -> false);
  }

  public FakeDiskValue(Bytes bytes, Runnable onRead, BooleanSupplier isCached) {
    this.bytes = bytes;
    this.onRead = onRead;
    this.isCached = isCached;
  }

  @Override
  public int length() {
    return bytes.length();
  }

  @Override
  public @Nullable Bytes cachedOrNull() {
    return isCached.getAsBoolean() ? bytes : null;
  }

  @Override
  public Bytes read() {
    onRead.run();
    return bytes;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes operand
        ? matches(operand)
        : other instanceof Value value && read().equals(value.read());
  }

  @Override
  public int hashCode() {
    return read().hashCode();
  }

  /** Compares the value with bytes in the heap. That is a read, unless a test overrides it. */
  protected boolean matches(Bytes operand) {
    return read().equals(operand);
  }
}
