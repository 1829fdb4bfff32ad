package io.conclave.display;

import io.conclave.base.Bytes;
import io.conclave.display.Structure.Fields;
import io.conclave.display.Structure.Items;
import io.conclave.display.Structure.Literal;
import io.conclave.display.Structure.Text;
import io.conclave.json.JsonFactories;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/** Reads a JSON object or array. Numbers keep their spelling, so no digit is lost. */
final class JsonDecoder {
  /** Without a table of names, the factory retains nothing of the values that it has read. */
  private static final JsonFactory FACTORY =
      JsonFactories.builder().disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

  private final JsonParser parser;
  private int nodes;

  private JsonDecoder(JsonParser parser) {
    this.parser = parser;
  }

  /** Returns empty for other text, for repeated names, and beyond the limits of a structure. */
  static Optional<Structure> decode(Bytes value) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), value.utf8())) {
      JsonToken first = parser.nextToken();
      if (first == null || !first.isStructStart()) {
        return Optional.empty();
      }
      Structure content = new JsonDecoder(parser).read(0);
      return parser.nextToken() == null ? Optional.of(content) : Optional.empty();
    } catch (JacksonException otherText) {
      return Optional.empty();
    }
  }

  private Structure read(int depth) {
    if (depth > Structure.DEPTH_MAX || ++nodes > Structure.NODES_MAX) {
      throw new StreamReadException(parser, "too deep or too large");
    }
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        Map<String, Structure> fields = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          String name = parser.currentName();
          parser.nextToken();
          if (fields.put(name, read(depth + 1)) != null) {
            throw new StreamReadException(parser, "a repeated name would hide a value");
          }
        }
        yield new Fields(fields);
      }
      case START_ARRAY -> {
        List<Structure> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(read(depth + 1));
        }
        yield new Items(items, false);
      }
      case VALUE_STRING -> new Text(parser.getString());
      default -> new Literal(parser.getString());
    };
  }
}
