package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.response.KeyMessages;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.CampaignResponse;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaderKey;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaderResponse;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.ProclaimRequest;
import io.conclave.net.grpc.ProclaimResponse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.ResignRequest;
import io.conclave.net.grpc.ResignResponse;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The {@code Election} service. Candidates wait in a {@link LockQueue}, and the first one is the
 * leader.
 */
public final class ElectionCalls implements Calls {
  private final Function<Credentials, LockQueue> queues;
  private final KeyGateway keys;
  private final Reads reads;
  private final WatchCalls watches;
  private final ReplyHeader header;

  public ElectionCalls(
      Function<Credentials, LockQueue> queues,
      KeyGateway keys,
      WatchCalls watches,
      V3Access access,
      ReplyHeader header) {
    this.queues = queues;
    this.keys = keys;
    this.reads = new Reads(keys, access);
    this.watches = watches;
    this.header = header;
  }

  @Override
  public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    Caller caller = reads.caller(from);
    WatchCall watch = watches.open(caller, from.sender(), wakeUp);
    return new Observation(reads, caller, watch, keys.threads(), header, wakeUp);
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    LockQueue queue = queues.apply(from);
    return switch ((ElectionService.Request) request) {
      case LeaderRequest leader -> leader(leader.name(), from);
      case CampaignRequest campaign -> LongReply.of(() -> campaign(queue, campaign));
      case ProclaimRequest proclaim -> LongReply.of(() -> proclaim(queue, proclaim));
      case ResignRequest resign -> LongReply.of(() -> resign(queue, resign));
    };
  }

  private Message campaign(LockQueue queue, CampaignRequest request)
      throws Refused, InterruptedException {
    Bytes name = request.name();
    LockQueue.Entry entry = queue.acquire(name, request.lease(), request.value());
    return new CampaignResponse()
        .header(header.current())
        .leader(
            new LeaderKey().name(name).key(entry.key()).rev(entry.revision()).lease(entry.lease()));
  }

  private static LeaderKey required(Optional<LeaderKey> leader) throws Refused {
    return leader.orElseThrow(() -> new Refused(EtcdError.LEADER_KEY_MISSING.status()));
  }

  private Message proclaim(LockQueue queue, ProclaimRequest request) throws Refused {
    LeaderKey leader = required(request.leader());
    Outcome.Operated done =
        queue.putIf(leader.key(), leader.rev(), request.value(), leader.lease());
    if (!((KeyResult.Decided) done.result()).succeeded()) {
      throw new Refused(EtcdError.ELECTION_NOT_LEADER.status());
    }
    return new ProclaimResponse().header(header.at(done.revision()));
  }

  private Message resign(LockQueue queue, ResignRequest request) throws Refused {
    LeaderKey leader = required(request.leader());
    long revision = queue.leave(leader.key(), leader.rev()).revision();
    return new ResignResponse().header(header.at(revision));
  }

  /** Finding the oldest candidate visits all of them, so it gets a thread of its own. */
  private CompletionStage<Reply> leader(Bytes name, Credentials from) {
    return reads.linearizable(
        from,
        Reads.Permission.toRead(LockQueue.all(name)),
        tree ->
            LongReply.of(() ->
                LockQueue.first(tree, name)
                    .map(first -> response(first, tree.revision(), header))
                    .orElseThrow(() -> new Refused(EtcdError.ELECTION_NO_LEADER.status()))));
  }

  static Message response(KeyValue leader, long revision, ReplyHeader header) {
    return new LeaderResponse().header(header.at(revision)).kv(KeyMessages.of(leader));
  }
}
