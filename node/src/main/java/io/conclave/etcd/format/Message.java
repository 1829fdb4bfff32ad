package io.conclave.etcd.format;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import java.util.ArrayList;
import java.util.List;

/**
 * A protobuf message, decoded without a schema as a list of fields. As in protobuf, if a field
 * number repeats, the last value wins.
 */
public record Message(List<Field> fields) {
  private static final Field ABSENT = new Field(0, 0, Bytes.EMPTY);

  /**
   * One field of a message.
   *
   * @param value the value of a numeric field; otherwise 0
   * @param bytes the content of a string, bytes or message field; otherwise empty
   */
  public record Field(int number, long value, Bytes bytes) {}

  /** Reads a whole message, or throws {@link MalformedData}. */
  public static Message of(Bytes encoded) {
    var in = new BinaryReader(encoded);
    List<Field> fields = new ArrayList<>();
    while (in.remaining() > 0) {
      long tag = in.readVarint();
      int number = (int) (tag >>> 3);
      if (number <= 0) {
        throw new MalformedData("a field without a number");
      }
      fields.add(
          switch ((int) tag & 7) {
            case 0 -> new Field(number, in.readVarint(), Bytes.EMPTY);
            case 1 -> new Field(number, Long.reverseBytes(in.readLong()), Bytes.EMPTY);
            case 2 -> new Field(number, 0, in.readBytes());
            default -> throw new MalformedData("a field of an unknown type");
          });
    }
    return new Message(fields);
  }

  public boolean has(int number) {
    return last(number) != ABSENT;
  }

  /** Returns a numeric field, or 0 if it is absent. */
  public long number(int number) {
    return last(number).value;
  }

  public boolean isTrue(int number) {
    return last(number).value != 0;
  }

  /** Returns the bytes of a field, which are empty if it is absent. */
  public Bytes bytes(int number) {
    return last(number).bytes;
  }

  /** The message in a field; it has no fields if the field is absent. */
  public Message message(int number) {
    return of(bytes(number));
  }

  /** All messages of a repeated field. */
  public List<Message> messages(int number) {
    return fields.stream()
        .filter(field -> field.number == number)
        .map(field -> of(field.bytes))
        .toList();
  }

  /** All texts of a repeated field. */
  public List<String> texts(int number) {
    return fields.stream()
        .filter(field -> field.number == number)
        .map(field -> field.bytes.utf8())
        .toList();
  }

  private Field last(int number) {
    for (int i = fields.size() - 1; i >= 0; i--) {
      if (fields.get(i).number == number) {
        return fields.get(i);
      }
    }
    return ABSENT;
  }
}
