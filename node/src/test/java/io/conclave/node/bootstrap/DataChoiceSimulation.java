package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.etcd.v3.StoreDigest;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.DataChoice.Peer;
import io.conclave.node.directory.MoveNote;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * One seeded takeover in place. The members have etcd logs of different lengths and terms, and one
 * may be damaged. They start, crash and miss responses in any order, and decide with the real
 * {@link DataChoice}. Raft is reduced to its effect: a majority with one token stores entries, and
 * then commits.
 */
final class DataChoiceSimulation {
  private static final long CLUSTER = 7;
  private static final int FAULTY_STEPS = 40;
  private static final int CALM_ROUNDS = 6;

  /** A fault that the checks must find. */
  enum Bug {
    NONE,
    /** The stores are not compared, as in 1.0.0. */
    TRUSTS_EVERY_STORE,
    /** Entries that another leader has replaced count as damage. */
    COMPARES_UNCOMMITTED,
    /** The longest log wins, whatever its term. */
    IGNORES_TERMS
  }

  private static final class Member {
    String url;
    MoveNote note;
    boolean isUp;
    boolean hasData = true;
    boolean hasEntries;
    boolean hasCommitted;

    @Override
    public String toString() {
      return "%s at %s%s"
          .formatted(note.token(), note.position(), hasEntries ? " with entries" : "");
    }
  }

  private final NodeSettings settings;
  private final SplittableRandom random;
  private final Bug bug;
  private final List<Member> members = new ArrayList<>();
  private final Map<String, List<Long>> writesByToken = new HashMap<>();
  private final List<Long> acknowledged;
  private Optional<String> formed = Optional.empty();

  DataChoiceSimulation(NodeSettings settings, long seed, Bug bug) {
    this.settings = settings;
    this.random = new SplittableRandom(seed);
    this.bug = bug;
    int size = random.nextBoolean() ? 3 : 5;
    // All databases have the first writes. Term 3 follows them, and replaces a tail of term 2.
    int shared = random.nextInt(1, 4);
    List<Long> leader = random.longs(shared + 4).boxed().toList();
    List<Long> deposed = new ArrayList<>(leader.subList(0, shared));
    random.longs(6).forEach(deposed::add);
    acknowledged = leader.subList(0, shared + random.nextInt(1, 4));
    int damaged = random.nextInt(size + 1);
    for (int i = 0; i < size; i++) {
      boolean isInQuorum = i <= size / 2;
      boolean isStale = !isInQuorum && random.nextBoolean();
      List<Long> log = isStale ? deposed : leader;
      int length = random.nextInt(isInQuorum ? acknowledged.size() : shared + 1, log.size() + 1);
      List<Long> writes = new ArrayList<>(log.subList(0, length));
      if (i == damaged) {
        writes.set(random.nextInt(shared), random.nextLong());
      }
      int committed =
          isStale ? shared : random.nextInt(shared, Math.min(length, acknowledged.size()) + 1);
      add(writes, new LogPosition(isStale ? 2 : 3, length), committed);
    }
  }

  private void add(List<Long> writes, LogPosition end, int committed) {
    var member = new Member();
    members.add(member);
    member.url = "http://127.0.0.1:" + members.size();
    var keys = new TreeMap<Long, Long>();
    long hash = 0;
    for (long write : writes) {
      hash += write;
      keys.put(keys.size() + 1L, hash);
    }
    long comparable = bug == Bug.COMPARES_UNCOMMITTED ? writes.size() : committed;
    var store =
        new StoreDigest(members.size(), member.url, end, comparable, 1, 0, 0, List.of(), keys);
    // Healthy stores can have different tokens, for example through the salts of passwords.
    String token = Long.toHexString(hash) + (random.nextInt(4) == 0 ? members.size() : 0);
    writesByToken.put(token, writes);
    LogPosition rank = bug == Bug.IGNORES_TERMS ? new LogPosition(3, end.index()) : end;
    member.note =
        new MoveNote(
            "", token, rank, "", bug == Bug.TRUSTS_EVERY_STORE ? List.of() : List.of(store));
  }

  /**
   * Throws an {@link AssertionError} if data is lost, or if a member stays out after the faults.
   */
  void run() throws StartRefused {
    for (int step = 0; step < FAULTY_STEPS; step++) {
      Member member = members.get(random.nextInt(members.size()));
      member.isUp = random.nextInt(5) > 0;
      if (member.isUp && random.nextBoolean()) {
        poll(member, reachable(0.7), random.nextBoolean() ? Duration.ZERO : DataChoice.PATIENCE);
      } else if (member.isUp) {
        lead(member, reachable(0.7), 0.5);
      }
    }
    members.forEach(member -> member.isUp = true);
    for (int round = 0; round < CALM_ROUNDS; round++) {
      for (Member member : members) {
        poll(member, members, DataChoice.PATIENCE);
        lead(member, members, 1);
      }
    }
    assertTrue(
        members.stream().allMatch(member -> member.hasCommitted),
        () -> "a member stays out: " + members);
  }

  private List<Member> reachable(double chance) {
    return members.stream().filter(one -> one.isUp && random.nextDouble() < chance).toList();
  }

  private void poll(Member member, List<Member> reachable, Duration waited) throws StartRefused {
    if (member.hasCommitted) {
      return;
    }
    List<Peer> peers = reachable.stream().filter(one -> one != member).map(this::response).toList();
    new DataChoice(settings, member.note, CLUSTER, MemberUrl.parseList(member.url))
        .choose(peers, members.size() - 1, waited, _ -> {})
        .filter(source -> source.admits(member.hasEntries))
        .ifPresent(source -> {
          member.note = member.note.following(source.note());
          member.hasData = false;
          member.hasEntries = false;
        });
  }

  private Peer response(Member member) {
    String token = member.note.token();
    List<RemoteCluster.Member> listed = new ArrayList<>();
    for (Member one : member.hasData ? members : List.<Member>of()) {
      List<String> urls = List.of(one.url);
      boolean isPublished = member.hasCommitted && one.hasCommitted;
      listed.add(
          new RemoteCluster.Member(
              MemberIds.ofFounder(urls, token), "", urls, isPublished ? urls : List.of()));
    }
    return new Peer(
        MemberUrl.parseList(member.url),
        Optional.of(member.note),
        new RemoteCluster(CLUSTER, listed));
  }

  /** Lets a member win an election if it can, and deliver its entries to each voter by chance. */
  private void lead(Member leader, List<Member> reachable, double chance) {
    String token = leader.note.token();
    List<Member> voters = reachable.stream().filter(one -> one.note.token().equals(token)).toList();
    if (!leader.hasData || !voters.contains(leader) || voters.size() <= members.size() / 2) {
      return;
    }
    List<Member> storing =
        voters.stream().filter(one -> one == leader || random.nextDouble() < chance).toList();
    for (Member one : storing) {
      one.hasData = true;
      one.hasEntries = true;
    }
    if (storing.size() > members.size() / 2) {
      assertEquals(formed.orElse(token), token, "two clusters have formed");
      formed = Optional.of(token);
      assertEquals(
          acknowledged,
          writesByToken.get(token).stream().limit(acknowledged.size()).toList(),
          "an acknowledged write is lost or changed");
      storing.forEach(one -> one.hasCommitted |= random.nextDouble() < chance);
    }
  }
}
