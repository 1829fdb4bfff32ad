package io.conclave.keyspace;

import io.conclave.base.Value;

/** A value in a file. Those who read many such values do so in their {@link FileOrder}. */
public interface PlacedValue extends Value {
  /** Returns a number, not below 0, that grows with the value's file and its offset there. */
  long place();
}
