package io.conclave.json;

import java.io.IOException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.core.json.JsonWriteFeature;

/**
 * Configures Jackson's parsers and generators, so that limits and output do not follow the
 * library's defaults.
 */
public final class JsonFactories {
  private static final int DEPTH_MAX = 1_000;
  private static final int STRING_CHARS_MAX = 20_000_000;

  private JsonFactories() {}

  /** Returns a new factory with the usual limits. */
  public static JsonFactory create() {
    return builder().build();
  }

  /** Begins a factory whose UTF-8 has a character beyond U+FFFF as two escapes. */
  public static JsonFactoryBuilder builder() {
    return JsonFactory.builder()
        .streamReadConstraints(limits().build())
        .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8);
  }

  /** Returns the usual limits on input, for a reader that changes some of them. */
  public static StreamReadConstraints.Builder limits() {
    return StreamReadConstraints.builder()
        .maxNestingDepth(DEPTH_MAX)
        .maxStringLength(STRING_CHARS_MAX);
  }

  /**
   * Returns the failure of the underlying stream, or else an exception that describes the malformed
   * JSON. Jackson's own exceptions are unchecked, so callers would overlook them.
   */
  public static IOException checked(JacksonException failure) {
    return failure instanceof JacksonIOException
            && failure.getCause() instanceof IOException ofStream
        ? ofStream
        : new IOException(failure.getMessage(), failure);
  }
}
