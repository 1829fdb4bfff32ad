package io.conclave.api.admin;

import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.RequestBody;
import io.conclave.net.http.Responses;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.event.Level;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;

/** Serves {@code PUT /config/local/log}, which sets the log level (spec v2-cluster §11). */
public final class LogLevelRoute {
  private static final int BODY_BYTES_MAX = 64 << 10;

  /** Reads one JSON value and ignores anything after it. */
  private static final ObjectReader JSON = JsonMappers.create().reader();

  private final Consumer<Level> levels;
  private final RequestBodies bodies;

  public LogLevelRoute(Consumer<Level> levels, RequestBodies bodies) {
    this.levels = levels;
    this.bodies = bodies;
  }

  public CompletionStage<HttpResponse> handle(HttpRequest request) {
    return bodies
        .read(request, BODY_BYTES_MAX)
        .thenApply(body -> body.map(this::set).orElseGet(MessageErrors::tooManyRequests));
  }

  private HttpResponse set(RequestBody body) {
    if (body.length() > BODY_BYTES_MAX) {
      String tooLarge = "the request body is larger than %d bytes".formatted(BODY_BYTES_MAX);
      return MessageErrors.of(413, tooLarge, List.of());
    }
    Optional<String> given = levelField(body.bytes());
    if (given.isEmpty()) {
      return MessageErrors.of(400, "Invalid json body", List.of());
    }
    Optional<Level> level = level(given.get().toUpperCase(Locale.ROOT));
    if (level.isEmpty()) {
      return MessageErrors.of(400, "Invalid log level " + given.get(), List.of());
    }
    levels.accept(level.get());
    return Responses.empty(204);
  }

  /**
   * Returns the value of the field {@code Level}, whose name is case-insensitive: "" if the field
   * is missing, and empty if the body is invalid.
   */
  private static Optional<String> levelField(Bytes body) {
    try {
      JsonNode json = JSON.readTree(body.unsafeArray());
      if (!json.isObject() && !json.isNull()) {
        return Optional.empty();
      }
      String level = "";
      for (Map.Entry<String, JsonNode> field : json.properties()) {
        if (field.getKey().equalsIgnoreCase("level") && !field.getValue().isNull()) {
          if (!field.getValue().isString()) {
            return Optional.empty();
          }
          level = field.getValue().stringValue();
        }
      }
      return Optional.of(level);
    } catch (JacksonException malformed) {
      return Optional.empty();
    }
  }

  private static Optional<Level> level(String name) {
    return switch (name) {
      case "CRITICAL", "C", "ERROR", "E", "0" -> Optional.of(Level.ERROR);
      case "WARNING", "W", "1" -> Optional.of(Level.WARN);
      case "NOTICE", "N", "2", "INFO", "I", "3" -> Optional.of(Level.INFO);
      case "DEBUG", "D", "4" -> Optional.of(Level.DEBUG);
      case "TRACE", "T", "5" -> Optional.of(Level.TRACE);
      default -> Optional.empty();
    };
  }
}
