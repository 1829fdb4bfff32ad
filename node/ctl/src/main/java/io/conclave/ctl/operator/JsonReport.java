package io.conclave.ctl.operator;

import io.conclave.json.JsonFactories;
import java.io.StringWriter;
import java.util.List;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Writes the JSON object that a command prints. */
final class JsonReport {
  @FunctionalInterface
  interface Fields {
    void writeTo(JsonGenerator json);
  }

  private JsonReport() {}

  static String of(Fields fields) {
    var text = new StringWriter();
    // Some characters beyond ASCII control a terminal.
    JsonFactory factory = JsonFactories.builder().highestNonEscapedChar(127).build();
    try (JsonGenerator json = factory.createGenerator(ObjectWriteContext.empty(), text)) {
      json.writeStartObject();
      fields.writeTo(json);
      json.writeEndObject();
    }
    return text.toString();
  }

  static void writeStrings(JsonGenerator json, String name, List<String> texts) {
    json.writeName(name);
    json.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }
}
