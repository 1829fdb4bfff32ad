package io.conclave.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.constant.ClassDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;

/**
 * The references in one compiled class.
 *
 * @param name of the class, with dots
 * @param classes that its constant pool or a descriptor names, without itself
 * @param methods of other classes that it calls, as {@code java.lang.System.nanoTime}
 */
record ClassReferences(String name, Set<String> classes, Set<String> methods) {
  private static final Pattern DESCRIPTOR_CLASS = Pattern.compile("L([\\w/$]+);");

  // These are the tags of entries in the constant pool.
  private static final int TEXT = 1;
  private static final int CLASS = 7;
  private static final int FIELD = 9;
  private static final int METHOD = 10;
  private static final int INTERFACE_METHOD = 11;

  String packageName() {
    return packageOf(name);
  }

  static String packageOf(String className) {
    int dot = className.lastIndexOf('.');
    return dot < 0 ? "" : className.substring(0, dot);
  }

  /** All classes below {@code folder}. */
  static List<ClassReferences> below(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(f -> f.toString().endsWith(".class")).map(ClassReferences::read).toList();
    }
  }

  private static ClassReferences read(Path file) {
    ClassReader reader;
    try {
      reader = new ClassReader(Files.readAllBytes(file));
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
    Set<String> classes = new TreeSet<>();
    Set<String> methods = new TreeSet<>();
    char[] buffer = new char[reader.getMaxStringLength()];
    for (int item = 1; item < reader.getItemCount(); item++) {
      int at = reader.getItem(item);
      if (at == 0) {
        continue; // a long or a double takes two entries
      }
      switch (reader.readByte(at - 1)) {
        case TEXT ->
            addDescriptor(
                new String(reader.readBytes(at + 2, reader.readUnsignedShort(at)), UTF_8), classes);
        case CLASS -> addClass(reader.readUTF8(at, buffer), classes);
        case FIELD, METHOD, INTERFACE_METHOD -> {
          int nameAndType = reader.getItem(reader.readUnsignedShort(at + 2));
          methods.add(
              dotted(reader.readClass(at, buffer)) + "." + reader.readUTF8(nameAndType, buffer));
        }
        default -> {}
      }
    }
    String name = dotted(reader.getClassName());
    classes.remove(name);
    return new ClassReferences(name, classes, methods);
  }

  private static void addClass(String internalName, Set<String> classes) {
    if (internalName.startsWith("[")) {
      ClassDesc element = ClassDesc.ofDescriptor(internalName);
      while (element.isArray()) {
        element = element.componentType();
      }
      if (!element.isPrimitive()) {
        classes.add(ClassReferences.qualified(element));
      }
    } else {
      classes.add(dotted(internalName));
    }
  }

  private static void addDescriptor(String text, Set<String> classes) {
    if (!text.matches("[(\\[]*L?[\\w/$;()\\[]*")) {
      return;
    }
    Matcher matcher = DESCRIPTOR_CLASS.matcher(text);
    while (matcher.find()) {
      if (matcher.group(1).contains("/")) {
        classes.add(dotted(matcher.group(1)));
      }
    }
  }

  private static String qualified(ClassDesc type) {
    return type.packageName() + "." + type.displayName();
  }

  private static String dotted(String internalName) {
    return internalName.replace('/', '.');
  }
}
