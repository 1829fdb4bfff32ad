package io.conclave.persistence;

import java.util.List;
import java.util.Optional;

/**
 * The facts about a cluster's past that decide its TLS rules, together with the flags. Backups
 * carry them, so that a restored cluster admits the same clients and peers as its source.
 *
 * @param fromEtcd3 whether the cluster began with data of etcd 3
 * @param predatesAddressCheck whether the cluster ran on 1.0.0 or earlier, so that its certificates
 *     never had to name the members' addresses
 */
public record ClusterOrigin(boolean fromEtcd3, boolean predatesAddressCheck) {
  public static final ClusterOrigin NEW = new ClusterOrigin(false, false);
  public static final ClusterOrigin ETCD_3 = new ClusterOrigin(true, false);

  /** The origin of data from a release that recorded none, while there is no sign of etcd 3. */
  public static final ClusterOrigin UNRECORDED = new ClusterOrigin(false, true);

  /** The order is a stored format. */
  private static final List<ClusterOrigin> BY_CODE =
      List.of(NEW, ETCD_3, UNRECORDED, new ClusterOrigin(true, true));

  /** Returns the number that stands for this origin in a backup. */
  public long code() {
    return BY_CODE.indexOf(this) + 1L;
  }

  /** Returns the origin with this {@link #code}; empty for any other number. */
  public static Optional<ClusterOrigin> ofCode(long code) {
    return BY_CODE.stream().filter(origin -> origin.code() == code).findFirst();
  }
}
