package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.flags.BuildVersion;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.faults.SystemdHosts;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The packages of this build, which are made once for all tests of a JVM. */
final class Packages {
  static final String IMAGE = "registry.example.com/team/conclave";

  /** Installs the Debian package on a host. */
  static final String INSTALL = "apt-get install -y /share/conclave.deb";

  /** Starts Docker on a host, gives it the base image, and unpacks the tarball in {@code /root}. */
  static final String PREPARE_DOCKER =
      """
      systemctl start docker
      docker import /srv/debian.tar debian:12-slim
      tar -xzf /share/conclave.tar.gz --strip-components 1
      """;

  /** BuildKit is the default of later versions of Docker. */
  static final String BUILD_IMAGE = "DOCKER_BUILDKIT=1 docker build -f Containerfile ";

  private static Optional<Path> made = Optional.empty();

  private Packages() {}

  static synchronized Path directory() throws IOException, InterruptedException {
    if (made.isEmpty()) {
      Path directory = Files.createTempDirectory("conclave-packages");
      Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
      make(ShellScript.root(), BuildVersion.conclave(), directory);
      made = Optional.of(directory);
    }
    return made.orElseThrow();
  }

  /** Makes the packages of a built checkout. */
  static void make(Path checkout, String version, Path directory)
      throws IOException, InterruptedException {
    String script = checkout.resolve("deploy/package/make").toString();
    ShellScript.Outcome outcome =
        ShellScript.run(
            List.of(script, version, directory.toString()),
            directory,
            Map.of(
                "CONCLAVE_IMAGE",
                IMAGE,
                "SOURCE_DATE_EPOCH",
                "1000000000",
                "GZIP",
                "-1",
                "DPKG_DEB_COMPRESSOR_LEVEL",
                "1"));
    assertEquals(0, outcome.exitCode(), outcome.output());
  }

  /** Gives the hosts {@code conclave.deb} and {@code conclave.tar.gz} in {@code /share}. */
  static void shareWith(SystemdHosts hosts) throws IOException, InterruptedException {
    hosts.share(only("*.deb", directory()), "conclave.deb");
    hosts.share(only("*.tar.gz", directory()), "conclave.tar.gz");
  }

  static Path only(String pattern, Path directory) throws IOException {
    try (var files = Files.newDirectoryStream(directory, pattern)) {
      return files.iterator().next();
    }
  }

  private static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
