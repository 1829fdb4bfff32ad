package io.conclave.api.v2;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.json.JsonMappers;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;

/**
 * Parses the body of a request that adds or updates a member: {@code {"peerURLs":["http://…",…]}}.
 * The field name is case-insensitive, other fields are ignored, no text may follow the object, and
 * {@code null} means absent.
 */
final class PeerUrlsBody {
  private static final ObjectReader JSON =
      JsonMappers.create().reader().with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private static final String NAME = "peerURLs";
  private static final String ENDS_EARLY = "unexpected end of JSON input";

  private PeerUrlsBody() {}

  /**
   * Returns the URLs as they were sent, possibly none.
   *
   * @throws MalformedData if the body is not JSON, or does not have the expected structure
   */
  static List<String> read(Bytes body) {
    try {
      return ofObject(JSON.readTree(body.unsafeArray()));
    } catch (UnexpectedEndOfInputException early) {
      throw new MalformedData(ENDS_EARLY);
    } catch (JacksonIOException undecodable) { // Zero bytes make Jackson guess UTF-32.
      throw new MalformedData("the request body is not valid JSON in UTF-8");
    } catch (JacksonException malformed) {
      throw new MalformedData(problem(body, malformed));
    }
  }

  /**
   * Describes a syntax error. A body that is invalid from its first character, a common mistake of
   * clients, gets etcd's message.
   */
  private static String problem(Bytes body, JacksonException malformed) {
    String text = body.utf8().stripLeading();
    if (!text.isEmpty() && "{[\"-0123456789tfn".indexOf(text.charAt(0)) < 0) {
      return "invalid character '%s' looking for beginning of value"
          .formatted(text.substring(0, text.offsetByCodePoints(0, 1)));
    }
    return malformed.getLocation() == null
        ? "the request body is nested too deeply"
        : "the request body is not valid JSON at byte %d"
            .formatted(Math.max(0, malformed.getLocation().getByteOffset()));
  }

  private static List<String> ofObject(JsonNode json) {
    if (json.isMissingNode()) {
      throw new MalformedData(ENDS_EARLY);
    }
    if (!json.isObject() && !json.isNull()) {
      throw new MalformedData("found %s instead of an object with %s".formatted(kind(json), NAME));
    }
    List<String> urls = List.of();
    for (Map.Entry<String, JsonNode> field : json.properties()) {
      if (field.getKey().equalsIgnoreCase(NAME)) {
        urls = ofArray(field.getValue());
      }
    }
    return urls;
  }

  private static List<String> ofArray(JsonNode array) {
    if (array.isNull()) {
      return List.of();
    }
    if (!array.isArray()) {
      throw new MalformedData("found %s instead of the array %s".formatted(kind(array), NAME));
    }
    List<String> given = new ArrayList<>(array.size());
    for (JsonNode url : array) {
      if (!url.isString() && !url.isNull()) {
        throw new MalformedData("found %s instead of a URL in %s".formatted(kind(url), NAME));
      }
      given.add(url.isNull() ? "" : url.stringValue());
    }
    return given;
  }

  private static String kind(JsonNode json) {
    String kind = json.getNodeType().name().toLowerCase(Locale.ROOT);
    return (kind.matches("[aeiou].*") ? "an " : "a ") + kind;
  }
}
