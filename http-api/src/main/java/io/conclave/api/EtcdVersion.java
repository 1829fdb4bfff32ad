package io.conclave.api;

import io.conclave.keyspace.state.KeySpace;

/**
 * The version of etcd that a member reports. Clients choose features and paths by it.
 *
 * @param server the major, minor and patch numbers, separated by dots
 */
public record EtcdVersion(String server) {
  /** Reported with {@code --v3 off}, and always to peers, which check it before they join. */
  public static final EtcdVersion V2 = new EtcdVersion("2.3.8");

  /** 3.5 is the last line of etcd that serves v2. */
  public static final EtcdVersion V3 = new EtcdVersion("3.5.33");

  /** Reported while v2 is off. */
  public static final EtcdVersion V3_ONLY = new EtcdVersion("3.7.1");

  /**
   * Returns the version of a member that serves these APIs.
   *
   * @param chosen the operator's choice, or "" for the default; it applies only with v3
   */
  public static EtcdVersion of(boolean servesV2, boolean servesV3, String chosen) {
    if (!servesV3) {
      return V2;
    }
    if (!chosen.isEmpty()) {
      return new EtcdVersion(chosen);
    }
    return servesV2 ? V3 : V3_ONLY;
  }

  /** Returns the cluster version, or "" until the cluster has decided it. */
  public String cluster(KeySpace tree) {
    return equals(V2) || tree.clusterVersion().isEmpty() ? tree.clusterVersion() : line(minor());
  }

  /** Whether responses follow etcd 3.7 where it differs from earlier versions. */
  public boolean isAtLeast37() {
    return minor() >= 7;
  }

  /** Returns the storage version that this etcd 3 would report. It describes none of our files. */
  public String storage() {
    return line(minor());
  }

  /** Whether {@code /version} has the field {@code storage}, which etcd 3.6 added. */
  public boolean showsStorage() {
    return minor() >= 6;
  }

  private int minor() {
    return Integer.parseInt(server.substring(server.indexOf('.') + 1, server.lastIndexOf('.')));
  }

  private static String line(int minor) {
    return "3." + minor + ".0";
  }
}
