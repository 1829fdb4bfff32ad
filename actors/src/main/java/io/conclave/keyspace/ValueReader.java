package io.conclave.keyspace;

import io.conclave.base.BinaryReader;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;
import io.conclave.keyspace.key.ValueKeeper;
import java.util.ArrayList;
import java.util.List;

/** Reads the values that a {@link ValueWriter} wrote into the records of one snapshot. */
final class ValueReader {
  private final ValueKeeper keeper;
  private final List<Value> numbered = new ArrayList<>();
  private boolean hasReferences;

  ValueReader(ValueKeeper keeper) {
    this.keeper = keeper;
  }

  /** Switches to format 3. */
  void expectReferences() {
    hasReferences = true;
  }

  /** Adds the large value with the next number. */
  void add(Value large) {
    numbered.add(keeper.keepIfLarge(large));
  }

  Value read(BinaryReader in) {
    if (!hasReferences) {
      return keeper.keepIfLarge(in.readBytes());
    }
    long length = in.readNatural();
    long number = length - ValueWriter.FIRST_REFERENCE;
    if (number >= numbered.size()) {
      throw new MalformedData("a record refers to the unknown value " + number);
    }
    return number < 0 ? in.readBytes((int) length) : numbered.get((int) number);
  }
}
