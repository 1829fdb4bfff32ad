package io.conclave.diagnosis;

import io.conclave.client.ClusterClient.Response;
import io.conclave.json.JsonFactories;
import java.io.IOException;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;

/**
 * The part of a member's diagnosis that says what anonymous clients may do despite authentication.
 */
public final class AccessWarning {
  /** The JSON field at {@link Diagnosis#PATH}. It is absent if there is nothing to warn of. */
  public static final String FIELD = "anonymousAccess";

  private AccessWarning() {}

  /** Returns the line to print for a diagnosis. etcd and older members give none. */
  public static Optional<String> line(Response diagnosis) throws IOException {
    if (diagnosis.status() != 200) {
      return Optional.empty();
    }
    try (JsonParser json =
        JsonFactories.create()
            .createParser(ObjectReadContext.empty(), diagnosis.body().unsafeArray())) {
      while (json.nextToken() != null) {
        if (FIELD.equals(json.currentName())) {
          return Optional.of("Warning: " + json.nextStringValue());
        }
      }
    } catch (JacksonException malformed) {
      throw JsonFactories.checked(malformed);
    }
    return Optional.empty();
  }
}
