package io.conclave.json;

import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Configures Jackson's mappers. This is apart from {@link JsonFactories}, because most commands
 * start faster without the classes of a mapper.
 */
public final class JsonMappers {
  private JsonMappers() {}

  /** Returns a new mapper that reads one value and ignores any text after it. */
  public static JsonMapper create() {
    return builder().build();
  }

  /** Begins a mapper with the settings of {@link #create}. */
  public static JsonMapper.Builder builder() {
    return JsonMapper.builder(JsonFactories.create())
        .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  }
}
