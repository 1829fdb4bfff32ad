package io.conclave.node.flags;

/**
 * The facts about a cluster's past that decide its {@link TlsRules}, together with the flags.
 *
 * @param fromEtcd3 whether the cluster began with data of etcd 3
 * @param predatesAddressCheck whether the cluster ran on 1.0.0 or earlier, so that its certificates
 *     never had to name the members' addresses
 */
public record ClusterOrigin(boolean fromEtcd3, boolean predatesAddressCheck) {
  public static final ClusterOrigin NEW = new ClusterOrigin(false, false);
  public static final ClusterOrigin ETCD_3 = new ClusterOrigin(true, false);
}
