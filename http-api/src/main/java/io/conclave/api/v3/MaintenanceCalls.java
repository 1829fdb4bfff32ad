package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberView;
import io.conclave.metrics.Metrics;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AlarmRequest.AlarmAction;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.DefragmentRequest;
import io.conclave.net.grpc.DefragmentResponse;
import io.conclave.net.grpc.DowngradeInfo;
import io.conclave.net.grpc.DowngradeRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HashKVRequest;
import io.conclave.net.grpc.HashKVResponse;
import io.conclave.net.grpc.HashRequest;
import io.conclave.net.grpc.HashResponse;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.MoveLeaderResponse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.net.grpc.StatusResponse;
import io.conclave.raft.core.MemberId;
import io.conclave.reading.ReadThreads.Pool;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/**
 * Implements the v3 service {@code Maintenance}: this member's status, alarms and hashes, and
 * leader transfer.
 */
public final class MaintenanceCalls implements Calls {
  private final MemberGateways gateways;
  private final KeyGateway keys;
  private final V3Access access;
  private final OldTrees old;
  private final ReplyHeader header;
  private final Alarms alarms;
  private final EtcdVersion version;

  public MaintenanceCalls(
      MemberGateways gateways,
      KeyGateway keys,
      V3Access access,
      OldTrees old,
      ReplyHeader header,
      EtcdVersion version) {
    this.alarms =
        new Alarms(
            gateways,
            gateways.published().view().get().self(),
            () -> keys.newest().membership(),
            header);
    this.gateways = gateways;
    this.keys = keys;
    this.access = access;
    this.old = old;
    this.header = header;
    this.version = version;
  }

  public void registerMetrics(Metrics metrics) {
    metrics.alarms.readPresent(alarms::labels);
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    boolean isForUsers =
        request instanceof StatusRequest
            || (request instanceof AlarmRequest alarm && alarm.action() == AlarmAction.GET);
    KeySpace tree = keys.newest();
    return (isForUsers ? access.userRefusal(from, tree) : access.rootRefusal(from, tree))
        .map(refusal -> Reply.now(new Reply.Failed(refusal)))
        .orElseGet(() -> handleAllowed((MaintenanceService.Request) request, tree, from));
  }

  private CompletionStage<Reply> handleAllowed(
      MaintenanceService.Request request, KeySpace tree, Credentials from) {
    return switch (request) {
      case StatusRequest status -> Reply.now(Reply.of(status()));
      case AlarmRequest alarm ->
          Reply.now(
              alarm.action() == AlarmAction.GET
                  ? Reply.of(alarms.list(alarm))
                  : alarms.change(alarm));
      case DefragmentRequest defragment -> Reply.now(Reply.of(new DefragmentResponse()));
      case DowngradeRequest downgrade -> Reply.now(EtcdError.NO_DOWNGRADE.reply());
      case MoveLeaderRequest move -> moveLeader(new MemberId(move.targetId()));
      case HashRequest all ->
          hash(
              tree,
              0,
              from,
              hash -> new HashResponse().header(header.at(tree.revision())).hash(hash));
      case HashKVRequest at ->
          hash(tree, at.revision(), from, hash -> hashed(hash, at.revision(), tree));
    };
  }

  private CompletionStage<Reply> moveLeader(MemberId to) {
    MemberView view = gateways.published().view().get();
    if (!view.leader().equals(view.self())) {
      return Reply.now(EtcdError.NOT_LEADER.reply());
    }
    if (!keys.newest().membership().isVoter(to)) {
      return Reply.now(EtcdError.BAD_TRANSFEREE.reply());
    }
    // As in etcd, a transfer that another member wins is reported as timed out.
    return gateways
        .member()
        .handOver(to, gateways.deadlineNanos())
        .thenApply(done ->
            gateways.published().view().get().leader().equals(to)
                ? Reply.of(new MoveLeaderResponse()) // etcd sends no header here
                : EtcdError.TRANSFER_TIMED_OUT.reply());
  }

  private Message status() {
    KeySpace tree = keys.newest();
    MemberView view = gateways.published().view().get();
    List<String> errors = new ArrayList<>();
    if (!view.hasLeader()) {
      errors.add(EtcdError.NO_LEADER.message());
    }
    errors.addAll(alarms.errors());
    return new StatusResponse()
        .header(header.at(tree.revision()))
        .version(version.server())
        .dbSize(tree.treeBytes())
        .leader(view.leader().value())
        .raftIndex(view.commitIndex())
        .raftTerm(view.term())
        .raftAppliedIndex(view.appliedIndex())
        .errors(errors)
        .dbSizeInUse(tree.treeBytes())
        .isLearner(!tree.membership().voters().contains(view.self()))
        .storageVersion(version.storage())
        .dbSizeQuota(gateways.space().limit().reportedQuotaBytes(tree))
        .downgradeInfo(new DowngradeInfo());
  }

  /** As in etcd, the hash is never 0. */
  private CompletionStage<Reply> hash(
      KeySpace tree, long revision, Credentials from, LongFunction<Message> response) {
    if (tree.isPlaceholder()) {
      return Reply.now(EtcdError.NOT_STARTED.reply());
    }
    if (revision > tree.revision()) {
      return Reply.now(EtcdError.FUTURE_REVISION.reply());
    }
    if (revision > 0 && !tree.canReadAt(revision)) {
      return Reply.now(EtcdError.COMPACTED.reply());
    }
    BooleanSupplier isWanted = () -> !from.requester().hasGone().getAsBoolean();
    return CompletableFuture.supplyAsync(
        () ->
            (revision > 0 && isWanted.getAsBoolean() ? keysAt(tree, revision) : Optional.of(tree))
                .map(keysThen -> reply(keysThen.keysHash(isWanted), response))
                .orElse(OldTrees.TOO_LARGE),
        keys.threads().pool(Pool.SCAN));
  }

  private static Reply reply(OptionalInt hash, LongFunction<Message> response) {
    return hash.isEmpty()
        ? EtcdError.CANCELED.reply()
        : Reply.of(response.apply(Math.max(1, Integer.toUnsignedLong(hash.getAsInt()))));
  }

  private Optional<KeySpace> keysAt(KeySpace tree, long revision) {
    return old.heavy(tree, Map.of(revision, List.of(KeyRange.ALL)))
        .map(trees -> tree.withKeys(trees.get(revision)));
  }

  /** As in etcd, the compact revision is -1 before any compaction. */
  private HashKVResponse hashed(long hash, long revision, KeySpace tree) {
    long compacted = tree.changes().compacted();
    return new HashKVResponse()
        .header(header.at(tree.revision()))
        .hash(hash)
        .compactRevision(compacted == 0 ? -1 : compacted)
        .hashRevision(revision > 0 ? revision : tree.revision());
  }
}
