package io.conclave.keyspace;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.key.HeapBytes;
import java.util.ArrayList;
import java.util.List;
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
    private static final int CHUNK_VALUES = 1 << 10;

    private final Consumer<Value> large;

    /**
     * The values by their number. Scattered writes to one large array of references would make the
     * collector scan it again and again, and only a marking of the whole heap would free it.
     */
    private final List<Value[]> chunks = new ArrayList<>();

    /**
     * A hash table with open addressing. A slot is 0, or has a value's identity hash in its upper
     * half and its number plus one in its lower half. So the table grows without visiting a value.
     */
    private long[] slots = new long[64];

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

    int numberOf(Value value) {
      int hash = System.identityHashCode(value);
      int mask = slots.length - 1;
      for (int at = hash & mask; slots[at] != 0; at = (at + 1) & mask) {
        int number = (int) slots[at] - 1;
        if (slots[at] >> Integer.SIZE == hash
            && chunks.get(number / CHUNK_VALUES)[number % CHUNK_VALUES] == value) {
          return number;
        }
      }
      if (count > slots.length / 4 * 3) {
        grow();
      }
      if (count % CHUNK_VALUES == 0) {
        chunks.add(new Value[CHUNK_VALUES]);
      }
      chunks.getLast()[count % CHUNK_VALUES] = value;
      insert(((long) hash << Integer.SIZE) | (count + 1));
      large.accept(value);
      return count++;
    }

    private void insert(long slot) {
      int mask = slots.length - 1;
      int at = (int) (slot >> Integer.SIZE) & mask;
      while (slots[at] != 0) {
        at = (at + 1) & mask;
      }
      slots[at] = slot;
    }

    private void grow() {
      long[] old = slots;
      slots = new long[2 * old.length];
      for (long slot : old) {
        if (slot != 0) {
          insert(slot);
        }
      }
    }
  }
}
