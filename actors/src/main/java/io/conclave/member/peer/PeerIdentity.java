package io.conclave.member.peer;

import io.conclave.member.peer.Pins.Known;
import io.conclave.member.peer.Pins.Pin;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.ClientWrites;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Takeover;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides which peers to trust (architecture, "Peers"). A vote or an acknowledgement is valid only
 * if it comes from the same data dir as the member's earlier ones. A wiped, restored or copied data
 * dir is refused, and can rejoin only as a new member.
 *
 * <p>This class does no I/O. When {@link Verdict.Accepted#pinsChanged} or {@link #merge} reports a
 * change, the caller must make {@link #pins} durable before acting on it. Not thread-safe.
 */
public final class PeerIdentity {

  private final Origin self;
  private long bootstrapHash;
  private Pins pins;

  /** The journal position at which each new boot was pinned, until that boot has written more. */
  private final Map<MemberId, Long> pinnedAt = new TreeMap<>();

  /** For each peer, the latest boot whose lineage contradicts the pin. */
  private final Map<MemberId, Boot> parted = new TreeMap<>();

  /** The decision about a peer's greeting. */
  public sealed interface Verdict {
    /**
     * @param pinsChanged whether the pins have changed and must be saved
     */
    record Accepted(boolean pinsChanged) implements Verdict {}

    record Refused(IdentityRefusal why, String text) implements Verdict {}

    /**
     * The greeting comes from this process, or from a later boot of its data dir. No response is
     * sent.
     */
    record Ignored() implements Verdict {}
  }

  /**
   * @param self this member's identity
   * @param bootstrapHash hash of this member's bootstrap entry, 0 while it has none
   */
  public PeerIdentity(Origin self, long bootstrapHash, Pins recovered) {
    this.self = self;
    this.bootstrapHash = bootstrapHash;
    this.pins = recovered;
  }

  public Pins pins() {
    return pins;
  }

  /** Sets the standing refusals of this member, and returns whether they have changed. */
  boolean refusedBy(Map<MemberId, IdentityRefusal> refusals) {
    if (refusals.equals(pins.refusals())) {
      return false;
    }
    pins = pins.withRefusals(refusals);
    return true;
  }

  void record(ClientWrites.Covered writes) {
    Lineage own = pins.lineage();
    pins = pins.withLineage(new Lineage(own.starts(), Optional.of(writes), own.takeover()));
  }

  void record(Takeover takeover) {
    Lineage own = pins.lineage();
    pins = pins.withLineage(new Lineage(own.starts(), own.covered(), Optional.of(takeover)));
  }

  void recordAncestry(List<Ancestry.Span> spans) {
    pins = pins.withAncestry(spans);
  }

  /** Sets the known conflicts, and returns whether they have changed. */
  boolean recordConflicts(List<Conflict> conflicts) {
    if (conflicts.equals(pins.conflicts())) {
      return false;
    }
    pins = pins.withConflicts(conflicts);
    return true;
  }

  /** A joiner has received the first entry, or a snapshot with its hash. */
  public void joined(long hash) {
    bootstrapHash = hash;
  }

  /**
   * Checks the introduction in a greeting, or in the response to one.
   *
   * @param removed ids whose removal is committed
   */
  public Verdict greeted(Origin origin, Introduction introduction, Set<MemberId> removed) {
    if (origin.clusterId() != self.clusterId()) {
      return refuse(
          IdentityRefusal.OTHER_CLUSTER,
          "cluster ID mismatch: want %016x, got %016x",
          self.clusterId(),
          origin.clusterId());
    }
    if (removed.contains(origin.member())) {
      return refuse(
          IdentityRefusal.REMOVED,
          "the member %s has been permanently removed from the cluster",
          origin.member());
    }
    if (differ(bootstrapHash, introduction.bootstrapHash())) {
      return refuse(
          IdentityRefusal.OTHER_FIRST_ENTRY,
          "member %s was created with another --initial-cluster or --restore-from, or took over"
              + " a log of etcd with another length, which is normal during a move; or its restore"
              + " had another --bump-revision",
          origin.member());
    }
    if (origin.member().equals(self.member())) {
      return judgeOwnId(origin);
    }
    Optional<Pin> pin = pins.of(origin.member());
    return pin.isPresent() ? judge(origin, introduction, pin.get()) : pinNewPeer(origin);
  }

  /** Checks the earlier starts of a peer, which it sends before its introduction. */
  void descends(Origin origin, Lineage lineage) {
    if (pins.of(origin.member()).filter(lineage::contradicts).isPresent()) {
      parted.put(origin.member(), origin.boot());
    }
  }

  /** Records how far a peer's journal is durable, as reported by a message of its pinned boot. */
  public void durable(MemberId member, Boot boot, long durableSeq) {
    learn(member, boot, new Known(durableSeq, 0));
  }

  /**
   * Records, on the leader, that the member has acknowledged the log up to {@code knownIndex} and
   * that this much is committed.
   */
  public void committed(MemberId member, Boot boot, long knownIndex) {
    learn(member, boot, new Known(0, knownIndex));
  }

  /**
   * Merges what the leader reports about a member. Returns whether the pins must be made durable.
   */
  public boolean merge(KnownPeer reported) {
    Known known = reported.known();
    Optional<Pin> pinned = pins.of(reported.member());
    if (reported.member().equals(self.member())) {
      return false;
    }
    if (pinned.isEmpty()) {
      if (pins.byMember().size() >= Pins.MEMBERS_MAX) {
        return false;
      }
      put(
          reported.member(),
          new Pin(reported.incarnation(), reported.boot(), Known.NOTHING, known));
      return true;
    }
    Pin pin = pinned.get();
    if (!pin.incarnation().equals(reported.incarnation())) {
      return false;
    }
    if (reported.boot().counter() > pin.boot().counter()) {
      put(
          reported.member(),
          new Pin(pin.incarnation(), reported.boot(), pin.now(), pin.now().max(known)));
      return true;
    }
    learn(reported.member(), reported.boot(), known);
    return false;
  }

  /**
   * Returns true once after a restarted peer has begun to write. The pins must then be saved: a
   * copy from before that restart passes the check of the boot if it is started often enough, and
   * only its shorter journal still reveals it.
   */
  public boolean takeFirstProgress() {
    return pinnedAt
        .entrySet()
        .removeIf(at -> pins.of(at.getKey()).orElseThrow().now().durableSeq() > at.getValue());
  }

  /** Returns the list that a leader sends in its heartbeats. */
  public List<KnownPeer> knownPeers() {
    return pins.byMember().entrySet().stream()
        .map(entry -> {
          Pin pin = entry.getValue();
          return new KnownPeer(entry.getKey(), pin.incarnation(), pin.boot(), pin.now());
        })
        .toList();
  }

  /** Drops the pin of a member whose removal is committed, since its id is never used again. */
  public void removed(MemberId member) {
    pins = pins.without(member);
    pinnedAt.remove(member);
    parted.remove(member);
  }

  private Verdict pinNewPeer(Origin origin) {
    if (pins.byMember().size() >= Pins.MEMBERS_MAX) {
      return refuse(
          IdentityRefusal.TOO_MANY_MEMBERS, "more than %d members are known", Pins.MEMBERS_MAX);
    }
    Known now = new Known(origin.durableSeq(), 0);
    put(origin.member(), new Pin(origin.incarnation(), origin.boot(), Known.NOTHING, now));
    return new Verdict.Accepted(true);
  }

  private Verdict judge(Origin origin, Introduction introduction, Pin pin) {
    if (!origin.incarnation().equals(pin.incarnation())) {
      return refuse(
          IdentityRefusal.OTHER_DATA_DIR,
          "member %s has another data dir than before",
          origin.member());
    }
    if (origin.boot().counter() < pin.boot().counter()) {
      return refuse(
          IdentityRefusal.OLD_COPY,
          "the data dir of member %s is an old copy (start %d, but %d was seen)",
          origin.member(),
          origin.boot().counter(),
          pin.boot().counter());
    }
    boolean sameBoot = origin.boot().equals(pin.boot());
    if (!sameBoot && origin.boot().counter() == pin.boot().counter()) {
      return refuse(
          IdentityRefusal.CLONE,
          "the data dir of member %s is an old copy (start %d was already made on the original or"
              + " on another copy)",
          origin.member(),
          origin.boot().counter());
    }
    Known needed = sameBoot ? pin.before() : pin.now();
    Known recovered = introduction.recovered();
    if (recovered.lacks(needed)) {
      return refuse(
          IdentityRefusal.LOST_WRITES,
          "the data dir of member %s lost acknowledged writes (journal at %d, was %d; log at %d,"
              + " was %d)",
          origin.member(),
          recovered.durableSeq(),
          needed.durableSeq(),
          recovered.index(),
          needed.index());
    }
    if (sameBoot) {
      durable(origin.member(), origin.boot(), origin.durableSeq());
      return new Verdict.Accepted(false);
    }
    if (origin.boot().equals(parted.get(origin.member()))) {
      return refuse(
          IdentityRefusal.OLD_COPY,
          "the data dir of member %s is an old copy (it does not continue start %d)",
          origin.member(),
          pin.boot().counter());
    }
    Known now = pin.now().max(new Known(origin.durableSeq(), 0));
    put(origin.member(), new Pin(pin.incarnation(), origin.boot(), pin.now(), now));
    return new Verdict.Accepted(true);
  }

  /**
   * Checks a greeting that carries this member's own id. A later boot of the same data dir is left
   * for the other members to check.
   */
  private Verdict judgeOwnId(Origin origin) {
    boolean sameDataDir = origin.incarnation().equals(self.incarnation());
    if (sameDataDir
        && (origin.boot().equals(self.boot()) || origin.boot().counter() > self.boot().counter())) {
      return new Verdict.Ignored();
    }
    return judge(
        origin,
        new Introduction(new Known(origin.durableSeq(), 0), 0, ""),
        new Pin(self.incarnation(), self.boot(), Known.NOTHING, Known.NOTHING));
  }

  private void learn(MemberId member, Boot boot, Known known) {
    pins.of(member)
        .filter(pin -> boot.counter() <= pin.boot().counter())
        .filter(pin -> !pin.now().max(known).equals(pin.now()))
        .ifPresent(pin ->
            put(
                member,
                new Pin(pin.incarnation(), pin.boot(), pin.before(), pin.now().max(known))));
  }

  private void put(MemberId member, Pin pin) {
    if (pins.of(member).filter(old -> !old.boot().equals(pin.boot())).isPresent()) {
      pinnedAt.put(member, pin.now().durableSeq());
    }
    pins = pins.with(member, pin);
  }

  private static boolean differ(long hash, long other) {
    return hash != 0 && other != 0 && hash != other;
  }

  private static Verdict refuse(IdentityRefusal why, String format, Object... arguments) {
    return new Verdict.Refused(why, format.formatted(arguments));
  }
}
