package io.conclave.ctl.connection;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.json.JsonFactories;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/**
 * A JSON value from a response. A value that is missing or has another type reads as empty, zero or
 * false, as it does in Go clients.
 *
 * @param text the text of a string, number or boolean
 * @param raw the value as the server wrote it, including quotes, so it can be printed with the same
 *     escapes
 * @param isObject whether the value is an object, even an empty one
 */
public record Json(
    String text, Bytes raw, List<Json> items, Map<String, Json> fields, boolean isObject) {
  /**
   * Parser factory with raised limits: keys may be nested a thousand levels deep, and a snapshot
   * may hold a whole store in one string.
   */
  private static final JsonFactory FACTORY =
      JsonFactories.builder()
          .streamReadConstraints(
              JsonFactories.limits()
                  .maxNestingDepth(3_000)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  public static final Json NONE = new Json("", Bytes.EMPTY, List.of(), Map.of(), false);

  /**
   * Parses a complete document.
   *
   * @throws IOException if the text is not JSON
   */
  public static Json parse(Bytes text) throws IOException {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text.unsafeArray())) {
      if (parser.nextToken() == null) {
        throw new IOException("nothing");
      }
      return value(parser, text);
    } catch (JacksonException malformed) {
      throw JsonFactories.checked(malformed);
    }
  }

  /** Parses the body of a response. One that is not JSON has no fields. */
  public static Json parseOrNone(Bytes text) {
    try {
      return parse(text);
    } catch (IOException none) {
      return NONE;
    }
  }

  /** Returns a streaming parser, for long responses. It fails with a {@link JacksonException}. */
  public static JsonParser stream(InputStream text) {
    return FACTORY.createParser(ObjectReadContext.empty(), text);
  }

  /** Creates a request with a JSON body. */
  public static Request request(String method, String target, String body) {
    return new Request(
        method, target, Map.of("Content-Type", "application/json"), Bytes.utf8(body));
  }

  /** Returns the text as a quoted JSON string. */
  public static String quote(String text) {
    return '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
  }

  /** Returns the texts as a JSON array of strings. */
  public static String list(List<String> texts) {
    List<String> quoted = new ArrayList<>();
    texts.forEach(text -> quoted.add(quote(text)));
    return "[" + String.join(",", quoted) + "]";
  }

  public Json at(String name) {
    return fields.getOrDefault(name, NONE);
  }

  public boolean isTrue() {
    return text.equals("true");
  }

  public long number() {
    return number(text);
  }

  /** Parses a number, or returns zero if the text is not one. */
  public static long number(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException none) {
      return 0;
    }
  }

  /** Returns the text of each item of this array. */
  public List<String> texts() {
    List<String> texts = new ArrayList<>();
    items.forEach(item -> texts.add(item.text));
    return texts;
  }

  private static Json value(JsonParser parser, Bytes all) {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.START_OBJECT) {
      Map<String, Json> fields = new HashMap<>();
      while (parser.nextToken() != JsonToken.END_OBJECT) {
        String name = parser.currentName();
        parser.nextToken();
        fields.put(name, value(parser, all));
      }
      return new Json("", Bytes.EMPTY, List.of(), fields, true);
    }
    if (token == JsonToken.START_ARRAY) {
      List<Json> items = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        items.add(value(parser, all));
      }
      return new Json("", Bytes.EMPTY, items, Map.of(), false);
    }
    if (token == JsonToken.VALUE_NULL) {
      return NONE;
    }
    int start = (int) parser.currentTokenLocation().getByteOffset();
    String text = parser.getString();
    int end = (int) parser.currentLocation().getByteOffset();
    return new Json(text, all.slice(start, end), List.of(), Map.of(), false);
  }
}
