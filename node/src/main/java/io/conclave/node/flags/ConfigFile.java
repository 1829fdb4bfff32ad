package io.conclave.node.flags;

import io.conclave.base.Bytes;
import io.conclave.json.JsonFactories;
import io.conclave.node.log.StartupLog;
import io.conclave.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.dataformat.yaml.YAMLAnchorReplayingFactory;
import tools.jackson.dataformat.yaml.YAMLReadFeature;
import tools.jackson.dataformat.yaml.YAMLSchema;

/**
 * Reads etcd's configuration file, in YAML or JSON, and translates its keys to {@link Flag}s. Most
 * keys are named like their flags; those of TLS stand in one section for clients and one for peers.
 * An empty value counts as not set, and an unknown key causes only a warning.
 */
final class ConfigFile {
  private static final int BYTES_MAX = 1 << 20;

  private static final String CLIENT_TLS = "client-transport-security";
  private static final String PEER_TLS = "peer-transport-security";
  private static final String SOCKETS = "socket-options";
  private static final String DISCOVERY = "discovery-config";
  private static final Set<String> SECTIONS = Set.of(CLIENT_TLS, PEER_TLS, SOCKETS, DISCOVERY);

  /** Tools that generate these files write large numbers like {@code 8.589934592e+09}. */
  private static final Pattern FLOAT =
      Pattern.compile("[0-9]{1,19}(\\.[0-9]{1,19})?([eE]\\+?[0-9]{1,2})?");

  private final Path path;
  private final StartupLog log;

  /** The entries by their keys. Of a repeated key the last one counts, as in etcd. */
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /**
   * @param section the section that the key stands in, or "" at the top level
   * @param text the value as it is written; the items of a list are joined with commas
   */
  private record Entry(String section, String key, String text, int line) {
    String name() {
      return section.isEmpty() ? key : section + "." + key;
    }

    boolean isSectionKey() {
      return !section.isEmpty() && !key.startsWith("peer-");
    }
  }

  private ConfigFile(Path path, StartupLog log) {
    this.path = path;
    this.log = log;
  }

  /**
   * Returns the settings in the file.
   *
   * @throws StartRefused if it cannot be read or is malformed, with the line and the cause
   */
  static GivenFlags read(Path path, StartupLog log) throws StartRefused {
    ConfigFile file = new ConfigFile(path, log);
    file.parse(file.text());
    if (file.entries.isEmpty()) {
      log.warn(path + " contains no settings, so the defaults apply");
    }
    return file.settings();
  }

  private String text() throws StartRefused {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(path)) {
      bytes = in.readNBytes(BYTES_MAX + 1);
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot read the configuration file %s: %s", path, StartRefused.problemOf(e));
    }
    if (bytes.length > BYTES_MAX) {
      throw StartRefused.invalid(
          "%s is larger than %d bytes, so it is not a configuration file: check --config-file"
              .formatted(path, BYTES_MAX));
    }
    return TextFile.decode(Bytes.adopt(bytes))
        .orElseThrow(() ->
            StartRefused.invalid(
                path + " is not valid UTF-8: save it as UTF-8, including its comments"));
  }

  /** JSON is YAML too, but may be indented with tabs, which the YAML parser refuses. */
  private void parse(String text) throws StartRefused {
    if (text.stripLeading().startsWith("{")) {
      try {
        parse(JsonFactories.create(), text);
        return;
      } catch (StartRefused notJson) {
        entries.clear();
        try {
          parse(yaml(), text);
        } catch (StartRefused notYamlEither) {
          throw notJson;
        }
      }
    } else {
      parse(yaml(), text);
    }
  }

  /**
   * Only the core schema takes {@code ~} for null. Values are used as text, so {@code 08} must not
   * be refused as a wrong octal number.
   */
  private static TokenStreamFactory yaml() {
    return YAMLAnchorReplayingFactory.builder()
        .yamlSchema(YAMLSchema.CORE)
        .disable(YAMLReadFeature.PARSE_OCTAL_NUMBERS)
        .streamReadConstraints(JsonFactories.limits().build())
        .build();
  }

  private void parse(TokenStreamFactory format, String text) throws StartRefused {
    try (JsonParser parser = format.createParser(ObjectReadContext.empty(), text)) {
      for (JsonToken document = parser.nextToken();
          document != null;
          document = parser.nextToken()) {
        if (document == JsonToken.START_OBJECT) {
          readMapping(parser, "");
        } else if (!isEmpty(parser)) {
          throw malformed(
              line(parser),
              "expected lines of the form 'key: value', with an ordinary space after the colon");
        }
      }
    } catch (JacksonException e) {
      if (e.getCause() instanceof MarkedYamlEngineException yaml
          && yaml.getProblemMark().isPresent()) {
        String context =
            yaml.getContextMark()
                .map(mark -> " (%s in line %d)".formatted(yaml.getContext(), mark.getLine() + 1))
                .orElse("");
        throw malformed(yaml.getProblemMark().get().getLine() + 1, yaml.getProblem() + context);
      }
      int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
      throw malformed(line, e.getOriginalMessage().lines().findFirst().orElse("not YAML or JSON"));
    }
  }

  private void readMapping(JsonParser parser, String section) throws StartRefused {
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String key = parser.currentName().toLowerCase(Locale.ROOT); // Go ignores the case of keys
      int line = line(parser);
      JsonToken value = parser.nextToken();
      if (section.isEmpty() && SECTIONS.contains(key)) {
        if (value == JsonToken.START_OBJECT) {
          readMapping(parser, key);
        } else if (!isEmpty(parser)) {
          throw malformed(line, key + " must be a section of indented keys");
        }
      } else if (flagOf(section, key).isEmpty()) {
        parser.skipChildren();
        add(new Entry(section, key, "", line));
      } else {
        add(new Entry(section, key, readValue(parser, key), line));
      }
    }
  }

  private void add(Entry entry) {
    Entry before = entries.put(entry.name(), entry);
    if (before != null) {
      Flag.named(entry.name())
          .ifPresent(flag -> AccessLogFlags.warnIfReplaced(flag, before.text(), entry.text(), log));
    }
  }

  private String readValue(JsonParser parser, String key) throws StartRefused {
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      return readScalar(parser, key);
    }
    List<String> items = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      items.add(readScalar(parser, key));
    }
    items.removeIf(String::isEmpty);
    return String.join(",", items);
  }

  private String readScalar(JsonParser parser, String key) throws StartRefused {
    if (!parser.currentToken().isScalarValue()) {
      throw malformed(line(parser), key + " must be a single value or a list of values");
    }
    return isEmpty(parser) ? "" : parser.getString().strip();
  }

  private GivenFlags settings() throws StartRefused {
    GivenFlags given = new GivenFlags(log);
    // A key in a place where etcd ignores it gives way to the key that etcd reads.
    Set<Flag> setInSections =
        entries.values().stream()
            .filter(entry -> entry.isSectionKey() && !entry.text().isEmpty())
            .flatMap(entry -> flagOf(entry.section(), entry.key()).stream())
            .collect(Collectors.toSet());
    for (Entry entry : entries.values()) {
      Optional<Flag> flag = flagOf(entry.section(), entry.key());
      if (flag.isEmpty()) {
        log.warn(
            "%s, line %d: the key %s is unknown and has no effect"
                .formatted(path, entry.line(), entry.name()));
      } else if (!entry.isSectionKey() && setInSections.contains(flag.get())) {
        log.warn(
            "%s, line %d: %s has no effect, because a section sets it too"
                .formatted(path, entry.line(), entry.name()));
      } else if (!entry.text().isEmpty()) {
        Optional<String> problem =
            given.add(flag.get(), entry.name(), asFlagText(flag.get(), entry.text()));
        if (problem.isPresent()) {
          throw malformed(
              entry.line(),
              "invalid value \"%s\" for %s: %s"
                  .formatted(entry.text(), entry.name(), problem.get()));
        }
      }
    }
    return given;
  }

  /**
   * Returns the flag for a key. A section also accepts the full names of flags. etcd ignores them
   * there, and the TLS flags at the top level, but they were written to restrict access.
   */
  private static Optional<Flag> flagOf(String section, String key) {
    List<String> prefixes =
        switch (section) {
          case CLIENT_TLS -> List.of("", "client-", "client-cert-");
          case PEER_TLS -> List.of("peer-", "peer-cert-", "");
          case SOCKETS -> List.of("socket-");
          default -> List.of("");
        };
    return prefixes.stream()
        .flatMap(prefix -> Flag.namedIgnoringCase(prefix + key).stream())
        .filter(flag -> flag != Flag.CONFIG_FILE && flag != Flag.VERSION)
        .findFirst();
  }

  /** Converts the spellings of YAML to those of the command line. */
  private static String asFlagText(Flag flag, String text) {
    return switch (flag.kind()) {
      case BOOLEAN, BOOLEAN_OR_NUMBER ->
          switch (text.toLowerCase(Locale.ROOT)) {
            case "yes", "y", "on" -> "true";
            case "no", "n", "off" -> "false";
            default -> text;
          };
      case NUMBER, SIGNED_NUMBER -> integer(text).orElse(text);
      case DURATION -> integer(text).map(nanos -> nanos + "ns").orElse(text); // as Go stores it
      // A long list is often folded over several lines.
      default ->
          flag.kind() == FlagKind.URLS || flag == Flag.INITIAL_CLUSTER ? withoutSpaces(text) : text;
    };
  }

  private static String withoutSpaces(String list) {
    return Stream.of(list.split(",")).map(String::strip).collect(Collectors.joining(","));
  }

  private static Optional<String> integer(String text) {
    return Optional.of(text.replace("_", ""))
        .filter(digits -> FLOAT.matcher(digits).matches())
        .map(digits -> new BigDecimal(digits).stripTrailingZeros())
        .filter(number -> number.scale() <= 0)
        .map(BigDecimal::toPlainString);
  }

  private static boolean isEmpty(JsonParser parser) {
    return parser.currentToken() == JsonToken.VALUE_NULL
        || parser.currentToken() == JsonToken.VALUE_STRING && parser.getString().isBlank();
  }

  private static int line(JsonParser parser) {
    return parser.currentTokenLocation().getLineNr();
  }

  private StartRefused malformed(int line, String cause) {
    return StartRefused.invalid(
        "%s, line %d: %s".formatted(path, line, cause.replaceAll("\\R", " ")));
  }
}
