package io.conclave.programs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/**
 * Finds the outside programs that tests run, and checks their versions.
 *
 * <p>A program is taken from its variable if that is set, and otherwise from the {@code PATH}. A
 * variable may name any version, except of etcd and etcdctl, whose exact output tests compare.
 */
public enum Program {
  ETCD(
      "etcd /usr/bin/etcd",
      "ETCD",
      "--version",
      Program.ETCD_VERSION,
      "etcd 3.4.23 (etcd-server of Debian 12)"),
  ETCDCTL(
      "etcdctl /usr/bin/etcdctl",
      "ETCDCTL",
      "version",
      Program.ETCD_VERSION,
      "etcdctl 3.4.23 (etcd-client of Debian 12)"),
  /** Its etcdctl and etcdutl must be in the same directory. */
  ETCD_3_5(
      "etcd /usr/bin/etcd",
      "ETCD35_BIN/etcd",
      "--version",
      "^etcd Version: 3\\.5\\.",
      "etcd 3.5 with its etcdctl and etcdutl (etcd-server and etcd-client of Debian 13)"),
  /** Suffices for {@code deploy/tls/make-certificates}. */
  ANY_OPENSSL(
      "openssl",
      "",
      "version",
      "^(LibreSSL|OpenSSL (1\\.1|[3-9]))",
      "OpenSSL 1.1 or newer, or LibreSSL"),
  OPENSSL("openssl", "", "version", "^OpenSSL [3-9]", "OpenSSL 3 or newer"),
  GPG("gpg", "", "--version", "\\) 2\\.[2-9]", "gpg 2.2 or newer"),
  GPG_AGENT("gpg-agent", "", "--version", "\\) 2\\.[2-9]", "gpg-agent 2.2 or newer"),
  CURL("curl", "", "--version", "^curl (7\\.(7[6-9]|8\\d)|[89])", "curl 7.76 or newer"),
  STRACE(
      "strace",
      "",
      "-f --seccomp-bpf -e trace=fsync true",
      "",
      "strace 5.3 or newer, with the right to trace"),
  CC("cc", "", "--version", "", "a C compiler"),
  BASH("bash", "", "--version", "", "bash"),
  BSD_AWK("original-awk", "", "--version", "", "Debian's original-awk"),
  DPKG_DEB("dpkg-deb", "", "--version", "", "dpkg-deb"),
  DNSMASQ("dnsmasq /usr/sbin/dnsmasq", "", "--version", "", "dnsmasq"),
  NAMESPACES(
      "unshare",
      "",
      "--net --mount nft list ruleset",
      "",
      "nftables, iproute2 and the right to create namespaces"),
  CGROUPS(
      "unshare",
      "",
      "--cgroup --pid --fork --mount-proc find /sys/fs/cgroup -maxdepth 2 -name cgroup.procs"
          + " -writable",
      "cgroup\\.procs",
      "root, with the right to create cgroups"),
  HOST_TREE(
      "",
      "CONCLAVE_HOST_TREE/usr/bin/systemctl",
      "",
      "",
      "a Debian 12 with systemd, as .ci/host-tree installs it"),
  COMPOSE(
      "docker-compose", "COMPOSE", "version --short", "^v?[2-9]\\.", "Docker Compose 2 or newer"),
  PATRONI("patroni", "", "--version", "", "Patroni with PostgreSQL"),
  NODE("node", "", "--version", "^v(2[6-9]|[3-9]\\d)\\.", "Node.js 26 or newer"),
  PYTHON_WITH_ETCD("/usr/bin/python3", "", "-c __import__('etcd')", "", "Debian's python3-etcd"),
  PYTHON_WITH_ETCD3("/usr/bin/python3", "", "-c __import__('etcd3')", "", "Debian's python3-etcd3"),
  GO_WITH_ETCD(
      "go",
      "",
      "fmt -n /usr/share/gocode/src/go.etcd.io/etcd/clientv3/doc.go",
      "",
      "Go, and Debian 12's golang-etcd-server-dev"),
  CHROMIUM("chromium chromium-browser google-chrome", "", "--version", "", "Chromium"),
  HELM("helm", "HELM", "version --short", "^v4\\.", "Helm 4"),
  PROMTOOL("promtool", "PROMTOOL", "--version", "version 2\\.[45]\\d", "promtool 2.40 to 2.55"),
  GRPCURL("grpcurl", "GRPCURL", "-version", "^grpcurl v?1\\.9\\.", "grpcurl 1.9"),
  /** The other programs of Kubernetes must be in the same directory. */
  KUBE_APISERVER(
      "kube-apiserver /usr/local/bin/kube-apiserver",
      "KUBE_BIN/kube-apiserver",
      "--version",
      "v1\\.34\\.",
      "kube-apiserver 1.34, with kube-controller-manager, kubectl and kubeadm beside it"),
  MINIO(
      "minio /usr/local/bin/minio",
      "S3_SERVERS_BIN/minio",
      "--version",
      "RELEASE\\.2025-01",
      "MinIO of January 2025"),
  SEAWEEDFS("weed", "S3_SERVERS_BIN/weed", "version", " 4\\.18 ", "SeaweedFS 4.18"),
  ARM_JAVA("", "CONCLAVE_ARM_JDK/bin/java", "", "", "a Java for Arm, as .ci/arm.sh provides it"),
  QEMU("qemu-aarch64-static", "", "--version", "", "qemu-user-static");

  /** Even the patch releases of 3.4 differ in what the tests compare. */
  private static final String ETCD_VERSION = "[Vv]ersion: 3\\.4\\.23$";

  private static final int SCRIPT_BYTES_MAX = 4096;
  private static final Map<Program, Search> SEARCHES = new ConcurrentHashMap<>();

  private final String names;
  private final String variable;
  private final String belowVariable;
  private final String probe;
  private final String suitable;
  private final String description;

  /** The suitable program, or the reason why there is none. */
  record Search(Optional<Path> found, String reason) {}

  /**
   * Describes a program. Spaces separate the words of a list.
   *
   * @param names the names on the {@code PATH}, and the usual places outside it
   * @param location a variable, followed by the program's path below it if it names a directory
   * @param probe the arguments with which a suitable program succeeds
   * @param suitable a pattern that occurs in the output of the probe
   */
  Program(String names, String location, String probe, String suitable, String description) {
    this.names = names;
    this.variable = location.split("/", 2)[0];
    this.belowVariable = location.substring(variable.length());
    this.probe = probe;
    this.suitable = suitable;
    this.description = description;
  }

  /**
   * Returns the absolute path, or skips the test. A class that needs the program in its set-up must
   * also declare that with {@link Needs}.
   */
  public Path path() {
    return find().orElseThrow(() -> skip(search().reason(), isRequired()));
  }

  /** Returns {@link #path} as a word of a command. */
  public String command() {
    return path().toString();
  }

  /** Skips the test unless {@code testkit/clients/fetch} has downloaded this library. */
  public static void needClientLibrary(Path library) {
    if (!Files.exists(library)) {
      throw skip("The test needs " + library + ". Run testkit/clients/fetch.", requires("CLIENT"));
    }
  }

  private boolean isRequired() {
    return switch (this) {
      case CHROMIUM, ETCDCTL, GO_WITH_ETCD, NODE, PYTHON_WITH_ETCD, PYTHON_WITH_ETCD3 ->
          requires("CLIENT");
      case KUBE_APISERVER -> requires("KUBERNETES");
      case STRACE -> requires("SYSCALL") && CC.find().isEmpty(); // either shows the system calls
      default -> false;
    };
  }

  private static boolean requires(String kind) {
    return "required".equals(System.getenv("CONCLAVE_" + kind + "_TESTS"));
  }

  private static RuntimeException skip(String reason, boolean isRequired) {
    return isRequired
        ? new IllegalStateException(reason + " CONCLAVE_*_TESTS=required forbids a skip.")
        : new TestAbortedException(reason);
  }

  Optional<Path> find() {
    return search().found();
  }

  private Search search() {
    return SEARCHES.computeIfAbsent(this, program -> program.search(System.getenv()));
  }

  Search search(Map<String, String> environment) {
    String named = environment.getOrDefault(variable, "");
    List<Path> candidates =
        executables(
            named.isEmpty() ? List.of(names.split(" ", -1)) : List.of(named + belowVariable),
            environment.getOrDefault("PATH", ""));
    var reason = new StringBuilder("The test needs " + description + ". ");
    if (!named.isEmpty() && candidates.isEmpty()) {
      reason.append("There is no program ").append(named).append(belowVariable).append(". ");
    }
    for (Path candidate : candidates) {
      Optional<String> fault = named.isEmpty() || isOfEtcd() ? fault(candidate) : Optional.empty();
      if (fault.isEmpty()) {
        return new Search(Optional.of(candidate), "");
      }
      reason.append(candidate).append(' ').append(fault.get()).append(". ");
      if (variable.isEmpty()) {
        break; // Scripts run such a program by its name, so they would get this one.
      }
    }
    return new Search(Optional.empty(), reason + remedy());
  }

  private boolean isOfEtcd() {
    return this == ETCD || this == ETCDCTL || this == ETCD_3_5;
  }

  private String remedy() {
    return variable.isEmpty()
        ? "Install it, and put it first on the PATH."
        : "Install it, and set %s to its %s."
            .formatted(variable, belowVariable.isEmpty() ? "path" : "directory");
  }

  private static List<Path> executables(List<String> names, String path) {
    return names.stream()
        .flatMap(name ->
            name.contains("/")
                ? Stream.of(Path.of(name))
                : Stream.of(path.split(File.pathSeparator, -1))
                    .map(directory -> Path.of(directory, name)))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .map(Path::toAbsolutePath)
        .distinct()
        .toList();
  }

  private Optional<String> fault(Path candidate) {
    try {
      return isOfEtcd() && isLauncher(candidate)
          ? Optional.of("is Conclave's own")
          : faultInProbe(candidate);
    } catch (IOException failed) {
      return Optional.of("cannot be run: " + failed.getMessage());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(
          "the check of " + candidate + " was interrupted", interrupted);
    }
  }

  /** A launcher is not asked for its version: it reports one of etcd, and may start a build. */
  private static boolean isLauncher(Path candidate) throws IOException {
    try (InputStream in = Files.newInputStream(candidate)) {
      String start = new String(in.readNBytes(SCRIPT_BYTES_MAX), ISO_8859_1);
      return start.startsWith("#!") && start.contains("conclave");
    }
  }

  private Optional<String> faultInProbe(Path candidate) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(probe.split(" ", -1)));
    command.addFirst(candidate.toString());
    Path file = Files.createTempFile("version", ".txt");
    try {
      Process process =
          TestProcess.builder(command)
              .redirectErrorStream(true)
              .redirectOutput(file.toFile())
              .start();
      process.getOutputStream().close();
      if (!process.waitFor(2, TimeUnit.MINUTES)) {
        process.destroyForcibly();
        return Optional.of("did not end within two minutes");
      }
      String output = Files.readString(file, ISO_8859_1);
      boolean matches = Pattern.compile(suitable, Pattern.MULTILINE).matcher(output).find();
      return process.exitValue() == 0 && matches
          ? Optional.empty()
          : Optional.of("prints '" + output.lines().findFirst().orElse("") + "'");
    } finally {
      Files.delete(file);
    }
  }
}
