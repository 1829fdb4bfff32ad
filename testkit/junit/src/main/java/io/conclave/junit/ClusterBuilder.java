package io.conclave.junit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Describes a cluster. {@link #build} returns it as a JUnit extension, and {@link #start} starts it
 * without JUnit. The names of the methods follow jetcd's {@code EtcdClusterExtension}.
 */
public final class ClusterBuilder {
  private static final int NODES_MAX = 9;
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");

  /** The flags that the kit sets itself, or that would replace those. */
  private static final Set<String> RESERVED =
      Set.of(
          "name",
          "data-dir",
          "wal-dir",
          "listen-client-urls",
          "listen-client-http-urls",
          "advertise-client-urls",
          "listen-peer-urls",
          "initial-advertise-peer-urls",
          "initial-cluster",
          "initial-cluster-state",
          "initial-cluster-token",
          "config-file",
          "discovery",
          "discovery-srv",
          "proxy");

  private final List<String> flags = new ArrayList<>();
  private String clusterName = "conclave";
  private String prefix = "etcd";
  private int nodes = 1;
  private Duration timeout = Duration.ofSeconds(60);
  private boolean resets;

  /** The description of a cluster, which later calls of the builder do not change. */
  record Plan(String clusterName, String prefix, int nodes, List<String> flags, Duration timeout) {
    /** The scheme of the client URLs, which follows from the flags for TLS. */
    String clientScheme() {
      boolean secure =
          flags.stream()
              .filter(flag -> !flag.endsWith("=false"))
              .map(ClusterBuilder::nameOf)
              .anyMatch(Set.of("cert-file", "auto-tls")::contains);
      return secure ? "https" : "http";
    }
  }

  ClusterBuilder() {}

  /** Sets the number of members, from 1 to 9. The default is 1. */
  public ClusterBuilder withNodes(int count) {
    if (count < 1 || count > NODES_MAX) {
      throw new IllegalArgumentException(
          "a cluster has 1 to " + NODES_MAX + " members, not " + count);
    }
    nodes = count;
    return this;
  }

  /** Sets the cluster's token, and its name in failure reports. The default is {@code conclave}. */
  public ClusterBuilder withClusterName(String name) {
    clusterName = checkedName(name);
    return this;
  }

  /** Sets the text before the number in the members' names. The default is {@code etcd}. */
  public ClusterBuilder withPrefix(String namePrefix) {
    prefix = checkedName(namePrefix);
    return this;
  }

  /**
   * Adds flags of the server for all members, such as {@code "--max-txn-ops", "1024"}. With {@code
   * --cert-file} or {@code --auto-tls}, the client endpoints use {@code https}.
   *
   * @throws IllegalArgumentException for a flag that sets names, addresses or directories
   */
  public ClusterBuilder withAdditionalArgs(String... args) {
    return withAdditionalArgs(List.of(args));
  }

  /** Adds flags of the server; see {@link #withAdditionalArgs(String...)}. */
  public ClusterBuilder withAdditionalArgs(Collection<String> args) {
    for (String arg : args) {
      if (RESERVED.contains(nameOf(arg))) {
        throw new IllegalArgumentException(
            "remove --"
                + nameOf(arg)
                + ": the kit chooses the members' names, ports and directories");
      }
    }
    flags.addAll(args);
    return this;
  }

  /** Sets how long a start, an election or another operation may take. The default is a minute. */
  public ClusterBuilder withTimeout(Duration limit) {
    if (!limit.isPositive()) {
      throw new IllegalArgumentException("the timeout must be positive, not " + limit);
    }
    timeout = limit;
    return this;
  }

  /** Makes the extension call {@link ConclaveCluster#reset} after each test. */
  public ClusterBuilder withResetBetweenTests() {
    resets = true;
    return this;
  }

  /** Returns the JUnit extension. Its cluster starts before the first test, or at its first use. */
  public ConclaveExtension build() {
    return new ConclaveExtension(plan(), resets);
  }

  /** Starts the cluster without JUnit, and returns when all members serve clients. */
  public ConclaveCluster start() {
    if (resets) {
      throw new IllegalStateException(
          "withResetBetweenTests() needs the JUnit extension: call build(), or call reset()"
              + " yourself");
    }
    var cluster = new ConclaveCluster(plan());
    cluster.open();
    return cluster;
  }

  private Plan plan() {
    return new Plan(clusterName, prefix, nodes, List.copyOf(flags), timeout);
  }

  private static String checkedName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a name has 1 to 100 letters, digits, dots, hyphens and underscores, unlike '"
              + name
              + "'");
    }
    return name;
  }

  /** Returns the name of the flag, or an empty string if the argument is a value. */
  private static String nameOf(String arg) {
    return arg.startsWith("-") ? arg.replaceFirst("^--?", "").split("=", 2)[0] : "";
  }
}
