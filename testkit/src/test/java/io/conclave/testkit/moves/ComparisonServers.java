package io.conclave.testkit.moves;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The members, the name server and the bucket that the commands of both builds use. */
final class ComparisonServers implements AutoCloseable {
  private final Path home;
  private final Map<String, String> variables = new HashMap<>();
  private final List<Runnable> stops = new ArrayList<>();

  ComparisonServers(Path home) {
    this.home = home;
  }

  /** Starts the servers, and returns the variables that lead to them. */
  Map<String, String> start() throws IOException, InterruptedException {
    var certificates = Certificates.generate(home.resolve("certificates"));
    variables.put("CERTS", certificates.directory().toString());
    variables.put(
        "OTHER_CERTS", Certificates.generate(home.resolve("other")).directory().toString());
    variables.put("OPTIONS", home.resolve("jvm.options").toString());
    variables.put("PROFILES", home.resolve("profiles").toString());
    variables.put("CLOSED", FreePorts.take().clientUrl().getAuthority());

    LaunchCommand plain = LaunchCommand.member();
    MemberProcess open = startMember("OPEN", plain);
    variables.put("OPEN_MEMBERS", "OPEN=" + open.peerUrl());
    startNameServer(open.clientUrl().getPort());
    startMember("PROTECTED", plain, "--bcrypt-cost=4", "--auth-token-ttl=3600");
    startMember("MUTUAL", plain.secured(certificates));
    startMember(
        "TLS",
        new LaunchCommand(plain.words(), "https"),
        "--cert-file=" + certificates.file("member.crt"),
        "--key-file=" + certificates.file("member.key"),
        "--peer-auto-tls");
    startBucketServer();

    Map<String, String> forScript = new HashMap<>(variables);
    forScript.put("BIN", LaunchCommand.conclavectl().resolveSibling(".").toString());
    forScript.put("JDK", System.getProperty("java.home"));
    ShellScript.Outcome filled =
        ShellScript.run(List.of(Use.DIRECTORY.resolve("servers.sh").toString()), home, forScript);
    assertEquals(0, filled.exitCode(), filled.output());
    variables.put("TOKEN_OF_APP", Files.readString(home.resolve("token")).strip());
    return Map.copyOf(variables);
  }

  private MemberProcess startMember(String name, LaunchCommand command, String... flags)
      throws IOException {
    var member = MemberProcess.prepare(command, name, Files.createDirectory(home.resolve(name)));
    stops.add(member::close);
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--enable-v2");
    member.start(all);
    variables.put(name, member.clientUrl().getAuthority());
    return member;
  }

  private void startBucketServer() throws IOException {
    String address = FreePorts.take().clientUrl().getAuthority();
    String minio = Program.MINIO.command();
    var builder = new ProcessBuilder(minio, "server", "minio", "--quiet", "--address", address);
    builder.environment().clear();
    builder.environment().put("HOME", home.toString());
    builder
        .environment()
        .putAll(Map.of("MINIO_ROOT_USER", "user", "MINIO_ROOT_PASSWORD", "the-secret"));
    builder.environment().putAll(Map.of("MINIO_UPDATE", "off", "MINIO_BROWSER", "off"));
    startServer("S3", address, builder);
  }

  private void startNameServer(int clientPort) throws IOException {
    int port = FreePorts.take().clientUrl().getPort();
    String record = "._tcp.conclave.test,localhost," + clientPort;
    var builder =
        new ProcessBuilder(
            Program.DNSMASQ.command(),
            "--no-daemon",
            "--conf-file=/dev/null",
            "--no-resolv",
            "--local=/conclave.test/",
            "--listen-address=127.0.0.1",
            "--bind-interfaces",
            "--port=" + port,
            "--srv-host=_etcd-client" + record,
            "--srv-host=_etcd-client-blue" + record);
    startServer("DNS", "127.0.0.1:" + port, builder);
  }

  private void startServer(String name, String address, ProcessBuilder builder) throws IOException {
    builder.directory(home.toFile()).redirectErrorStream(true);
    Process server = builder.redirectOutput(home.resolve(name + ".log").toFile()).start();
    stops.add(() -> server.destroyForcibly().onExit().join());
    variables.put(name, address);
  }

  @Override
  public void close() {
    stops.forEach(Runnable::run);
  }
}
