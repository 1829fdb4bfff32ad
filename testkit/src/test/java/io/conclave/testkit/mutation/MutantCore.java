package io.conclave.testkit.mutation;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.LaunchCommand;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Plants a bug in member processes. */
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
    write(patch, directory);
    return "-Xbootclasspath/a:" + directory;
  }

  /** Returns the command of a member whose class path begins with the patched classes. */
  public static LaunchCommand member(SourcePatch patch, Path directory) throws IOException {
    write(patch, directory);
    List<String> words = new ArrayList<>(LaunchCommand.member().words());
    words.removeIf(word -> word.startsWith("-XX:AOTCache=")); // The cache has the sound classes.
    int classPath = words.indexOf("-classpath") + 1;
    words.set(classPath, directory + File.pathSeparator + words.get(classPath));
    return new LaunchCommand(words);
  }

  private static void write(SourcePatch patch, Path directory) throws IOException {
    for (var changed : Mutant.changedClasses(patch, ROOT).entrySet()) {
      Path file = directory.resolve(changed.getKey().replace('.', '/') + ".class");
      Files.createDirectories(file.getParent());
      Files.write(file, changed.getValue().toByteArray());
    }
  }
}
