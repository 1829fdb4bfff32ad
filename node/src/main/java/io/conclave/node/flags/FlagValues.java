package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.persistence.backup.ClusterOrigin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The values of the flags from the command line, the environment or a configuration file. Each has
 * passed its syntax check.
 */
public final class FlagValues {
  private final Map<Flag, String> given;
  private final List<MemberUrl> clusterToJoin;
  private final boolean startsAnew;
  private final ClusterOrigin origin;
  private final Conventions conventions;

  FlagValues(Map<Flag, String> given) {
    this(given, List.of(), false, ClusterOrigin.NEW);
  }

  private FlagValues(
      Map<Flag, String> given,
      List<MemberUrl> clusterToJoin,
      boolean startsAnew,
      ClusterOrigin origin) {
    this.given = new EnumMap<>(Flag.class);
    this.given.putAll(given);
    this.clusterToJoin = List.copyOf(clusterToJoin);
    this.startsAnew = startsAnew;
    this.origin = origin;
    this.conventions = Conventions.resolve(given, origin);
  }

  /** Returns a copy with the two options of etcd 0.1 that no current flag expresses. */
  FlagValues withEtcd01Options(List<MemberUrl> cluster, boolean anew) {
    return new FlagValues(given, cluster, anew, origin);
  }

  /** Returns a copy with the conventions of a cluster of this origin. */
  public FlagValues forOrigin(ClusterOrigin found) {
    return new FlagValues(given, clusterToJoin, startsAnew, found);
  }

  ClusterOrigin origin() {
    return origin;
  }

  public Conventions conventions() {
    return conventions;
  }

  /** Whether the flags show that clients use the v2 API. */
  public boolean asksForV2() {
    return (isGiven(Flag.ENABLE_V2) && isOn(Flag.ENABLE_V2)) || text(Flag.V3).equals("off");
  }

  /** Returns client or peer URLs of a running cluster that should add this member; may be empty. */
  public List<MemberUrl> clusterToJoin() {
    return clusterToJoin;
  }

  /** Whether the data of an earlier start shall be deleted first. */
  public boolean startsAnew() {
    return startsAnew;
  }

  /** Whether the flag was given explicitly, even with an empty value. */
  public boolean isGiven(Flag flag) {
    return given.containsKey(flag);
  }

  public String text(Flag flag) {
    return given.getOrDefault(flag, conventions.defaultOf(flag));
  }

  /** Whether etcd 3's conventions apply where they differ from those of etcd 2. */
  public boolean followsEtcd3() {
    return conventions.isEtcd3();
  }

  public Path dataDirectory() {
    return Path.of(text(Flag.DATA_DIR).isEmpty() ? text(Flag.NAME) + ".etcd" : text(Flag.DATA_DIR));
  }

  boolean hasConfigFile() {
    return !given.getOrDefault(Flag.CONFIG_FILE, "").isEmpty();
  }

  /** Returns the items of a list that is separated by commas, without blanks and empty items. */
  public List<String> list(Flag flag) {
    return Stream.of(text(flag).split(","))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .toList();
  }

  public boolean isOn(Flag flag) {
    return GoText.bool(text(flag)).orElseThrow();
  }

  public long number(Flag flag) {
    return GoText.number(text(flag));
  }

  Duration duration(Flag flag) {
    return GoText.duration(text(flag));
  }

  List<MemberUrl> urls(Flag flag) {
    return text(flag).isEmpty() ? List.of() : MemberUrl.parseList(text(flag));
  }

  HostPort address(Flag flag) {
    return HostPort.parse(text(flag).strip()).orElseThrow();
  }
}
