package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Follows the access log of a member, across a rotation by another program too. */
final class AccessLines {
  private static final ObjectMapper JSON = JsonMappers.create();

  private final Path file;
  private int taken;

  AccessLines(Path file) {
    this.file = file;
  }

  /** Returns the complete lines, without those of the harness's probes. */
  List<JsonNode> all() throws IOException {
    String text = Files.exists(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
    List<JsonNode> lines = new ArrayList<>();
    for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
      JsonNode parsed = JSON.readTree(line);
      if (!parsed
          .path("call")
          .asString()
          .matches("GET /(health|version|metrics|v2/members/leader|v2/stats/self)")) {
        lines.add(parsed);
      }
    }
    return lines;
  }

  /** Waits for the next line, which must have this call and this result. */
  JsonNode next(String call, String result) throws Exception {
    await("a line for " + call, () -> all().size() > taken);
    JsonNode line = all().get(taken++);
    assertEquals(
        List.of(call, result),
        List.of(line.path("call").asString(), line.path("result").asString()),
        line::toString);
    for (String field : List.of("time", "user", "address", "keys", "status", "revision")) {
      assertTrue(line.has(field), () -> field + " of " + line);
    }
    return line;
  }

  /** Passes over the lines up to the next one of this call. */
  void skipThrough(String call) throws Exception {
    do {
      await("a line for " + call, () -> all().size() > taken);
    } while (!all().get(taken++).path("call").asString().equals(call));
  }

  /** Returns the keys of a line, as "op key" or "op key..end". */
  static List<String> keys(JsonNode line) {
    return line.required("keys")
        .valueStream()
        .map(keys ->
            keys.path("op").asString()
                + " "
                + keys.path("key").asString()
                + (keys.has("range_end") ? ".." + keys.path("range_end").asString() : ""))
        .toList();
  }
}
