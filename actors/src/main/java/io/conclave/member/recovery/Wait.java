package io.conclave.member.recovery;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** A state that a member cannot end by itself. {@code doctor} and a metric show it. */
public enum Wait {
  TAKEOVER_UNDECIDED(
      14,
      "is in a conflict between a forced cluster, which has writes but no quorum, and the old"
          + " members, which keep running: keep clients away from the old members until you have"
          + " chosen. To keep the forced cluster, start its missing members. If they are lost, stop"
          + " the old members, and force its survivor again. To keep the old members, run 'member"
          + " remove' and 'member add' there for the forced member, while it runs. See \"Neither"
          + " side stops\" in docs/recovery.md"),
  REFUSED_BY_PEER(
      0,
      "does not vote, because a peer has refused its data directory: check its volume, and start it"
          + " on its latest directory. Otherwise replace it, or remove that peer if it is lost."
          + " Without a leader, follow \"Quorum lost for good\" in docs/recovery.md"),
  REFUSES_PEER(
      1,
      "has refused a peer that started on another data directory or an old copy: check the volume"
          + " of that peer, which the log names. If its latest directory is lost, keep its files"
          + " and replace it. Without a leader, start a member that no peer refuses with"
          + " --force-new-cluster: see \"Quorum lost for good\" in docs/recovery.md"),
  OVERRULED_PEER(
      2,
      "has refused or overruled a peer that may have acknowledged writes which the cluster lacks:"
          + " 'conclavectl overruled list' names it. Follow \"A member was overruled\" in"
          + " docs/recovery.md to bring them back, and end with 'conclavectl overruled give-up'"),
  KEEPS_DISPUTED_DATA(
      3,
      "cannot catch up, because a snapshot would replace data that may be right: follow \"No"
          + " majority agrees\" in docs/recovery.md"),
  MOVE_LACKS_MAJORITY(
      4,
      "waits for a majority to move from etcd: start Conclave on the other members, and let them"
          + " finish their import. If they are lost, stop all, and start the one with the newest"
          + " data with --force-new-cluster"),
  MOVE_LACKS_DATA(
      5,
      "waits for the etcd data of another member, which its log names: start all other"
          + " members. If that one is lost and no member has served clients, stop all, run"
          + " 'conclavectl revert-move' on each, and start Conclave again"),
  MOVE_CONFLICT(
      6,
      "cannot finish the move from etcd, because another member has conflicting data or import"
          + " flags, which its log names: start all other members, or follow \"A move that"
          + " waits\" in docs/reference/migrate-reference.md"),
  JOIN_LACKS_FOUNDERS(
      7,
      "has an empty data directory, and founds a cluster only when all members in --initial-cluster"
          + " respond without data: start the ones that its log and /readyz name"),
  JOIN_LACKS_LEADER(
      8,
      "has an empty data directory, and its cluster has no leader: check the volumes, and start the"
          + " members that have data. If a majority is lost, follow \"Quorum lost for good\" in"
          + " docs/recovery.md"),
  JOIN_NOT_ADMITTED(
      9,
      "has an empty data directory, and waits for the cluster to admit it: its log and /readyz give"
          + " the reason"),
  DELAYS_REPLACEMENT(
      10,
      "puts off the replacement of a peer that has lost its data directory repeatedly: check the"
          + " volume of that peer, which the log names"),
  REJOIN_LACKS_LEADER(
      11,
      "has a data directory that a peer has refused, and joins again when the others have a leader:"
          + " check its volume and its log, and start them. If a majority is lost, follow \"Quorum"
          + " lost for good\" in docs/recovery.md"),
  HOLDS_OVERRULED_WRITES(
      12,
      "may have acknowledged writes that the cluster lacks, so it keeps its files and does not"
          + " join: follow \"A member was overruled\" in docs/recovery.md"),
  LACKS_PEER_CERTIFICATE(
      13,
      "has no peer certificate, so it cannot connect to a peer with an https URL, which its log"
          + " names: restart it with --peer-cert-file, --peer-key-file and --peer-trusted-ca-file,"
          + " or give that peer an http URL with 'member update'");

  /**
   * The response header with the label of a moving or joining member, which no cluster reports yet.
   */
  public static final String HEADER = "x-conclave-waiting";

  /** The words before the reason in the responses of a member that waits to join. */
  public static final String JOIN_PREFIX =
      "this member has an empty data directory, and is waiting for ";

  /** The first words in the responses of a refused member that waits to join again. */
  public static final String REJOIN_PREFIX = "this member is out of its cluster: it ";

  private final long mask;
  private final String advice;

  /** The {@code bit} stands for the state in a member's status, so it must never change. */
  Wait(int bit, String advice) {
    this.mask = 1L << bit;
    this.advice = advice;
  }

  /** Returns the cause and the remedy, as the rest of a sentence whose subject is the member. */
  public String advice() {
    return advice;
  }

  /** Returns the label in the metric. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the state with this {@link #label}, if this version knows it. */
  public static Optional<Wait> ofLabel(String label) {
    return Arrays.stream(values()).filter(wait -> wait.label().equals(label)).findFirst();
  }

  /** Returns whether this is a state of a move in place. A member is in at most one of them. */
  public boolean isOfMove() {
    return this == MOVE_LACKS_MAJORITY || this == MOVE_LACKS_DATA || this == MOVE_CONFLICT;
  }

  /** Returns whether this member refuses a peer or is refused, and neither has prevailed. */
  public boolean isOfRefusal() {
    return this == REFUSED_BY_PEER || this == REFUSES_PEER || this == TAKEOVER_UNDECIDED;
  }

  public static long toBits(Set<Wait> waits) {
    return waits.stream().mapToLong(wait -> wait.mask).sum();
  }

  /** Reads the result of {@link #toBits}, without the states of later versions. */
  public static List<Wait> fromBits(long bits) {
    return Arrays.stream(values()).filter(wait -> (bits & wait.mask) != 0).toList();
  }
}
