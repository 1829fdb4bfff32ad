import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Runs google-java-format over all Java sources of the project. Started from source, by Maven (`mvn
 * -N verify`), with the toolchain's JDK: inside Maven's own, older Java the formatter can't parse
 * our language level.
 *
 * <p>Arguments: {@code check} (exit 1 and the names of the files that differ) or {@code write}, and
 * the project's root. Files that have not changed since all were right are not looked at again.
 */
final class Format {
  private static final List<String> TREES =
      List.of(
          ".ci",
          "deploy/package",
          "actors/src",
          "persistence/src",
          "http-api/src",
          "node/src",
          "node/ctl/src",
          "testkit/src",
          "testkit/junit/src",
          "testkit/leaks/src",
          "testkit/example/src");

  private Format() {}

  public static void main(String[] args) throws IOException {
    if (args.length != 2 || !(args[0].equals("check") || args[0].equals("write"))) {
      System.err.println("usage: Format check|write ROOT");
      System.exit(2);
    }
    var root = Path.of(args[1]);
    var options = new ArrayList<String>();
    if (args[0].equals("write")) {
      options.add("--replace");
    } else {
      options.addAll(List.of("--dry-run", "--set-exit-if-changed"));
    }
    var formatter = ToolProvider.findFirst("google-java-format").orElseThrow();
    // Another version of the formatter has to look at all files again.
    String version = formatter.getClass().getPackage().getImplementationVersion();
    Path allRight = root.resolve("target/formatted-" + version);
    FileTime since = FileTime.fromMillis(0);
    if (Files.exists(allRight)) {
      since = Files.getLastModifiedTime(allRight);
    }
    FileTime now = FileTime.from(Instant.now());
    List<String> sources = sources(root, since);
    if (sources.isEmpty()) {
      return;
    }
    options.addAll(sources);
    int status = formatter.run(System.out, System.err, options.toArray(String[]::new));
    if (status == 0) {
      Files.writeString(allRight, "");
      Files.setLastModifiedTime(allRight, now);
    } else {
      System.err.println("format: the files named above differ; ./dev fmt puts them right");
    }
    System.exit(status);
  }

  private static List<String> sources(Path root, FileTime since) throws IOException {
    var sources = new ArrayList<String>();
    for (String tree : TREES) {
      try (Stream<Path> files = Files.find(root.resolve(tree), 99, (f, a) -> isNew(f, a, since))) {
        files.forEach(f -> sources.add(f.toString()));
      }
    }
    sources.sort(null);
    return sources;
  }

  private static boolean isNew(Path file, BasicFileAttributes attributes, FileTime since) {
    return file.toString().endsWith(".java") && attributes.lastModifiedTime().compareTo(since) >= 0;
  }
}
