package io.conclave.testkit.golden;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads JSON values out of a text, one after another. Recordings have placeholders such as {@code
 * <idx:+1>} in the place of numbers: Jackson is shown as many digits, and each leaf is spelled as
 * in the text.
 */
public final class JsonParser {
  private static final Pattern STRING_OR_PLACEHOLDER =
      Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|(<[a-zA-Z0-9]+(?::[+-]?\\d+)?>)");
  private static final JsonFactory JACKSON =
      JsonFactory.builder()
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(500).build())
          .build();

  private final String text;
  private final char[] shown;
  private int at;

  JsonParser(String text) {
    this.text = text;
    this.shown = text.toCharArray();
    for (Matcher found = STRING_OR_PLACEHOLDER.matcher(text); found.find(); ) {
      if (found.start(1) >= 0) {
        Arrays.fill(shown, found.start(), found.end(), '1');
      }
    }
  }

  /**
   * Reads a text that holds one value.
   *
   * @throws IllegalArgumentException when it is not JSON
   */
  public static Json parse(String text) {
    JsonParser parser = new JsonParser(text);
    Json value = parser.next();
    if (!text.substring(parser.at).isBlank()) {
      throw new IllegalArgumentException("more than one value at " + parser.at);
    }
    return value;
  }

  /** How far into the text the values read so far reach. */
  int position() {
    return at;
  }

  /**
   * Reads the next value; what follows it stays.
   *
   * @throws IllegalArgumentException when there is none
   */
  Json next() {
    try (var tokens =
        JACKSON.createParser(ObjectReadContext.empty(), shown, at, shown.length - at)) {
      tokens.nextToken();
      Json value = value(tokens);
      boolean isLeaf = tokens.currentToken().isScalarValue();
      at = start(tokens) + (isLeaf ? value.text().length() : 1);
      return value;
    } catch (IOException | JacksonException noJson) {
      throw new IllegalArgumentException(noJson.getMessage(), noJson);
    }
  }

  private Json value(tools.jackson.core.JsonParser tokens) throws IOException {
    return switch (tokens.currentToken()) {
      case null -> throw new IOException("value expected at " + at);
      case START_OBJECT -> {
        List<Json.Member> members = new ArrayList<>();
        while (tokens.nextToken() != JsonToken.END_OBJECT) {
          Json.Str name = (Json.Str) value(tokens);
          tokens.nextToken();
          members.add(new Json.Member(name.text(), name.value(), value(tokens)));
        }
        yield new Json.Obj(members);
      }
      case START_ARRAY -> {
        List<Json> elements = new ArrayList<>();
        while (tokens.nextToken() != JsonToken.END_ARRAY) {
          elements.add(value(tokens));
        }
        yield new Json.Arr(elements);
      }
      case PROPERTY_NAME, VALUE_STRING -> {
        String meant = tokens.getString();
        Matcher spelled = STRING_OR_PLACEHOLDER.matcher(text);
        spelled.find(start(tokens));
        yield new Json.Str(spelled.group(), meant);
      }
      default ->
          new Json.Literal(text.substring(start(tokens), start(tokens) + tokens.getStringLength()));
    };
  }

  private int start(tools.jackson.core.JsonParser tokens) {
    return at + (int) tokens.currentTokenLocation().getCharOffset();
  }
}
