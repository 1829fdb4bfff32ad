import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * Writes the files for the AOT caches of {@code conclavectl} beside {@code ctl.jar} (ADR 5). Its
 * argument is that directory.
 *
 * <ul>
 *   <li>{@code picocli.jar} is picocli in the class version of Java 8, which a cache can hold.
 *   <li>{@code brief.jar} is {@code ctl.jar} with a short class path. The JDK opens every jar of
 *       the path when it looks up a host name or begins TLS. It also has the table for {@code
 *       QuickModel}, and copies of the classes of Bouncy Castle that check the name constraints of
 *       a CA. Their own jar is slow to open, because its manifest has a hash of each file.
 *   <li>{@code plain.security} has the security properties that {@code DnsCache} sets.
 * </ul>
 */
final class CommandJars {
  /**
   * The libraries of the brief commands, which the launcher {@code conclavectl} lists. The last one
   * helps to check the name constraints of a CA.
   */
  private static final Pattern BRIEF_LIBRARIES =
      Pattern.compile(
          "lib/(node|actors|persistence|http-api|jackson-(core|databind|annotations)|dnsjava"
              + "|slf4j-api|logback-(core|classic)|netty-common)-\\d.*");

  private static final Pattern BOUNCY_CASTLE_CLASS = Pattern.compile("org/bouncycastle/[\\w/$]+");
  private static final String STORED_TABLE = "io/conclave/ctl/v3/command/StoredTable";

  private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

  private CommandJars() {}

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    Path directory = Path.of(arguments[0]);
    Manifest manifest;
    try (var ctl = new JarFile(directory.resolve("ctl.jar").toFile())) {
      manifest = ctl.getManifest();
    }
    List<String> libraries =
        List.of(manifest.getMainAttributes().getValue(Attributes.Name.CLASS_PATH).split(" +"));
    write(directory.resolve("picocli.jar"), upgraded(library(directory, libraries, "picocli")));

    manifest
        .getMainAttributes()
        .put(
            Attributes.Name.CLASS_PATH,
            libraries.stream()
                .filter(BRIEF_LIBRARIES.asMatchPredicate())
                .collect(Collectors.joining(" ")));
    Map<String, byte[]> brief = read(directory.resolve("ctl.jar"));
    var text = new ByteArrayOutputStream();
    manifest.write(text);
    brief.put(JarFile.MANIFEST_NAME, text.toByteArray());
    brief.put(STORED_TABLE + ".class", storedTable(modelTable(directory.resolve("ctl.jar"))));
    copyNeededClasses(
        read(library(directory, libraries, "http-api"))
            .get("io/conclave/net/tls/IssuerNames.class"),
        read(library(directory, libraries, "bcprov")),
        brief);
    write(directory.resolve("brief.jar"), brief);
    Files.write(directory.resolve("plain.security"), dnsProperties(directory.resolve("ctl.jar")));
  }

  private static List<String> dnsProperties(Path ctl)
      throws IOException, ReflectiveOperationException {
    try (var classes = new URLClassLoader(new URL[] {ctl.toUri().toURL()})) {
      classes.loadClass("io.conclave.client.DnsCache").getMethod("shorten").invoke(null);
    }
    return Stream.of("networkaddress.cache.ttl", "networkaddress.cache.negative.ttl")
        .filter(name -> Security.getProperty(name) != null)
        .map(name -> name + "=" + Security.getProperty(name))
        .toList();
  }

  private static Path library(Path directory, List<String> libraries, String name) {
    return directory.resolve(
        libraries.stream().filter(jar -> jar.startsWith("lib/" + name + "-")).findAny().get());
  }

  private static String modelTable(Path ctl) throws IOException, ReflectiveOperationException {
    try (var classes = new URLClassLoader(new URL[] {ctl.toUri().toURL()})) {
      Object table =
          classes.loadClass("io.conclave.ctl.v3.Root").getMethod("modelTable").invoke(null);
      return table.toString();
    }
  }

  /** Returns a class whose {@code toString} returns the table. */
  private static byte[] storedTable(String table) {
    return ClassFile.of()
        .build(
            ClassDesc.ofInternalName(STORED_TABLE),
            type ->
                type.withMethodBody(
                        ConstantDescs.INIT_NAME,
                        ConstantDescs.MTD_void,
                        ClassFile.ACC_PUBLIC,
                        code ->
                            code.aload(0)
                                .invokespecial(
                                    ConstantDescs.CD_Object,
                                    ConstantDescs.INIT_NAME,
                                    ConstantDescs.MTD_void)
                                .return_())
                    .withMethodBody(
                        "toString",
                        MethodTypeDesc.of(ConstantDescs.CD_String),
                        ClassFile.ACC_PUBLIC,
                        code -> code.ldc(table).areturn()));
  }

  /** Copies the classes of Bouncy Castle that a class file names, and those that they name. */
  private static void copyNeededClasses(
      byte[] user, Map<String, byte[]> from, Map<String, byte[]> to) {
    for (PoolEntry constant : ClassFile.of().parse(user).constantPool()) {
      if (constant instanceof Utf8Entry text) {
        for (MatchResult name : BOUNCY_CASTLE_CLASS.matcher(text).results().toList()) {
          String file = name.group() + ".class";
          if (from.containsKey(file) && to.putIfAbsent(file, from.get(file)) == null) {
            copyNeededClasses(from.get(file), from, to);
          }
        }
      }
    }
  }

  /** From Java 7 on, each method needs stack maps. Its instructions stay as they are. */
  private static Map<String, byte[]> upgraded(Path jar) throws IOException {
    Map<String, byte[]> entries = read(jar);
    entries.keySet().removeIf(name -> name.endsWith("module-info.class"));
    try (var classes = new URLClassLoader(new URL[] {jar.toUri().toURL()})) {
      var format =
          ClassFile.of(
              ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
              ClassFile.ClassHierarchyResolverOption.of(
                  ClassHierarchyResolver.ofResourceParsing(classes).cached()));
      ClassTransform version =
          (to, part) ->
              to.with(
                  part instanceof ClassFileVersion
                      ? ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0)
                      : part);
      ClassTransform upgrade =
          version.andThen(ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL));
      entries.replaceAll((name, bytes) ->
          name.endsWith(".class") ? format.transformClass(format.parse(bytes), upgrade) : bytes);
    }
    entries.put(
        "META-INF/CHANGES.txt",
        "Conclave's build has raised the version of these class files, and added their stack maps.\n"
            .getBytes(StandardCharsets.UTF_8));
    return entries;
  }

  private static Map<String, byte[]> read(Path jar) throws IOException {
    Map<String, byte[]> entries = new LinkedHashMap<>();
    try (var zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        entries.put(entry.getName(), zip.getInputStream(entry).readAllBytes());
      }
    }
    return entries;
  }

  private static void write(Path jar, Map<String, byte[]> entries) throws IOException {
    Files.deleteIfExists(jar); // A running command keeps the old file.
    try (var out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(jar)))) {
      for (Map.Entry<String, byte[]> each : entries.entrySet()) {
        var entry = new ZipEntry(each.getKey());
        entry.setTimeLocal(ENTRY_TIME);
        out.putNextEntry(entry);
        out.write(each.getValue());
      }
    }
  }
}
