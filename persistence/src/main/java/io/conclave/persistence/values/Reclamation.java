package io.conclave.persistence.values;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which dead value files can be deleted, and which older snapshots must be deleted first.
 * The snapshots that a recovery may start from keep their files: the two newest valid ones, but
 * none before one that came from another member.
 *
 * @param <S> the type that identifies a snapshot
 * @param snapshots the snapshots to delete, durably, before any of the files
 * @param files the numbers of the value files to delete
 * @param copiedBytes see {@link ValueLog#copiedInSnapshots}
 */
public record Reclamation<S>(List<S> snapshots, Set<Long> files, long copiedBytes) {
  /** Minimum number of snapshots to keep, so that there is a fallback if the newest is damaged. */
  public static final int KEPT_MIN = 2;

  /**
   * A valid snapshot.
   *
   * @param installed whether it came from another member
   * @param files the numbers of the value files that it refers to
   * @param containedBytes the size of the large values that are inside it
   */
  public record Snapshot<S>(S id, boolean installed, Set<Long> files, long containedBytes) {}

  /**
   * @param deadFiles the {@link ValueLog#deadFiles} from before the snapshots were listed
   * @param containedBytesMax an older snapshot that contains more values than this is deleted too
   */
  public static <S> Reclamation<S> of(
      Collection<Long> deadFiles, List<Snapshot<S>> newestFirst, long containedBytesMax) {
    Set<Long> dead = new TreeSet<>(deadFiles);
    List<S> obsolete = new ArrayList<>();
    long copiedBytes = 0;
    int recoverable = 0;
    for (Snapshot<S> snapshot : newestFirst) {
      if (recoverable < KEPT_MIN) {
        dead.removeAll(snapshot.files);
        copiedBytes += snapshot.containedBytes;
        recoverable = snapshot.installed ? KEPT_MIN : recoverable + 1;
      } else if (snapshot.containedBytes > containedBytesMax
          || !Collections.disjoint(snapshot.files, dead)) {
        obsolete.add(snapshot.id);
      }
    }
    return new Reclamation<>(obsolete, recoverable > 0 ? dead : Set.of(), copiedBytes);
  }
}
