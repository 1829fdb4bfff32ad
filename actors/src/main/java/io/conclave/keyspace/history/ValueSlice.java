package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import org.jspecify.annotations.Nullable;

/** A small value that shares one stored value with its neighbours. */
record ValueSlice(Value whole, int offset, int length) implements Value {
  @Override
  public @Nullable Bytes cachedOrNull() {
    Bytes cached = whole.cachedOrNull();
    return cached == null ? null : cached.slice(offset, offset + length);
  }

  /** Caches the whole, because the neighbours are usually read next. */
  @Override
  public Bytes read() {
    return whole.readAndCache().slice(offset, offset + length);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Value that && read().equals(that.read());
  }

  @Override
  public int hashCode() {
    return read().hashCode();
  }
}
