package io.conclave.cluster;

import io.conclave.base.Headway;
import io.conclave.metrics.Repair;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Stall;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The status of one member at one moment, as that member reports it.
 *
 * @param version the version of Conclave that the member runs
 * @param figures the member's measurements; one that is unknown is absent
 * @param peerLag if the member leads, the number of log entries that each member lacks
 * @param clients absent if they were not measured, or did not fit
 * @param transfers if the member leads, the snapshots that it is sending, by their receiver
 */
public record MemberStatus(
    Role role,
    String version,
    Map<Figure, Long> figures,
    Map<MemberId, Long> peerLag,
    Optional<ClientSummary> clients,
    Map<MemberId, Headway> transfers) {
  public MemberStatus {
    transfers = Map.copyOf(transfers);
    figures = Map.copyOf(figures);
    peerLag = Map.copyOf(peerLag);
  }

  public MemberStatus(
      Role role, String version, Map<Figure, Long> figures, Map<MemberId, Long> peerLag) {
    this(role, version, figures, peerLag, Optional.empty(), Map.of());
  }

  public MemberStatus withClients(Optional<ClientSummary> summary) {
    return new MemberStatus(role, version, figures, peerLag, summary, transfers);
  }

  public MemberStatus withTransfers(Map<MemberId, Headway> sending) {
    return new MemberStatus(role, version, figures, peerLag, clients, sending);
  }

  /** The member's role in Raft, as operators see it. */
  public enum Role {
    LEADER("leader"),
    FOLLOWER("follower"),
    NO_LEADER("no leader");

    private final String text;

    Role(String text) {
      this.text = text;
    }

    /** Returns the role as it is displayed, and as it is written in messages and JSON. */
    public String text() {
      return text;
    }

    /** Returns the role with this text; {@link #FOLLOWER} for a role of a later version. */
    public static Role of(String text) {
      return Arrays.stream(values())
          .filter(role -> role.text.equals(text))
          .findFirst()
          .orElse(FOLLOWER);
    }
  }

  /** A measurement in a status. Counts and their durations only grow while the process runs. */
  public enum Figure {
    /** The time of the sample on the member's monotonic clock. Rates are computed from it. */
    UPTIME_MILLIS("uptimeMillis"),
    TERM("term"),
    COMMIT_INDEX("commitIndex"),
    APPLIED_INDEX("appliedIndex"),
    // The position of the last entry in the log.
    LAST_LOG_TERM("lastLogTerm"),
    LAST_LOG_INDEX("lastLogIndex"),
    DISK_FREE("diskFree"),
    DISK_RESERVE("diskReserve"),
    /** 1 while the member's disk has too few free inodes; otherwise absent. */
    LACKS_INODES("lacksInodes"),
    MEMORY("memory"),
    /** The member's memory limit if it is too low; otherwise absent. */
    MEMORY_LIMIT("memoryLimit"),
    /** The memory that the member needs if its limit is lower; otherwise absent. */
    MEMORY_NEEDED("memoryNeeded"),
    /** The heap that the keys use. */
    KEY_BYTES("keyBytes"),
    KEY_BYTES_MAX("keyBytesMax"),
    /** The live data, which the quota limits. */
    DATA_BYTES("dataBytes"),
    LEASES("leases"),
    /** The part of the live data, and of the heap of the keys, that the leases take. */
    LEASE_BYTES("leaseBytes"),
    /** Negative if there is no quota. */
    QUOTA_BYTES("quotaBytes"),
    /** 1 during the alarm NOSPACE. */
    NO_SPACE("noSpace"),
    DAMAGED_VALUES("damagedValues"),
    /** 1 while the member's data differs from the majority's; otherwise absent. */
    DIFFERS("differs"),
    /** 1 while the members have different data and no majority agrees; otherwise absent. */
    NO_MAJORITY("noMajority"),
    /** 1 while an added member serves no clients because it has no vote yet. */
    AWAITS_PROMOTION("awaitsPromotion"),
    /** The waiting states of the member, one bit for each; absent if it has none. */
    WAITS("waits"),
    /** 1 if the member runs with {@code --force-new-cluster}; otherwise absent. */
    FORCE_FLAG("forceFlag"),
    /** 1 if the member runs with {@code --restore-from}; otherwise absent. */
    RESTORE_FLAG("restoreFlag"),
    /** The number of flags whose values the member ignores as invalid; absent if there are none. */
    IGNORED_FLAGS("ignoredFlags"),
    /** 1 if the member runs with {@code --hold-version}, and otherwise 0. */
    HOLDS_VERSION("holdsVersion"),
    /**
     * 1 if the release before the member's cannot read the cluster's data, and otherwise 0. It is
     * absent until the member has caught up.
     */
    NEW_FORMATS("newFormats"),
    /** The command version of that earlier release. */
    PREVIOUS_FORMAT("previousFormat"),
    /** The latest command version that the member reads. Members up to 1.7.0 do not report it. */
    LATEST_FORMAT("latestFormat"),
    // For each kind of repair that has occurred: its count, and the seconds since the last one.
    RESTARTED_ACTORS("restartedActors"),
    RESTARTED_ACTOR_AGE("restartedActorAge"),
    REPAIRED_VALUES("repairedValues"),
    REPAIRED_VALUE_AGE("repairedValueAge"),
    SKIPPED_SNAPSHOTS("skippedSnapshots"),
    SKIPPED_SNAPSHOT_AGE("skippedSnapshotAge"),
    REPLACED_STATES("replacedStates"),
    REPLACED_STATE_AGE("replacedStateAge"),
    FILES_SET_ASIDE("filesSetAside"),
    FILES_SET_ASIDE_AGE("filesSetAsideAge"),
    REQUESTS("requests"),
    WRITES("writes"),
    PROPOSALS("proposals"),
    PROPOSAL_MICROS("proposalMicros"),
    SYNCS("syncs"),
    SYNC_MICROS("syncMicros"),
    /** The duration of a sync if the disk was slow in the last minute, and otherwise 0. */
    SLOW_SYNC_MICROS("slowSyncMicros"),
    /** 1 while a write to the journal does not finish; otherwise absent. */
    JOURNAL_STALLS("journalStalls"),
    /** 1 while the log is full because no snapshot gets saved; otherwise absent. */
    SNAPSHOT_STALLS("snapshotStalls"),
    /** 1 while the leader's entries wait, and its commit index stands still; otherwise absent. */
    WRITES_WAIT("writesWait"),
    /** 1 while the member is paused or busy for most of the time; otherwise absent. */
    STARVED("starved"),
    /** 1 while the member applies writes five election timeouts late; otherwise absent. */
    LAGS("lags"),
    /** The time until the first of the member's certificates expires; absent without TLS. */
    CERTIFICATE_SECONDS("certificateSeconds"),
    /** 1 if authentication is on, and otherwise 0. */
    AUTH_ENABLED("authEnabled"),
    /** 1 if a CA for clients is set, but clients need no certificate. */
    CLIENT_CA_UNENFORCED("clientCaUnenforced"),
    /** 1 if a CA for peers is set, but peers need no certificate. */
    PEER_CA_UNENFORCED("peerCaUnenforced");

    private final String key;

    Figure(String key) {
      this.key = key;
    }

    /** Returns the name in messages and JSON, which must never change. */
    public String key() {
      return key;
    }

    /** Returns the figure that reports this stall. */
    public static Figure ofStall(Stall stall) {
      return switch (stall) {
        case JOURNAL -> JOURNAL_STALLS;
        case SNAPSHOT -> SNAPSHOT_STALLS;
      };
    }

    /** Returns the figure that counts these repairs. */
    public static Figure countOf(Repair kind) {
      return switch (kind) {
        case RESTARTED_ACTOR -> RESTARTED_ACTORS;
        case REPAIRED_VALUE -> REPAIRED_VALUES;
        case SKIPPED_SNAPSHOT -> SKIPPED_SNAPSHOTS;
        case REPLACED_STATE -> REPLACED_STATES;
        case FILES_SET_ASIDE -> FILES_SET_ASIDE;
      };
    }

    /** Returns the figure with the seconds since the last of these repairs. */
    public static Figure ageOf(Repair kind) {
      return switch (kind) {
        case RESTARTED_ACTOR -> RESTARTED_ACTOR_AGE;
        case REPAIRED_VALUE -> REPAIRED_VALUE_AGE;
        case SKIPPED_SNAPSHOT -> SKIPPED_SNAPSHOT_AGE;
        case REPLACED_STATE -> REPLACED_STATE_AGE;
        case FILES_SET_ASIDE -> FILES_SET_ASIDE_AGE;
      };
    }

    /** Returns the figure with this key; empty for a figure of a later version. */
    public static Optional<Figure> of(String key) {
      return Arrays.stream(values()).filter(figure -> figure.key.equals(key)).findFirst();
    }
  }

  public OptionalLong get(Figure figure) {
    Long value = figures.get(figure);
    return value == null ? OptionalLong.empty() : OptionalLong.of(value);
  }

  public DiskState disk() {
    if (!stalls().isEmpty()) {
      return DiskState.HUNG;
    }
    if (isDiskFull()) {
      return DiskState.NEARLY_FULL;
    }
    return isDiskSlow() ? DiskState.SLOW : DiskState.HEALTHY;
  }

  /** Returns the writes that the member's disks do not finish. */
  public List<Stall> stalls() {
    return Arrays.stream(Stall.values())
        .filter(stall -> figures.containsKey(Figure.ofStall(stall)))
        .toList();
  }

  /** Whether the member's disk hangs or was slow in the last minute, even if it is also full. */
  public boolean isDiskSlow() {
    return !stalls().isEmpty() || get(Figure.SLOW_SYNC_MICROS).orElse(0) > 0;
  }

  /** Whether the member's disk has less free space, or fewer inodes, than its reserve. */
  public boolean isDiskFull() {
    return get(Figure.LACKS_INODES).isPresent()
        || get(Figure.DISK_FREE).orElse(Long.MAX_VALUE) < get(Figure.DISK_RESERVE).orElse(0);
  }
}
