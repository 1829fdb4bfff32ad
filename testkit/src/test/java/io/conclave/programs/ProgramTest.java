package io.conclave.programs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ProgramTest {
  @TempDir private Path home;

  @Test
  void aSuitableEtcdIsFoundBehindOthers() throws Exception {
    install("new/etcd", "etcd Version: 3.7.1");
    Path old = install("old/etcd", "etcd Version: 3.4.23");
    String path = "../deploy/bin:" + home.resolve("new") + ":" + old.getParent();
    assertEquals(Optional.of(old), Program.ETCD.search(Map.of("PATH", path)).found());
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.3.8", "3.4.2", "3.4.37", "3.5.16", "3.7.1"})
  void anotherEtcdIsRefusedWithItsVersionAndTheRemedy(String version) throws Exception {
    Path etcd = install("etcd", "etcd Version: " + version);
    assertRefused(
        version + "'. Install it, and set ETCD to its path.",
        Program.ETCD.search(Map.of("ETCD", etcd.toString())));
  }

  @ParameterizedTest
  @ValueSource(strings = {"../deploy/bin", "../deploy/bin/etcd3"})
  void ourLaunchersAreNotTakenForEtcd(String bin) {
    Map<String, String> variables = Map.of("ETCD", bin + "/etcd", "ETCDCTL", bin + "/etcdctl");
    assertRefused("is Conclave's own", Program.ETCD.search(variables));
    assertRefused("is Conclave's own", Program.ETCDCTL.search(variables));
  }

  @Test
  void aProgramThatScriptsRunByNameMustComeFirst() throws Exception {
    install("a/openssl", "LibreSSL 3.3.6");
    install("b/openssl", "OpenSSL 3.0.19");
    Map<String, String> variables = Map.of("PATH", home.resolve("a") + ":" + home.resolve("b"));
    assertRefused("LibreSSL", Program.OPENSSL.search(variables));
    assertTrue(Program.ANY_OPENSSL.search(variables).found().isPresent());
  }

  @Test
  void aVariableChoosesAnyVersionByNameOrDirectory() throws Exception {
    Path helm = install("helm", "v3.1.0");
    Path weed = install("weed", "version 30GB 3.80 linux");
    String bin = home.toString();
    assertRefused("v3.1.0", Program.HELM.search(Map.of("PATH", bin)));
    Map<String, String> variables = Map.of("PATH", bin, "HELM", "helm", "S3_SERVERS_BIN", bin);
    assertEquals(Optional.of(helm), Program.HELM.search(variables).found());
    assertEquals(Optional.of(weed), Program.SEAWEEDFS.search(variables).found());
    assertRefused("There is no program " + bin + "/minio", Program.MINIO.search(variables));
  }

  private static void assertRefused(String reason, Program.Search search) {
    assertEquals(Optional.empty(), search.found());
    assertTrue(search.reason().contains(reason), search.reason());
  }

  /** A shell writes the script: in this JVM, a child of another test could keep it busy. */
  private Path install(String name, String version) throws Exception {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    String write = "printf '#!/bin/sh\\necho %s\\n' \"$1\" >\"$0\" && chmod +x \"$0\"";
    assertEquals(
        0, TestProcess.builder("sh", "-c", write, file.toString(), version).start().waitFor());
    return file;
  }
}
