package io.conclave.testkit.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.repairs.RepairCheck;
import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Turns the containers of a pod into commands for this machine. Mount paths become directories, and
 * 0.0.0.0 becomes the pod's loopback address. All else is as in the pod and the Containerfile.
 */
record PodCommands(ControlPlane api, JsonNode pod, String address, Path home) {
  private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");
  private static final Pattern IMAGE_VARIABLE = Pattern.compile("(ETCD_\\w+)=(\\S+)");
  private static final Pattern PATH = Pattern.compile("(?<=^|=)/.*");

  ProcessBuilder of(JsonNode container) throws Exception {
    List<String> words = new ArrayList<>();
    container.path("command").forEach(word -> words.add(word.asString()));
    if (words.isEmpty()) {
      words.add("conclave");
    }
    container.path("args").forEach(word -> words.add(word.asString()));
    return of(container, words);
  }

  ProcessBuilder of(JsonNode container, List<String> words) throws Exception {
    Map<String, Path> mounts = new HashMap<>();
    for (JsonNode mount : container.path("volumeMounts")) {
      for (JsonNode volume : pod.at("/spec/volumes")) {
        if (volume.get("name").equals(mount.get("name"))) {
          mounts.put(mount.get("mountPath").asString() + "/", directory(volume));
        }
      }
    }
    Path program = ControlPlane.deploy("bin/" + words.getFirst());
    var builder = new ProcessBuilder(program.toString()).directory(home.toFile());
    Map<String, String> variables = variables(container);
    words.stream()
        .skip(1)
        .forEach(word -> builder.command().add(localize(expand(word, variables), mounts)));

    String recipe = Files.readString(ControlPlane.deploy("package/Containerfile"));
    IMAGE_VARIABLE
        .matcher(recipe.substring(recipe.lastIndexOf("\nFROM ")))
        .results()
        .forEach(variable -> variables.putIfAbsent(variable.group(1), variable.group(2)));
    Map<String, String> environment = builder.environment();
    environment.keySet().retainAll(Set.of("PATH"));
    variables.forEach((name, value) -> environment.put(name, localize(value, mounts)));
    environment.putAll(RepairCheck.variables());
    // A real pod listens on all addresses, and so accepts the name of its service.
    environment.putIfAbsent("ETCD_HOST_WHITELIST", "*");
    environment.put("HOME", home.toString());
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put(
        "JAVA_OPTS",
        LaunchCommand.quickJavaOpts() + " -Xmx256m -Djdk.net.hosts.file=" + home.resolve("hosts"));
    return builder;
  }

  private String localize(String text, Map<String, Path> mounts) {
    return PATH.matcher(text.replace("0.0.0.0", address))
        .replaceAll(path -> {
          for (var mount : mounts.entrySet()) {
            if (path.group().startsWith(mount.getKey())) {
              return Matcher.quoteReplacement(
                  mount.getValue() + "/" + path.group().substring(mount.getKey().length()));
            }
          }
          return "/dev/null/unmounted$0";
        });
  }

  private static String expand(String text, Map<String, String> variables) {
    return REFERENCE
        .matcher(text)
        .replaceAll(
            name -> Matcher.quoteReplacement(variables.getOrDefault(name.group(1), name.group())));
  }

  private Map<String, String> variables(JsonNode container) throws IOException {
    Map<String, String> variables = new HashMap<>();
    for (JsonNode source : container.path("envFrom")) {
      variables.putAll(data("secrets", source.required("secretRef"), "name"));
    }
    for (JsonNode variable : container.path("env")) {
      String name = variable.get("name").asString();
      JsonNode source = variable.path("valueFrom");
      if (source.isMissingNode()) {
        variables.put(name, expand(variable.path("value").asString(), variables));
      } else if (source.has("fieldRef")) {
        String path = source.at("/fieldRef/fieldPath").asString();
        String pointer = "/" + path.replace('.', '/').replace("['", "/").replace("']", "");
        variables.put(
            name, api.get("pods/" + pod.at("/metadata/name").asString()).at(pointer).asString());
      } else {
        JsonNode reference = source.iterator().next();
        String value =
            data(source.has("secretKeyRef") ? "secrets" : "configmaps", reference, "name")
                .get(reference.get("key").asString());
        if (value != null) {
          variables.put(name, value);
        }
      }
    }
    return variables;
  }

  private Map<String, String> data(String kind, JsonNode reference, String nameField)
      throws IOException {
    JsonNode object = api.get(kind + "/" + reference.get(nameField).asString());
    if (!object.has("data") && !reference.path("optional").asBoolean()) {
      throw new IOException(object.toString());
    }
    Map<String, String> data = new HashMap<>();
    object
        .path("data")
        .properties()
        .forEach(entry -> data.put(entry.getKey(), entry.getValue().asString()));
    if (kind.equals("secrets")) {
      data.replaceAll((key, value) -> new String(Base64.getDecoder().decode(value), UTF_8));
    }
    return data;
  }

  /** Returns a volume's directory. That of a claim lasts as long as the claim. */
  private Path directory(JsonNode volume) throws IOException {
    if (volume.has("persistentVolumeClaim")) {
      JsonNode claim =
          api.get(
              "persistentvolumeclaims/" + volume.at("/persistentVolumeClaim/claimName").asString());
      return Files.createDirectories(home.resolve(claim.requiredAt("/metadata/uid").asString()));
    }
    Path directory =
        Files.createDirectories(home.resolve(address).resolve(volume.get("name").asString()));
    if (volume.has("secret")) {
      Map<String, String> data = data("secrets", volume.get("secret"), "secretName");
      Map<String, String> files = new HashMap<>();
      volume
          .at("/secret/items")
          .forEach(
              item -> files.put(item.get("path").asString(), data.get(item.get("key").asString())));
      for (var file : (files.isEmpty() ? data : files).entrySet()) {
        if (file.getValue() != null && Files.notExists(directory.resolve(file.getKey()))) {
          Files.writeString(directory.resolve(file.getKey()), file.getValue());
        }
      }
    }
    return directory;
  }
}
