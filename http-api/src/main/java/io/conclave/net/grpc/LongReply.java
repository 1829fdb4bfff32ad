package io.conclave.net.grpc;

import java.util.concurrent.CompletableFuture;

/**
 * The future reply of a call that may run for as long as its client waits. The work runs on its own
 * virtual thread, which is interrupted when this future is canceled because the client has gone.
 */
public final class LongReply extends CompletableFuture<Reply> {
  /** The blocking work that computes the response. */
  @FunctionalInterface
  public interface Work {
    Message run() throws Refused, InterruptedException;
  }

  /** Thrown to fail the call with a status. */
  public static final class Refused extends Exception {
    private static final long serialVersionUID = 1;

    private final transient Status status;

    public Refused(Status status) {
      super(status.message(), null, false, false);
      this.status = status;
    }

    public Status status() {
      return status;
    }
  }

  private final Thread thread;

  private LongReply(Work work) {
    this.thread = Thread.ofVirtual().unstarted(() -> complete(result(work)));
  }

  public static LongReply of(Work work) {
    LongReply reply = new LongReply(work);
    reply.thread.start();
    reply.whenComplete((done, why) -> {
      if (reply.isCancelled()) {
        reply.thread.interrupt();
      }
    });
    return reply;
  }

  /** Fails the call, and interrupts its work. */
  public void abort(Status status) {
    if (complete(new Reply.Failed(status))) {
      thread.interrupt();
    }
  }

  private static Reply result(Work work) {
    try {
      return Reply.of(work.run());
    } catch (Refused refused) {
      return new Reply.Failed(refused.status);
    } catch (InterruptedException gone) {
      return EtcdError.DISCONNECTED.reply();
    } catch (RuntimeException bug) {
      return EtcdError.INTERNAL.reply(bug);
    }
  }
}
