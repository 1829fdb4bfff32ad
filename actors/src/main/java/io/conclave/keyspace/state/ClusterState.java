package io.conclave.keyspace.state;

import io.conclave.auth.TokenSecret;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The part of the replicated state that describes the cluster itself.
 *
 * @param membership the applied configuration
 * @param published the attributes that each member published at its latest start; read-only
 * @param version the cluster version; empty until it is first set
 * @param commandVersion the latest command version that all members can read. It rises when all
 *     members have published theirs, or when the leader raises it without waiting for founders that
 *     never started. It never falls, because such commands may be in the log from then on
 * @param tokenSecret {@link TokenSecret#NONE} before {@link CommandVersion#TOKEN_SECRET}
 */
public record ClusterState(
    Membership membership,
    NavigableMap<MemberId, Attributes> published,
    String version,
    int commandVersion,
    StorageState storage,
    TokenSecret tokenSecret) {
  /** Placeholder for the command version of a member of the first release, which published none. */
  public static final int FIRST_RELEASE = 0;

  static final ClusterState NONE = new ClusterState(Membership.EMPTY, new TreeMap<>(), "", 1);

  /** The attributes that a member publishes about itself. */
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

  /** Creates a state that has no {@link StorageState} yet. */
  public ClusterState(
      Membership membership,
      NavigableMap<MemberId, Attributes> published,
      String version,
      int commandVersion) {
    this(membership, published, version, commandVersion, StorageState.NONE, TokenSecret.NONE);
  }

  ClusterState withStorage(StorageState changed) {
    return new ClusterState(membership, published, version, commandVersion, changed, tokenSecret);
  }

  ClusterState withTokenSecret(TokenSecret changed) {
    return new ClusterState(membership, published, version, commandVersion, storage, changed);
  }

  /**
   * Returns the secret by which members sign and check simple tokens. Below the version that
   * records it, they sign without a key, unless the cluster is new and about to reach that version.
   */
  TokenSecret tokenSecretInForce() {
    int needed = CommandVersion.TOKEN_SECRET.number;
    return commandVersion >= needed || isFounding(needed) ? tokenSecret : TokenSecret.KEYLESS;
  }

  /**
   * Whether a member of the first release may have written this part of the log. That release
   * expired keys in a different order, and what it reported to its clients must stay true.
   */
  boolean isOfFirstRelease() {
    return published.values().stream()
        .anyMatch(attributes -> attributes.commandVersion() == FIRST_RELEASE);
  }

  /**
   * Whether the cluster is new, and only members that have never started keep it below {@code
   * wanted}. It is new if its version was never raised, or if a voter has not published itself:
   * that voter is a founder, because later members begin as learners.
   */
  boolean isFounding(int wanted) {
    return commandVersion < wanted
        && published.values().stream().allMatch(attributes -> attributes.commandVersion() >= wanted)
        && (commandVersion == NONE.commandVersion
            || !published.keySet().containsAll(membership.voters()));
  }

  /** Whether a member last started with a release that serves v3's users but does not mark them. */
  boolean hasMemberWithoutV3Marks() {
    return commandVersion >= CommandVersion.LEASE.number
        && commandVersion < CommandVersion.V3_MARKS.number
        && published.values().stream()
            .anyMatch(attributes -> attributes.commandVersion() < CommandVersion.V3_MARKS.number);
  }

  boolean hasQuorumPublished() {
    return membership.voters().stream().filter(published::containsKey).count()
        >= membership.quorum();
  }

  /** Describes each member that is not known to read commands of version {@code wanted}. */
  List<String> membersBelow(int wanted) {
    List<String> below = new ArrayList<>();
    for (ClusterMember member : members()) {
      Attributes attributes = published.get(member.id());
      String name = member.name().isEmpty() ? member.id().toString() : member.name();
      if (attributes == null) {
        below.add(name + " has never started");
      } else if (attributes.commandVersion() < wanted) {
        below.add(name + " last started with an older version or --hold-version");
      }
    }
    return below;
  }

  ClusterState withCommandVersion(int raised) {
    return new ClusterState(
        membership, published, version, Math.max(commandVersion, raised), storage, tokenSecret);
  }

  /** Returns this state for a backup: without the secret, and with no version above {@code max}. */
  ClusterState limitedTo(int max) {
    NavigableMap<MemberId, Attributes> limited = new TreeMap<>(published);
    limited.replaceAll((id, own) ->
        new Attributes(own.name(), own.clientUrls(), Math.min(own.commandVersion(), max)));
    return new ClusterState(
        membership, limited, version, Math.min(commandVersion, max), storage, TokenSecret.NONE);
  }

  ClusterState withMembership(Membership changed) {
    NavigableMap<MemberId, Attributes> remaining = new TreeMap<>(published);
    remaining.keySet().retainAll(changed.members().keySet());
    return new ClusterState(changed, remaining, version, commandVersion, storage, tokenSecret);
  }

  ClusterState withAttributes(MemberId member, Attributes attributes) {
    NavigableMap<MemberId, Attributes> changed = new TreeMap<>(published);
    changed.put(member, attributes);
    return new ClusterState(membership, changed, version, commandVersion, storage, tokenSecret);
  }

  /**
   * Returns the state for a restored cluster: no member has published anything yet, and it needs
   * its own secret. The versions are kept.
   */
  ClusterState restoredFor(Membership founders) {
    return new ClusterState(
        founders, new TreeMap<>(), version, commandVersion, storage, TokenSecret.NONE);
  }

  ClusterState withVersion(String changed) {
    return new ClusterState(membership, published, changed, commandVersion, storage, tokenSecret);
  }

  /** Returns all members, ordered by id. */
  List<ClusterMember> members() {
    return membership.members().values().stream().map(this::toClusterMember).toList();
  }

  private ClusterMember toClusterMember(Membership.Member member) {
    Attributes attributes =
        published.getOrDefault(member.id(), new Attributes(member.name(), List.of(), 1));
    return new ClusterMember(
        member.id(), attributes.name(), member.peerUrls(), attributes.clientUrls());
  }
}
