package io.conclave.persistence.backup;

import io.conclave.base.Value;

/** A value that is still in the file of an import. A restore copies such values in file order. */
public interface PlacedValue extends Value {
  /** Returns the position of the first byte in its file. */
  long offset();
}
