package io.conclave.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.RunningMember;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.objectweb.asm.Opcodes;

/** Checks that the server's modules and their dependencies can be loaded by Java 21. */
final class ClassVersionsTest {
  @Test
  void noClassNeedsMoreThanJava21() throws Exception {
    Map<Path, Integer> versions = new TreeMap<>();
    for (String name : System.getProperty("java.class.path").split(File.pathSeparator)) {
      Path entry = Path.of(name).toRealPath();
      versions.put(entry, Files.isDirectory(entry) ? newestBelow(entry) : newestInJar(entry));
    }
    assertEquals(Opcodes.V21, versions.get(locationOf(RunningMember.class)));
    assertTrue(
        versions.entrySet().stream()
            .anyMatch(
                jar -> jar.getKey().toString().contains("pekko-actor") && jar.getValue() > 0));

    versions.values().removeIf(version -> version <= Opcodes.V21);
    assertEquals(Map.of(), versions);
  }

  private static Path locationOf(Class<?> type) throws IOException, URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toRealPath();
  }

  private static int newestBelow(Path directory) throws IOException {
    int newest = 0;
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(each -> isLoaded(each.toString())).toList()) {
        newest = Math.max(newest, majorVersion(Files.newInputStream(file)));
      }
    }
    return newest;
  }

  private static int newestInJar(Path file) throws IOException {
    int newest = 0;
    try (ZipFile jar = new ZipFile(file.toFile())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (isLoaded(entry.getName())) {
          newest = Math.max(newest, majorVersion(jar.getInputStream(entry)));
        }
      }
    }
    return newest;
  }

  /** A JVM ignores the classes for later versions in a multi-release jar. */
  private static boolean isLoaded(String name) {
    return name.endsWith(".class") && !name.startsWith("META-INF/versions/");
  }

  private static int majorVersion(InputStream classFile) throws IOException {
    try (var in = new DataInputStream(classFile)) {
      in.skipNBytes(Integer.BYTES + Short.BYTES); // the magic number and the minor version
      return in.readUnsignedShort();
    }
  }
}
