package io.conclave.testkit.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Boots Debian 12 with a real systemd on the hosts of a {@link Network}, which has no route out.
 * Host N has the address 10.0.0.N, as in the manual.
 *
 * <p>All hosts descend from one process, the router. When its input ends, the hosts are killed, and
 * their cgroups and files are removed. That also happens if this JVM is killed.
 *
 * <p>A test needs {@link Program#HOST_TREE}, {@link Program#CGROUPS}, {@link Program#NAMESPACES},
 * {@link Program#DNSMASQ} and {@link Program#CC}.
 */
public final class SystemdHosts implements AutoCloseable {
  static final String SCRIPT = Path.of("src/test/resources/hosts/host").toAbsolutePath().toString();

  private final Path directory;
  private final Process router;
  private final List<SystemdHost> hosts = new ArrayList<>();

  private SystemdHosts() throws IOException {
    directory = Files.createTempDirectory("conclave-hosts").toRealPath();
    Files.createDirectory(directory.resolve("share"));
    router = new Shell(directory).start("exec sh \"$1\" router", SCRIPT);
  }

  public static SystemdHosts boot(int count) throws IOException, InterruptedException {
    var made = new SystemdHosts();
    boolean isBooted = false;
    try {
      Shell shell = made.routerShell();
      var network = new Network(shell, count, Network.FAR_MILLIS);
      for (Host host : network.hosts()) {
        network.addManualAddress(host);
        made.hosts.add(new SystemdHost(shell, host));
        made.hosts.getLast().boot();
      }
      isBooted = true;
      return made;
    } finally {
      if (!isBooted) {
        made.close();
      }
    }
  }

  private Shell routerShell() throws IOException {
    String line = router.inputReader(UTF_8).readLine();
    if (!"ready".equals(line)) {
      throw new IOException("The router did not start: " + line);
    }
    long first = router.children().flatMap(ProcessHandle::children).findAny().orElseThrow().pid();
    return new Shell(
        directory, List.of("nsenter", "--target=" + first, "--net", "--mount", "--pid", "--wd"));
  }

  /** Returns the host 10.0.0.{@code number}. */
  public SystemdHost host(int number) {
    return hosts.get(number - 1);
  }

  public List<SystemdHost> all() {
    return List.copyOf(hosts);
  }

  /** Copies a file or a directory to {@code /share/NAME}, where all hosts can read it. */
  public void share(Path file, String name) throws IOException, InterruptedException {
    new Shell(directory)
        .run("cp -RL \"$1\" \"share/$2\"; chmod -R a+rX share", file.toString(), name);
  }

  @Override
  public void close() throws IOException {
    router.getOutputStream().close();
    String output = router.inputReader(UTF_8).lines().collect(Collectors.joining("\n"));
    if (router.onExit().join().exitValue() != 0) {
      throw new IOException("The router of the hosts in " + directory + " failed: " + output);
    }
  }
}
