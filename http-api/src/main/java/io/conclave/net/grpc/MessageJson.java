package io.conclave.net.grpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import io.conclave.json.JsonFactories;
import io.conclave.net.grpc.MessageType.Field;
import io.conclave.net.grpc.MessageType.Kind;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses messages from the JSON form of etcd's gateway: field names as in the schema, 64-bit
 * numbers as strings, bytes in base64, and empty fields omitted. Unknown fields are skipped.
 */
public final class MessageJson {
  /** A longer string must be base64, and is never built as a text. */
  private static final int LONG_BYTES = 1 << 20;

  private static final JsonFactory JSON =
      JsonFactories.builder()
          .streamReadConstraints(JsonFactories.limits().maxStringLength(LONG_BYTES).build())
          .build();

  /** Longer numbers with a fraction or exponent are refused, because their parser is quadratic. */
  private static final int DECIMAL_CHARS_MAX = 100;

  private static final int INTEGER_DIGITS_MAX = 20;

  private final boolean skipsUnknownEnums;

  /** Creates a parser that either skips or refuses the names that an enum lacks. */
  public MessageJson(boolean skipsUnknownEnums) {
    this.skipsUnknownEnums = skipsUnknownEnums;
  }

  /** Reads the first message of the text. An empty text and {@code null} are empty messages. */
  public Message first(MessageType type, Bytes text) throws MalformedMessage {
    return first(type, text, new ReadLimits(ReadLimits.VALUES_MAX));
  }

  /** Reads the first message of the text within the given limits. */
  public Message first(MessageType type, Bytes text, ReadLimits limits) throws MalformedMessage {
    return read(type, text, 1, limits).stream().findFirst().orElseGet(type::create);
  }

  /**
   * Reads the object at the parser's current token, without the limit on the number of fields.
   *
   * @throws JacksonException if the parser's input fails or is not JSON
   */
  public static Message readResponse(MessageType type, JsonParser parser) throws MalformedMessage {
    return new MessageJson(true).readMessage(parser, Bytes.EMPTY, type, ReadLimits.trusted(), 0);
  }

  /** Reads all of the concatenated messages of a streaming call. */
  public List<Message> all(MessageType type, Bytes text) throws MalformedMessage {
    return read(type, text, Integer.MAX_VALUE, new ReadLimits(ReadLimits.VALUES_MAX));
  }

  private List<Message> read(MessageType type, Bytes text, int messagesMax, ReadLimits limits)
      throws MalformedMessage {
    List<Message> messages = new ArrayList<>();
    Bytes source = Bytes.adopt(text.unsafeArray()); // A view would be copied for each field.
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), source.unsafeArray())) {
      while (messages.size() < messagesMax && parser.nextToken() != null) {
        limits.count();
        boolean isNull = parser.currentToken() == JsonToken.VALUE_NULL;
        messages.add(isNull ? type.create() : readMessage(parser, source, type, limits, 0));
      }
      return messages;
    } catch (JacksonIOException undecodable) {
      throw new MalformedMessage("invalid JSON");
    } catch (JacksonException malformed) {
      throw new MalformedMessage("invalid JSON: " + malformed.getOriginalMessage());
    }
  }

  /** The {@code source} is the parser's whole input, or empty if that is a stream. */
  private Message readMessage(
      JsonParser parser, Bytes source, MessageType type, ReadLimits limits, int depth)
      throws MalformedMessage {
    limits.checkDepth(depth);
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw new MalformedMessage("json: expected an object for " + type.name());
    }
    Message message = type.create();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      Optional<Field> field = type.field(parser.currentName());
      JsonToken value = parser.nextToken();
      if (field.isEmpty()) {
        parser.skipChildren();
        continue;
      }
      message.clear(field.get()); // If a name occurs twice, the last value counts, as in etcd.
      if (value != JsonToken.VALUE_NULL) {
        readField(parser, source, message, field.get(), limits, depth);
      }
    }
    return message;
  }

  private void readField(
      JsonParser parser, Bytes source, Message message, Field field, ReadLimits limits, int depth)
      throws MalformedMessage {
    if (!field.repeated()) {
      limits.count();
      if (!isSkipped(parser, field)) {
        message.read(field, readValue(parser, source, field, limits, depth));
      }
      return;
    }
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      throw new MalformedMessage("json: expected an array for " + field.name());
    }
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      limits.count();
      if (!isSkipped(parser, field)) {
        message.read(field, readValue(parser, source, field, limits, depth));
      }
    }
  }

  private boolean isSkipped(JsonParser parser, Field field) {
    return skipsUnknownEnums
        && field.kind() == Kind.ENUM
        && parser.currentToken() == JsonToken.VALUE_STRING
        && !field.values().contains(parser.getString());
  }

  private Object readValue(
      JsonParser parser, Bytes source, Field field, ReadLimits limits, int depth)
      throws MalformedMessage {
    if (field.kind() == Kind.MESSAGE) {
      return readMessage(parser, source, Schema.type(field.type()), limits, depth + 1);
    }
    JsonToken token = parser.currentToken();
    if (field.kind() == Kind.BOOL ? !token.isBoolean() : !token.isScalarValue()) {
      throw wrongType(field, token);
    }
    if (field.kind() == Kind.BYTES && token == JsonToken.VALUE_STRING) {
      return bytes(field, parser, source);
    }
    String text = parser.getString();
    return switch (field.kind()) {
      case BOOL -> token == JsonToken.VALUE_TRUE ? 1L : 0L;
      case BYTES -> throw wrongType(field, token);
      case STRING -> {
        if (token != JsonToken.VALUE_STRING) {
          throw wrongType(field, token);
        }
        yield Bytes.utf8(text);
      }
      case ENUM -> {
        int value = field.values().indexOf(text);
        if (value < 0 && token == JsonToken.VALUE_STRING) {
          throw new MalformedMessage(
              "unknown value \"%s\" for enum %s".formatted(text, field.type()));
        }
        yield value >= 0 ? value : number(field, text);
      }
      case INT64, UINT64, UINT32 -> number(field, text);
      case MESSAGE -> throw new IllegalStateException("read above");
    };
  }

  private static MalformedMessage wrongType(Field field, JsonToken token) {
    return new MalformedMessage("json: %s can't be a %s".formatted(field.name(), token));
  }

  /**
   * Decodes the base64 of the current string. It is taken from the source if possible, because the
   * parser's text would take six times its length.
   */
  private static Bytes bytes(Field field, JsonParser parser, Bytes source) throws MalformedMessage {
    int quote =
        source.length() < LONG_BYTES ? -1 : (int) parser.currentTokenLocation().getByteOffset();
    try {
      byte[] text = quote < 0 ? parser.getString().getBytes(ISO_8859_1) : unescaped(source, quote);
      // Go skips the line ends that MIME encoders write. Java's MIME decoder would skip any junk.
      int length = 0;
      boolean isUrlSafe = false;
      for (byte each : text) {
        isUrlSafe |= each == '-' || each == '_';
        if (each != '\n' && each != '\r') {
          text[length++] = each;
        }
      }
      Base64.Decoder decoder = isUrlSafe ? Base64.getUrlDecoder() : Base64.getDecoder();
      ByteBuffer decoded = decoder.decode(ByteBuffer.wrap(text, 0, length));
      return Bytes.adopt(decoded.array()).slice(0, decoded.limit());
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      throw new MalformedMessage("illegal base64 data in " + field.name());
    }
  }

  /**
   * Returns the string that begins at a quote, padded with line ends. A character that base64
   * cannot have becomes a space.
   */
  private static byte[] unescaped(Bytes source, int quote) {
    byte[] json = source.unsafeArray();
    int end = quote + 1;
    while (json[end] != '"') {
      end++;
    }
    byte[] text = new byte[end - quote - 1];
    int length = 0;
    for (int at = quote + 1; at < end; at++) {
      int next = json[at];
      if (next == '\\' && json[++at] == 'u') {
        next = HexFormat.fromHexDigits(new String(json, at + 1, 4, ISO_8859_1));
        at += 4;
      } else if (next == '\\') {
        next = json[at] == '/' ? '/' : json[at] == 'n' || json[at] == 'r' ? '\n' : ' ';
      }
      text[length++] = (byte) (next > Byte.MAX_VALUE ? ' ' : next);
    }
    Arrays.fill(text, length, text.length, (byte) '\n');
    return text;
  }

  private static Long number(Field field, String text) throws MalformedMessage {
    try {
      String digits = asInteger(text);
      return field.kind() == Kind.UINT64 ? Long.parseUnsignedLong(digits) : Long.parseLong(digits);
    } catch (NumberFormatException | ArithmeticException none) {
      throw new MalformedMessage("json: %s is not a number".formatted(field.name()));
    }
  }

  /** Rewrites a whole number such as {@code 30.0}, {@code 3e1} or {@code -0} in plain digits. */
  private static String asInteger(String text) {
    if (text.length() > DECIMAL_CHARS_MAX) {
      return text;
    }
    BigDecimal number = new BigDecimal(text).stripTrailingZeros();
    return number.scale() <= 0 && number.scale() > -INTEGER_DIGITS_MAX
        ? number.toPlainString()
        : text;
  }
}
