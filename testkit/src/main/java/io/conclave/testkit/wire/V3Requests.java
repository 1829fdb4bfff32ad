package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Builds requests for the JSON gateway of the v3 API. The templates use ' for ". */
public final class V3Requests {
  private V3Requests() {}

  /**
   * @param path below {@code /v3/}, such as {@code kv/txn}
   * @param template of the JSON body, for {@link String#formatted}
   */
  public static WireRequest post(String path, String template, Object... arguments) {
    return new WireRequest(
        "POST",
        "/v3/" + path,
        List.of(new WireHeader("Content-Type", "application/json")),
        Optional.of(Bytes.utf8(template.formatted(arguments).replace('\'', '"'))));
  }

  /** The JSON fields that select all keys below a directory, without braces. */
  public static String below(String directory) {
    return "'key':'%s','range_end':'%s'"
        .formatted(encode(directory + "/"), encode(directory + "0"));
  }

  public static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /** The text of a field in base64; empty if the field is missing. */
  public static String decode(JsonNode field) {
    return new String(Base64.getDecoder().decode(field.asString("")), StandardCharsets.UTF_8);
  }
}
