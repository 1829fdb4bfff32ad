package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * A real kube-apiserver on a member with the default heap, and with the flags and certificates that
 * kubeadm generates.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Needs(Program.KUBE_APISERVER)
@Tag("ecosystem")
final class KubernetesTest {

  private static final int OBJECTS = 500;
  private static final int OBJECT_BYTES = 200_000;
  private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
  private static final int HANDED_BACK_MIN = 20;
  private static final String UNAVAILABLE_TRANSACTIONS =
      "grpc_server_handled_total(?=.*\"Unavailable\")(?=.*\"Txn\").*";

  /** kubeadm refuses loopback. This address only appears in flags that the test replaces. */
  private static final String NODE_ADDRESS = "192.0.2.1";

  private static final Pattern FLAG = Pattern.compile("(?m)^ *- (--\\S+)$");
  private static final Pattern PROBE = Pattern.compile("(?m)^ *path: (/(livez|readyz|health).*)$");

  /** Flags for which the test has its own values: the name, the data directory and all URLs. */
  private static final Pattern REPLACED = Pattern.compile("--(name=|data-dir=|.*://).*");

  private final String token = UUID.randomUUID().toString();
  private final URI metricsUrl = FreePorts.take().clientUrl();

  /** The tests share the certificates, because kubeadm keeps those that exist. */
  @TempDir private static Path certificates;

  @TempDir private Path home;
  private String manifest;
  private MemberProcess member;
  private MemberProcess apiServer;
  private HttpClient client;

  @BeforeEach
  void prepare() throws Exception {
    manifest = generateManifest("");
    // The options come a second time, and so replace the small heap of other tests.
    String options = "@" + LaunchCommand.projectRoot().resolve("deploy/jvm.options");
    var secured = new LaunchCommand(LaunchCommand.member(List.of(options)).words(), "https");
    member = MemberProcess.prepare(secured, "etcd", Files.createDirectory(home.resolve("etcd")));
    var program = List.of(Program.KUBE_APISERVER.command(), "{args}");
    apiServer = MemberProcess.prepare(new LaunchCommand(program, "https"), "kube-apiserver", home);
    var trust = TlsFiles.of("", "", pki("etcd/ca.crt")).read().context();
    client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(trust).build();
  }

  @AfterEach
  void stop() {
    if (client != null) {
      apiServer.close();
      member.close();
      client.shutdownNow();
    }
  }

  @Test
  void aHundredMegabytesOfObjectsAreListedBeforeAndAfterARestart() throws Exception {
    startMember();
    startApiServer("--watch-cache=false"); // so that the list is read from the member
    for (int number = 0; number < OBJECTS; number++) {
      create(number);
    }
    assertAllAreListed();

    apiServer.kill();
    member.kill();
    startMember();
    startApiServer("--watch-cache=true");
    await(
        apiServer,
        apiServer.clientUrl().resolve(CONFIG_MAPS + "?resourceVersion=0&labelSelector=none"));
    assertAllAreListed();
    create(OBJECTS);
    assertFalse(
        apiServer.log().contains("RequestWatchProgress feature is not supported"),
        "the API server rejects the reported version");
  }

  /**
   * The member has the setting of the image for kubeadm, and the flags that kubeadm chooses for the
   * tag of that image. No pod runs, as there is no kubelet.
   */
  @Test
  void theStatefulSetIsAcceptedAtTheRestrictedSecurityLevel() throws Exception {
    manifest = generateManifest("etcd: {local: {imageRepository: example.com/c, imageTag: 1.0.0}}");
    startMember("--enable-v2=false");
    startApiServer("--watch-cache=false");
    // The mode "enforce" checks only pods, while "warn" also checks their templates.
    createStrictly(
        "/api/v1/namespaces",
        "metadata: {name: strict, labels: {pod-security.kubernetes.io/warn: restricted}}");
    Path file = LaunchCommand.projectRoot().resolve("deploy/containers/statefulset.yaml");
    for (String object : Files.readString(file).split("\n---\n")) {
      JsonNode parsed = new YAMLMapper().readTree(object);
      String version = parsed.required("apiVersion").asString();
      String kind = parsed.required("kind").asString().toLowerCase(Locale.ROOT);
      createStrictly(
          "/%s/%s/namespaces/strict/%ss"
              .formatted(
                  version.contains("/") ? "apis" : "api", version, kind.replaceFirst("y$", "ie")),
          object);
    }
  }

  /**
   * etcd's Go client repeats a write only after certain texts, and ADR 22 depends on one of them.
   * This test fails if a new client no longer knows it, or if the member sends another.
   */
  @Test
  void createsSucceedWhileAMemberWithoutPeersHandsThemBack() throws Exception {
    try (var cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home)) {
      cluster.form();
      startApiServer("--watch-cache=false", cluster.members());
      MemberProcess cutOff = cluster.member(3);
      cutOff.terminate();
      // Its peers still send to the old port, so it hears no leader.
      cluster.start(cutOff, "--listen-peer-urls=" + FreePorts.take().peerUrl());
      await(cutOff, cutOff.clientUrl().resolve("/version"));

      // The client repeats reads after any text, so only transactions count.
      var deadline = Deadline.after(ProcessCluster.PATIENCE);
      for (int number = 0; sum(cutOff, UNAVAILABLE_TRANSACTIONS) < HANDED_BACK_MIN; number++) {
        deadline.check(() -> "too few creates reach the member" + cutOff.logTail());
        createStrictly(CONFIG_MAPS, "metadata: {name: " + name(number) + "}");
      }
      assertTrue(
          sum(cutOff, "conclave_calls_handed_back_total") >= HANDED_BACK_MIN, cutOff::logTail);
    }
  }

  /** Adds up the member's metrics whose names and labels match a pattern. */
  private static double sum(MemberProcess member, String series) {
    return Pattern.compile("(?m)^" + series + " (\\S+)$")
        .matcher(ProcessCluster.ask(member, "/metrics"))
        .results()
        .mapToDouble(line -> Double.parseDouble(line.group(1)))
        .sum();
  }

  /** This machine is no Kubernetes node, so failed checks are turned into warnings. */
  @Test
  void kubeadmAcceptsTheMemberAsAnExternalEtcd() throws Exception {
    String config =
        configure(
            "etcd: {external: {endpoints: ['%s'], caFile: '%s', certFile: '%s', keyFile: '%s'}}"
                .formatted(
                    member.clientUrl(),
                    pki("etcd/ca.crt"),
                    pki("apiserver-etcd-client.crt"),
                    pki("apiserver-etcd-client.key")));
    for (boolean servesV2 : List.of(true, false)) {
      startMember("--enable-v2=" + servesV2);
      kubeadm(
          "init",
          "phase",
          "preflight",
          "--dry-run",
          "--ignore-preflight-errors=all",
          "-v1",
          config);
      String log = Files.readString(home.resolve("kubeadm.err"));
      assertTrue(log.contains("validating the external etcd version"), log);
      assertFalse(log.contains("WARNING ExternalEtcd"), log);
      member.kill();
    }
  }

  /** Creates an object, which must have no unknown field and must cause no warning. */
  private void createStrictly(String collection, String yaml) throws Exception {
    HttpRequest post =
        request(apiServer.clientUrl().resolve(collection + "?fieldValidation=Strict"))
            .header("Content-Type", "application/yaml")
            .POST(BodyPublishers.ofString(yaml))
            .build();
    HttpResponse<String> response = client.send(post, BodyHandlers.ofString());
    assertEquals(201, response.statusCode(), response::body);
    assertEquals(List.of(), response.headers().allValues("Warning"), collection);
  }

  /** Writes the configuration of kubeadm, and returns the flag that names it. */
  private String configure(String moreConfig) throws Exception {
    String version = kubeadm("version", "--output=short").strip().split("[-+]")[0];
    String config =
        """
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: InitConfiguration
        localAPIEndpoint: {advertiseAddress: %s}
        nodeRegistration: {name: localhost, criSocket: "unix://%s", imagePullPolicy: Never}
        ---
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: ClusterConfiguration
        certificatesDir: "%s"
        kubernetesVersion: %s
        %s
        """
            .formatted(NODE_ADDRESS, home.resolve("absent.sock"), pki(""), version, moreConfig);
    return "--config=" + Files.writeString(home.resolve("kubeadm.yaml"), config);
  }

  /** Lets kubeadm write the certificates, and returns its manifest for etcd. */
  private String generateManifest(String moreConfig) throws Exception {
    String flag = configure(moreConfig);
    for (String name : List.of("etcd-ca", "etcd-server", "etcd-peer", "apiserver-etcd-client")) {
      kubeadm("init", "phase", "certs", name, flag);
    }
    return kubeadm("init", "phase", "etcd", "local", "--dry-run", flag);
  }

  private String kubeadm(String... arguments) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(Program.KUBE_APISERVER.path().resolveSibling("kubeadm").toString()));
    command.addAll(List.of(arguments));
    Path output = home.resolve("kubeadm.out");
    Path errors = home.resolve("kubeadm.err");
    var builder =
        new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
    Path dryRun = Files.createDirectories(home.resolve("dry-run"));
    builder.environment().put("KUBEADM_INIT_DRYRUN_DIR", dryRun.toString());
    assertEquals(0, builder.start().waitFor(), Files.readString(errors));
    return Files.readString(output);
  }

  private String pki(String file) {
    return certificates.resolve(file).toString();
  }

  /** Starts the member, and waits until the probes of the manifest pass. */
  private void startMember(String... moreFlags) throws Exception {
    List<String> flags = new ArrayList<>(List.of(moreFlags));
    FLAG.matcher(manifest).results().forEach(flag -> flags.add(flag.group(1)));
    flags.removeIf(REPLACED.asMatchPredicate());
    assertTrue(flags.contains("--client-cert-auth=true"), manifest);
    flags.add("--listen-metrics-urls=" + metricsUrl);
    member.start(flags);
    List<String> probes = PROBE.matcher(manifest).results().map(path -> path.group(1)).toList();
    assertFalse(probes.isEmpty(), manifest);
    for (String probe : probes) {
      await(member, metricsUrl.resolve(probe));
    }
  }

  private void startApiServer(String cacheFlag) throws Exception {
    startApiServer(cacheFlag, List.of(member));
  }

  /** The certificate of etcd is valid for 127.0.0.1, so the API server shows it too. */
  private void startApiServer(String cacheFlag, List<MemberProcess> endpoints) throws Exception {
    Path tokens = Files.writeString(home.resolve("tokens"), token + ",test,test,system:masters\n");
    apiServer.start(
        List.of(
            cacheFlag,
            "--request-timeout=5m",
            "--etcd-servers="
                + endpoints.stream()
                    .map(each -> each.clientUrl().toString())
                    .collect(Collectors.joining(",")),
            "--etcd-cafile=" + pki("etcd/ca.crt"),
            "--etcd-certfile=" + pki("apiserver-etcd-client.crt"),
            "--etcd-keyfile=" + pki("apiserver-etcd-client.key"),
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--secure-port=" + apiServer.clientUrl().getPort(),
            "--tls-cert-file=" + pki("etcd/server.crt"),
            "--tls-private-key-file=" + pki("etcd/server.key"),
            "--token-auth-file=" + tokens,
            "--service-cluster-ip-range=10.96.0.0/16",
            "--service-account-issuer=" + apiServer.clientUrl(),
            "--service-account-key-file=" + pki("etcd/peer.key"),
            "--service-account-signing-key-file=" + pki("etcd/peer.key")));
    await(apiServer, apiServer.clientUrl().resolve("/readyz"));
    await(apiServer, apiServer.clientUrl().resolve("/api/v1/namespaces/default"));
  }

  private void await(MemberProcess process, URI url) throws InterruptedException {
    var deadline = Deadline.after(ProcessCluster.PATIENCE);
    while (!respondsWithSuccess(url)) {
      process.requireAlive();
      deadline.check(() -> url + " fails" + logs());
      Thread.sleep(100);
    }
  }

  private boolean respondsWithSuccess(URI url) throws InterruptedException {
    try {
      var request = request(url).timeout(Duration.ofSeconds(30)).build();
      return client.send(request, BodyHandlers.discarding()).statusCode() == 200;
    } catch (IOException notListening) {
      return false;
    }
  }

  private HttpRequest.Builder request(URI url) {
    return HttpRequest.newBuilder(url).header("Authorization", "Bearer " + token);
  }

  private static String name(int number) {
    return "map-%04d".formatted(number);
  }

  private static String value(int number) {
    byte[] random = new byte[OBJECT_BYTES / 2];
    new Random(number).nextBytes(random);
    return HexFormat.of().formatHex(random);
  }

  private void create(int number) throws Exception {
    String body =
        "{\"metadata\":{\"name\":\"%s\"},\"data\":{\"value\":\"%s\"}}"
            .formatted(name(number), value(number));
    HttpRequest post =
        request(apiServer.clientUrl().resolve(CONFIG_MAPS))
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response = client.send(post, BodyHandlers.ofString());
    assertEquals(201, response.statusCode(), () -> response.body() + logs());
  }

  /** Lists without pages, and parses one object at a time. */
  private void assertAllAreListed() throws Exception {
    HttpRequest list = request(apiServer.clientUrl().resolve(CONFIG_MAPS)).build();
    HttpResponse<InputStream> response = client.send(list, BodyHandlers.ofInputStream());
    assertEquals(200, response.statusCode(), this::logs);
    ObjectMapper json = JsonMappers.create();
    int count = 0;
    try (var parser = json.createParser(response.body())) {
      while (parser.nextToken() != null) {
        if (parser.isExpectedStartObjectToken()
            && parser.streamReadContext().getParent().inArray()) {
          JsonNode item = json.readTree(parser);
          assertEquals(name(count), item.at("/metadata/name").asString());
          assertTrue(value(count).equals(item.at("/data/value").asString()), name(count));
          count++;
        }
      }
    }
    assertEquals(OBJECTS, count);
  }

  private String logs() {
    return member.logTail() + apiServer.logTail();
  }
}
