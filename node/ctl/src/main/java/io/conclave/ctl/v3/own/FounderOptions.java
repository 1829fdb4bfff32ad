package io.conclave.ctl.v3.own;

import io.conclave.ctl.connection.ReadinessProbe;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.node.directory.DataLayout;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The flags with which {@code archive restore} runs before every start of every member. */
final class FounderOptions {
  @Option(
      names = "--for-member",
      paramLabel = "DATA-DIR",
      description =
          "write the same file for each member of a new cluster, and none if this directory has a"
              + " member")
  Optional<Path> dataDirectory = Optional.empty();

  @Option(
      names = "--unless-ready",
      paramLabel = "URL",
      split = ",",
      description =
          "write no file if one of these http URLs, such as a member's /readyz, responds with 200")
  List<URI> probes = new ArrayList<>();

  /** Returns why the member needs no file. Its start then does not depend on the archive. */
  Optional<String> reasonToSkip() throws Failure {
    for (URI probe : probes) {
      if (!"http".equals(probe.getScheme())
          || probe.getHost() == null
          || probe.getPort() > 65_535) {
        throw Exit.BAD_ARGUMENTS.because(
            "--unless-ready takes URLs such as http://10.0.0.1:2381/readyz, not " + probe);
      }
    }
    return dataDirectory
        .filter(directory -> DataLayout.of(directory, Optional.empty()).hasMember())
        .map(directory -> directory + " has a member")
        .or(() ->
            probes.stream()
                .filter(ReadinessProbe::passes)
                .findFirst()
                .map(url -> url + " is ready"));
  }
}
