package io.conclave.member.peer;

import io.conclave.member.peer.PeerIdentity.Verdict;
import io.conclave.member.peer.PeerMessage.Greeting;
import io.conclave.member.peer.PeerMessage.Refused;
import io.conclave.member.peer.PeerMessage.Welcome;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.ClientWrites;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Conflicts;
import io.conclave.member.recovery.DirectoryRules.Contact;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.Takeover;
import io.conclave.member.recovery.TakeoverTracker;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RaftMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the handshakes with other members: which peers to greet, which boot of each to trust, and
 * how to respond (architecture, "Peers"). A greeting takes effect, and gets its response, only
 * after everything known about its sender is on disk.
 *
 * <p>This class only makes decisions. Sending and saving are left to its {@link Effects}, and it
 * never blocks. Not thread-safe.
 */
public final class PeerHandshakes {
  /** The progress of the peers is saved this often, so that a restart does not hide an old copy. */
  private static final int PROGRESS_TICKS = 5;

  private final PeerDirectory directory;
  private final Supplier<Evidence> own;
  private final PeerIdentity identity;
  private final Acceptances acceptances;
  private final Disputes disputes;
  private final Ancestry ancestry;
  private final TakeoverTracker takeovers;
  private final Rivals rivals;
  private final Conflicts conflicts;
  private final ConflictExchange exchange;
  private final Effects effects;
  private final Consumer<MemberId> onTrusted;
  private final Map<MemberId, PeerContact> contacts = new TreeMap<>();

  /** Stands for all peers that the configuration lacks, and times the reconnects to them. */
  private final PeerContact unlisted = new PeerContact();

  private Set<MemberId> removed = Set.of();
  private Introduction introduction;

  /**
   * The latest accepted {@code Greeting} or {@code Welcome} of each member, waiting for the pins to
   * be saved.
   */
  private final Map<MemberId, PeerEnvelope> pendingHandshakes = new LinkedHashMap<>();

  /** Whether the pins have changed since the last save began. */
  private boolean unsaved;

  private boolean saving;

  /** Whether handshakes wait for the running save. They do not if it only records progress. */
  private boolean awaitsSave;

  private Pins lastSaved;
  private long ticks;
  private boolean hasExited;

  /** Whether the last save failed. The next tick retries it. */
  private boolean retrying;

  /** The I/O that the handshakes need. */
  public interface Effects {
    /** Sends a greeting, or the response to one, to the process at {@code address}. */
    void send(String address, Boot receiver, PeerMessage message);

    /** Sends a greeting to one of the addresses of {@code member}. */
    default void greet(MemberId member, String address, Greeting greeting) {
      send(address, Boot.NONE, greeting);
    }

    /**
     * Whether this member has imported etcd's data, and its cluster has yet to form. If a majority
     * forms with another import, the member joins that one instead of stopping (ADR 16).
     */
    default boolean isMoving() {
      return false;
    }

    /** Closes the connections to {@code address}. The next message opens new ones. */
    void reconnect(String address);

    /** Closes the connections that carry handshakes, except those to {@code addresses}. */
    default void reconnectExcept(Set<String> addresses) {}

    /**
     * Makes {@code pins} durable, and then calls {@link PeerHandshakes#saved}. Only one save runs
     * at a time.
     */
    void save(Pins pins);

    /**
     * Connects to a boot that is trusted from now on. Returns the function that sends an envelope
     * to it on a lane.
     */
    BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address);

    /** Reports the release that {@code peer} has named. */
    default void runs(MemberId peer, Release release) {}

    /** Reports that this member refused a greeting from {@code peer}. */
    void refused(MemberId peer, IdentityRefusal why, String text);

    /** Reports that {@code peer} refused the current boot of this member. */
    void refusedBy(MemberId peer, IdentityRefusal why, String text);

    /** Ends the process. The {@code message} names the cause and the remedies. */
    void exit(IdentityRefusal why, String message);
  }

  /**
   * @param recovered the pins that were saved last
   * @param introduction the introduction of this boot
   * @param own supplies the clients' data that this member holds
   * @param onTrusted called whenever a new boot of a peer becomes trusted
   */
  public PeerHandshakes(
      PeerDirectory directory,
      Pins recovered,
      Introduction introduction,
      Supplier<Evidence> own,
      Ancestry ancestry,
      TakeoverTracker takeovers,
      Effects effects,
      Consumer<MemberId> onTrusted) {
    this.own = own;
    this.lastSaved = recovered;
    this.directory = directory;
    this.introduction = introduction;
    this.effects = effects;
    this.onTrusted = onTrusted;
    this.acceptances = new Acceptances(directory.origin().member());
    this.disputes =
        new Disputes(directory.origin().member(), acceptances, recovered.refusals(), own);
    this.ancestry = ancestry;
    this.takeovers = takeovers;
    this.rivals =
        new Rivals(directory.origin().member(), acceptances, disputes, own, ancestry, takeovers);
    this.conflicts = new Conflicts(recovered.conflicts(), takeovers::includes);
    this.exchange = new ConflictExchange(conflicts, acceptances, disputes, this::sendToAll);
    var start = new Lineage.Start(directory.origin().boot(), introduction.recovered());
    this.identity =
        new PeerIdentity(
            directory.origin(),
            introduction.bootstrapHash(),
            recovered.withLineage(recovered.lineage().then(start)));
    directory.publish(identity.knownPeers());
  }

  /** Handles greetings and their responses, and ignores other messages. */
  public void received(PeerEnvelope envelope) {
    if (disputes.stop().isPresent()) {
      return; // a member that has lost must not make the other side stop too
    }
    Optional<PeerContact> contact = Optional.ofNullable(contacts.get(envelope.origin().member()));
    switch (envelope.message()) {
      case Greeting(Introduction theirs) -> {
        contact.ifPresent(PeerContact::greeted);
        if (envelope.number() > 0 && envelope.receiver().equals(directory.origin().boot())) {
          contact.ifPresent(this::reconnect); // a greeting on a lane requests a reconnect
        }
        introduced(envelope, theirs);
      }
      case Welcome(Introduction theirs) -> {
        if (envelope.receiver().equals(directory.origin().boot())) {
          contact.ifPresent(PeerContact::responded);
          introduced(envelope, theirs);
        }
      }
      case PeerMessage.Note(HandshakeNote.Follows(Takeover takeover)) -> {
        if (envelope.receiver().equals(directory.origin().boot())) {
          takeovers.merge(takeover);
        }
      }
      case PeerMessage.Note(HandshakeNote note) -> noted(envelope.origin(), note);
      case Refused refused -> {
        contact.ifPresent(PeerContact::responded);
        refusedBy(envelope, refused);
      }
      default -> {}
    }
  }

  private void introduced(PeerEnvelope envelope, Introduction theirs) {
    if (!PeerAddress.isAddress(theirs.address())) {
      return;
    }
    Origin origin = envelope.origin();
    if (!contacts.containsKey(origin.member())) {
      rivals.seenAt(theirs.address());
    }
    learnDurable();
    switch (identity.greeted(origin, theirs, removed)) {
      case Verdict.Ignored() -> {}
      case Verdict.Refused(IdentityRefusal why, String text) -> {
        effects.refused(origin.member(), why, text);
        Refused response =
            new Refused(
                origin.incarnation(),
                origin.boot(),
                why,
                text,
                Optional.of(own.get().data()),
                why == IdentityRefusal.REMOVED ? Optional.of(rivals.standing()) : Optional.empty());
        boolean confirmed = why.endsProcess() && acceptances.refuse(origin.member(), origin.boot());
        effects.send(theirs.address(), confirmed ? origin.boot() : Boot.NONE, response);
        newestWrite().ifPresent(note -> send(theirs.address(), note));
      }
      case Verdict.Accepted(boolean pinsChanged) -> {
        if (envelope.message() instanceof Welcome) {
          disputes.agreed(origin.member());
        }
        pendingHandshakes.put(origin.member(), envelope);
        unsaved |= pinsChanged;
        saveThenRespond();
      }
    }
  }

  private void refusedBy(PeerEnvelope envelope, Refused refused) {
    Origin origin = envelope.origin();
    if (!refused.incarnation().equals(directory.origin().incarnation())
        || !refused.boot().equals(directory.origin().boot())) {
      return;
    }
    effects.refusedBy(origin.member(), refused.why(), refused.text());
    if (!refused.hasEvidence()) {
      return;
    }
    if (refused.standing().filter(theirs -> rivals.removedBy(theirs, removed)).isPresent()) {
      return;
    }
    if (refused.why() == IdentityRefusal.REMOVED
        && removed.contains(origin.member())
        && acceptances.hasQuorum()) {
      sendToAll(new HandshakeNote.RemovedToo(origin.member()));
    }
    Contact contact = contactWith(origin, refused);
    Dispute dispute = Dispute.opened(origin.member(), refused, contact, acceptances.now());
    boolean sameCluster = origin.clusterId() == directory.origin().clusterId();
    if ((sameCluster && refused.why().endsProcess()) || disputes.heeds(dispute)) {
      boolean confirmed = envelope.receiver().equals(refused.boot());
      disputes.refusedBy(dispute, confirmed);
      newestWrite().ifPresent(this::sendToAll);
      saveThenRespond();
    }
  }

  private Contact contactWith(Origin objector, Refused refused) {
    long sharedIndex =
        identity
            .pins()
            .of(objector.member())
            .filter(pin -> pin.incarnation().equals(objector.incarnation()))
            .map(pin -> pin.now().index())
            .orElse(0L);
    return new Contact(
        isPinned(objector.member(), objector.boot()),
        sharedIndex > 0 || refused.standing().filter(rivals::hasPartedFrom).isPresent(),
        identity.pins().lineage().startedBetween(sharedIndex, own.get().newest().index()),
        rivals.contest(refused));
  }

  private void noted(Origin sender, HandshakeNote note) {
    MemberId self = directory.origin().member();
    MemberId peer = sender.member();
    boolean isTrusted = isPinned(peer, sender.boot());
    switch (note) {
      case HandshakeNote.Runs(Release release) -> effects.runs(peer, release);
      case HandshakeNote.Starts(Lineage lineage) -> identity.descends(sender, lineage);
      case HandshakeNote.Overruled(MemberId objector)
          when objector.equals(self) && !effects.isMoving() -> {
        disputes.overruledBy(peer, sender.boot());
        if (sender.clusterId() == directory.origin().clusterId()) {
          disputes.overruledInOwnCluster(peer);
        }
      }
      case HandshakeNote.RemovalOverruled(MemberId objector) when objector.equals(self) ->
          disputes.removalOverruledBy(peer, sender.boot(), rivals.mayYield(false));
      case HandshakeNote.Rivalry rivalry
          when sender.clusterId() == directory.origin().clusterId() -> {
        rivals.received(rivalry);
        if (disputes.stop().isPresent()) {
          sendRivalries(); // the rest of this side must yield before it accepts a write
        }
      }
      case HandshakeNote.RemovedToo(MemberId objector) when objector.equals(self) ->
          disputes.removedTooBy(peer, sender.boot());
      case HandshakeNote.RefusedToo(MemberId objector) when isTrusted ->
          disputes.shared(objector, peer);
      case HandshakeNote.Behind() when isTrusted -> disputes.reportedBehind(peer);
      case HandshakeNote.Holds(Conflict theirs) -> exchange.peerHolds(sender, theirs);
      case HandshakeNote.Knows(Conflict conflict) when isTrusted ->
          exchange.peerKnows(peer, conflict);
      default -> {}
    }
    if (disputes.stop().isPresent() || !conflicts.all().equals(identity.pins().conflicts())) {
      saveThenRespond();
    }
  }

  private Optional<HandshakeNote> newestWrite() {
    Origin self = directory.origin();
    return own.get()
        .mark(ancestry)
        .map(mark ->
            Conflict.open(self.member(), self.incarnation().low(), introduction.address(), mark))
        .map(HandshakeNote.Holds::new);
  }

  private void sendNotes() {
    for (HandshakeNote note : disputes.notes()) {
      if (!(note instanceof HandshakeNote.RemovalOverruled(MemberId objector)
          && rivals.has(objector))) {
        sendToAll(note);
      }
    }
    sendRivalries();
  }

  private void sendRivalries() {
    for (HandshakeNote note : rivals.notes()) {
      Stream.concat(addresses(), rivals.addresses().stream())
          .distinct()
          .forEach(address -> send(address, note));
    }
  }

  /** Tells the takeover to one boot, because a member of another side may have its address. */
  private void sendTakeover(MemberId member, Takeover takeover) {
    var note = new PeerMessage.Note(new HandshakeNote.Follows(takeover));
    List<String> addresses =
        contacts.containsKey(member) ? List.copyOf(contacts.get(member).addresses()) : List.of();
    directory
        .peer(member)
        .ifPresent(peer -> addresses.forEach(address -> effects.send(address, peer.boot(), note)));
  }

  private void sendToAll(HandshakeNote note) {
    addresses().forEach(address -> send(address, note));
  }

  private Stream<String> addresses() {
    return contacts.values().stream().flatMap(contact -> contact.addresses().stream());
  }

  /** Precedes an introduction to a peer that may not have seen this member's earlier starts. */
  private void sendLineage(MemberId member, String address) {
    Lineage lineage = identity.pins().lineage();
    if (lineage.starts().size() > 1 && !acceptances.agreesWith(member)) {
      send(address, new HandshakeNote.Starts(lineage));
    }
  }

  private void send(String address, HandshakeNote note) {
    effects.send(address, Boot.NONE, new PeerMessage.Note(note));
  }

  /** Returns the states in which refusals keep this member. */
  public Set<Wait> waits() {
    Set<Wait> waits = disputes.waits();
    if (rivals.isInConflict()) {
      waits.remove(Wait.REFUSES_PEER); // its advice is about volumes
      waits.add(Wait.TAKEOVER_UNDECIDED);
    }
    if (!conflicts.reported().isEmpty()) {
      waits.add(Wait.OVERRULED_PEER);
    }
    return waits;
  }

  /** Returns the known conflicts, which callers must only read. */
  public Conflicts conflicts() {
    return conflicts;
  }

  /** Records the directory of a refused member that waits to join again. */
  public void found(Conflict conflict) {
    exchange.found(conflict);
    saveThenRespond();
  }

  /** Greets a member that has removed this one, and for whose address this one has no entry. */
  public void foundRival(String address) {
    if (addresses().noneMatch(address::equals)) {
      rivals.seenAt(address);
      effects.send(address, Boot.NONE, new Greeting(introduction));
    }
  }

  /** Returns the highest store index of a side that yields to this one, or 0. */
  public long indexToPass() {
    return rivals.indexToPass();
  }

  /** Settles the chosen open conflicts for the operator, and returns them. */
  public List<Conflict> giveUp(Predicate<Conflict> chosen) {
    List<Conflict> settled = exchange.giveUp(chosen);
    saveThenRespond();
    return settled;
  }

  /**
   * Whether Raft may see {@code message}. It sees no election while a refusal stands. A member that
   * lacks the data of a running objector sees nothing, so that it acknowledges no write.
   */
  public boolean admits(RaftMessage message) {
    if (disputes.isUndisputed()) {
      return true;
    }
    boolean isElection =
        message instanceof RaftMessage.RequestVote
            || message instanceof RaftMessage.RequestVoteResponse
            || message instanceof RaftMessage.PreVote
            || message instanceof RaftMessage.PreVoteResponse;
    return !disputes.mustNotWrite()
        && (!isElection || disputes.refusals(action -> !action.votes()).isEmpty());
  }

  /**
   * Updates the set of peers after a membership change.
   *
   * @param inForce the current configuration, whose members are greeted
   * @param gone ids whose removal is committed
   */
  public void configured(Membership inForce, Set<MemberId> gone) {
    disputes.configured(inForce);
    gone.stream().filter(member -> !removed.contains(member)).forEach(this::forget);
    removed = gone;
    contacts.keySet().retainAll(inForce.members().keySet());
    for (Membership.Member member : inForce.members().values()) {
      if (!member.id().equals(directory.origin().member())) {
        boolean isNew = !contacts.containsKey(member.id());
        contacts.computeIfAbsent(member.id(), id -> new PeerContact()).configure(member.peerUrls());
        if (isNew) {
          greet(member.id());
        }
      }
    }
    saveThenRespond();
  }

  private void forget(MemberId member) {
    identity.removed(member);
    disputes.removed(member);
    directory.removed(member);
    pendingHandshakes.remove(member);
    unsaved = true;
  }

  /** Sends a greeting to the next of the member's addresses. */
  public void greet(MemberId member) {
    Optional.ofNullable(contacts.get(member))
        .flatMap(PeerContact::nextAddress)
        .ifPresent(address -> {
          sendLineage(member, address);
          effects.greet(member, address, new Greeting(introduction));
        });
  }

  /** Merges what the leader's heartbeat reports about the members into the pins. */
  public void mergeKnownPeers(List<KnownPeer> knownPeers) {
    for (KnownPeer reported : knownPeers) {
      if (!removed.contains(reported.member())) {
        unsaved |= identity.merge(reported);
        distrustIfSuperseded(reported);
      }
    }
    saveThenRespond();
  }

  /**
   * Drops the link to a peer if another member has seen a later boot of it. The boot known here has
   * then ended, or runs on a copy.
   */
  private void distrustIfSuperseded(KnownPeer reported) {
    directory
        .peer(reported.member())
        .filter(peer -> !isPinned(reported.member(), peer.boot()))
        .ifPresent(peer -> directory.removed(reported.member()));
  }

  private boolean isPinned(MemberId member, Boot boot) {
    return identity.pins().of(member).filter(pin -> pin.boot().equals(boot)).isPresent();
  }

  /**
   * Records, on the leader, that {@code member} has acknowledged the log up to {@code index} and
   * that this much is committed.
   */
  public void committed(MemberId member, Boot boot, long index) {
    identity.committed(member, boot, index);
  }

  /** Keeps this for the next start. It is saved at the next tick. */
  public void record(ClientWrites.Covered writes) {
    identity.record(writes);
  }

  /** Sets the hash of the bootstrap entry, which a joining member learns only after its start. */
  public void joined(long bootstrapHash) {
    if (bootstrapHash == introduction.bootstrapHash()) {
      return;
    }
    identity.joined(bootstrapHash);
    introduction =
        new Introduction(introduction.recovered(), bootstrapHash, introduction.address());
  }

  /**
   * Does the periodic work: retries a failed save, publishes the known peers for heartbeats, and
   * greets each peer that was silent since the last call. If a peer has not responded for some
   * time, it reconnects first. It also ends a member that has turned out to be stale.
   *
   * @param leader the current leader, as far as it is known
   */
  public void tick(MemberId leader) {
    learnDurable();
    unsaved |= identity.takeFirstProgress();
    identity.recordAncestry(ancestry.committed());
    retrying = false;
    saveThenRespond();
    boolean isDue =
        ++ticks % PROGRESS_TICKS == 0 || !identity.pins().lineage().equals(lastSaved.lineage());
    boolean hasHadPeers = !contacts.isEmpty() || !removed.isEmpty();
    if (isDue && !saving && hasHadPeers && !identity.pins().equals(lastSaved)) {
      save();
    }
    directory.publish(identity.knownPeers());
    contacts.forEach((member, contact) -> {
      long acceptedCount = directory.peer(member).map(PeerLink::accepted).orElse(-1L);
      boolean silent = contact.isSilent(acceptedCount);
      if (!silent && acceptedCount > 0) {
        disputes.agreed(member);
        // A silent peer gets the note with its next handshake.
        takeovers
            .current()
            .filter(takeover -> !takeover.isWritten() || ticks % PROGRESS_TICKS == 0)
            .ifPresent(takeover -> sendTakeover(member, takeover));
      }
      directory.peer(member).ifPresent(peer -> checkLargeConnection(peer, contact, silent));
      if (contact.isCutOff(silent)) {
        reconnect(contact);
      }
      if (silent) {
        greet(member);
      }
    });
    if (unlisted.isCutOff(leader.isNone())) {
      reconnectUnlisted();
    }
    disputes.tick();
    rivals.tick();
    exchange.tick();
    sendNotes();
    disputes
        .refusals(action -> !action.votes() && !hasExited)
        .forEach((objector, why) ->
            effects.refusedBy(objector, why, "this member " + Wait.REFUSED_BY_PEER.advice()));
  }

  /**
   * Sends a keepalive on the connection for large messages, and asks the peer to reconnect if its
   * keepalives are missing.
   */
  private void checkLargeConnection(PeerLink peer, PeerContact contact, boolean silent) {
    peer.send(PeerLane.BULK, new Greeting(introduction));
    if (contact.isLargeConnectionLost(silent, peer.acceptedLarge())) {
      peer.send(PeerLane.MEMBER, new Greeting(introduction));
    }
  }

  private void reconnect(PeerContact contact) {
    contact.addresses().forEach(effects::reconnect);
  }

  /**
   * The configuration of a joining or lagging member may lack the leader, which sends no entries
   * until a response to its greeting arrives. Only this member can replace the connection on which
   * those responses get lost.
   */
  private void reconnectUnlisted() {
    effects.reconnectExcept(addresses().collect(Collectors.toSet()));
  }

  private void learnDurable() {
    contacts
        .keySet()
        .forEach(member ->
            directory
                .peer(member)
                .ifPresent(p -> identity.durable(member, p.boot(), p.durableSeq())));
  }

  /**
   * Saves the pins if they have changed, and otherwise completes the pending handshakes. No peer is
   * trusted or gets a response before everything known about it is on disk.
   */
  private void saveThenRespond() {
    takeovers.toStore().ifPresent(identity::record);
    unsaved |= identity.refusedBy(disputes.lastingRefusals());
    unsaved |= identity.recordConflicts(conflicts.all());
    boolean isDurable = !unsaved && !awaitsSave;
    if (isDurable) {
      List.copyOf(pendingHandshakes.values()).forEach(this::completeHandshake);
      pendingHandshakes.clear();
    }
    if (isDurable || retrying) {
      disputes.stop().ifPresent(this::exit);
    } else if (!saving) {
      save();
    }
  }

  /** The refusal is on disk by now if possible, so a restart cannot vote before it is repeated. */
  private void exit(Stop stop) {
    if (!hasExited) {
      hasExited = true;
      newestWrite().ifPresent(this::sendToAll);
      sendNotes();
      effects.exit(stop.why(), stop.message());
    }
  }

  private void save() {
    saving = true;
    awaitsSave = unsaved;
    lastSaved = identity.pins();
    unsaved = false;
    effects.save(identity.pins());
  }

  /**
   * Reports the result of {@link Effects#save}. Pending handshakes complete only after a successful
   * save.
   */
  public void saved(boolean durable) {
    saving = false;
    retrying = awaitsSave && !durable;
    unsaved |= retrying;
    awaitsSave = false;
    saveThenRespond();
  }

  private void completeHandshake(PeerEnvelope envelope) {
    Origin origin = envelope.origin();
    if (!isPinned(origin.member(), origin.boot())) {
      return;
    }
    switch (envelope.message()) {
      case Greeting(Introduction theirs) -> {
        trust(origin, theirs.address());
        sendLineage(origin.member(), theirs.address());
        effects.send(theirs.address(), origin.boot(), new Welcome(introduction));
      }
      case Welcome(Introduction theirs) -> trust(origin, theirs.address());
      default ->
          throw new IllegalStateException(
              "the message is neither a greeting nor a welcome: " + envelope);
    }
  }

  private void trust(Origin origin, String address) {
    MemberId member = origin.member();
    Optional.ofNullable(contacts.get(member)).ifPresent(contact -> contact.introducedAs(address));
    boolean known =
        directory.peer(member).filter(peer -> peer.boot().equals(origin.boot())).isPresent();
    if (!known) {
      directory.trust(origin, effects.connect(member, origin.boot(), address));
      takeovers.current().ifPresent(takeover -> sendTakeover(member, takeover));
      onTrusted.accept(member);
    }
    directory.peer(member).ifPresent(PeerLink::greeted);
  }
}
