package io.conclave.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.libc.ThreadPriority;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Lowers the priority of the JVM's optimizing compiler, so that it uses the processor time that
 * requests leave (ADR 5). The JVM's own option would also slow the quick compiler, and needs root.
 * Because of {@code deploy/jvm.options}, all threads of the compilers exist from the start.
 */
final class CompilerPriority {
  private static final Path THREADS = Path.of("/proc/self/task");

  /** Linux has {@code C2 CompilerThre} as the name, and from Java 27 on {@code C2 Comp..hread0}. */
  private static final String OPTIMIZER = "C2 Comp";

  private CompilerPriority() {}

  /** Does nothing except on Linux, where each thread has a priority of its own. */
  static void lower() {
    if (!Files.isDirectory(THREADS)) {
      return;
    }
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(THREADS)) {
      for (Path thread : threads) {
        if (isOptimizer(thread)) {
          ThreadPriority.lower(Integer.parseInt(thread.getFileName().toString()));
        }
      }
    } catch (IOException unreadable) {
      // The compiler keeps its priority, which only slows the first minutes.
    }
  }

  private static boolean isOptimizer(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"), ISO_8859_1).startsWith(OPTIMIZER);
    } catch (IOException ended) {
      return false;
    }
  }
}
