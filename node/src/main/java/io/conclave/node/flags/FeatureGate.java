package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.node.log.StartupLog;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The feature gates of etcd 3.6, which kubeadm passes in {@code --feature-gates}. None of them
 * switches anything here, so the log states for each enabled gate what the member does instead.
 */
enum FeatureGate {
  INITIAL_CORRUPT_CHECK("InitialCorruptCheck", FeatureGate.START_CHECK_INSTEAD),
  COMPACT_HASH_CHECK("CompactHashCheck", FeatureGate.HASH_CHECK_INSTEAD),
  LEASE_CHECKPOINT("LeaseCheckpoint", FeatureGate.LEASES_INSTEAD),
  LEASE_CHECKPOINT_PERSIST("LeaseCheckpointPersist", FeatureGate.LEASES_INSTEAD),
  STOP_GRPC_SERVICE_ON_DEFRAG("StopGRPCServiceOnDefrag", "there is nothing to defragment"),
  TXN_MODE_WRITE_WITH_SHARED_BUFFER("TxnModeWriteWithSharedBuffer", "there is no such buffer"),
  /** Cannot be enabled: a firewall may depend on it. */
  SET_MEMBER_LOCAL_ADDR("SetMemberLocalAddr", FeatureGate.LOCAL_ADDRESS_INSTEAD);

  // These texts also describe the flags that the gates have replaced.
  static final String START_CHECK_INSTEAD =
      "every start verifies the checksums of the snapshot and the journal, but does not compare"
          + " the keys with those of other members";
  static final String HASH_CHECK_INSTEAD =
      "members do not compare their keys; 'etcdctl endpoint hashkv' does";
  static final String LEASES_INSTEAD = "the deadlines of leases are always in the log";
  static final String LOCAL_ADDRESS_INSTEAD =
      "set pekko.remote.artery.advanced.tcp.outbound-client-hostname to the address from which"
          + " this member connects to others";

  /** All other gates are in alpha. */
  private static final FeatureGate BETA = TXN_MODE_WRITE_WITH_SHARED_BUFFER;

  private final String gateName;
  private final String instead;

  FeatureGate(String gateName, String instead) {
    this.gateName = gateName;
    this.instead = instead;
  }

  /** Why the value of {@code --feature-gates} is refused, in etcd's words where it has any. */
  static Optional<String> problemOf(String list) {
    try {
      return Optional.of(SET_MEMBER_LOCAL_ADDR)
          .filter(enabledIn(list)::contains)
          .map(gate -> gate.gateName + " is not supported: " + gate.instead);
    } catch (IllegalArgumentException malformed) {
      return Optional.of(malformed.getMessage());
    }
  }

  /** Logs a line for each gate that the flags enable. */
  static void explain(FlagValues values, StartupLog log) {
    Set<FeatureGate> enabled = enabledIn(values.text(Flag.FEATURE_GATES));
    enabled.forEach(
        gate -> log.info("%s has no effect: %s".formatted(gate.gateName, gate.instead)));
  }

  /** A gate that is named overrides AllAlpha and AllBeta, wherever it stands in the list. */
  private static Set<FeatureGate> enabledIn(String list) {
    Map<FeatureGate, Boolean> named = new EnumMap<>(FeatureGate.class);
    boolean allAlpha = false;
    boolean allBeta = false;
    for (String pair : list.split(",")) {
      if (pair.isEmpty()) {
        continue;
      }
      String[] parts = pair.split("=", 2);
      String name = parts[0].strip();
      if (parts.length == 1) {
        throw new IllegalArgumentException("missing bool value for " + name);
      }
      boolean on =
          GoText.bool(parts[1].strip())
              .orElseThrow(() -> new IllegalArgumentException("invalid value of " + pair));
      switch (name) {
        case "AllAlpha" -> allAlpha = on;
        case "AllBeta" -> allBeta = on;
        default -> named.put(named(name), on);
      }
    }
    Set<FeatureGate> enabled = EnumSet.noneOf(FeatureGate.class);
    for (FeatureGate gate : values()) {
      if (named.getOrDefault(gate, gate == BETA ? allBeta : allAlpha)) {
        enabled.add(gate);
      }
    }
    return enabled;
  }

  private static FeatureGate named(String name) {
    return Stream.of(values())
        .filter(gate -> gate.gateName.equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("unrecognized feature gate: " + name));
  }
}
