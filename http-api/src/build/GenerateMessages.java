import static java.util.stream.Collectors.joining;

import com.squareup.wire.schema.EnumConstant;
import com.squareup.wire.schema.EnumType;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.MessageType;
import com.squareup.wire.schema.Options;
import com.squareup.wire.schema.ProtoFile;
import com.squareup.wire.schema.ProtoMember;
import com.squareup.wire.schema.ProtoType;
import com.squareup.wire.schema.Rpc;
import com.squareup.wire.schema.Schema;
import com.squareup.wire.schema.SchemaLoader;
import com.squareup.wire.schema.Service;
import com.squareup.wire.schema.Type;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Generates a Java class for each message, enum and service of the {@code .proto} files. The
 * arguments are the directory of those files and the root of the generated sources.
 */
public final class GenerateMessages {
  private static final String HEAD =
      """
      // GenerateMessages wrote this file from the .proto files. Do not edit it.
      package io.conclave.net.grpc;

      import io.conclave.base.Bytes;
      import io.conclave.base.Value;
      import java.util.List;
      import java.util.Optional;

      """;

  private final Schema schema;
  private final List<Service> services = new ArrayList<>();
  private final List<Type> types = new ArrayList<>();
  private final List<String> methods = new ArrayList<>();
  private final Map<String, String> sources = new HashMap<>();

  private GenerateMessages(Path protos) {
    SchemaLoader loader = new SchemaLoader(FileSystems.getDefault());
    // conclavepb holds the options of etcd's methods, and uses etcd's messages.
    loader.setPermitPackageCycles(true);
    loader.initRoots(List.of(Location.get(protos.toString())), List.of());
    schema = loader.loadSchema();
    for (ProtoFile file : schema.getProtoFiles()) {
      if (Files.exists(protos.resolve(file.getLocation().getPath()))) {
        services.addAll(file.getServices());
        types.addAll(file.getTypes());
      }
    }
    services.sort(Comparator.comparing(Service::name));
    types.sort(Comparator.comparing(Type::getName));
  }

  public static void main(String[] arguments) throws IOException {
    GenerateMessages generator = new GenerateMessages(Path.of(arguments[0]));
    generator.generate();
    generator.write(Path.of(arguments[1], "io/conclave/net/grpc"));
  }

  private void generate() {
    for (Type type : types) {
      add(
          type.getName(),
          type instanceof MessageType message ? message(message) : enumeration(type));
    }
    services.forEach(service -> add(className(service), service(service)));
    add(
        "Service",
        "/** The gRPC services. */\npublic enum Service { %s }\n"
            .formatted(join(services, ", ", service -> constant(service.name()))));
    add(
        "Schema",
        """
        /** Lists the methods, and finds a message type without loading the classes of the others. */
        final class Schema {
          private Schema() {}

          static List<Rpc<?, ?>> methods() {
            return List.of(
        %s    );
          }

          static MessageType type(String name) {
            return switch (name) {
        %s      default -> throw new IllegalArgumentException("there is no message " + name);
            };
          }
        }
        """
            .formatted(
                String.join(",\n", methods).indent(8),
                join(
                    types.stream().filter(MessageType.class::isInstance).toList(),
                    "",
                    type -> "      case \"%1$s\" -> %1$s.TYPE;\n".formatted(type.getName()))));
  }

  private void add(String name, String source) {
    require(
        sources.put(name + ".java", HEAD + source) == null,
        name + " is declared twice. Rename one, since all classes share a Java package.");
  }

  /** Leaves unchanged files alone, so that Maven does not compile the module again. */
  private void write(Path directory) throws IOException {
    Files.createDirectories(directory);
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        if (!Files.readString(file).equals(sources.get(file.getFileName().toString()))) {
          Files.delete(file);
        }
      }
    }
    for (var source : sources.entrySet()) {
      Path file = directory.resolve(source.getKey());
      if (!Files.exists(file)) {
        Files.writeString(file, source.getValue());
      }
    }
  }

  private String service(Service service) {
    StringBuilder body = new StringBuilder();
    for (Rpc rpc : service.rpcs()) {
      body.append(javadoc(rpc.getDocumentation()))
          .append(
              """
              public static final Rpc<%1$s, %2$s> %3$s =
                  new Rpc<>(Service.%4$s, "%5$s", "%1$s", "%2$s", %6$b, %7$b, %8$b, List.of(%9$s), %10$d);

              """
                  .formatted(
                      rpc.getRequestType().getSimpleName(),
                      rpc.getResponseType().getSimpleName(),
                      constant(rpc.getName()),
                      constant(service.name()),
                      service.type() + "/" + rpc.getName(),
                      rpc.getRequestStreaming(),
                      rpc.getResponseStreaming(),
                      "true".equals(String.valueOf(option(rpc, "read_only"))),
                      option(rpc, "gateway_path") instanceof List<?> paths ? quoted(paths) : "",
                      methods.size()));
      methods.add(className(service) + "." + constant(rpc.getName()));
    }
    if (!unaryRequests(service).isEmpty()) {
      body.append(javadoc("The request of a unary method. A switch over it covers the service."))
          .append("public sealed interface Request permits ")
          .append(String.join(", ", unaryRequests(service)))
          .append(" {}\n\n");
    }
    return javadoc(service.documentation())
        + "public final class %1$s {\n%2$s  private %1$s() {}\n}\n"
            .formatted(className(service), body.toString().indent(2));
  }

  private static Object option(Rpc rpc, String name) {
    return rpc.getOptions().get(ProtoMember.get(Options.METHOD_OPTIONS, "conclavepb." + name));
  }

  private static List<String> unaryRequests(Service service) {
    return service.rpcs().stream()
        .filter(rpc -> !rpc.getResponseStreaming())
        .map(rpc -> rpc.getRequestType().getSimpleName())
        .toList();
  }

  private static List<String> values(Type type) {
    List<String> names = new ArrayList<>();
    if (type instanceof EnumType enumeration) {
      for (EnumConstant value : enumeration.getConstants()) {
        require(
            value.getTag() == names.size(), type.getName() + " must count from 0 without gaps.");
        names.add(value.getName());
      }
    }
    return names;
  }

  private static String enumeration(Type type) {
    require(type instanceof EnumType, type.getName() + " is nested. Declare it at the top level.");
    return javadoc(type.getDocumentation())
        + """
        public enum %1$s {
          %2$s,
          /** Stands for every number that the schema does not list. It cannot be sent. */
          UNRECOGNIZED;

          private static final %1$s[] ALL = values();

          public static %1$s of(long number) {
            return number >= 0 && number < ALL.length ? ALL[(int) number] : UNRECOGNIZED;
          }

          public long number() {
            if (this == UNRECOGNIZED) {
              throw new IllegalArgumentException("an unrecognized %1$s has no number");
            }
            return ordinal();
          }
        }

        """
            .formatted(type.getName(), String.join(", ", values(type)));
  }

  private String message(MessageType message) {
    String name = message.getName();
    require(message.getOneOfs().size() <= 1, name + " may have only one oneof.");
    List<Field> fields = new ArrayList<>(message.getFieldsAndOneOfFields());
    fields.sort(Comparator.comparingInt(Field::getTag));
    String interfaces =
        join(
            services.stream().filter(service -> unaryRequests(service).contains(name)).toList(),
            ", ",
            service -> className(service) + ".Request");
    String body =
        join(message.getNestedTypes(), "", GenerateMessages::enumeration)
            + join(fields, "\n", field -> accessors(name, field, fields.indexOf(field)))
            + join(message.getOneOfs(), "", oneof -> oneof(oneof.getName(), fields));
    return javadoc(message.getDocumentation())
        + """
        public final class %1$s extends Message%2$s {
          public static final MessageType TYPE = new MessageType("%1$s", %1$s::new, List.of(%3$s));

          public %1$s() { super(TYPE); }

          /** Decodes the binary form, without the server's limit on the number of fields. */
          public static %1$s parse(Bytes bytes) throws MalformedMessage {
            return (%1$s) Protobuf.decodeResponse(TYPE, bytes);
          }

        %4$s}
        """
            .formatted(
                name,
                interfaces.isEmpty() ? "" : " implements " + interfaces,
                join(fields, ",", field -> descriptor(field, fields.indexOf(field))),
                body.indent(2));
  }

  private static String oneof(String name, List<Field> fields) {
    List<Field> members = fields.stream().filter(Field::isOneOf).toList();
    return """

    public enum Case { %s, NOT_SET }

    /** Returns which member of the oneof is set. */
    public Case %sCase() {
    %s  return Case.NOT_SET;
        }

        /** Returns the member of the oneof that is set, if it is a message. */
        public Optional<Message> %2$s() { return oneofMessage(); }
    """
        .formatted(
            join(members, ", ", field -> constant(field.getName())),
            lowerCamel(name),
            join(
                members,
                "",
                field ->
                    "  if (isSet(%d)) { return Case.%s; }\n"
                        .formatted(fields.indexOf(field), constant(field.getName()))));
  }

  private String descriptor(Field field, int slot) {
    return "\n      new MessageType.Field(\"%s\", %d, MessageType.Kind.%s, \"%s\", List.of(%s), %b, %b, %d)"
        .formatted(
            field.getName(),
            field.getTag(),
            kind(field),
            field.getType().getSimpleName(),
            quoted(values(schema.getType(field.getType()))),
            field.isRepeated(),
            field.isOneOf(),
            slot);
  }

  private String kind(Field field) {
    if (field.getType().isScalar()) {
      return constant(field.getType().toString());
    }
    return schema.getType(field.getType()) instanceof EnumType ? "ENUM" : "MESSAGE";
  }

  private String accessors(String message, Field field, int slot) {
    // Every message has a method type() already.
    String name = field.getName().equals("type") ? message + "_type" : field.getName();
    String template =
        (field.isRepeated() ? repeatedTemplate(field) : singleTemplate(field))
            + "public $M without$F() { return ($M) copyWithout($S); }\n";
    if (message.equals("KeyValue") && name.equals("value")) { // Only this field may be on disk.
      template += "public $M $f(Value value) { putValue($S, value); return this; }\n";
    }
    if (field.getLabel() == Field.Label.OPTIONAL) {
      template += "public boolean has$F() { return isSet($S); }\n";
    }
    return javadoc(field.getDocumentation())
        + template
            .replace("{ put", field.isOneOf() ? "{ clearOneof(); put" : "{ put")
            .replace("$M", message)
            .replace("$T", className(field.getType()))
            .replace("$f", lowerCamel(name))
            .replace("$F", upperCamel(name))
            .replace("$S", Integer.toString(slot));
  }

  /** In a template, $M is the message, $f the field, $T its type and $S its slot. */
  private String singleTemplate(Field field) {
    return switch (kind(field)) {
      case "INT64", "UINT64", "UINT32" ->
          """
          public long $f() { return numberAt($S); }
          public $M $f(long value) { put($S, value); return this; }
          """;
      case "BOOL" ->
          """
          public boolean $f() { return numberAt($S) != 0; }
          public $M $f(boolean value) { put($S, value ? 1L : 0L); return this; }
          """;
      case "BYTES" ->
          """
          public Bytes $f() { return bytesAt($S); }
          public $M $f(Bytes value) { put($S, value); return this; }
          public $M $f(String value) { return $f(Bytes.utf8(value)); }
          """;
      case "STRING" ->
          """
          public String $f() { return bytesAt($S).utf8(); }
          public Bytes $fBytes() { return bytesAt($S); }
          public $M $f(Bytes value) { put($S, value); return this; }
          public $M $f(String value) { return $f(Bytes.utf8(value)); }
          """;
      case "ENUM" ->
          """
          public $T $f() { return $T.of(numberAt($S)); }
          public long $fNumber() { return numberAt($S); }
          public $M $f($T value) { return $fNumber(value.number()); }
          public $M $fNumber(long value) { put($S, value); return this; }
          """;
      case "MESSAGE" ->
          """
          public Optional<$T> $f() { return Optional.ofNullable(($T) valueOrNull($S)); }
          public $T $fOrEmpty() { return isSet($S) ? ($T) valueOrNull($S) : new $T(); }
          public $M $f($T value) { putNested($S, value); return this; }
          public $M $f(Optional<$T> value) { return value.isPresent() ? $f(value.get()) : this; }
          """;
      default -> throw unsupported(field);
    };
  }

  private String repeatedTemplate(Field field) {
    return switch (kind(field)) {
      case "INT64", "UINT64", "UINT32" ->
          """
          public List<Long> $f() { return listAt($S); }
          public $M $f(List<Long> all) { put($S, all); return this; }
          """;
      case "BYTES" ->
          """
          public List<Bytes> $f() { return listAt($S); }
          public $M $f(List<Bytes> all) { putNested($S, all); return this; }
          """;
      case "STRING" ->
          """
          public List<String> $f() { return $fBytes().stream().map(Bytes::utf8).toList(); }
          public List<Bytes> $fBytes() { return listAt($S); }
          public $M $f(List<String> all) { return $fBytes(all.stream().map(Bytes::utf8).toList()); }
          public $M $fBytes(List<Bytes> all) { put($S, all); return this; }
          """;
      case "ENUM" ->
          """
          public List<$T> $f() { return this.<Long>listAt($S).stream().map($T::of).toList(); }
          public $M $f(List<$T> all) { put($S, all.stream().map($T::number).toList()); return this; }
          """;
      case "MESSAGE" ->
          """
          public List<$T> $f() { return listAt($S); }
          public $M $f(List<$T> all) { putNested($S, all); return this; }
          """;
      default -> throw unsupported(field);
    };
  }

  private static IllegalArgumentException unsupported(Field field) {
    return new IllegalArgumentException(
        "%s: Message cannot hold this field. Use a type of MessageType.Kind."
            .formatted(field.getLocation()));
  }

  private String className(ProtoType type) {
    String outer = type.getEnclosingTypeOrPackage();
    Type enclosing = outer == null ? null : schema.getType(outer);
    return (enclosing == null ? "" : enclosing.getName() + ".") + type.getSimpleName();
  }

  private static String className(Service service) {
    return upperCamel(service.name()) + "Service";
  }

  /** Returns {@code PEER_URLS} for {@code peerURLs} or {@code peer_urls}. */
  private static String constant(String name) {
    return name.replaceAll("([a-z])([A-Z])", "$1_$2").toUpperCase(Locale.ROOT);
  }

  private static String upperCamel(String name) {
    return join(
        List.of(constant(name).split("_")),
        "",
        word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT));
  }

  private static String lowerCamel(String name) {
    return Character.toLowerCase(name.charAt(0)) + upperCamel(name).substring(1);
  }

  private static String javadoc(String text) {
    return text.isBlank() ? "" : "/** " + text.replace('\n', ' ') + " */\n";
  }

  private static String quoted(List<?> texts) {
    return join(texts, ", ", text -> "\"" + text + "\"");
  }

  private static <T> String join(List<T> all, String separator, Function<T, String> text) {
    return all.stream().map(text).collect(joining(separator));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
