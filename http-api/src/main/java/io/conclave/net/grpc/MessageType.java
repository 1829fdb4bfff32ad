package io.conclave.net.grpc;

import static io.conclave.base.Require.require;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The schema of one message type: its fields, with the numbers and names of its {@code .proto}
 * file. It is used for both encodings, {@link Protobuf} and {@link MessageJson}.
 */
public final class MessageType {
  private final String name;
  private final Supplier<Message> constructor;
  private final List<Field> fields;
  private final Map<String, Field> byName = new HashMap<>();
  private final Field[] byNumber;

  /** The number of the field in each slot, which is all that {@link Protobuf} needs to encode. */
  final int[] numbers;

  /** The kind of value that a field holds. */
  public enum Kind {
    BYTES,
    STRING,
    BOOL,
    INT64,
    UINT64,
    /** Written as a number in JSON, whereas 64-bit integers are strings. */
    UINT32,
    ENUM,
    MESSAGE
  }

  /**
   * One field of a message type.
   *
   * @param type the name of the field's type without its package
   * @param values the names of an enum's values, in order; empty for other kinds
   * @param inOneof whether reading this field clears the other members of the message's oneof
   * @param slot the index at which a {@link Message} stores the field's value
   */
  public record Field(
      String name,
      int number,
      Kind kind,
      String type,
      List<String> values,
      boolean repeated,
      boolean inOneof,
      int slot) {
    boolean isNumber() {
      return switch (kind) {
        case BYTES, STRING, MESSAGE -> false;
        case BOOL, INT64, UINT64, UINT32, ENUM -> true;
      };
    }
  }

  MessageType(String name, Supplier<Message> constructor, List<Field> fields) {
    this.constructor = constructor;
    this.name = name;
    this.fields = List.copyOf(fields);
    this.byNumber = new Field[1 + fields.stream().mapToInt(Field::number).max().orElse(0)];
    this.numbers = new int[fields.size()];
    for (Field field : fields) {
      numbers[field.slot] = field.number;
      require(byNumber[field.number] == null, "%s has two fields %d", name, field.number);
      byNumber[field.number] = field;
      byName.put(field.name, field);
      byName.put(camelCase(field.name), field);
    }
  }

  /** Returns the alternative JSON name of a field: {@code sortOrder} for {@code sort_order}. */
  private static String camelCase(String name) {
    StringBuilder camel = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      boolean joins = name.charAt(i) == '_' && i + 1 < name.length();
      camel.append(joins ? Character.toUpperCase(name.charAt(++i)) : name.charAt(i));
    }
    return camel.toString();
  }

  /** Returns an empty message of this type. */
  Message create() {
    return constructor.get();
  }

  public String name() {
    return name;
  }

  /** Returns the fields in the order of their numbers, in which they are also written as JSON. */
  public List<Field> fields() {
    return fields;
  }

  Optional<Field> field(int number) {
    return number < byNumber.length ? Optional.ofNullable(byNumber[number]) : Optional.empty();
  }

  Optional<Field> field(String spelled) {
    return Optional.ofNullable(byName.get(spelled));
  }
}
