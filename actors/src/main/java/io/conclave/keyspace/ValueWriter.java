package io.conclave.keyspace;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.key.HeapBytes;
import java.util.function.Consumer;

/**
 * Writes the values in the records of a snapshot. In format 2, a value is its length and its bytes.
 * In format 3, a large value is a number instead, which refers to a value that was passed on
 * separately. {@link ValueReader} reads both.
 */
interface ValueWriter {
  /** In format 3, a length from here on stands for a number, beginning with 0. */
  int FIRST_REFERENCE = HeapBytes.SHARED_VALUE_BYTES_MIN;

  /** Format 2. It reads every value that is on disk. */
  ValueWriter INLINE = (out, value) -> out.writeBytes(value.read());

  void write(BinaryWriter out, Value value);

  /** Format 3. It passes each large value on once, however many records refer to it. */
  final class Numbering implements ValueWriter {
    private final Consumer<Value> large;

    /**
     * A hash table by identity, with open addressing. An {@code IdentityHashMap} with boxed numbers
     * would take twice the memory.
     */
    private Value[] values = new Value[64];

    private int[] numbers = new int[values.length];
    private int count;

    Numbering(Consumer<Value> large) {
      this.large = large;
    }

    @Override
    public void write(BinaryWriter out, Value value) {
      if (value instanceof Bytes && value.length() < FIRST_REFERENCE) {
        INLINE.write(out, value);
      } else {
        out.writeVarint((long) FIRST_REFERENCE + numberOf(value));
      }
    }

    private int numberOf(Value value) {
      if (count > values.length / 4 * 3) {
        grow();
      }
      int slot = slotOf(value);
      if (values[slot] == null) {
        values[slot] = value;
        numbers[slot] = count++;
        large.accept(value);
      }
      return numbers[slot];
    }

    private int slotOf(Value value) {
      int mask = values.length - 1;
      int slot = System.identityHashCode(value) & mask;
      while (values[slot] != null && values[slot] != value) {
        slot = slot + 1 & mask;
      }
      return slot;
    }

    private void grow() {
      Value[] oldValues = values;
      int[] oldNumbers = numbers;
      values = new Value[2 * oldValues.length];
      numbers = new int[values.length];
      for (int i = 0; i < oldValues.length; i++) {
        if (oldValues[i] != null) {
          int slot = slotOf(oldValues[i]);
          values[slot] = oldValues[i];
          numbers[slot] = oldNumbers[i];
        }
      }
    }
  }
}
