package io.conclave.raft.core;

import static io.conclave.base.Require.require;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The configuration of the cluster: its voters, learners and removed members. The newest one in the
 * log is in force from the moment it is appended (Ongaro's thesis §4.1).
 *
 * @param members the voters and learners, by id; read-only
 * @param removed ids of removed members, which can never be used again; read-only
 */
public record Membership(NavigableMap<MemberId, Member> members, NavigableSet<MemberId> removed) {
  /** The configuration of a joining member that has not received its cluster's log yet. */
  public static final Membership EMPTY = new Membership(new TreeMap<>(), new TreeSet<>());

  /** Maximum number of members in a cluster, voters and learners together. */
  public static final int MEMBERS_MAX = 64;

  /** The name under which the log stores a standby. */
  public static final String STANDBY_MARK = "standby";

  /**
   * One member, as recorded in the log.
   *
   * @param name its name in the initial cluster, or "" for a member that an operator added (which
   *     later publishes its name as an attribute in the key space)
   * @param peerUrls its peer URLs; sorted, not empty
   * @param learner whether it does not vote yet
   * @param standby whether it is a learner that the leader promotes only on request
   */
  public record Member(
      MemberId id, String name, List<String> peerUrls, boolean learner, boolean standby) {
    public Member {
      require(!id.isNone(), "a member has no id");
      require(
          !standby || learner && name.isEmpty(), "standby %s is not a learner without a name", id);
      peerUrls = peerUrls.stream().sorted().toList();
    }

    /** Creates a voter, or a learner that the leader promotes as soon as it has caught up. */
    public Member(MemberId id, String name, List<String> peerUrls, boolean learner) {
      this(id, name, peerUrls, learner, false);
    }

    /** Returns a learner with a name, unless that is the one by which the log marks a standby. */
    public static Member named(MemberId id, String name, List<String> peerUrls) {
      return new Member(id, name.equals(STANDBY_MARK) ? "" : name, peerUrls, true);
    }

    /** Returns a learner that stays one until its promotion is requested. */
    public static Member standby(MemberId id, List<String> peerUrls) {
      return new Member(id, "", peerUrls, true, true);
    }
  }

  /** A single step from one configuration to the next. */
  public sealed interface Change {
    MemberId id();

    /** Adds {@code member}, which must be a learner. */
    record Add(Member member) implements Change {
      @Override
      public MemberId id() {
        return member.id();
      }
    }

    /** Makes a learner a voter. */
    record Promote(MemberId id) implements Change {}

    /** Makes a member a standby. It changes nothing for one that is a standby already. */
    record Demote(MemberId id) implements Change {}

    /** Removes a voter or a learner for ever. */
    record Remove(MemberId id) implements Change {}

    /** Replaces a member's peer URLs. */
    record UpdatePeerUrls(MemberId id, List<String> peerUrls) implements Change {
      public UpdatePeerUrls {
        peerUrls = peerUrls.stream().sorted().toList();
      }
    }
  }

  public Membership {
    require(members.size() <= MEMBERS_MAX, "more than %d members", MEMBERS_MAX);
    members = java.util.Collections.unmodifiableNavigableMap(new TreeMap<>(members));
    removed = java.util.Collections.unmodifiableNavigableSet(new TreeSet<>(removed));
  }

  /** Returns the first configuration, with the {@code initial} members and no removed ones. */
  public static Membership of(Collection<Member> initial) {
    TreeMap<MemberId, Member> members = new TreeMap<>();
    for (Member member : initial) {
      require(members.put(member.id(), member) == null, "member %s given twice", member.id());
    }
    return new Membership(members, new TreeSet<>());
  }

  public Optional<Member> member(MemberId id) {
    return Optional.ofNullable(members.get(id));
  }

  public boolean isVoter(MemberId id) {
    Member member = members.get(id);
    return member != null && !member.learner();
  }

  public boolean isLearner(MemberId id) {
    Member member = members.get(id);
    return member != null && member.learner();
  }

  public boolean isStandby(MemberId id) {
    Member member = members.get(id);
    return member != null && member.standby();
  }

  /** Whether the member is a learner that the leader promotes as soon as it has caught up. */
  public boolean awaitsPromotion(MemberId id) {
    return isLearner(id) && !isStandby(id);
  }

  public boolean isRemoved(MemberId id) {
    return removed.contains(id);
  }

  /** Ids of all voters, ascending. */
  public List<MemberId> voters() {
    List<MemberId> voters = new ArrayList<>(members.size());
    for (Member member : members.values()) {
      if (!member.learner()) {
        voters.add(member.id());
      }
    }
    return voters;
  }

  /** Ids of all learners, ascending. */
  public List<MemberId> learners() {
    return members.values().stream().filter(Member::learner).map(Member::id).toList();
  }

  /** Ids of the learners that are promoted only on request, ascending. */
  public List<MemberId> standbys() {
    return members.values().stream().filter(Member::standby).map(Member::id).toList();
  }

  /** Number of voters that form a majority. */
  public int quorum() {
    return quorumOf(voters().size());
  }

  /**
   * Returns the size of a majority of {@code voters}. It is 1 for no voters, so that an empty set
   * never has a majority.
   */
  public static int quorumOf(int voters) {
    return voters / 2 + 1;
  }

  /**
   * Returns why {@code change} is invalid in this configuration, or empty. The leader makes further
   * safety checks.
   */
  public Optional<Refusal> refusal(Change change) {
    return switch (change) {
      case Change.Add(Member added) -> refusalToAdd(added);
      case Change.Promote(MemberId id) ->
          isVoter(id) ? Optional.of(Refusal.NOT_A_LEARNER) : refusalOfUnknown(id);
      case Change.Demote(MemberId id) -> refusalToLoseVote(id);
      case Change.Remove(MemberId id) -> refusalToLoseVote(id);
      case Change.UpdatePeerUrls(MemberId id, List<String> peerUrls) ->
          refusalOfUnknown(id).or(() -> refusalOfTaken(id, peerUrls));
    };
  }

  private Optional<Refusal> refusalToLoseVote(MemberId id) {
    return voters().equals(List.of(id)) ? Optional.of(Refusal.LAST_VOTER) : refusalOfUnknown(id);
  }

  private Optional<Refusal> refusalToAdd(Member added) {
    if (isRemoved(added.id())) {
      return Optional.of(Refusal.MEMBER_REMOVED);
    }
    if (members.containsKey(added.id())) {
      return Optional.of(Refusal.MEMBER_EXISTS);
    }
    return members.size() >= MEMBERS_MAX
        ? Optional.of(Refusal.TOO_MANY_MEMBERS)
        : refusalOfTaken(added.id(), added.peerUrls());
  }

  private Optional<Refusal> refusalOfUnknown(MemberId id) {
    if (members.containsKey(id)) {
      return Optional.empty();
    }
    return Optional.of(isRemoved(id) ? Refusal.MEMBER_REMOVED : Refusal.MEMBER_UNKNOWN);
  }

  private Optional<Refusal> refusalOfTaken(MemberId by, List<String> peerUrls) {
    boolean taken =
        members.values().stream()
            .filter(other -> !other.id().equals(by))
            .anyMatch(other -> other.peerUrls().stream().anyMatch(peerUrls::contains));
    return taken ? Optional.of(Refusal.PEER_URL_EXISTS) : Optional.empty();
  }

  /** Returns the configuration after {@code change}, which must have passed {@link #refusal}. */
  public Membership after(Change change) {
    TreeMap<MemberId, Member> next = new TreeMap<>(members);
    TreeSet<MemberId> gone = new TreeSet<>(removed);
    switch (change) {
      case Change.Add(Member member) -> {
        require(member.learner() && !gone.contains(member.id()), "can't add %s", member.id());
        require(next.put(member.id(), member) == null, "member %s exists", member.id());
      }
      case Change.Promote(MemberId id) -> {
        Member learner = existing(id);
        next.put(id, new Member(id, learner.name(), learner.peerUrls(), false));
      }
      case Change.Demote(MemberId id) -> next.put(id, Member.standby(id, existing(id).peerUrls()));
      case Change.Remove(MemberId id) -> {
        next.remove(existing(id).id());
        gone.add(id);
      }
      case Change.UpdatePeerUrls(MemberId id, List<String> peerUrls) -> {
        Member old = existing(id);
        next.put(id, new Member(id, old.name(), peerUrls, old.learner(), old.standby()));
      }
    }
    return new Membership(next, gone);
  }

  private Member existing(MemberId id) {
    Member member = members.get(id);
    require(member != null, "member %s does not exist", id);
    return member;
  }
}
