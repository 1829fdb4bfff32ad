package io.conclave.http.keys.v3;

import io.conclave.http.auth.AccessControl;
import io.conclave.http.grpc.Calls;
import io.conclave.http.grpc.Credentials;
import io.conclave.http.grpc.EtcdApi;
import io.conclave.http.grpc.LongReply;
import io.conclave.http.grpc.LongReply.Refused;
import io.conclave.http.grpc.Message;
import io.conclave.http.grpc.Reply;
import io.conclave.http.grpc.ReplyHeader;
import io.conclave.http.keys.KeyGateway;
import io.conclave.http.keys.KeyLimits;
import io.conclave.raft.core.Bytes;
import java.util.concurrent.CompletionStage;

/**
 * The {@code Lock} service. Clients wait in a {@link LockQueue}, and the first one holds the lock.
 */
public final class LockCalls implements Calls {
  private final KeyGateway keys;
  private final KeyLimits limits;
  private final ReplyHeader header;
  private final WatchCalls watches;
  private final AccessControl access;

  public LockCalls(
      KeyGateway keys,
      KeyLimits limits,
      WatchCalls watches,
      AccessControl access,
      ReplyHeader header) {
    this.keys = keys;
    this.limits = limits;
    this.header = header;
    this.watches = watches;
    this.access = access;
  }

  @Override
  public CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    LockQueue queue = new LockQueue(keys, limits, watches, access, from);
    return LongReply.of(
        () -> call.name().equals("Lock") ? lock(queue, request) : unlock(queue, request));
  }

  private Message lock(LockQueue queue, Message request) throws Refused, InterruptedException {
    Bytes name = request.bytes("name");
    LockQueue.Entry entry = queue.join(name, request.number("lease"), Bytes.EMPTY);
    queue.awaitFirst(name, entry);
    return Message.of("LockResponse").set("header", header.current()).set("key", entry.key());
  }

  private Message unlock(LockQueue queue, Message request) throws Refused {
    long revision = queue.operate(queue.deletion(request.bytes("key"))).revision();
    return Message.of("UnlockResponse").set("header", header.at(revision));
  }
}
