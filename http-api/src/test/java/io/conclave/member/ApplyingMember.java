package io.conclave.member;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.loop.ClusterNow;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stamp;
import io.conclave.watch.WatchFeed;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * A member without a log: it applies each proposal to a real key space at once. It is for tests of
 * the layers in front of a member.
 */
public final class ApplyingMember {
  public static final MemberId SELF = new MemberId(0x8e9e05c52164694dL);
  public static final long CLUSTER = 0xcdf818194e3a8c32L;

  /** The setting with which a test keeps the cluster at an older command version. */
  public static final String COMMAND_VERSION = "test.command-version";

  private static final Duration EXPIRY_CHECK = Duration.ofMillis(20);

  private final Publications published;
  private final WatchFeed feed;
  private final ValueKeeper values;
  private final long startMillis = System.currentTimeMillis();
  private final long startNanos = System.nanoTime();
  private long raftIndex = 4;

  private enum Turn {
    TICK,
    REQUESTS
  }

  /** The newest; a test may publish an older one. */
  private KeySpace tree;

  private ApplyingMember(Publications published, WatchFeed feed, ValueKeeper values) {
    this.values = values;
    this.published = published;
    this.feed = feed;
    this.tree = published.tree().get();
  }

  public static Behavior<?> create(
      MemberAccess access,
      Publications published,
      WatchFeed feed,
      ValueKeeper values,
      String name,
      List<String> peerUrls,
      List<String> clientUrls) {
    return Behaviors.<Turn>setup(context -> {
      var session = access.connect(() -> context.getSelf().tell(Turn.REQUESTS));
      var member = new ApplyingMember(published, feed, values);
      var config = context.getSystem().settings().config();
      int version =
          config.hasPath(COMMAND_VERSION) ? config.getInt(COMMAND_VERSION) : CommandCodec.VERSION;
      member.begin(name, peerUrls, clientUrls, version);
      return Behaviors.withTimers(timers -> {
        timers.startTimerWithFixedDelay(Turn.TICK, EXPIRY_CHECK);
        return Behaviors.receiveMessage(turn -> {
          if (turn == Turn.TICK) {
            member.expire();
          } else {
            session.takeAll(member::take);
          }
          return Behaviors.same();
        });
      });
    });
  }

  private void begin(String name, List<String> peerUrls, List<String> clientUrls, int version) {
    var self = new Membership.Member(SELF, name, peerUrls, false);
    apply(batch -> batch.applyBootstrap(Membership.of(List.of(self)), now()));
    apply(new Command.Publish(SELF, name, clientUrls, version));
    apply(new Command.SetClusterVersion("2.3.0"));
    published.now().set(new ClusterNow(now(), System.nanoTime(), true));
    var leader = Role.LEADER;
    published
        .view()
        .set(
            new MemberView(
                SELF, CLUSTER, leader, 2, SELF, startMillis, raftIndex, raftIndex, true));
  }

  private void take(Request request) {
    switch (request) {
      case Request.Propose(
              Proposal.Change(var change, boolean unused),
              long unused2,
              var proposer) ->
          change(change, proposer);
      case Request.Propose(Proposal.Command(var command), long unused, var proposer) -> {
        var outcome = apply(CommandCodec.decode(command));
        proposer.applied(outcome, new LogPosition(2, ++raftIndex));
      }
      case Request.Read(long unused, var reader) -> {
        if (published.view().get().isLeader()) {
          published.tree().set(tree);
          reader.applied(tree, new LogPosition(2, raftIndex));
        } else {
          reader.failed(new Failure.NotTaken(false, false));
        }
      }
      case Request.Leases asked -> asked.caller().responded(respond(asked));
      case Request.HandOver transfer -> transfer.ended().run();
      case Request.GiveUp choice -> choice.ended().accept(Optional.of(List.of()));
      default -> {}
    }
  }

  private LeaseResponse respond(Request.Leases asked) {
    if (asked.renews()) {
      apply(new Command.KeepAlive(asked.leases()));
    }
    Function<Lease, Long> secondsLeft =
        lease ->
            asked.renews()
                ? lease.seconds()
                : Math.max(0, tree.leaseClock().deadline(lease) - now().clusterTime()) / 1000;
    List<Long> seconds =
        asked.leases().stream()
            .map(id -> tree.lease(id).map(secondsLeft).orElse(LeaseResponse.NOT_FOUND))
            .toList();
    return new LeaseResponse(0, seconds, tree.index());
  }

  private void change(Membership.Change change, Proposer proposer) {
    var before = tree;
    var refusal = before.membership().refusal(change);
    if (refusal.isPresent()) {
      proposer.failed(new Failure.Refused(refusal.get()));
      return;
    }
    var after = before.membership().after(change);
    var outcome = apply(batch -> batch.applyReconfigure(after, change, now()));
    proposer.applied(outcome, new LogPosition(2, ++raftIndex));
  }

  private void expire() {
    if (tree.wantsSync(now().clusterTime())) {
      apply(new Command.Sync());
    }
    long now = now().clusterTime();
    if (tree.nextLeaseCheck().orElse(Long.MAX_VALUE) <= now) {
      apply(new Command.ExpireLeases(tree.leaseClock().runningUntil(now)));
    }
  }

  private Outcome apply(Command command) {
    return apply(batch -> batch.apply(command, now()));
  }

  private Outcome apply(Function<KeySpaceBatch, KeySpaceBatch.Applied> change) {
    KeySpaceBatch batch = tree.batch(values);
    KeySpaceBatch.Applied applied = change.apply(batch);
    tree = batch.seal();
    if (tree.wantsTokenSecret()) {
      var secret = new Command.SetTokenSecret(Bytes.utf8(UUID.randomUUID().toString()));
      tree = tree.apply(secret, now()).after();
    }
    published.tree().set(tree);
    feed.publish(applied.events());
    return applied.outcome();
  }

  private Stamp now() {
    long passedMillis = (System.nanoTime() - startNanos) / 1_000_000;
    return new Stamp(passedMillis, startMillis);
  }
}
