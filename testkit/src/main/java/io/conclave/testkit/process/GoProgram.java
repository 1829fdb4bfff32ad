package io.conclave.testkit.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;

/** Builds programs that use etcd's Go client, as Debian 12 packages it. It downloads nothing. */
public final class GoProgram {
  private GoProgram() {}

  /**
   * Compiles one source file. The first build on a machine also compiles gRPC, which takes minutes.
   *
   * @return the executable
   */
  public static Path build(Path source, Path executable) throws IOException, InterruptedException {
    var builder = new ProcessBuilder("go", "build", "-o", executable.toString(), source.toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "GO111MODULE", "off",
                "GOPATH", "/usr/share/gocode",
                "GOCACHE", System.getProperty("user.home") + "/.cache/conclave-ci/go-build"));
    Process go = builder.redirectErrorStream(true).start();
    String output = new String(go.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (go.waitFor() != 0) {
      throw new IOException(
          source + " does not build. It needs Debian 12's golang-etcd-server-dev.\n" + output);
    }
    return executable;
  }
}
