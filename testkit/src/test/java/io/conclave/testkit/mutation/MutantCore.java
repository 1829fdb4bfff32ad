package io.conclave.testkit.mutation;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Plants a bug in the Raft core of member processes. */
public final class MutantCore {
  private static final Path ROOT = Path.of("..");

  private MutantCore() {}

  /**
   * Writes the patched core to {@code directory}, and returns the flag with which a JVM prefers it.
   * The boot class path can hold the core, because that needs only {@code base} and the JDK.
   */
  public static String jvmFlag(SourcePatch patch, Path directory) throws IOException {
    for (String part : List.of("io/conclave/base", "io/conclave/raft/core")) {
      Path target = Files.createDirectories(directory.resolve(part));
      for (Path file : DurableFiles.list(ROOT.resolve("actors/target/classes").resolve(part))) {
        Files.copy(file, target.resolve(file.getFileName()));
      }
    }
    for (var changed : Mutant.changedClasses(patch, ROOT).entrySet()) {
      Files.write(
          directory.resolve(changed.getKey().replace('.', '/') + ".class"),
          changed.getValue().toByteArray());
    }
    return "-Xbootclasspath/a:" + directory;
  }
}
