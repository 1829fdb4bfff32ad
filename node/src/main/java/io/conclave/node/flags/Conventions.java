package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.persistence.backup.ClusterOrigin;
import java.util.Map;

/**
 * Decides whether a member follows etcd 2 or etcd 3 in the defaults of flags, and in the formats of
 * the log and of {@code /health}. Each constant is the fact that settles this. The {@link TlsRules}
 * are those of etcd 3, except under {@link #EXPLICIT_ETCD_2}.
 */
public enum Conventions {
  DEFAULT("they are the default"),
  EXPLICIT_ETCD_2("--conventions is etcd2"),
  EXPLICIT_ETCD_3("bin/etcd3/etcd was started or --conventions is etcd3"),
  CONFIG_FILE("a configuration file is used"),
  V2_DISABLED("--enable-v2 is false"),
  INHERITED(
      "the cluster took over from an etcd 3 that served no v2; for etcd 3's etcdctl, use"
          + " bin/etcd3/etcdctl or set ETCDCTL_API=3");

  private final String reason;

  Conventions(String reason) {
    this.reason = reason;
  }

  static Conventions resolve(Map<Flag, String> given, ClusterOrigin origin) {
    return switch (given.getOrDefault(Flag.CONVENTIONS, "auto")) {
      case "etcd3" -> EXPLICIT_ETCD_3;
      case "etcd2" -> EXPLICIT_ETCD_2;
      default -> infer(given, origin);
    };
  }

  private static Conventions infer(Map<Flag, String> given, ClusterOrigin origin) {
    if (!given.getOrDefault(Flag.CONFIG_FILE, "").isEmpty()) {
      return CONFIG_FILE;
    }
    if (!GoText.bool(given.getOrDefault(Flag.ENABLE_V2, "true")).orElseThrow()) {
      return V2_DISABLED;
    }
    return origin.servedOnlyV3() ? INHERITED : DEFAULT;
  }

  boolean isEtcd3() {
    return this != DEFAULT && this != EXPLICIT_ETCD_2;
  }

  /** Returns the value of a flag that was not given. */
  String defaultOf(Flag flag) {
    if (flag == Flag.ENABLE_V2 && this == EXPLICIT_ETCD_3) {
      return "false";
    }
    // A member's id is derived from its peer URLs before the cluster's origin is known.
    boolean isFixed =
        this == INHERITED
            && (flag == Flag.LISTEN_PEER_URLS || flag == Flag.INITIAL_ADVERTISE_PEER_URLS);
    return isEtcd3() && !isFixed ? flag.etcd3DefaultText() : flag.defaultText();
  }

  /** Returns the decision and its reason, as an object of "follows" in the log and in doctor. */
  public String describe() {
    return this == DEFAULT
        ? "etcd 2's conventions and etcd 3's TLS rules, because " + reason
        : "etcd %d's conventions and TLS rules, because %s".formatted(isEtcd3() ? 3 : 2, reason);
  }
}
