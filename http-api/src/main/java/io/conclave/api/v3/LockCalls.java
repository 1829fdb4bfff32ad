package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import java.util.concurrent.CompletionStage;

/**
 * The {@code Lock} service. Clients wait in a {@link LockQueue}, and the first one holds the lock.
 */
public final class LockCalls implements Calls {
  private final KeyGateway keys;
  private final KeyLimits limits;
  private final ReplyHeader header;
  private final WatchCalls watches;
  private final V3Access access;

  public LockCalls(
      KeyGateway keys, KeyLimits limits, WatchCalls watches, V3Access access, ReplyHeader header) {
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
