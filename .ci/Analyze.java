import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Runs Error Prone on the sources that {@code unchecked.txt} does not list, and NullAway on the
 * main sources among them. One compiler reads only those files, and takes all else from the built
 * classes. As a plugin of the normal compilation, Error Prone would start twice for each module.
 *
 * <p>The profile {@code checks} starts this program in the project's root. Arguments, if there are
 * any, name the files to check.
 */
final class Analyze {
  private static final Path UNCHECKED = Path.of(".ci/unchecked.txt");
  private static final Path FINDINGS = Path.of("target/findings.txt");

  /** The build writes this file in each module. */
  private static final String CLASS_PATH_FILE = "target/test-classpath";

  private static final String TOOLS = System.getProperty("java.class.path");

  private Analyze() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    List<Path> modules = find(Path.of(""), 2, path -> Files.exists(path.resolve(CLASS_PATH_FILE)));
    List<Path> sources = new ArrayList<>(javaFiles(Path.of(".ci")));
    for (Path module : modules) {
      sources.addAll(javaFiles(module.resolve("src")));
    }
    Predicate<Path> isExempt = exemptions();
    String unannotated =
        sources.stream()
            .filter(isExempt.or(file -> !file.toString().contains("/src/main/")))
            .map(Analyze::className)
            .collect(Collectors.joining(","));
    List<String> files =
        args.length > 0
            ? List.of(args)
            : sources.stream().filter(isExempt.negate()).map(Path::toString).toList();

    String classPath = classPath(modules);
    List<String> options = compilerWithModel(classPath);
    options.addAll(files);
    options.addAll(List.of("-d", "target/analyzed", "-classpath", classPath));
    options.addAll(List.of("-processorpath", TOOLS, "-proc:none"));
    options.addAll(
        List.of("--release", "25", "-Xmaxwarns", "1000", "-Xstdout", FINDINGS.toString()));
    options.addAll(
        List.of(
            "-XDcompilePolicy=simple",
            "-XDaddTypeAnnotationsToSymbol=true",
            "--should-stop=ifError=FLOW"));
    options.add(
        String.join(
            " ",
            "-Xplugin:ErrorProne",
            "-XepAllErrorsAsWarnings", // an error would hide the findings in later files
            "-Xep:DefaultPackage:OFF", // the build's programs are single files
            "-XepOpt:NullAway:AnnotatedPackages=io.conclave",
            "-XepOpt:NullAway:UnannotatedClasses=" + unannotated));
    System.out.println("Error Prone checks " + files.size() + " files.");
    // Any output is a failure. With -Werror, the compiler would stop at the first file with a
    // finding.
    Process compiler = new ProcessBuilder(options).inheritIO().start();
    int status = compiler.waitFor();
    String findings = Files.readString(FINDINGS);
    System.err.print(findings);
    System.exit(findings.isEmpty() ? status : 1);
  }

  /**
   * Compiles {@code OrNullModel}, and returns the command of a compiler that uses it. That needs a
   * new JVM, because NullAway looks for models only on its own class path.
   */
  private static List<String> compilerWithModel(String classPath) throws IOException {
    String model = "target/null-model";
    Path services = Files.createDirectories(Path.of(model, "META-INF/services"));
    Files.writeString(services.resolve("com.uber.nullaway.LibraryModels"), "OrNullModel\n");
    String[] options = {"-proc:none", "-d", model, "-classpath", TOOLS, ".ci/OrNullModel.java"};
    if (ToolProvider.getSystemJavaCompiler().run(null, null, null, options) != 0) {
      throw new IOException("OrNullModel does not compile.");
    }
    return new ArrayList<>(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "@.ci/compiler.options",
            "-Dconclave.classes=" + classPath,
            "-classpath",
            model + File.pathSeparator + TOOLS,
            "com.sun.tools.javac.Main"));
  }

  /** A file is exempt if it is listed, or has the name of a listed file that has left its place. */
  private static Predicate<Path> exemptions() throws IOException {
    Set<Path> listed =
        Files.readAllLines(UNCHECKED).stream()
            .filter(line -> !line.startsWith("#"))
            .map(Path::of)
            .collect(Collectors.toSet());
    Set<Path> moved =
        listed.stream().filter(Files::notExists).map(Path::getFileName).collect(Collectors.toSet());
    return file -> listed.contains(file) || moved.contains(file.getFileName());
  }

  private static String classPath(List<Path> modules) throws IOException {
    Set<String> entries = new LinkedHashSet<>();
    for (Path module : modules) {
      entries.add(module.resolve("target/classes").toString());
      entries.add(module.resolve("target/test-classes").toString());
      String libraries = Files.readString(module.resolve(CLASS_PATH_FILE)).strip();
      entries.addAll(List.of(libraries.split(File.pathSeparator, -1)));
    }
    entries.add(TOOLS);
    return String.join(File.pathSeparator, entries);
  }

  private static String className(Path file) {
    return file.toString().replaceAll("^.*/java/|\\.java$", "").replace('/', '.');
  }

  private static List<Path> javaFiles(Path tree) throws IOException {
    return find(
        tree,
        Integer.MAX_VALUE,
        file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"));
  }

  private static List<Path> find(Path tree, int depth, Predicate<Path> wanted) throws IOException {
    if (Files.notExists(tree)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(tree, depth)) {
      return paths.filter(wanted).sorted().toList();
    }
  }
}
