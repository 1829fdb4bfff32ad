package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the kit's public API with the lines for it in {@code released-names.txt}. */
final class ReleasedKitNamesTest {
  private static final Path FILE = Path.of("../../node/src/test/resources/released-names.txt");
  private static final String KIND = "kit ";

  @Test
  void theListMatchesThePublicApi() throws Exception {
    List<String> listed =
        Files.readAllLines(FILE).stream().filter(line -> line.startsWith(KIND)).toList();
    List<String> present = new ArrayList<>();
    try (var sources =
        Files.newDirectoryStream(Path.of("src/main/java/io/conclave/junit"), "[A-Z]*.java")) {
      for (Path source : sources) {
        String name = source.getFileName().toString().replace(".java", "");
        signatures(Class.forName("io.conclave.junit." + name))
            .forEach(signature -> present.add(KIND + signature.replace(" synchronized", "")));
      }
    }
    assertEquals("", without(listed, present), "These released names no longer exist");
    assertEquals("", without(present, listed), "Add these lines to " + FILE);
  }

  private static Stream<String> signatures(Class<?> type) {
    if (!Modifier.isPublic(type.getModifiers())) {
      return Stream.empty();
    }
    Stream<String> own =
        Stream.of(
                Stream.of(type.getDeclaredConstructors()).map(Executable::toGenericString),
                Stream.of(type.getDeclaredMethods()).map(Executable::toGenericString),
                Stream.of(type.getDeclaredFields()).map(Field::toGenericString),
                Stream.concat(
                        Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                    .map(parent -> "public " + type.getName() + " is " + parent.getName()))
            .flatMap(lines -> lines)
            .filter(signature -> signature.startsWith("public "));
    return Stream.concat(
        own, Stream.of(type.getDeclaredClasses()).flatMap(ReleasedKitNamesTest::signatures));
  }

  private static String without(List<String> lines, List<String> others) {
    return lines.stream()
        .filter(line -> !others.contains(line))
        .sorted()
        .map(line -> "\n" + line)
        .collect(Collectors.joining());
  }
}
