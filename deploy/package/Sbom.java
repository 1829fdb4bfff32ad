import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Turns Maven's CycloneDX list of the command line's libraries into the SBOM of one package. A
 * package lacks the native libraries of other platforms, and contains a runtime of the JDK that
 * runs this program. The arguments are Maven's list, the package's jar directory and the output.
 */
final class Sbom {
  private static final String ALGORITHM = "SHA-256";
  private static final String PRODUCT = "conclave";
  private static final String RUNTIME = "java-runtime";

  private Sbom() {}

  public static void main(String[] arguments) throws IOException, NoSuchAlgorithmException {
    var json = new ObjectMapper();
    var bom = (ObjectNode) json.readTree(new File(arguments[0]));
    Path jars = Path.of(arguments[1]);
    // Maven knows the hashes of our own jars only if the same run has built them.
    for (JsonNode library : bom.withArray("components")) {
      if (library.path("group").asString().equals("io.conclave")) {
        String name = library.path("name").asString() + "-" + library.path("version").asString();
        putHash((ObjectNode) library, hash(jars.resolve("lib/" + name + ".jar")));
      }
    }
    describeProduct(bom, hash(jars.resolve("ctl.jar")));
    describeDerivedJar(bom, jars.resolve("picocli.jar"), "picocli with a newer class version");
    describeDerivedJar(
        bom,
        jars.resolve("brief.jar"),
        "the classes of ctl.jar, and those of Bouncy Castle that check name constraints");
    keepShippedJars(bom.withArray("components"), jars);
    describeRuntime(bom.withArray("components").addObject());
    removeDanglingReferences(bom);
    bom.put("serialNumber", "urn:uuid:" + UUID.nameUUIDFromBytes(json.writeValueAsBytes(bom)));
    json.writerWithDefaultPrettyPrinter().writeValue(new File(arguments[2]), bom);
  }

  /** Makes the whole product the subject, and the command line one of its components. */
  private static void describeProduct(ObjectNode bom, String ctlHash) {
    ObjectNode ctl = bom.withObject("/metadata/component");
    putHash(ctl, ctlHash);
    bom.withArray("components").add(ctl);
    ObjectNode product = bom.withObject("/metadata").putObject("component");
    product.put("type", "application").put("bom-ref", PRODUCT).put("name", PRODUCT);
    product.set("version", ctl.required("version"));
    product.set("licenses", ctl.required("licenses"));
    ObjectNode edges = bom.withArray("dependencies").addObject().put("ref", PRODUCT);
    edges.putArray("dependsOn").add(ctl.required("bom-ref")).add(RUNTIME);
  }

  /** Lists a jar that {@code CommandJars} has made from the others. */
  private static void describeDerivedJar(ObjectNode bom, Path jar, String description)
      throws IOException, NoSuchAlgorithmException {
    String name = jar.getFileName().toString();
    ObjectNode component = bom.withArray("components").addObject();
    component.put("type", "file").put("bom-ref", name).put("name", name);
    component.put("description", description);
    putHash(component, hash(jar));
    for (JsonNode edges : bom.withArray("dependencies")) {
      if (edges.required("ref").asString().equals(PRODUCT)) {
        edges.withArrayProperty("dependsOn").add(name);
      }
    }
  }

  private static void keepShippedJars(ArrayNode components, Path directory)
      throws IOException, NoSuchAlgorithmException {
    Map<String, Path> jars = new HashMap<>();
    try (var files = Files.walk(directory)) {
      for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).toList()) {
        jars.put(hash(jar), jar);
      }
    }
    components.removeIf(component -> !jars.containsKey(listedHash(component)));
    for (JsonNode component : components) {
      jars.remove(listedHash(component));
      // Logback is optional for users of the Maven artifacts, but the programs need it.
      ((ObjectNode) component).put("scope", "required");
    }
    if (!jars.isEmpty()) {
      throw new IOException(
          "Maven's list of libraries lacks %s. Build afresh with ./dev release."
              .formatted(jars.values()));
    }
  }

  private static void describeRuntime(ObjectNode runtime) {
    runtime.put("type", "platform").put("bom-ref", RUNTIME);
    runtime.put("publisher", System.getProperty("java.vendor"));
    runtime.put("name", System.getProperty("java.runtime.name"));
    runtime.put("version", Runtime.version().toString());
  }

  private static void removeDanglingReferences(ObjectNode bom) {
    Set<String> known = new HashSet<>(bom.findValuesAsString("bom-ref"));
    ArrayNode dependencies = bom.withArray("dependencies");
    dependencies.removeIf(edges -> !known.contains(edges.required("ref").asString()));
    for (JsonNode edges : dependencies) {
      edges.withArrayProperty("dependsOn").removeIf(target -> !known.contains(target.asString()));
    }
  }

  private static void putHash(ObjectNode component, String hash) {
    component.putArray("hashes").addObject().put("alg", ALGORITHM).put("content", hash);
  }

  private static String listedHash(JsonNode component) {
    for (JsonNode hash : component.path("hashes")) {
      if (hash.required("alg").asString().equals(ALGORITHM)) {
        return hash.required("content").asString();
      }
    }
    return "";
  }

  private static String hash(Path file) throws IOException, NoSuchAlgorithmException {
    return HexFormat.of()
        .formatHex(MessageDigest.getInstance(ALGORITHM).digest(Files.readAllBytes(file)));
  }
}
