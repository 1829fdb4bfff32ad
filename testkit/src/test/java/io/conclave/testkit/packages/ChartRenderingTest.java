package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Renders the Helm chart without a cluster. */
@Tag("slow")
@Needs(Program.HELM)
final class ChartRenderingTest {
  private static final YAMLMapper YAML = new YAMLMapper();
  private static final Path DEPLOY = ShellScript.root().resolve("deploy");

  @TempDir private Path home;

  @Test
  void thePlainStatefulSetIsRenderedFromTheChart() throws Exception {
    assertEquals(0, run("\"$DEPLOY/helm/render-statefulset\"").exitCode());
    assertEquals(
        Files.readString(home.resolve("rendered")),
        Files.readString(DEPLOY.resolve("containers/statefulset.yaml")),
        "run deploy/helm/render-statefulset >deploy/containers/statefulset.yaml");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          replicaCount: 2                        | replicaCount
          auth: {rootPassword: secret}           | rootPassword
          persistence: {directory: ../a}         | not match pattern
          metrics: {alerts: {runbookUrl: wiki}}  | not match pattern
          fullnameOverride: a.b                  | not a DNS label
          tls: {peer: {enabled: true}}           | needs a certificate
          tls: {client: {existingSecret: a}}     | tls.client.enabled=true
          archive: {copyTo: "s3://a"}            | archive.enabled=true
          restore: {from: "s3://a"}              | the same data
          restore: {from: "s3://a", to: 10m}     | not match pattern
          """)
  @Tag("gate")
  void valuesThatWouldNotBeObeyedAreRefused(String values, String reason) throws Exception {
    ShellScript.Outcome outcome = template(values);
    assertEquals(1, outcome.exitCode());
    assertTrue(outcome.output().contains(reason), outcome.output());
  }

  @Test
  void theOptionalObjectsFitTheMembers() throws Exception {
    ShellScript.Outcome outcome =
        template(
            """
            fullnameOverride: db
            jobAnnotations: {mesh: none}
            tls: {client: {enabled: true}, peer: {enabled: true}, certManager: {issuerRef: {name: ca}}}
            metrics: {serviceMonitor: {enabled: true, labels: {release: main}}, alerts: {enabled: true}}
            networkPolicy: {clientsFrom: [{podSelector: {matchLabels: {app: shop}}}]}
            archive: {enabled: true}
            restore: {from: "s3://a", to: 123456789}
            """);
    assertEquals(0, outcome.exitCode(), outcome.output());
    JsonNode pod = object("StatefulSet", "db").at("/spec/template/spec");
    assertTrue(pod.at("/initContainers/0/args").toString().contains("\"--to=123456789\""));
    for (String certificate : List.of("db-client", "db-peer")) {
      JsonNode spec = object("Certificate", certificate).get("spec");
      assertTrue(pod.findValues("secretName").contains(spec.get("secretName")));
      assertEquals("*.db-members.shop.svc", spec.at("/dnsNames/0").asString());
    }
    assertEquals(
        "[\"db\",\"db-resize\",\"db-archive\"]",
        object("NetworkPolicy", "db").findValue("values").toString());

    for (JsonNode job :
        List.of(
            object("Job", "db-resize"), object("CronJob", "db-verify").at("/spec/jobTemplate"))) {
      assertEquals("none", job.at("/metadata/annotations/mesh").asString());
      assertEquals("none", job.at("/spec/template/metadata/annotations/mesh").asString());
    }

    JsonNode monitor = object("ServiceMonitor", "db");
    assertEquals("main", monitor.at("/metadata/labels/release").asString());
    JsonNode labels = object("Service", "db-archive").at("/metadata/labels");
    assertEquals(
        "conclave-archive", labels.path(monitor.at("/spec/jobLabel").asString()).asString());
    var groups = YAML.createArrayNode();
    for (String file : List.of("prometheus/alerts.yml", "prometheus/archive-alerts.yml")) {
      YAML.readTree(DEPLOY.resolve(file).toFile()).get("groups").forEach(groups::add);
    }
    assertEquals(groups, object("PrometheusRule", "db").at("/spec/groups"));
  }

  @Test
  void theAlertsLinkToThePublishedPage() throws Exception {
    String page = "https://git.example.com/troubleshooting.md?at=main&view=1";
    String values =
        "{fullnameOverride: db, archive: {enabled: true}, metrics: {alerts: {enabled: true,"
            + " runbookUrl: 'URL'}}}";
    assertEquals(0, template(values.replace("URL", "")).exitCode());
    List<String> expected =
        object("PrometheusRule", "db").findValuesAsString("runbook_url").stream()
            .map(link -> page + link.substring(link.indexOf('#')))
            .toList();
    assertTrue(expected.contains(page + "#the-copy-fails"), expected::toString);
    assertEquals(0, template(values.replace("URL", page)).exitCode());
    assertEquals(expected, object("PrometheusRule", "db").findValuesAsString("runbook_url"));
  }

  @ParameterizedTest
  @CsvSource({
    "podSecurityContext.runAsUser=null, ''",
    "podSecurityContext.runAsUser=5000, 5000",
    "omitIds=false, 2379"
  })
  void aSubchartOnOpenShiftNamesOnlyAChosenUser(String value, String user) throws Exception {
    Files.createDirectories(home.resolve("parent/charts"));
    Files.createSymbolicLink(
        home.resolve("parent/charts/conclave"), DEPLOY.resolve("helm/conclave"));
    Files.writeString(
        home.resolve("parent/Chart.yaml"), "{apiVersion: v2, name: a, version: 1.0.0}");
    ShellScript.Outcome outcome =
        run("\"$HELM\" template a parent -a security.openshift.io/v1 --set conclave." + value);
    assertEquals(0, outcome.exitCode(), outcome.output());
    for (JsonNode owner :
        List.of(object("StatefulSet", "a-conclave"), object("Job", "a-conclave-resize"))) {
      assertEquals(user, owner.at("/spec/template/spec/securityContext/runAsUser").asString());
    }
  }

  @Test
  void theValuesForBitnamiKeepItsNamesAndItsDirectory() throws Exception {
    String values = Files.readString(DEPLOY.resolve("helm/conclave/values-bitnami.yaml"));
    assertEquals(0, template(values + "fullnameOverride: db\nreplicaCount: 1").exitCode());
    assertEquals(
        "db-0=http://db-0.db-headless.shop.svc.cluster.local:2380",
        object("ConfigMap", "db-members").at("/data/members").asString());
    JsonNode set = object("StatefulSet", "db");
    assertEquals(
        object("Service", "db-headless").at("/metadata/name"), set.at("/spec/serviceName"));
    assertTrue(set.findValuesAsString("value").containsAll(List.of("/data/data", "existing")));
  }

  private ShellScript.Outcome template(String values) throws Exception {
    Files.writeString(home.resolve("values.yaml"), values);
    return run("\"$HELM\" template test \"$DEPLOY/helm/conclave\" -n shop -f values.yaml");
  }

  private ShellScript.Outcome run(String command) throws Exception {
    return ShellScript.run(
        List.of("-c", command + " >rendered"),
        home,
        Map.of("HELM", Program.HELM.command(), "DEPLOY", DEPLOY.toString()));
  }

  private JsonNode object(String kind, String name) throws IOException {
    return ContainerFilesTest.object(Files.readString(home.resolve("rendered")), kind, name);
  }
}
