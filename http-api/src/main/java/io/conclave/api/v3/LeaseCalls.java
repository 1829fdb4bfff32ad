package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.Reads.Permission;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.ClientView;
import io.conclave.member.MemberReply;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseGrantResponse;
import io.conclave.net.grpc.LeaseLeasesRequest;
import io.conclave.net.grpc.LeaseLeasesResponse;
import io.conclave.net.grpc.LeasePruneRequest;
import io.conclave.net.grpc.LeasePruneResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseRevokeResponse;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LeaseStatus;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LeaseTimeToLiveResponse;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PrunedLease;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The {@code Lease} service: grants, revokes, renews, inspects and lists leases. */
public final class LeaseCalls implements Calls {
  private static final long SECONDS_MAX = 9_000_000_000L;

  /** A client that may grant a lease may also list leases. */
  static final Permission TO_LIST = (tree, caller) -> tree.allows(caller, new Command.Grant(0, 0));

  /** The response for more leases is encoded while it is sent. */
  private static final int COPIED_LEASES_MAX = 1_000;

  private final MemberGateways gateways;
  private final KeyGateway keys;
  private final Writes writes;
  private final Reads reads;
  private final ReplyHeader header;
  private final Renewals renewals;

  /**
   * The minimum TTL: one and a half election timeouts, rounded up, as in etcd. A lease must outlive
   * an election.
   */
  private final long secondsMin;

  public LeaseCalls(MemberGateways gateways, KeyGateway keys, V3Access access, ReplyHeader header) {
    this.gateways = gateways;
    this.secondsMin = Math.ceilDiv(gateways.electionTimeout().toMillis() * 3 / 2, 1000);
    this.keys = keys;
    this.writes = new Writes(keys, access);
    this.reads = new Reads(keys, access);
    this.header = header;
    this.renewals = new Renewals(gateways);
  }

  /** Opens a {@code LeaseKeepAlive} stream. */
  @Override
  public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    return new KeepAlive(renewals, header, reads, from, wakeUp);
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    // There may be very many leases, or keys in one, so such responses get a thread of their own.
    return switch ((LeaseService.Request) request) {
      case LeaseGrantRequest grant -> grant(grant, from);
      case LeaseRevokeRequest revoke ->
          writes.write(
              from,
              new Command.Revoke(revoke.id()),
              outcome -> Reply.of(new LeaseRevokeResponse().header(at(outcome))));
      case LeaseTimeToLiveRequest query ->
          reads
              .linearizable(
                  from, toInspect(query), tree -> LongReply.of(() -> timeToLive(tree, query)))
              .thenCompose(this::withLeadersTime);
      case LeaseLeasesRequest list ->
          reads.filtered(
              from,
              false,
              TO_LIST,
              (tree, caller, readable) -> LongReply.of(() -> list(tree, caller)));
    };
  }

  private CompletionStage<Reply> grant(LeaseGrantRequest request, Credentials from) {
    long seconds = Math.max(secondsMin, request.ttl());
    if (seconds > SECONDS_MAX) {
      return Reply.now(EtcdError.LEASE_TTL_TOO_LARGE.reply());
    }
    long wanted = request.id();
    long id = wanted == 0 ? ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE) : wanted;
    return writes.write(
        from,
        new Command.Grant(id, seconds),
        outcome -> {
          from.sender().countLeaseGrant();
          return Reply.of(new LeaseGrantResponse().header(at(outcome)).id(id).ttl(seconds));
        });
  }

  /** Revokes those of the given leases that have no keys. */
  CompletionStage<Reply> prune(LeasePruneRequest request, Credentials from) {
    if (request.leases().size() > Command.KeepAlive.LEASES_MAX) {
      return Reply.now(
          EtcdError.REFUSED_PLAIN.reply(
              "too many leases: send at most " + Command.KeepAlive.LEASES_MAX + " in one request"));
    }
    return writes.write(
        from,
        new Command.RevokeUnused(request.leases().stream().map(PrunedLease::id).toList()),
        outcome -> {
          var pruned = (Outcome.Pruned) outcome;
          return Reply.of(
              new LeasePruneResponse()
                  .header(header.at(pruned.revision()))
                  .revoked(pruned.leases()));
        });
  }

  private ResponseHeader at(Outcome outcome) {
    return header.at(((Outcome.Done) outcome).index());
  }

  /** A client that asks for the keys of a lease must be allowed to read them. */
  private static Permission toInspect(LeaseTimeToLiveRequest request) {
    long id = request.id();
    return (tree, caller) ->
        request.keys() && tree.lease(id).flatMap(Lease::span).isPresent()
            ? tree.allowsKeysOf(caller, id)
            : TO_LIST.isGranted(tree, caller);
  }

  private Message timeToLive(ClientView tree, LeaseTimeToLiveRequest request) {
    long id = request.id();
    var message = new LeaseTimeToLiveResponse().header(header.at(tree.revision())).id(id);
    Optional<Lease> found = tree.lease(id);
    if (found.isEmpty()) {
      return message.ttl(-1);
    }
    Lease lease = found.get();
    message
        .ttl(Math.max(0, tree.leaseClock().deadline(lease) - keys.clusterTime()) / 1000)
        .grantedTtl(lease.seconds());
    return request.keys()
        ? message.keys(lease.isLarge() ? lease.lazyKeys() : lease.keys())
        : message;
  }

  /**
   * Replaces the TTL in a local reply with the leader's. Only the leader knows the renewals and
   * extensions that have not reached the log yet.
   */
  private CompletionStage<Reply> withLeadersTime(Reply local) {
    if (!(local instanceof Reply.Done done)
        || !(done.message() instanceof LeaseTimeToLiveResponse message)
        || message.ttl() < 0
        || gateways.commandVersion() < CommandVersion.LEASE_CLOCK.number) {
      return Reply.now(local);
    }
    return gateways
        .member()
        .timeToLive(message.id(), gateways.deadlineNanos())
        .thenApply(reply ->
            switch (reply) {
              case MemberReply.Done(LeaseResponse response, LogPosition position) ->
                  Reply.of(message.ttl(response.seconds().getFirst()));
              case MemberReply.Failed(Failure why) -> new Reply.Failed(EtcdError.of(why));
            });
  }

  /** Returns the leases from an id on that have no key that is hidden from {@code caller}. */
  static Stream<Lease> visible(ClientView tree, Caller caller, long from) {
    Stream<Lease> all = StreamSupport.stream(tree.leasesFrom(from).spliterator(), false);
    return Permission.toRead(KeyRange.ALL).isGranted(tree, caller)
        ? all
        : all.filter(lease -> tree.allowsKeysOf(caller, lease.id()));
  }

  /** Lists the visible leases. As in etcd, the one that expires next comes first. */
  private Message list(ClientView tree, Caller caller) {
    List<Lease> all =
        visible(tree, caller, 0)
            .sorted(Comparator.comparingLong(tree.leaseClock()::deadline))
            .toList();
    List<Lease> listed =
        all.size() <= COPIED_LEASES_MAX ? all : new LazyList<>(all.size(), all::iterator);
    return new LeaseLeasesResponse()
        .header(header.at(tree.revision()))
        .leases(LazyList.map(listed, one -> new LeaseStatus().id(one.id())));
  }
}
