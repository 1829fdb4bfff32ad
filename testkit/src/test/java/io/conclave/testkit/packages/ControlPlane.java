package io.conclave.testkit.packages;

import io.conclave.json.JsonMappers;
import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.Program;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A real API server with the controllers of StatefulSets and Jobs, and the tools that use it. */
final class ControlPlane implements AutoCloseable {
  static final String NAMESPACE = "shop";
  private static final ObjectMapper JSON = JsonMappers.create();

  private final Path home;
  private final Path programs = Program.KUBE_APISERVER.path().getParent();
  private final String token = UUID.randomUUID().toString();
  private final int port = FreePorts.take().clientUrl().getPort();
  private final List<MemberProcess> servers = new ArrayList<>();
  private final HttpClient client;

  ControlPlane(Path home) throws Exception {
    this.home = home;
    run(deploy("tls/make-certificates"), "api --member api");
    var trust = TlsFiles.of("", "", home.resolve("api/ca.crt").toString()).read().context();
    client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(trust).build();
  }

  static Path deploy(String file) throws IOException {
    return LaunchCommand.projectRoot().resolve("deploy").resolve(file);
  }

  /** Starts the servers, and creates a namespace that admits only restricted pods. */
  void start() throws Exception {
    var store =
        MemberProcess.prepare(
            LaunchCommand.member(), "store", Files.createDirectory(home.resolve("store")));
    servers.add(store);
    store.start(List.of());
    store.awaitReady();
    Files.writeString(home.resolve("tokens"), token + ",test,test,system:masters\n");
    Files.writeString(
        home.resolve("kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{name: test, context: {cluster: test, user: test, namespace: %s}}]
        clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: api/ca.crt}}]
        users: [{name: test, user: {token: "%s"}}]
        """
            .formatted(NAMESPACE, port, token));
    MemberProcess api =
        serve(
            "kube-apiserver",
            programs.resolve("kube-apiserver").toString(),
            "--etcd-servers=" + store.clientUrl(),
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--secure-port=" + port,
            "--tls-cert-file=" + home.resolve("api/api.crt"),
            "--tls-private-key-file=" + home.resolve("api/api.key"),
            "--token-auth-file=" + home.resolve("tokens"),
            "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection",
            "--service-cluster-ip-range=10.96.0.0/16",
            "--service-account-issuer=test",
            "--service-account-key-file=" + home.resolve("api/api.crt"),
            "--service-account-signing-key-file=" + home.resolve("api/api.key"));
    Polling.await(api::logTail, () -> !api.isAlive() || isReady());
    api.requireAlive();
    serve(
        "controllers",
        programs.resolve("kube-controller-manager").toString(),
        "--kubeconfig=" + home.resolve("kubeconfig"),
        "--controllers=statefulset,job,garbagecollector",
        "--leader-elect=false",
        "--secure-port=0");
    kubectl("create namespace " + NAMESPACE);
    kubectl("label namespace " + NAMESPACE + " pod-security.kubernetes.io/enforce=restricted");
  }

  /** Starts a server that ends with the control plane. */
  MemberProcess serve(String name, String program, String... arguments) throws IOException {
    var server =
        MemberProcess.prepare(
            new LaunchCommand(List.of(program, "{args}")),
            name,
            Files.createDirectory(home.resolve(name)));
    servers.add(server);
    server.start(List.of(arguments));
    return server;
  }

  private boolean isReady() {
    try {
      return send(request("/readyz")).statusCode() == 200;
    } catch (UncheckedIOException notListening) {
      return false;
    }
  }

  /** Returns objects of the namespace, such as {@code pods/a}, or the status that says why not. */
  JsonNode get(String path) throws IOException {
    return JSON.readTree(send(request(path)).body());
  }

  /** Reports a pod's state. The API server refuses that if the pod has been replaced. */
  void report(JsonNode pod, String phase, boolean isReady) {
    String patch =
        """
        {"metadata": {"uid": %s}, "status": {"phase": "%s",
          "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}
        """
            .formatted(pod.at("/metadata/uid"), phase, isReady ? "True" : "False", Instant.now());
    send(
        request("pods/" + pod.at("/metadata/name").asString() + "/status")
            .header("Content-Type", "application/merge-patch+json")
            .method("PATCH", HttpRequest.BodyPublishers.ofString(patch)));
  }

  private HttpRequest.Builder request(String path) {
    URI base = URI.create("https://127.0.0.1:%d/api/v1/namespaces/%s/".formatted(port, NAMESPACE));
    return HttpRequest.newBuilder(base.resolve(path))
        .timeout(ProcessCluster.PATIENCE)
        .header("Authorization", "Bearer " + token);
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    try {
      return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    } catch (CompletionException failed) {
      throw new UncheckedIOException(new IOException(failed));
    }
  }

  String kubectl(String arguments) throws Exception {
    return run(programs.resolve("kubectl"), arguments);
  }

  String helm(String arguments) throws Exception {
    return run(Program.HELM.path(), arguments);
  }

  /**
   * Runs a program in the test's directory, without the settings of the user. Spaces separate the
   * arguments.
   */
  String run(Path program, String arguments) throws Exception {
    var builder = new ProcessBuilder(program.toString()).directory(home.toFile());
    builder.command().addAll(List.of(arguments.split(" ", -1)));
    builder.environment().keySet().retainAll(Set.of("PATH"));
    builder.environment().put("HOME", home.toString());
    builder.environment().put("KUBECONFIG", home.resolve("kubeconfig").toString());
    return output(builder);
  }

  /** Returns a command's output, or throws an {@link IOException} with it if the command fails. */
  String output(ProcessBuilder command) throws IOException, InterruptedException {
    Path file = Files.createTempFile(home, "command", ".out");
    Process process = command.redirectErrorStream(true).redirectOutput(file.toFile()).start();
    try {
      if (process.waitFor() != 0) {
        throw new IOException(command.command() + " failed: " + Files.readString(file));
      }
      return Files.readString(file).strip();
    } finally {
      process.destroyForcibly();
    }
  }

  @Override
  public void close() {
    client.shutdownNow();
    servers.reversed().forEach(MemberProcess::close);
  }
}
