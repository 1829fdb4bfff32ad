package io.conclave.testkit.mutation;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotatedFields;
import static org.junit.platform.commons.support.AnnotationSupport.findAnnotatedMethods;
import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.opentest4j.TestAbortedException;

/**
 * Runs single unit tests, named {@code Class#method}, against changed classes. Of JUnit's features,
 * such a test may use {@code BeforeEach}, {@code AfterEach} and fields with {@code TempDir}.
 */
final class WrittenTests implements AutoCloseable {
  private static final List<String> MODULES = List.of("actors", "persistence", "testkit");

  private final List<String> classNames = new ArrayList<>();
  private final URLClassLoader originals;
  private final Path scratch;

  WrittenTests(Path root, Path scratch) throws IOException {
    List<URL> compiled = new ArrayList<>();
    for (String module : MODULES) {
      compiled.add(root.resolve(module + "/target/test-classes").toUri().toURL());
      Path sources = root.resolve(module + "/src/test/java");
      try (Stream<Path> files = Files.walk(sources)) {
        files
            .map(file -> sources.relativize(file).toString())
            .filter(file -> file.endsWith("Test.java"))
            .map(file -> file.replace(".java", "").replace(File.separatorChar, '.'))
            .forEach(classNames::add);
      }
    }
    this.originals = new URLClassLoader(compiled.toArray(URL[]::new), getClass().getClassLoader());
    this.scratch = scratch;
  }

  /** Whether the test exists, and is not left to the nightly run. */
  boolean runsInCi(String test) {
    return find(test, Map.of())
        .filter(method -> method.isAnnotationPresent(Test.class) && !isNightly(method))
        .isPresent();
  }

  private static boolean isNightly(Method method) {
    return Stream.of(method, method.getDeclaringClass())
        .flatMap(element -> findRepeatableAnnotations(element, Tag.class).stream())
        .anyMatch(tag -> tag.value().equals("nightly"));
  }

  /**
   * Runs the test and returns why it failed. A failed set-up, a skip and an error of the JVM say
   * nothing about a bug, so they are thrown instead.
   */
  Optional<Throwable> failure(String test, Map<String, ByteArrayOutputStream> changed)
      throws IOException, IllegalAccessException {
    Method method =
        find(test, changed).orElseThrow(() -> new IllegalArgumentException("no test " + test));
    Object instance = ReflectionSupport.newInstance(method.getDeclaringClass());
    for (Field field : findAnnotatedFields(instance.getClass(), TempDir.class)) {
      field.setAccessible(true);
      field.set(instance, Files.createTempDirectory(scratch, "test"));
    }
    invokeAll(BeforeEach.class, instance);
    try {
      ReflectionSupport.invokeMethod(method, instance);
      return Optional.empty();
    } catch (TestAbortedException skipped) {
      throw new IllegalStateException(test + " was skipped", skipped);
    } catch (AssertionError | Exception failure) {
      return Optional.of(failure);
    } finally {
      invokeAll(AfterEach.class, instance);
    }
  }

  private static void invokeAll(Class<? extends Annotation> annotation, Object instance) {
    findAnnotatedMethods(instance.getClass(), annotation, HierarchyTraversalMode.TOP_DOWN)
        .forEach(method -> ReflectionSupport.invokeMethod(method, instance));
  }

  private Optional<Method> find(String test, Map<String, ByteArrayOutputStream> changed) {
    ClassLoader loader = new MutantLoader(changed, originals);
    int separator = test.indexOf('#');
    return classNames.stream()
        .filter(name -> name.endsWith("." + test.substring(0, separator)))
        .map(name -> ReflectionSupport.tryToLoadClass(name, loader))
        .map(loaded -> loaded.getOrThrow(IllegalStateException::new))
        .flatMap(type -> ReflectionSupport.findMethod(type, test.substring(separator + 1)).stream())
        .findFirst();
  }

  @Override
  public void close() throws IOException {
    originals.close();
  }
}
