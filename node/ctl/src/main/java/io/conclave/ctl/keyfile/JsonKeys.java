package io.conclave.ctl.keyfile;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.json.JsonFactories;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.core.json.JsonFactory;

/** Reads the JSON of a dump, or that of a response to a range request. */
final class JsonKeys {
  private static final Bytes BINARY = Bytes.utf8(KeyFile.BINARY);

  private static final JsonFactory JSON =
      JsonFactories.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              JsonFactories.limits()
                  .maxStringLength(KeyFile.TEXT_LENGTH_MAX)
                  .maxNameLength(KeyFile.LINE_CHARS_MAX)
                  .build())
          .build();

  private final JsonParser json;
  private final KeyFile.Visitor visitor;

  /**
   * The fields that are keys in a dump, but not in a response, which may show itself only later.
   */
  private final List<Field> doubtful = new ArrayList<>();

  private boolean isResponse;
  private long firstOwnLine;
  private boolean hasKvs;
  private boolean hasValue;

  private record Field(String name, Bytes text, long line) {}

  private JsonKeys(JsonParser json, KeyFile.Visitor visitor) {
    this.json = json;
    this.visitor = visitor;
  }

  static void read(SourceLines lines, KeyFile.Visitor visitor) throws IOException {
    try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), lines)) {
      while (json.nextToken() != null) {
        new JsonKeys(json, visitor).readObject();
      }
    } catch (UnexpectedEndOfInputException cut) {
      throw new MalformedKeyFile(lines.line(), "the JSON was cut off: make a new dump");
    } catch (StreamConstraintsException huge) {
      throw KeyFile.tooLong(lines.line());
    } catch (JacksonIOException unreadable) {
      throw JsonFactories.checked(unreadable);
    } catch (JacksonException malformed) {
      throw new MalformedKeyFile(
          malformed.getLocation() == null ? lines.line() : malformed.getLocation().getLineNr(),
          "the JSON is malformed or was cut off",
          ": " + malformed.getOriginalMessage());
    }
  }

  private long line() {
    return json.currentTokenLocation().getLineNr();
  }

  private void readObject() throws IOException {
    require(JsonToken.START_OBJECT);
    while (json.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = json.currentName();
      long line = line();
      JsonToken value = json.nextToken();
      if (name.equals("header") && value == JsonToken.START_OBJECT) {
        isResponse = true;
        json.skipChildren();
      } else if (name.equals("kvs") && value == JsonToken.START_ARRAY) {
        isResponse = true;
        while (json.nextToken() != JsonToken.END_ARRAY) {
          readKeyValue();
        }
      } else if ((name.equals("count") || name.equals("more")) && doubtful.size() < 2) {
        doubtful.add(new Field(name, scalar(), line));
      } else {
        firstOwnLine = firstOwnLine == 0 ? line : firstOwnLine;
        add(new Field(name, scalar(), line));
      }
    }
    if (isResponse) {
      endResponse();
    } else {
      for (Field field : doubtful) {
        add(field);
      }
    }
  }

  private void endResponse() throws MalformedKeyFile {
    if (firstOwnLine != 0) {
      throw new MalformedKeyFile(
          firstOwnLine,
          "'etcdctl get -w json' has no such field, and in a dump, header and kvs must be text");
    }
    if (hasKvs && !hasValue) {
      throw new MalformedKeyFile(
          line(),
          "no key has a value, as with --keys-only: if they are really empty, use conclavectl"
              + " dump");
    }
    if (doubtful.stream()
        .anyMatch(field -> field.name.equals("more") && field.text.utf8().equals("true"))) {
      visitor.partial();
    }
  }

  private void readKeyValue() throws IOException {
    require(JsonToken.START_OBJECT);
    long line = line();
    Bytes key = Bytes.EMPTY;
    Bytes value = Bytes.EMPTY;
    boolean isLeased = false;
    while (json.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = json.currentName();
      json.nextToken();
      switch (name) {
        case "key" -> key = KeyFile.ofBase64(scalar().utf8(), line());
        case "value" -> {
          value = KeyFile.ofBase64(scalar().utf8(), line());
          hasValue = true;
        }
        case "lease" -> isLeased = !scalar().utf8().equals("0");
        default -> json.skipChildren();
      }
    }
    hasKvs = true;
    if (isLeased) {
      visitor.leased(key);
    } else {
      visitor.entry(key, value, line);
    }
  }

  private void require(JsonToken wanted) throws MalformedKeyFile {
    if (json.currentToken() != wanted) {
      throw new MalformedKeyFile(line(), "an object must begin here");
    }
  }

  /** A number stays the text that was typed. */
  private Bytes scalar() throws IOException {
    if (json.currentToken().isStructStart()) {
      throw KeyFile.nested(line());
    }
    if (json.currentToken() == JsonToken.VALUE_NULL) {
      throw new MalformedKeyFile(line(), "null is no value: write a string, or leave the key out");
    }
    var bytes = new TextBytes(line());
    // A large text is encoded piece by piece, and never becomes one string.
    try (var encoder = new OutputStreamWriter(bytes, UTF_8.newEncoder())) {
      copyString(encoder);
    } catch (CharacterCodingException halfOfPair) {
      throw KeyFile.noCharacter(line());
    }
    return bytes.toBytes();
  }

  private void copyString(Writer to) throws IOException {
    try {
      json.getString(to);
    } catch (JacksonIOException failed) {
      throw JsonFactories.checked(failed);
    }
  }

  private void add(Field field) throws IOException {
    visitor.entry(
        bytesOf(KeyFile.ofText(field.name, field.line), field.line),
        bytesOf(field.text, field.line),
        field.line);
  }

  static Bytes bytesOf(Bytes text, long line) throws MalformedKeyFile {
    return text.startsWith(BINARY)
        ? KeyFile.ofBase64(text.slice(BINARY.length(), text.length()).utf8(), line)
        : text;
  }
}
