package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs the chart with Helm in a {@link ControlPlane}, and runs its pods as {@link LocalPods}.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Needs({Program.HELM, Program.KUBE_APISERVER, Program.ANY_OPENSSL})
@Tag("ecosystem")
final class HelmChartTest {
  private static final String AUTH = "auth.existingSecret=auth";
  private static final String CLIENT_TLS = "tls.client.enabled=true,tls.client.existingSecret=tls";
  private static final String PEER_TLS = "tls.peer.enabled=true,tls.peer.existingSecret=tls";

  private final Path home;
  private final ControlPlane api;
  private final LocalPods pods;
  private String name = "conclave";
  private String login = "";

  @RegisterExtension final TestExecutionExceptionHandler addLogs;

  HelmChartTest(@TempDir Path home) throws Exception {
    this.home = home;
    this.api = new ControlPlane(home);
    this.pods = new LocalPods(api, home);
    this.addLogs =
        (context, failure) -> {
          throw new AssertionError(failure + pods.logTails(), failure);
        };
  }

  @BeforeEach
  void start() throws Exception {
    Files.createSymbolicLink(home.resolve("deploy"), ControlPlane.deploy(""));
    api.start();
    pods.start();
  }

  @AfterEach
  void stop() {
    pods.close();
    api.close();
  }

  @Test
  @Tag("campaign")
  void threeMembersSurviveAWipeAndGrowToFiveAndBack() throws Exception {
    install(
        "spreading=required,podLabels.team=a,nodeSelector.disk=ssd,tolerations[0].operator=Exists");
    write();
    PodProcess untouched = member(1);
    wipe(0);
    assertCluster(3);
    resize(5);
    resize(3);
    assertEquals(untouched, member(1));
    assertEquals(0, untouched.restarts());
    assertRefused("tls.peer.enabled cannot change", () -> upgrade(PEER_TLS));
    assertRefused("set replicaCount=3", () -> upgrade("resizable=false,replicaCount=1"));
    assertRefused("persistence.directory cannot change", () -> upgrade("persistence.directory=a"));
  }

  @Test
  @Tag("nightly")
  void renderedManifestsAreRefusedIfTheyWouldCostTheQuorum() throws Exception {
    // A first sync runs the hook too, before the Secrets exist.
    assertHook(AUTH + "," + CLIENT_TLS, "Complete", "No pod exists yet");
    render("replicaCount=3");
    api.kubectl("apply -f all.yaml -l app.kubernetes.io/name!=conclave-resize");
    write();
    assertCluster(3);
    assertHook(CLIENT_TLS, "Complete", "The size stays");
    assertHook(PEER_TLS, "Failed", "cannot change");

    member(0).close();
    assertHook(CLIENT_TLS, "Failed", "bring back conclave-0");
    assertHook("podLabels.a=b", "Failed", "bring back conclave-0");
    assertHook("allowOutage=true", "Complete", "The members are");
    member(1).close();
    member(2).close();
    assertHook("podLabels.a=b", "Complete", "The size stays");
    assertHook("replicaCount=1", "Failed", "none can be removed");

    render("resizable=false");
    api.kubectl("apply -f all.yaml");
    for (String change : List.of("replicaCount=1", PEER_TLS)) {
      render("resizable=false," + change);
      assertRefused("immutable", () -> api.kubectl("apply -f all.yaml --dry-run=server"));
    }
  }

  @Test
  @Tag("nightly")
  @Needs({Program.ETCD, Program.ETCDCTL})
  void theVolumesOfBitnamisChartMoveInWithTheirUsers() throws Exception {
    name = "shop-etcd";
    BitnamiVolumes.create(api, home, name);
    String values = "fullnameOverride=" + name;
    install(values);
    pods.await(name + "-0", pod -> pod.log().contains("/data has data of etcd"));
    api.helm("uninstall " + name + " --cascade=foreground");
    api.kubectl("wait --for=delete statefulset/" + name + " --timeout=5m");

    api.kubectl(
        "create secret generic auth --from-literal=etcd-root-password=secret"
            + " --from-literal=join-secret="
            + UUID.randomUUID());
    install(values, AUTH + " -f deploy/helm/conclave/values-bitnami.yaml");
    login = "--user=root:secret ";
    assertCluster(3);
    assertEquals("hello", member(0).ctl("--user=app:word get greeting --print-value-only"));
    assertRefused("permission denied", () -> member(0).ctl("--user=app:word put greeting x"));
    api.kubectl("get service/shop-etcd service/shop-etcd-headless");
    wipe(1);
    assertCluster(3);
    resize(1);
  }

  @Test
  @Tag("nightly")
  @ExpectsRepair("files_set_aside")
  void aRollbackFromOneMemberUsesTheRetainedVolumesAndALostQuorumStopsAResize() throws Exception {
    createPassword();
    install(AUTH);
    write();
    resize(1);
    api.helm("rollback conclave");
    assertCluster(3);

    api.kubectl("scale statefulset/conclave --replicas=1");
    pods.awaitGone("conclave-1");
    pods.awaitGone("conclave-2");
    api.kubectl("delete pvc/data-conclave-1 pvc/data-conclave-2");
    api.kubectl("scale statefulset/conclave --replicas=3");
    PodProcess empty = pods.await("conclave-1", pod -> pod.passes("livenessProbe"));
    assertRefused("conclave-resize", () -> upgrade("replicaCount=1"));
    assertEquals("3", api.kubectl("get statefulset/conclave -o jsonpath={.spec.replicas}"));
    assertFalse(empty.passes("readinessProbe"));
    assertEquals(0, empty.restarts());

    api.kubectl("annotate pod/conclave-0 force-new-cluster=true");
    pods.await("conclave-0", pod -> !pod.isReady()).terminateContainer();
    member(0);
    api.kubectl("delete pod/conclave-0");
    assertCluster(3);
  }

  @Test
  @Tag("nightly")
  void oneMemberWithTlsAndAPasswordGrowsAndSurvivesAWipe() throws Exception {
    createPassword();
    createCertificate();
    install(
        AUTH,
        CLIENT_TLS,
        PEER_TLS,
        "tls.client.requireCertificate=true,replicaCount=1,extraArgs={--conventions=etcd3}");
    assertRefused("etcdserver:", () -> member(0).ctl("put greeting anonymous"));
    write();
    resize(3);
    wipe(0);
    assertCluster(3);
  }

  @Test
  @Tag("nightly")
  void upgradesRepairAWrongFlagAndAddAPasswordAndTls() throws Exception {
    install("replicaCount=1,extraArgs={--misspelled}");
    pods.await("conclave-0", pod -> pod.restarts() > 0);
    upgrade("extraArgs={--auto-compaction-mode=revision,--auto-compaction-retention=1000}");
    write();
    createPassword();
    upgrade(AUTH);
    awaitRollout();
    assertRefused("etcdserver:", () -> member(0).ctl("get greeting"));
    createCertificate();
    upgrade(CLIENT_TLS);
    awaitRollout();
    resize(5);
  }

  @Test
  @Tag("nightly")
  @Needs({Program.MINIO, Program.GPG, Program.GPG_AGENT})
  void aNewInstallationBeginsWithTheEncryptedBucketOfARunningOne() throws Exception {
    createPassword();
    createBucketAndKeys();
    install(
        AUTH,
        "replicaCount=1,archive.enabled=true,archive.copyTo=s3://backups/main",
        "archive.credentialsSecret=s3,archive.filesSecret=public",
        "archive.extraArgs={--encrypt-to=/etc/conclave/archive/public.asc}");
    pods.await("conclave-archive-0", PodProcess::isReady);
    long revision = write();

    // The init containers fail until the bucket has that revision.
    name = "conclave-copy";
    install(
        AUTH,
        "restore.from=s3://backups/main,restore.to=" + revision,
        "restore.credentialsSecret=s3,restore.filesSecret=secret",
        "restore.extraArgs={--decrypt-with=/etc/conclave/restore/secret.asc}");
    assertCluster(3);
    api.kubectl("create job verify --from=cronjob/conclave-verify");
    api.kubectl("wait job/verify --for=condition=Complete --timeout=3m");

    member(0).ctl(login + "put later kept");
    api.kubectl("delete secret/secret");
    wipe(0);
    assertEquals("kept", member(0).ctl(login + "get later --print-value-only"));
    assertTrue(member(0).log().contains("/readyz is ready."));
    api.kubectl("delete pod/conclave-copy-1");
    assertTrue(member(1).log().contains("member.etcd has a member."));
  }

  private void install(String... values) throws Exception {
    api.helm("install " + name + " deploy/helm/conclave --set " + String.join(",", values));
  }

  private void upgrade(String values) throws Exception {
    api.helm("upgrade " + name + " deploy/helm/conclave --reuse-values --set " + values);
  }

  private void render(String values) throws Exception {
    String output = api.helm("template conclave deploy/helm/conclave -n shop --set " + values);
    // Helm's notices precede the manifests.
    Files.writeString(home.resolve("all.yaml"), output.substring(output.indexOf("---\n")));
  }

  /** Runs only the rendered Job, as a tool does before it applies the other objects. */
  private void assertHook(String values, String result, String message) throws Exception {
    render(values);
    api.kubectl("apply -f all.yaml -l app.kubernetes.io/name=conclave-resize");
    api.kubectl("wait job/conclave-resize --timeout=2m --for=condition=" + result);
    String pod =
        api.kubectl("get pods -l job-name=conclave-resize -o jsonpath={.items[0].metadata.name}");
    String log = pods.await(pod, any -> true).log();
    assertTrue(log.contains(message), log);
    api.kubectl("delete job/conclave-resize --cascade=foreground");
  }

  private void resize(int size) throws Exception {
    upgrade("replicaCount=" + size);
    pods.awaitGone(name + "-" + size);
    assertCluster(size);
  }

  private void awaitRollout() throws Exception {
    api.kubectl("rollout status statefulset/" + name + " --timeout=5m");
  }

  private void wipe(int ordinal) throws Exception {
    for (int each = 0; each < 3; each++) {
      member(each);
    }
    api.kubectl("delete pvc/data-%1$s-%2$d pod/%1$s-%2$d".formatted(name, ordinal));
    assertEquals(0, member(ordinal).restarts());
  }

  private PodProcess member(int ordinal) throws Exception {
    return pods.await(name + "-" + ordinal, PodProcess::isReady);
  }

  /** Writes the key that {@link #assertCluster} reads, and returns its revision. */
  private long write() throws Exception {
    String response = member(0).ctl(login + "put greeting hello -w json");
    return JsonMappers.create().readTree(response).requiredAt("/header/revision").asLong();
  }

  /** Asserts that exactly this many members vote, and that each has the key. */
  private void assertCluster(int size) throws Exception {
    for (int ordinal = 0; ordinal < size; ordinal++) {
      assertEquals("hello", member(ordinal).ctl(login + "get greeting --print-value-only"));
    }
    String members = member(0).ctl(login + "member list");
    assertEquals(size, members.lines().count(), members);
    assertTrue(members.lines().allMatch(line -> line.endsWith(", false")), members);
  }

  private static void assertRefused(String reason, Executable command) {
    String message = assertThrows(IOException.class, command).getMessage();
    assertTrue(message.contains(reason), message);
  }

  private void createPassword() throws Exception {
    api.kubectl(
        "create secret generic auth --from-literal=root-password=se:cret"
            + " --from-literal=join-secret="
            + UUID.randomUUID());
    login = "--user=root --password=se:cret ";
  }

  private void createCertificate() throws Exception {
    api.run(
        ControlPlane.deploy("tls/make-certificates"),
        "tls --member tls=*.conclave-members.shop.svc");
    api.kubectl("create secret generic tls --from-file=tls/tls.crt,tls/tls.key,tls/ca.crt");
  }

  private void createBucketAndKeys() throws Exception {
    URI url = FreePorts.take().clientUrl();
    Path buckets = Files.createDirectories(home.resolve("buckets/backups")).getParent();
    api.serve(
        "minio",
        "env",
        "-i",
        "HOME=" + home,
        "MINIO_ROOT_USER=test",
        "MINIO_ROOT_PASSWORD=test-secret",
        "MINIO_UPDATE=off",
        "MINIO_BROWSER=off",
        Program.MINIO.command(),
        "server",
        buckets.toString(),
        "--address=" + url.getAuthority());
    Files.writeString(
        home.resolve("s3.env"),
        "AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=test-secret\nAWS_ENDPOINT_URL=" + url);
    api.kubectl("create secret generic s3 --from-env-file=s3.env");
    Path gpg = Program.GPG.path();
    try {
      api.run(
          gpg,
          "--homedir . --batch --passphrase-file /dev/null --quick-gen-key archive future-default"
              + " default never");
      api.run(gpg, "--homedir . --batch --armor --output public.asc --export archive");
      api.run(gpg, "--homedir . --batch --armor --output secret.asc --export-secret-keys archive");
    } finally {
      api.run(Path.of("gpgconf"), "--homedir . --kill gpg-agent");
    }
    api.kubectl("create secret generic public --from-file=public.asc");
    api.kubectl("create secret generic secret --from-file=secret.asc");
  }
}
