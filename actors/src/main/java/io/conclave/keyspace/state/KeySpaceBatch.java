package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;

/**
 * Applies several commands to a {@link KeySpace} and produces the next version. Structures that the
 * batch itself created are changed in place, so a batch costs less than applying its commands one
 * by one. The original key space is never modified. A batch is used by one thread, until {@link
 * #seal}.
 */
public final class KeySpaceBatch {
  private final KeyWrites writes;
  private final V2Writes v2;
  private ClusterState cluster;
  private AuthState auth;
  private Stamp stamp;
  private boolean sealed;

  /** The command version before the entry that is being applied. */
  private int versionBefore;

  private long indexBefore;
  private TokenSecret secretBefore = TokenSecret.NONE;

  KeySpaceBatch(KeySpace before, ValueKeeper values) {
    this.writes = new KeyWrites(before, values);
    this.v2 = new V2Writes(writes);
    this.cluster = before.cluster();
    this.auth = before.auth();
    this.stamp = before.stamp();
  }

  /**
   * The result of applying one command.
   *
   * @param events the events to send to watchers, in order; many for a {@link Command.Sync}, none
   *     for a refusal, a refresh or an internal change
   */
  public record Applied(Outcome outcome, List<LiveEvent> events) {
    public Applied {
      events = List.copyOf(events);
    }

    /** Returns an upper bound of the heap that this result retains; its values may be shared. */
    public long bytes() {
      return switch (outcome) {
        case Outcome.Changed(KeyEvent event) -> HistoryLimits.bytesOf(event);
        case Outcome.Refused(V2Error error) -> HistoryLimits.EVENT_BYTES + error.causeBytes();
        case Outcome.AuthChanged changed -> HistoryLimits.EVENT_BYTES;
        case Outcome.Forbidden forbidden -> 0;
        case Outcome.Rejected rejected -> 0;
        case Outcome.OverQuota over -> 0;
        case Outcome.Done done -> eventBytes();
        case Outcome.Pruned pruned -> 0;
        case Outcome.Renewed renewed -> Long.BYTES * (long) renewed.seconds().size();
        case Outcome.Operated operated -> eventBytes() + operated.result().bytes();
      };
    }

    private long eventBytes() {
      return ShortLists.sum(events, LiveEvent::bytes);
    }
  }

  /**
   * Keeps cluster time from releasing the compacted changes from {@code revision} on, because this
   * member's watches may still need them. The replicated state does not depend on it.
   */
  public void retainChangesFrom(long revision) {
    writes.retainChangesFrom(revision);
  }

  /**
   * Prepares to apply {@code command} next, and returns whether that is brief, and certain not to
   * read the disk.
   */
  public boolean prepareWithoutReading(Command command) {
    return writes.compared().takeCached(writes.root(), command)
        && !LongCommands.mayTakeLong(writes.root(), writes.leases(), command);
  }

  /**
   * Applies one command. This may block unless {@link #prepareWithoutReading} has returned true.
   *
   * @throws io.conclave.base.UnreadableValue if the command compares the order of a damaged value;
   *     the batch must then be discarded
   */
  public Applied apply(Command command, Stamp stampOfEntry) {
    begin(stampOfEntry);
    writes.attribute(
        command instanceof Command.WithCaller from ? from.author() : Bytes.EMPTY, cause(command));
    return applied(
        command instanceof Command.WithCaller withCaller
            ? authorized(withCaller)
            : withoutCaller(command));
  }

  /**
   * Applies a command without a caller. A client's command has no caller if it was proposed before
   * auth was enabled, or before all members could read {@link Command.WithCaller}. Once both are
   * the case, it gets the permissions of a guest.
   */
  private Outcome withoutCaller(Command command) {
    return !auth.isEnabled() || cluster.commandVersion() < CommandVersion.WITH_CALLER.number
        ? outcome(command)
        : authorized(new Command.WithCaller(new Caller.Guest(), false, false, command));
  }

  private static Origin.Cause cause(Command command) {
    return switch (command) {
      case Command.WithCaller withCaller -> cause(withCaller.command());
      case Command.Operate operate -> Origin.Cause.V3;
      case Command.Sync sync -> Origin.Cause.TTL_EXPIRY;
      case Command.ExpireLeases expire -> Origin.Cause.LEASE_EXPIRY;
      case Command.Revoke revoke -> Origin.Cause.LEASE_REVOCATION;
      case Command.SkipIndexes jump -> Origin.Cause.LEASE_REVOCATION;
      case Command.Set set when set.refresh() -> Origin.Cause.REFRESH;
      case Command.Update update when update.refresh() -> Origin.Cause.REFRESH;
      case Command.CompareAndSwap swap when swap.refresh() -> Origin.Cause.REFRESH;
      default -> Origin.Cause.V2; // Of the other commands, only those of v2 change keys.
    };
  }

  private Outcome authorized(Command.WithCaller withCaller) {
    Rights rights = new Rights(auth, writes.leases(), writes.root(), cluster.commandVersion());
    return rights.allow(withCaller)
        ? rights.visiblePart(withCaller, outcome(withCaller.command()))
        : new Outcome.Forbidden();
  }

  private Outcome outcome(Command command) {
    return switch (command) {
      case Command.Set set -> v2.set(set);
      case Command.Create(KeyPath key, Bytes value, boolean dir, Ttl ttl) ->
          v2.create(key, value, dir, ttl);
      case Command.CreateInOrder create -> v2.createInOrder(create);
      case Command.Update update -> v2.update(update);
      case Command.CompareAndSwap swap -> v2.compareAndSwap(swap);
      case Command.Delete delete -> v2.delete(delete);
      case Command.CompareAndDelete delete -> v2.compareAndDelete(delete);
      case Command.Operate(KeyOperation operation) ->
          new Transaction(writes, cluster.commandVersion() < CommandVersion.UNLIMITED.number)
              .apply(operation);
      case Command.Grant grant -> writes.grant(grant);
      case Command.Revoke(long lease) -> writes.revoke(lease);
      case Command.RevokeUnused(List<Long> leases) -> writes.revokeUnused(leases);
      case Command.KeepAlive(List<Long> leases) -> writes.renew(leases);
      case Command.ExpireLeases(LeaseClock clock) -> writes.expireLeases(clock);
      case Command.SetQuota(Bytes prefix, long limitBytes) -> writes.setQuota(prefix, limitBytes);
      case Command.Compact(long revision) -> compact(revision);
      case Command.AutoCompact(long revision) -> autoCompact(revision);
      case Command.DiscardHistory(long index) -> discardHistory(index);
      case Command.SkipIndexes(long distance) -> jump(distance);
      case Command.Sync() -> writes.expireDue(cluster.isOfFirstRelease());
      case Command.OfAgreement step -> new Outcome.Done(writes.index());
      case Command.Publish publish -> publish(publish);
      case Command.RaiseVersion(int version) -> raiseVersion(version);
      case Command.SetTokenSecret(Bytes key) -> setTokenSecret(key);
      case Command.SetClusterVersion(String version) -> setClusterVersion(version);
      case Command.ChangeAuth(AuthChange change) -> changeAuth(change);
      case Command.WithCaller twice -> new Outcome.Forbidden();
    };
  }

  /** Applies the first entry of the log: the index moves by one for each member. */
  public Applied applyBootstrap(Membership membership, Stamp stampOfEntry) {
    begin(stampOfEntry);
    cluster = cluster.withMembership(membership);
    for (int i = 0; i < membership.members().size(); i++) {
      writes.internalChange(Counter.CREATE_SUCCESS);
    }
    return applied(new Outcome.Done(writes.index()));
  }

  /**
   * Applies a configuration change: the index moves by one for an added member or changed URLs, by
   * two for a removed member, and not for a promotion or demotion.
   *
   * @param membership the configuration after {@code change}
   */
  public Applied applyReconfigure(
      Membership membership, Membership.Change change, Stamp stampOfEntry) {
    begin(stampOfEntry);
    changeMembers(cluster.withMembership(membership));
    switch (change) {
      case Membership.Change.Add(Membership.Member member) ->
          writes.internalChange(Counter.CREATE_SUCCESS);
      case Membership.Change.UpdatePeerUrls(MemberId id, List<String> peerUrls) ->
          writes.internalChange(Counter.UPDATE_SUCCESS);
      case Membership.Change.Remove(MemberId id) -> {
        writes.internalChange(Counter.DELETE_SUCCESS);
        writes.internalChange(Counter.CREATE_SUCCESS);
      }
      case Membership.Change.Promote(MemberId id) -> {}
      case Membership.Change.Demote(MemberId id) -> {}
    }
    return applied(new Outcome.Done(writes.index()));
  }

  /** Begins a restored cluster with the part of its jump that needs no leader. */
  void applyRestore(Jump jump) {
    apply(new Command.RaiseVersion(CommandVersion.SKIP_INDEXES.number), stamp);
    begin(stamp);
    writes.attribute(Bytes.EMPTY, Origin.Cause.LEASE_REVOCATION);
    if (jump instanceof Jump.By(long distance)) {
      skipIndexes(distance);
      writes.endSessions();
    } else if (!cluster.storage().isJumpDue()) {
      cluster = cluster.withStorage(cluster.storage().withGap(RevisionGap.emptyAt(writes.index())));
    }
  }

  /** The store index after what was applied so far. */
  public long index() {
    return writes.index();
  }

  /** Ends the batch and returns the resulting key space. The batch must not be used afterwards. */
  public KeySpace seal() {
    require(!sealed, "batch is sealed");
    sealed = true;
    return writes.seal(stamp, cluster, auth);
  }

  private void begin(Stamp stampOfEntry) {
    require(!sealed, "batch is sealed");
    writes.begin(stampOfEntry, cluster.commandVersion());
    versionBefore = cluster.commandVersion();
    indexBefore = writes.index();
    secretBefore = cluster.tokenSecretInForce();
    if (versionBefore >= CommandVersion.VALUE_FILES.number
        && RevisionTimes.isSampledBetween(stamp.clusterTime(), stampOfEntry.clusterTime())) {
      cluster =
          cluster.withStorage(cluster.storage().withSample(stamp.clusterTime(), writes.revision()));
    }
    stamp =
        new Stamp(
            Math.max(stamp.clusterTime(), stampOfEntry.clusterTime()), stampOfEntry.wallOffset());
  }

  private Applied applied(Outcome outcome) {
    if (versionBefore < CommandVersion.VALUE_FILES.number
        && cluster.commandVersion() >= CommandVersion.VALUE_FILES.number
        && writes.root().keys() > 0) {
      long bytes = writes.root().dataBytes() + writes.leases().heapBytes();
      cluster = cluster.withStorage(cluster.storage().withInheritedBytes(bytes));
    }
    if (versionBefore < CommandVersion.TOKEN_SECRET.number
        && cluster.commandVersion() >= CommandVersion.TOKEN_SECRET.number
        && !auth.users().isEmpty()) {
      cluster = cluster.withTokenSecret(secretBefore); // The tokens of an upgrade stay valid.
    }
    if (writes.index() != indexBefore) {
      writes.recordClock();
    }
    return new Applied(outcome, writes.events());
  }

  /** A client's compaction also succeeds if only an automatic one has gone beyond its revision. */
  private Outcome compact(long revision) {
    StorageState storage = cluster.storage();
    long compacted = writes.compacted();
    if (revision <= compacted && revision > storage.clientCompactionOr(compacted)) {
      cluster = cluster.withStorage(storage.withClientCompaction(revision));
      writes.compactEvents();
      return new Outcome.Done(writes.revision());
    }
    Outcome outcome = writes.compact(revision);
    if (outcome instanceof Outcome.Done) {
      cluster = cluster.withStorage(storage.withClientCompaction(StorageState.NOT_OVERTAKEN));
      writes.compactEvents();
    }
    return outcome;
  }

  private Outcome autoCompact(long revision) {
    long byClient = cluster.storage().clientCompactionOr(writes.compacted());
    Outcome outcome = writes.compact(revision);
    if (outcome instanceof Outcome.Done) {
      cluster = cluster.withStorage(cluster.storage().withClientCompaction(byClient));
    }
    return outcome;
  }

  private Outcome discardHistory(long index) {
    autoCompact(Math.min(index, writes.revision()));
    return writes.discardHistory(index);
  }

  private Outcome jump(long distance) {
    skipIndexes(distance);
    if (writes.supports(CommandVersion.ENDED_SESSIONS)) {
      writes.endSessions();
    }
    return new Outcome.Done(writes.index());
  }

  private void skipIndexes(long distance) {
    changeMembers(
        cluster
            .withCommandVersion(CommandVersion.SKIP_INDEXES.number)
            .withStorage(
                cluster
                    .storage()
                    .withGap(new RevisionGap(writes.index(), writes.index() + distance))));
    writes.skipIndexes(distance);
  }

  /** Stores a member's attributes, unless the member has been removed meanwhile. */
  private Outcome publish(Command.Publish publish) {
    if (cluster.membership().member(publish.member()).isPresent()) {
      changeMembers(
          cluster.withAttributes(
              publish.member(),
              new ClusterState.Attributes(
                  publish.name(), publish.clientUrls(), publish.commandVersion())));
      writes.internalChange(Counter.SETS_SUCCESS);
    }
    return new Outcome.Done(writes.index());
  }

  /** An upgrade ends when the last older member is restarted or removed. */
  private void changeMembers(ClusterState changed) {
    if (cluster.hasMemberWithoutV3Marks()
        && changed.commandVersion() >= CommandVersion.INFERRED_MARKS.number) {
      auth = auth.withInferredMarks();
      writes.interruptAttributes();
    }
    cluster = changed;
  }

  private Outcome raiseVersion(int version) {
    changeMembers(cluster.withCommandVersion(version));
    return new Outcome.Done(writes.index());
  }

  private Outcome setTokenSecret(Bytes key) {
    cluster = cluster.withTokenSecret(cluster.tokenSecret().withKey(key, stamp.wallTime()));
    return new Outcome.Done(writes.index());
  }

  private Outcome setClusterVersion(String version) {
    cluster = cluster.withVersion(version);
    writes.internalChange(Counter.SETS_SUCCESS);
    return new Outcome.Done(writes.index());
  }

  /** Etcd keeps users and roles in its store, so they move the index (spec v2-auth §8). */
  private Outcome changeAuth(AuthChange change) {
    boolean usedV3 = auth.marks().isUsed();
    AuthState.Applied applied = auth.apply(change);
    auth = applied.after();
    for (AuthState.Step step : applied.steps()) {
      switch (step) {
        case CREATED -> writes.internalChange(Counter.CREATE_SUCCESS);
        case UPDATED -> writes.internalChange(Counter.UPDATE_SUCCESS);
        case DELETED -> writes.internalChange(Counter.DELETE_SUCCESS);
        case CREATE_FAILED -> writes.count(Counter.CREATE_FAIL);
        case DELETE_FAILED -> writes.count(Counter.DELETE_FAIL);
      }
    }
    if (writes.index() != indexBefore) {
      writes.record(new AttributeChange.Auth(change, usedV3));
    }
    return new Outcome.AuthChanged(applied.result());
  }
}
