package io.conclave.ctl.v3.command;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.connection.ConnectionFlags;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Option;

/** The flags that all v3 commands have, and the client that they describe. */
public final class GlobalFlags extends ConnectionFlags {

  @Option(
      names = {"--write-out", "-w", "--output", "-o"},
      scope = INHERIT,
      paramLabel = "FORMAT",
      description = "simple, json, table, fields or protobuf")
  public String format = "simple";

  @Option(names = "--hex", scope = INHERIT, description = "print keys and values in hexadecimal")
  public boolean hex;

  /** The v3 commands always use only the given endpoints. */
  @Option(names = "--no-sync", scope = INHERIT, hidden = true)
  boolean noSync;

  @Option(
      names = {"--help", "-h"},
      scope = INHERIT,
      usageHelp = true,
      description = "show this help")
  public boolean help;

  public Client client(Console console) throws Failure {
    Optional<SSLContext> tls = tls();
    List<String> urls = urls(console);
    Optional<String> problem = problem();
    if (problem.isPresent()) {
      throw Exit.BAD_ARGUMENTS.because(problem.get());
    }
    // Like etcdctl, a command with an empty name or password does not authenticate.
    Optional<Credentials> login =
        credentials(console)
            .filter(given -> !given.user().isEmpty() && !given.password().isEmpty());
    return new Client(urls, settings(tls, login, console));
  }

  private List<String> urls(Console console) throws Failure {
    if (!domain.isEmpty()) {
      try {
        return discoveredEndpoints(console).stream().map(MemberUrl::toString).toList();
      } catch (IOException unknown) {
        throw Exit.ERROR.because(unknown.getMessage());
      }
    }
    List<String> listed = endpoints.isEmpty() ? List.of("127.0.0.1:2379") : listedEndpoints();
    if (listed.isEmpty()) {
      throw Exit.BAD_CONNECTION.because("etcdclient: no available endpoints");
    }
    return listed;
  }

  public Optional<SSLContext> tls() throws Failure {
    try {
      return readTls();
    } catch (IOException unusable) {
      throw Exit.BAD_ARGUMENTS.because(unusable.getMessage());
    }
  }
}
