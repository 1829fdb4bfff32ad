package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.node.log.StartupLog;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The feature gates of etcd up to 3.8, which kubeadm passes in {@code --feature-gates}. {@link
 * CorruptionFlags} obeys the first two. For each other enabled gate, the log states what the member
 * does instead.
 */
enum FeatureGate {
  INITIAL_CORRUPT_CHECK("InitialCorruptCheck", ""),
  COMPACT_HASH_CHECK("CompactHashCheck", ""),
  LEASE_CHECKPOINT("LeaseCheckpoint", FeatureGate.LEASES_INSTEAD),
  LEASE_CHECKPOINT_PERSIST("LeaseCheckpointPersist", FeatureGate.LEASES_INSTEAD),
  STOP_GRPC_SERVICE_ON_DEFRAG("StopGRPCServiceOnDefrag", "there is nothing to defragment"),
  NON_BLOCKING_DEFRAG("NonBlockingDefrag", "there is nothing to defragment"),
  TXN_MODE_WRITE_WITH_SHARED_BUFFER("TxnModeWriteWithSharedBuffer", "there is no such buffer"),
  FAST_LEASE_KEEP_ALIVE("FastLeaseKeepAlive", "there is only one way to renew a lease"),
  PRIORITY_REQUEST("PriorityRequest", "a client's LeaseRevoke is admitted like its other writes"),
  /** Cannot be enabled: a firewall may depend on it. */
  SET_MEMBER_LOCAL_ADDR("SetMemberLocalAddr", FeatureGate.LOCAL_ADDRESS_INSTEAD);

  // These texts also describe the flags that the gates have replaced.
  static final String LEASES_INSTEAD = "the deadlines of leases are always in the log";
  static final String LOCAL_ADDRESS_INSTEAD =
      "set pekko.remote.artery.advanced.tcp.outbound-client-hostname to the address from which"
          + " this member connects to others";

  /** All other gates are in alpha. */
  private static final Set<FeatureGate> BETA =
      Set.of(TXN_MODE_WRITE_WITH_SHARED_BUFFER, FAST_LEASE_KEEP_ALIVE);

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

  /** Logs a line for each enabled gate that has no effect. */
  static void explain(FlagValues values, StartupLog log) {
    Set<FeatureGate> enabled = enabledIn(values.text(Flag.FEATURE_GATES));
    enabled.removeIf(gate -> gate.instead.isEmpty());
    enabled.forEach(
        gate -> log.info("%s has no effect: %s".formatted(gate.gateName, gate.instead)));
  }

  /** Returns whether the flags turn this gate on or off; empty if they leave it at its default. */
  Optional<Boolean> choiceIn(FlagValues values) {
    return Optional.ofNullable(choicesIn(values.text(Flag.FEATURE_GATES)).get(this));
  }

  private static Set<FeatureGate> enabledIn(String list) {
    Map<FeatureGate, Boolean> choices = choicesIn(list);
    choices.values().removeIf(on -> !on);
    return choices.keySet();
  }

  /** A gate that is named overrides AllAlpha and AllBeta, wherever it stands in the list. */
  private static Map<FeatureGate, Boolean> choicesIn(String list) {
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
    for (FeatureGate gate : values()) {
      if (BETA.contains(gate) ? allBeta : allAlpha) {
        named.putIfAbsent(gate, true);
      }
    }
    return named;
  }

  private static FeatureGate named(String name) {
    return Stream.of(values())
        .filter(gate -> gate.gateName.equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("unrecognized feature gate: " + name));
  }
}
