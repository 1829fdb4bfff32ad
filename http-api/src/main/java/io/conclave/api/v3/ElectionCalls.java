package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The {@code Election} service. Candidates wait in a {@link LockQueue}, and the first one is the
 * leader.
 */
public final class ElectionCalls implements Calls {
  private final KeyGateway keys;
  private final Reads reads;
  private final KeyLimits limits;
  private final WatchCalls watches;
  private final V3Access access;
  private final ReplyHeader header;

  public ElectionCalls(
      KeyGateway keys, KeyLimits limits, WatchCalls watches, V3Access access, ReplyHeader header) {
    this.keys = keys;
    this.reads = new Reads(keys, access);
    this.limits = limits;
    this.watches = watches;
    this.access = access;
    this.header = header;
  }

  @Override
  public StreamedCall open(EtcdApi.Call call, Credentials from, Runnable wakeUp) {
    Caller caller = reads.caller(from);
    return new Observation(reads, caller, watches.open(caller, wakeUp), header);
  }

  @Override
  public CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    if (call.name().equals("Leader")) {
      return leader(request.bytes("name"), from);
    }
    LockQueue queue = new LockQueue(keys, limits, watches, access, from);
    return LongReply.of(
        () ->
            switch (call.name()) {
              case "Campaign" -> campaign(queue, request);
              case "Proclaim" -> proclaim(queue, request);
              default -> resign(queue, request);
            });
  }

  private Message campaign(LockQueue queue, Message request) throws Refused, InterruptedException {
    Bytes name = request.bytes("name");
    LockQueue.Entry entry = queue.join(name, request.number("lease"), request.bytes("value"));
    queue.awaitFirst(name, entry);
    return Message.of("CampaignResponse")
        .set("header", header.current())
        .set(
            "leader",
            Message.of("LeaderKey")
                .set("name", name)
                .set("key", entry.key())
                .set("rev", entry.revision())
                .set("lease", entry.lease()));
  }

  private static Message leaderOf(Message request) throws Refused {
    return request
        .message("leader")
        .orElseThrow(() -> new Refused(EtcdError.LEADER_KEY_MISSING.status()));
  }

  private Message proclaim(LockQueue queue, Message request) throws Refused {
    Message leader = leaderOf(request);
    Outcome.Operated done =
        queue.putIf(
            leader.bytes("key"),
            leader.number("rev"),
            request.bytes("value"),
            leader.number("lease"));
    if (!((KeyResult.Decided) done.result()).succeeded()) {
      throw new Refused(EtcdError.ELECTION_NOT_LEADER.status());
    }
    return Message.of("ProclaimResponse").set("header", header.at(done.revision()));
  }

  private Message resign(LockQueue queue, Message request) throws Refused {
    Message leader = leaderOf(request);
    long revision = queue.leave(leader.bytes("key"), leader.number("rev")).revision();
    return Message.of("ResignResponse").set("header", header.at(revision));
  }

  /** Finding the oldest candidate visits all of them, so it gets a thread of its own. */
  private CompletionStage<Reply> leader(Bytes name, Credentials from) {
    return reads.linearizable(
        from,
        Reads.Permission.toRead(LockQueue.all(name)),
        tree ->
            LongReply.of(
                () ->
                    leader(tree, name, header)
                        .orElseThrow(() -> new Refused(EtcdError.ELECTION_NO_LEADER.status()))));
  }

  static Optional<Message> leader(KeySpace tree, Bytes name, ReplyHeader header) {
    Optional<KeyValue> first = LockQueue.first(tree, name);
    return first.map(
        one ->
            Message.of("LeaderResponse")
                .set("header", header.at(tree.revision()))
                .set("kv", KeyMessages.of(one)));
  }
}
