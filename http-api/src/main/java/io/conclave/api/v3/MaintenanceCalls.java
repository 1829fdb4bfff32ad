package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.api.keys.KeyGateway;
import io.conclave.cluster.StatusBoard;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberView;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ValueReads;
import io.conclave.raft.core.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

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

  public MaintenanceCalls(
      MemberGateways gateways,
      KeyGateway keys,
      V3Access access,
      OldTrees old,
      ReplyHeader header,
      StatusBoard statuses) {
    this.alarms =
        new Alarms(
            gateways,
            gateways.published().view().get().self(),
            () -> keys.newest().membership(),
            statuses);
    this.gateways = gateways;
    this.keys = keys;
    this.access = access;
    this.old = old;
    this.header = header;
  }

  @Override
  public CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    boolean isForUsers =
        call.name().equals("Status")
            || call.name().equals("Alarm") && request.number("action") == Alarms.GET;
    KeySpace tree = keys.newest();
    return (isForUsers ? access.userRefusal(from, tree) : access.rootRefusal(from, tree))
        .map(refusal -> Reply.now(new Reply.Failed(refusal)))
        .orElseGet(() -> handleAllowed(call, request, tree));
  }

  private CompletionStage<Reply> handleAllowed(EtcdApi.Call call, Message request, KeySpace tree) {
    return switch (call.name()) {
      case "Status" -> Reply.now(Reply.of(status()));
      case "Alarm" ->
          Reply.now(
              request.number("action") == Alarms.GET
                  ? Reply.of(alarms.list(request))
                  : alarms.change(request));
      case "Defragment" -> Reply.now(Reply.of(Message.of("DefragmentResponse")));
      case "Downgrade" -> Reply.now(EtcdError.NO_DOWNGRADE.reply());
      case "MoveLeader" -> moveLeader(new MemberId(request.number("targetID")));
      default -> hash(call, request, tree);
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
    if (to.equals(view.self())) {
      return Reply.now(Reply.of(moved()));
    }
    long deadlineNanos = gateways.deadlineNanos();
    return gateways
        .member()
        .handOver(to, deadlineNanos)
        .thenApply(
            done ->
                System.nanoTime() - deadlineNanos < 0
                    ? Reply.of(moved())
                    : EtcdError.TRANSFER_TIMED_OUT.reply());
  }

  private Message moved() {
    return Message.of("MoveLeaderResponse").set("header", header.current());
  }

  private Message status() {
    KeySpace tree = keys.newest();
    MemberView view = gateways.published().view().get();
    List<String> errors = new ArrayList<>();
    if (!view.hasLeader()) {
      errors.add(EtcdError.NO_LEADER.message());
    }
    errors.addAll(alarms.errors());
    return Message.of("StatusResponse")
        .set("header", header.at(tree.revision()))
        .set("version", EtcdVersion.V3.server())
        .set("dbSize", tree.treeBytes())
        .set("leader", view.leader().value())
        .set("raftIndex", view.commitIndex())
        .set("raftTerm", view.term())
        .set("raftAppliedIndex", view.appliedIndex())
        .setTexts("errors", errors)
        .set("dbSizeInUse", tree.treeBytes())
        .set("isLearner", !tree.membership().voters().contains(view.self()));
  }

  private CompletionStage<Reply> hash(EtcdApi.Call call, Message request, KeySpace tree) {
    if (tree.isPlaceholder()) {
      return Reply.now(EtcdError.NOT_STARTED.reply());
    }
    long revision = call.name().equals("HashKV") ? request.number("revision") : 0;
    if (revision > tree.revision()) {
      return Reply.now(EtcdError.FUTURE_REVISION.reply());
    }
    if (revision > 0 && !tree.canReadAt(revision)) {
      return Reply.now(EtcdError.COMPACTED.reply());
    }
    // Hashing reads all values from the disk.
    return CompletableFuture.supplyAsync(
        () ->
            (revision > 0 ? keysAt(tree, revision) : Optional.of(tree))
                .map(keysThen -> hashed(call, keysThen.keysHash(), tree))
                .orElse(OldTrees.TOO_LARGE),
        ValueReads.LONG);
  }

  private Optional<KeySpace> keysAt(KeySpace tree, long revision) {
    return old.heavy(tree, Map.of(revision, List.of(KeyRange.ALL)))
        .map(trees -> tree.withKeys(trees.get(revision)));
  }

  /** As in etcd, the hash is never 0, and the compact revision is -1 before any compaction. */
  private Reply hashed(EtcdApi.Call call, int hash, KeySpace tree) {
    Message response =
        Message.of(call.response().name())
            .set("header", header.at(tree.revision()))
            .set("hash", hash == 0 ? 1 : Integer.toUnsignedLong(hash));
    if (call.name().equals("HashKV")) {
      long compacted = tree.changes().compacted();
      response.set("compact_revision", compacted == 0 ? -1 : compacted);
    }
    return Reply.of(response);
  }
}
