package io.conclave.persistence.backup;

import java.util.List;
import java.util.Optional;

/**
 * The facts about a cluster's past that decide its conventions, and whether certificates name
 * users. Backups carry them, so that a restored cluster treats its clients like its source.
 *
 * @param fromEtcd3 whether the cluster began with data of etcd 3
 * @param predatesAddressCheck whether the cluster ran on 1.0.0 or earlier, where data of etcd 3 did
 *     not make certificates name users
 * @param servedOnlyV3 whether that etcd 3 had no clients of v2. The {@link #code} omits this,
 *     because 1.1.0 must understand it
 */
public record ClusterOrigin(boolean fromEtcd3, boolean predatesAddressCheck, boolean servedOnlyV3) {
  public static final ClusterOrigin NEW = new ClusterOrigin(false, false);
  public static final ClusterOrigin ETCD_3 = new ClusterOrigin(true, false);
  public static final ClusterOrigin ETCD_3_WITHOUT_V2 = new ClusterOrigin(true, false, true);

  /** The origin of data from a release that recorded none, while there is no sign of etcd 3. */
  public static final ClusterOrigin UNRECORDED = new ClusterOrigin(false, true);

  /** The order is a stored format. */
  private static final List<ClusterOrigin> BY_CODE =
      List.of(NEW, ETCD_3, UNRECORDED, new ClusterOrigin(true, true));

  public ClusterOrigin(boolean fromEtcd3, boolean predatesAddressCheck) {
    this(fromEtcd3, predatesAddressCheck, false);
  }

  /** Returns this origin for a source that may have served v2. */
  public ClusterOrigin withV2() {
    return new ClusterOrigin(fromEtcd3, predatesAddressCheck);
  }

  /** Returns the number that stands for this origin in a backup. */
  public long code() {
    return BY_CODE.indexOf(withV2()) + 1L;
  }

  /** Returns the origin with this {@link #code}; empty for any other number. */
  public static Optional<ClusterOrigin> ofCode(long code) {
    return BY_CODE.stream().filter(origin -> origin.code() == code).findFirst();
  }
}
