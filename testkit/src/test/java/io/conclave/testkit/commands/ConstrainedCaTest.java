package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.Certificates;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The launcher gives common commands a short class path, which must suffice for every CA. */
@Tag("campaign")
@Tag("gate")
@EnabledIf(
    value = "io.conclave.testkit.commands.CommandLineTest#isPackaged",
    disabledReason = "node is not packaged; run mvn verify")
final class ConstrainedCaTest {
  private static final String SCRIPT =
      """
      cd "$1" || exit
      printf 'basicConstraints=critical,CA:TRUE\\nnameConstraints=excluded;DNS:example.org\\n' >limits
      openssl x509 -x509toreq -in ca.crt -signkey ca.key -out ca.csr 2>/dev/null
      openssl x509 -req -in ca.csr -signkey ca.key -extfile limits -out limited.crt 2>/dev/null
      ETCDCTL_API=2 "$2" --no-sync --ca-file limited.crt --timeout 60s --total-timeout 60s --endpoints "$3" get /a
      """;

  @Test
  void aCaWithNameConstraintsIsChecked(@TempDir Path home) throws Exception {
    Certificates made = Certificates.generate(home.resolve("tls"));
    var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var files = TlsFiles.of(made.file("member.crt"), made.file("member.key"), made.file("ca.crt"));
    server.setHttpsConfigurator(new HttpsConfigurator(files.read().context()));
    server.createContext(
        "/",
        exchange -> {
          byte[] body =
              "{\"action\":\"get\",\"node\":{\"key\":\"/a\",\"value\":\"1\"}}".getBytes(UTF_8);
          exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", "1");
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    try {
      String program = Path.of("../deploy/bin/conclavectl").toRealPath().toString();
      String url = "https://localhost:" + server.getAddress().getPort();
      Path output = home.resolve("output");
      TestProcess.builder(
              List.of("sh", "-c", SCRIPT, "sh", made.directory().toString(), program, url))
          .redirectErrorStream(true)
          .redirectOutput(output.toFile())
          .start()
          .waitFor();
      assertEquals("1\n", Files.readString(output));
    } finally {
      server.stop(0);
    }
  }
}
