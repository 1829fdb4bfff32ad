package io.conclave.api.admin;

import io.conclave.json.JsonFactories;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.apache.pekko.util.ByteString;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Writes Conclave's own JSON formats with Jackson. Unlike etcd's, they need not match Go's. */
final class JsonDocument {
  private static final JsonFactory FACTORY = JsonFactories.create();

  /** Writes the fields of an object. */
  @FunctionalInterface
  interface Fields {
    void write(JsonGenerator json);
  }

  private JsonDocument() {}

  /** Returns a JSON object with these fields, in UTF-8. */
  static ByteString of(Fields fields) {
    var bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
    }
    return ByteString.fromArrayUnsafe(bytes.toByteArray());
  }

  static void writeStrings(JsonGenerator json, String name, List<String> texts) {
    json.writeName(name);
    json.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }
}
