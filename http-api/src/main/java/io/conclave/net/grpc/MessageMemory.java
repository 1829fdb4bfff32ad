package io.conclave.net.grpc;

import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Gets the memory for the messages of one streaming call. While the call waits for its turn, it
 * does not hold its next message. Must be used on the connection's event loop.
 */
public final class MessageMemory {
  private final ResponseBudget budget;
  private final boolean renewsLeases;
  private final Object connection;
  private final Runnable wakeUp;
  private Optional<CompletableFuture<Optional<Reservation>>> awaited = Optional.empty();

  /**
   * @param connection see {@link Waiter#connection}
   * @param wakeUp runs, on any thread, when a wait has ended
   */
  public MessageMemory(ResponseBudget budget, Rpc<?, ?> call, Object connection, Runnable wakeUp) {
    this.budget = budget;
    this.renewsLeases = call.service() == Service.LEASE;
    this.connection = connection;
    this.wakeUp = wakeUp;
  }

  /** Whether it is no use to produce a message now. */
  public boolean isWaiting() {
    return awaited.isPresent() && !awaited.get().isDone();
  }

  /** Returns the memory for a message, or else begins to wait for it. */
  public Optional<Reservation> take(long bytes) {
    Waiter waiter = Waiter.admitted(connection);
    if (awaited.isPresent()) {
      Optional<Reservation> granted = awaited.get().join();
      if (granted.isPresent() && granted.get().tryResize(bytes)) {
        awaited = Optional.empty();
        return granted;
      }
      waiter = granted.isPresent() ? granted.get().waiterForMore(bytes, waiter) : waiter;
      release();
    }
    CompletableFuture<Optional<Reservation>> turn =
        renewsLeases ? budget.awaitForWrite(bytes, waiter) : budget.awaitForRead(bytes, waiter);
    if (turn.isDone()) {
      return turn.join();
    }
    awaited = Optional.of(turn);
    var _ = turn.thenRunAsync(wakeUp, Thread::startVirtualThread);
    return Optional.empty();
  }

  /** Keeps the turn of a call whose message will follow as soon as its values are loaded. */
  public void releaseUnlessLoading(StreamedCall call) {
    if (!call.isLoading()) {
      release();
    }
  }

  /** Gives up the memory that was awaited, because no message needs it. */
  public void release() {
    awaited.ifPresent(TransferBudget::abandon);
    awaited = Optional.empty();
  }
}
