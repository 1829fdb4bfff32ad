package io.conclave.api;

import io.conclave.keyspace.state.KeySpace;

/** The version of etcd that a member reports. Clients choose features and paths by it. */
public enum EtcdVersion {
  /** Reported with {@code --v3 off}, and always to peers, which check it before they join. */
  V2("2.3.8"),

  /** 3.5 is the last line of etcd that serves v2. */
  V3("3.5.26");

  /** The first command version of the releases that serve what etcd 3.5 added. */
  private static final int COMMAND_VERSION_OF_3_5 = 6;

  private final String server;

  EtcdVersion(String server) {
    this.server = server;
  }

  public static EtcdVersion of(boolean servesV3) {
    return servesV3 ? V3 : V2;
  }

  public String server() {
    return server;
  }

  /**
   * Returns the cluster version, or "" until the cluster has decided it. As in etcd, it stays at
   * the older version until a rolling upgrade has reached every member.
   */
  public String cluster(KeySpace tree) {
    if (this == V2 || tree.clusterVersion().isEmpty()) {
      return tree.clusterVersion();
    }
    // A new cluster has command version 1 until its members have published theirs.
    boolean isUpgrading =
        tree.commandVersion() > 1 && tree.commandVersion() < COMMAND_VERSION_OF_3_5;
    return isUpgrading ? "3.4.0" : "3.5.0";
  }
}
