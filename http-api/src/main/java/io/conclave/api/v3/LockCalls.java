package io.conclave.api.v3;

import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockResponse;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.UnlockRequest;
import io.conclave.net.grpc.UnlockResponse;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The {@code Lock} service. Clients wait in a {@link LockQueue}, and the first one holds the lock.
 */
public final class LockCalls implements Calls {
  private final Function<Credentials, LockQueue> queues;
  private final ReplyHeader header;

  public LockCalls(Function<Credentials, LockQueue> queues, ReplyHeader header) {
    this.queues = queues;
    this.header = header;
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    LockQueue queue = queues.apply(from);
    return LongReply.of(() ->
        switch ((LockService.Request) request) {
          case LockRequest lock -> lock(queue, lock);
          case UnlockRequest unlock -> unlock(queue, unlock);
        });
  }

  private Message lock(LockQueue queue, LockRequest request) throws Refused, InterruptedException {
    LockQueue.Entry entry = queue.acquire(request.name(), request.lease(), Bytes.EMPTY);
    return new LockResponse().header(header.current()).key(entry.key());
  }

  private Message unlock(LockQueue queue, UnlockRequest request) throws Refused {
    long revision = queue.operate(queue.deletion(request.key())).revision();
    return new UnlockResponse().header(header.at(revision));
  }
}
