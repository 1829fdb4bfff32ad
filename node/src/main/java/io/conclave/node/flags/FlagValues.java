package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.http.HostPort;
import io.conclave.http.MemberUrl;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The texts that flags were given, by command line or environment; all of them were checked. */
public final class FlagValues {
  private final Map<Flag, String> given;
  private final List<MemberUrl> clusterToJoin;
  private final boolean startsAnew;

  FlagValues(Map<Flag, String> given) {
    this(given, List.of(), false);
  }

  /** What the command line of etcd 0.1 says, which had two orders that no flag of today gives. */
  FlagValues(Map<Flag, String> given, List<MemberUrl> clusterToJoin, boolean startsAnew) {
    this.given = new EnumMap<>(Flag.class);
    this.given.putAll(given);
    this.clusterToJoin = List.copyOf(clusterToJoin);
    this.startsAnew = startsAnew;
  }

  /** Where members of a running cluster are, at any port, that shall add this one; maybe none. */
  public List<MemberUrl> clusterToJoin() {
    return clusterToJoin;
  }

  /** Whether the data of an earlier start shall be deleted first. */
  public boolean startsAnew() {
    return startsAnew;
  }

  /** Was the flag given? An empty text counts, a default does not. */
  public boolean isGiven(Flag flag) {
    return given.containsKey(flag);
  }

  public String text(Flag flag) {
    return given.getOrDefault(flag, flag.defaultText());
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
