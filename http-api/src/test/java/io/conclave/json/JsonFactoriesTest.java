package io.conclave.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.databind.json.JsonMapper;

final class JsonFactoriesTest {
  private final JsonMapper json = JsonMappers.create();

  @Test
  void onlyCharactersBeyondTheBasicPlaneAreEscaped() {
    assertEquals(
        "\"/\u00e4\\uD83D\\uDE00\"",
        new String(json.writeValueAsBytes("/\u00e4\ud83d\ude00"), UTF_8));
  }

  @Test
  void inputMayHaveAThousandLevels() {
    assertTrue(json.readTree("[".repeat(1_000) + "]".repeat(1_000)).isArray());
    assertThrows(
        StreamConstraintsException.class,
        () -> json.readTree("[".repeat(1_001) + "]".repeat(1_001)));
  }

  @Test
  void textAfterTheValueIsIgnored() {
    assertTrue(json.readTree("{} and more").isObject());
  }
}
