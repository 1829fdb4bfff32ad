package io.conclave.json;

import io.conclave.base.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.function.Consumer;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Writes Conclave's own JSON formats with Jackson. Unlike etcd's, they need not match Go's. */
public final class JsonDocument {
  private static final JsonFactory UNICODE = JsonFactories.create();
  private static final JsonFactory ASCII =
      JsonFactories.builder().highestNonEscapedChar(127).build();

  private JsonDocument() {}

  /** Returns a JSON object with these fields, in UTF-8. */
  public static Bytes of(Consumer<JsonGenerator> fields) {
    return write(UNICODE, fields);
  }

  /** Returns a JSON object in ASCII, because some other characters control a terminal. */
  public static String forTerminal(Consumer<JsonGenerator> fields) {
    return write(ASCII, fields).utf8();
  }

  public static void writeStrings(JsonGenerator json, String name, List<String> texts) {
    json.writeName(name);
    json.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }

  private static Bytes write(JsonFactory factory, Consumer<JsonGenerator> fields) {
    var bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = factory.createGenerator(ObjectWriteContext.empty(), bytes)) {
      json.writeStartObject();
      fields.accept(json);
      json.writeEndObject();
    }
    return Bytes.adopt(bytes.toByteArray());
  }
}
