package io.conclave.keyspace.tree;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What the replicated state knows about the cluster itself.
 *
 * @param membership the configuration as applied
 * @param published by member, what it told at its latest start; read-only
 * @param version "" until the first decision
 * @param commandVersion the latest version of commands that all members can read, once each has
 *     told, or once the leader has raised it without founders that never started. It never falls:
 *     such commands may be in the log from then on
 */
public record ClusterState(
    Membership membership,
    NavigableMap<MemberId, Attributes> published,
    String version,
    int commandVersion) {
  /** In place of a member's version of commands: the first release told none. */
  public static final int FIRST_RELEASE = 0;

  static final ClusterState NONE = new ClusterState(Membership.EMPTY, new TreeMap<>(), "", 1);

  /** What a member tells about itself. */
  public record Attributes(String name, List<String> clientUrls, int commandVersion) {
    public Attributes {
      clientUrls = List.copyOf(clientUrls);
    }
  }

  public ClusterState {
    published = Collections.unmodifiableNavigableMap(new TreeMap<>(published));
    if (published.keySet().containsAll(membership.members().keySet())) {
      int all = published.values().stream().mapToInt(Attributes::commandVersion).min().orElse(1);
      commandVersion = Math.max(commandVersion, all);
    }
  }

  /**
   * Whether a member of the first release may have written what is in the log here. It expired keys
   * in another order, and what it told its clients stays true.
   */
  boolean isOfFirstRelease() {
    return published.values().stream().anyMatch(told -> told.commandVersion() == FIRST_RELEASE);
  }

  /**
   * Whether the cluster is new, and only members that have never started keep it below {@code
   * wanted}. It is new if its version was never raised, or if a voter has not published itself:
   * that voter is a founder, because later members begin as learners.
   */
  boolean isFounding(int wanted) {
    return commandVersion < wanted
        && published.values().stream().allMatch(told -> told.commandVersion() >= wanted)
        && (commandVersion == NONE.commandVersion
            || !published.keySet().containsAll(membership.voters()));
  }

  boolean hasQuorumPublished() {
    return membership.voters().stream().filter(published::containsKey).count()
        >= membership.quorum();
  }

  /** Describes each member that is not known to read commands of version {@code wanted}. */
  List<String> membersBelow(int wanted) {
    List<String> below = new ArrayList<>();
    for (ClusterMember member : members()) {
      Attributes told = published.get(member.id());
      String name = member.name().isEmpty() ? member.id().toString() : member.name();
      if (told == null) {
        below.add(name + " has never started");
      } else if (told.commandVersion() < wanted) {
        below.add(name + " last started with an older version");
      }
    }
    return below;
  }

  ClusterState withCommandVersion(int raised) {
    return new ClusterState(membership, published, version, Math.max(commandVersion, raised));
  }

  ClusterState withMembership(Membership changed) {
    NavigableMap<MemberId, Attributes> remaining = new TreeMap<>(published);
    remaining.keySet().retainAll(changed.members().keySet());
    return new ClusterState(changed, remaining, version, commandVersion);
  }

  ClusterState withAttributes(MemberId member, Attributes attributes) {
    NavigableMap<MemberId, Attributes> changed = new TreeMap<>(published);
    changed.put(member, attributes);
    return new ClusterState(membership, changed, version, commandVersion);
  }

  /** Nobody has told anything yet, but the commands that were possible stay so. */
  ClusterState restoredFor(Membership founders) {
    return new ClusterState(founders, new TreeMap<>(), version, commandVersion);
  }

  ClusterState withVersion(String changed) {
    return new ClusterState(membership, published, changed, commandVersion);
  }

  /** By id. */
  List<ClusterMember> members() {
    return membership.members().values().stream().map(this::shown).toList();
  }

  private ClusterMember shown(Membership.Member member) {
    Attributes attributes =
        published.getOrDefault(member.id(), new Attributes(member.name(), List.of(), 1));
    return new ClusterMember(
        member.id(), attributes.name(), member.peerUrls(), attributes.clientUrls());
  }
}
