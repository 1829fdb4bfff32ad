package io.conclave.testkit.packages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.Probes;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.log.StartupLog;
import io.conclave.testkit.process.ShellScript;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Passes the flags and variables of the container recipe, the compose file and the StatefulSet to
 * the server's parser, and compares the result with the names, ports and volumes in those files.
 */
final class ContainerFilesTest {
  private static final YAMLMapper YAML = new YAMLMapper();
  private static final Pattern IMAGE_VARIABLE = Pattern.compile("(?m)^(?:ENV| +) (\\w+)=(\\S+)");
  private static final Pattern COMPOSE_DEFAULT = Pattern.compile("\\$\\{\\w+:-(\\w+)}");
  private static final Pattern POD_REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");
  private static final String NAMESPACE = "somewhere";

  @Test
  void theDefaultImageServesOtherMachinesFromItsVolume() throws Exception {
    String recipe = text("package/Containerfile");
    assertTrue(recipe.endsWith(stage("conclave")), "the last stage is the default image");
    assertTrue(stage("conclave").contains("\nENTRYPOINT [\"conclave\"]\n"));
    NodeSettings settings = settings(List.of(), imageVariables("conclave"));
    assertEquals("http://0.0.0.0:2379", MemberUrl.join(settings.listenClientUrls()));
    assertTrue(stage("conclave").contains("\nVOLUME " + volumeOf(settings) + "\n"));
  }

  /** kubeadm's keys and data directory belong to root, and its manifest sets no user. */
  @Test
  void theImageForKubeadmRunsAsRootAndOnlySelectsTheDefaultsOfEtcd3() throws Exception {
    assertFalse((stage("programs") + stage("etcd")).contains("\nUSER "));
    Map<String, String> variables = imageVariables("etcd");
    assertEquals(Set.of("ETCD_ENABLE_V2", "ETCDCTL_API"), variables.keySet());
    assertEquals("3", variables.get("ETCDCTL_API"));
    assertTrue(values(List.of(), variables, new ByteArrayOutputStream()).followsEtcd3());
  }

  @Test
  void theImageForKubeadmHasTheCommandLineOfEtcd3() throws Exception {
    assertTrue(stage("etcd").contains("/image-commands etcd3/etcdctl etcd3/etcdutl\n"));
  }

  @Test
  void theVolumeIsWritableForGroup0() throws Exception {
    assertTrue(stage("conclave").contains(" -g 0 -m 770 /data\n"));
  }

  @Test
  void theServicesOfTheComposeFileFormOneCluster() throws Exception {
    // Jackson does not resolve anchors.
    JsonNode file = YAML.valueToTree(new Yaml().load(text("containers/compose.yaml")));
    List<NodeSettings> members = new ArrayList<>();
    for (Map.Entry<String, JsonNode> entry : file.required("services").properties()) {
      JsonNode service = entry.getValue();
      Map<String, String> variables = imageVariables("conclave");
      for (Map.Entry<String, JsonNode> variable : service.required("environment").properties()) {
        String value = COMPOSE_DEFAULT.matcher(variable.getValue().asString()).replaceAll("$1");
        variables.put(variable.getKey(), value);
      }
      NodeSettings member = settings(List.of(), variables);
      assertReachableAt(entry.getKey(), member);
      assertEquals(
          entry.getKey().replace("conclave", "data") + ":" + volumeOf(member),
          service.requiredAt("/volumes/0").asString());
      String published = service.requiredAt("/ports/0").asString();
      assertTrue(published.matches("127.0.0.1:\\d+:" + port(member.listenClientUrls())), published);
      String check = service.requiredAt("/healthcheck/test").toString();
      assertTrue(check.contains("/127.0.0.1/" + port(member.listenMetricsUrls())), check);
      members.add(member);
    }
    assertOneClusterOfThree(members);
  }

  @Test
  void thePodsOfTheStatefulSetFormOneCluster() throws Exception {
    JsonNode set = object("StatefulSet", "conclave").required("spec");
    String service = set.required("serviceName").asString();
    assertTrue(object("Service", service).at("/spec/publishNotReadyAddresses").asBoolean());
    assertEquals("Parallel", set.required("podManagementPolicy").asString());
    JsonNode container = set.requiredAt("/template/spec/containers/0");
    List<NodeSettings> members = new ArrayList<>();
    for (int ordinal = 0; ordinal < set.required("replicas").asInt(); ordinal++) {
      String pod = "conclave-" + ordinal;
      NodeSettings member = podSettings(container, pod);
      assertReachableAt(String.join(".", pod, service, NAMESPACE, "svc"), member);
      String claim = set.requiredAt("/volumeClaimTemplates/0/metadata/name").asString();
      assertEquals(volumeOf(member), byName(container, "volumeMounts", "mountPath").get(claim));
      Map<String, String> ports = byName(container, "ports", "containerPort");
      assertEquals(
          Map.of(
              "client", port(member.listenClientUrls()),
              "peer", port(member.listenPeerUrls()),
              "metrics", port(member.listenMetricsUrls())),
          ports);
      members.add(member);
    }
    assertOneClusterOfThree(members);
  }

  @Test
  void aLostQuorumMakesThePodsUnreadyButDoesNotRestartThem() throws Exception {
    JsonNode container = object("StatefulSet", "conclave").at("/spec/template/spec/containers/0");
    Map.of("startupProbe", Probes.LIVE, "livenessProbe", Probes.LIVE, "readinessProbe", "/readyz")
        .forEach((probe, path) -> {
          JsonNode request = container.required(probe).required("httpGet");
          assertEquals(path, request.required("path").asString(), probe);
          assertEquals("metrics", request.required("port").asString(), probe);
        });
  }

  private static void assertReachableAt(String host, NodeSettings member) {
    assertEquals(at(host, member.listenPeerUrls()), MemberUrl.join(member.advertisePeerUrls()));
    assertEquals(at(host, member.listenClientUrls()), MemberUrl.join(member.advertiseClientUrls()));
    assertEquals("0.0.0.0", member.listenMetricsUrls().getFirst().host());
  }

  /** Returns the URLs at which other machines reach a listener on all addresses of the host. */
  private static String at(String host, List<MemberUrl> listenUrls) {
    return MemberUrl.join(listenUrls).replace("0.0.0.0", host);
  }

  private static void assertOneClusterOfThree(List<NodeSettings> members) {
    Map<String, List<MemberUrl>> peerUrls = new TreeMap<>();
    members.forEach(member -> peerUrls.put(member.name(), member.advertisePeerUrls()));
    assertEquals(3, peerUrls.size());
    for (NodeSettings member : members) {
      assertEquals(peerUrls, member.initialCluster().members());
      assertFalse(member.joinsCluster());
    }
  }

  private static String port(List<MemberUrl> urls) {
    return urls.getFirst().port();
  }

  private static String volumeOf(NodeSettings member) {
    return member.dataDirectory().getParent().toString();
  }

  /** Resolves variables and arguments as the kubelet does before the optional ConfigMap exists. */
  private static NodeSettings podSettings(JsonNode container, String pod) throws Exception {
    Map<String, String> fields = Map.of("metadata.name", pod, "metadata.namespace", NAMESPACE);
    Map<String, String> ofPod = new HashMap<>();
    for (JsonNode variable : container.required("env")) {
      String name = variable.required("name").asString();
      if (variable.has("value")) {
        ofPod.put(name, expand(variable.get("value"), ofPod));
      } else if (!variable.at("/valueFrom/configMapKeyRef/optional").asBoolean()) {
        ofPod.put(
            name,
            fields.getOrDefault(
                variable.requiredAt("/valueFrom/fieldRef/fieldPath").asString(), ""));
      }
    }
    List<String> flags = new ArrayList<>();
    container.required("args").forEach(argument -> flags.add(expand(argument, ofPod)));
    Map<String, String> variables = imageVariables("conclave");
    variables.putAll(ofPod);
    return settings(flags, variables);
  }

  private static String expand(JsonNode text, Map<String, String> variables) {
    return POD_REFERENCE
        .matcher(text.asString())
        .replaceAll(name -> Objects.requireNonNull(variables.get(name.group(1)), name.group()));
  }

  private static Map<String, String> byName(JsonNode container, String list, String field) {
    Map<String, String> values = new HashMap<>();
    for (JsonNode item : container.required(list)) {
      values.put(item.required("name").asString(), item.required(field).asString());
    }
    return values;
  }

  private static JsonNode object(String kind, String name) throws IOException {
    return object(text("containers/statefulset.yaml"), kind, name);
  }

  /** Finds an object in the text of a file with several documents. */
  static JsonNode object(String file, String kind, String name) throws IOException {
    return YAML.readerFor(JsonNode.class).<JsonNode>readValues(file).readAll().stream()
        .filter(object -> object.path("kind").asString().equals(kind))
        .filter(object -> object.at("/metadata/name").asString().equals(name))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the settings of a start that is neither refused nor has a misspelled variable. */
  private static NodeSettings settings(List<String> flags, Map<String, String> variables)
      throws Exception {
    var output = new ByteArrayOutputStream();
    NodeSettings settings = NodeSettings.from(values(flags, variables, output), log(output));
    assertFalse(output.toString(UTF_8).contains("unrecognized"), output.toString(UTF_8));
    return settings;
  }

  private static FlagValues values(
      List<String> flags, Map<String, String> variables, ByteArrayOutputStream output)
      throws Exception {
    CommandLine.Request request = CommandLine.read(flags, variables, log(output));
    return assertInstanceOf(CommandLine.Request.Start.class, request, request::toString).values();
  }

  private static StartupLog log(ByteArrayOutputStream output) {
    return new StartupLog(new PrintStream(output, true, UTF_8), InstantSource.system());
  }

  private static Map<String, String> imageVariables(String image) throws IOException {
    Map<String, String> variables = new HashMap<>();
    IMAGE_VARIABLE
        .matcher(stage("programs") + stage(image))
        .results()
        .forEach(variable -> variables.put(variable.group(1), variable.group(2)));
    return variables;
  }

  /** Returns the instructions of one stage of the recipe. */
  private static String stage(String name) throws IOException {
    return Pattern.compile("(?m)^(?=FROM )")
        .splitAsStream(text("package/Containerfile"))
        .filter(stage -> stage.lines().findFirst().orElseThrow().endsWith(" AS " + name))
        .findFirst()
        .orElseThrow();
  }

  private static String text(String file) throws IOException {
    return Files.readString(ShellScript.root().resolve("deploy").resolve(file));
  }
}
