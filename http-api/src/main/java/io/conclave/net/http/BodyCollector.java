package io.conclave.net.http;

import io.conclave.base.Bytes;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.wire.Exchange;
import io.conclave.net.wire.PendingBody;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Holder;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Collects one request body as it arrives. A body of known length gets all its memory before it is
 * read, so that half-received bodies never wait for each other. One of unknown length grows while
 * half of the budget is free, and otherwise waits once for the most that it can need.
 */
final class BodyCollector implements Exchange.BodyReader {
  /** Up to about this much of a body still arrives after it has been paused. */
  private static final int ON_ITS_WAY_BYTES = 64 << 10;

  private static final byte[] NOTHING = {};

  private final TransferBudget budget;
  private final PendingBody pending;
  private final ClientRequest account;
  private final int bufferBytesMax;
  private final Waiter waiter;
  private final Executor loop;
  private final Holder holder;
  private final Reservation reservation;
  private final CompletableFuture<Optional<RequestBody>> whole = new CompletableFuture<>();

  /**
   * The bytes received so far, in one array: a list of tiny pieces would cost many times the body's
   * length. An eviction drops it, from any thread.
   */
  private volatile byte[] buffer = NOTHING;

  private int length;

  /** The size up to which the buffer may grow without more memory. */
  private volatile long coveredBytes = TransferBudget.OWN_BYTES;

  private volatile boolean isWaiting;

  /**
   * @param account counts the bytes as they arrive, and names the {@link Waiter#client}
   * @param connection see {@link Waiter#connection}
   * @param loop the connection's event loop
   */
  BodyCollector(
      TransferBudget budget,
      PendingBody pending,
      int bytesMax,
      ClientRequest account,
      Object connection,
      BooleanSupplier clientHasGone,
      Executor loop) {
    this.budget = budget;
    this.pending = pending;
    this.account = account;
    this.bufferBytesMax = pending.bodyBytes() < 0 ? bytesMax : (int) pending.bodyBytes();
    this.waiter =
        new Waiter(
            account.sender().id().tenant(),
            connection,
            Waiter.REQUEST_BYTES + Math.min(bufferBytesMax, pending.waitingBytesMax()),
            () -> whole.isDone() || clientHasGone.getAsBoolean());
    this.loop = loop;
    this.holder = Holder.of(() -> buffer = NOTHING, pending::waitsForMember);
    this.reservation = budget.newReservation(holder);
  }

  /** See {@link RequestBodies#read(org.apache.pekko.http.javadsl.model.HttpRequest, int)}. */
  CompletionStage<Optional<RequestBody>> read() {
    if (pending.bodyBytes() <= coveredBytes) {
      pending.read(this);
    } else {
      await(bufferBytesMax - coveredBytes, waiter, () -> pending.read(this));
      if (isWaiting) {
        loop.execute(this::pauseIfWaiting);
      }
    }
    return whole;
  }

  private void pauseIfWaiting() {
    if (isWaiting) {
      pending.pause();
    }
  }

  /** Gets the memory for the rest of the body and runs {@code next}, or refuses the body. */
  private void await(long bytes, Waiter who, Runnable next) {
    CompletableFuture<Optional<Reservation>> turn = budget.await(bytes, who);
    isWaiting = true;
    var _ =
        turn.thenAcceptAsync(
            granted -> {
              isWaiting = false;
              if (granted.isEmpty() || whole.isDone()) {
                granted.ifPresent(Reservation::release);
                refuse();
              } else {
                reservation.absorb(granted.get());
                reservation.awaitClient(holder);
                coveredBytes = bufferBytesMax;
                next.run();
              }
            },
            turn.isDone() ? Runnable::run : loop);
  }

  @Override
  public boolean add(byte[] bytes, int from, int count) {
    account.countReceivedBytes(count);
    reservation.recordProgress(count);
    if (count > bufferBytesMax - length) {
      release();
      whole.complete(Optional.of(RequestBody.tooLarge((long) length + count)));
    } else if (whole.isDone() || !append(bytes, from, count)) {
      refuse();
    }
    return !whole.isDone();
  }

  private boolean append(byte[] bytes, int from, int count) {
    byte[] into = buffer;
    int needed = length + count;
    if (into.length < needed) {
      int larger = (int) Math.min(Math.max(needed, 2L * into.length), bufferBytesMax);
      cover(larger);
      if (whole.isDone() || (isWaiting && needed > coveredBytes + 2 * ON_ITS_WAY_BYTES)) {
        return false;
      }
      into = Arrays.copyOf(into, isWaiting ? needed : larger);
      buffer = into;
    }
    System.arraycopy(bytes, from, into, length, count);
    length = needed;
    return !reservation.isEvicted();
  }

  private void cover(int bytes) {
    if (bytes <= coveredBytes || isWaiting) {
      return;
    }
    if (reservation.tryGrow(bytes - coveredBytes)) {
      coveredBytes = bytes;
      reservation.awaitClient(holder);
      return;
    }
    // The bodies that wait like this hold at most the other half and go first, so each gets a turn.
    reservation.awaitMember();
    pending.pause();
    await(
        Math.min(bufferBytesMax - coveredBytes, budget.bytesMax() / 2),
        reservation.bytes() > 0 ? waiter.repeated() : waiter,
        pending::resume);
  }

  @Override
  public void end() {
    reservation.awaitMember();
    byte[] all = buffer;
    if (reservation.isEvicted() || all.length < length) {
      refuse();
    } else {
      buffer = NOTHING;
      reservation.tryResize(Math.min(reservation.bytes(), all.length));
      whole.complete(Optional.of(RequestBody.of(Bytes.adopt(all).slice(0, length))));
    }
  }

  @Override
  public void broken() {
    whole.completeExceptionally(
        new IllegalStateException("the rest of the request body did not arrive"));
  }

  private void refuse() {
    if (whole.complete(Optional.empty())) {
      release();
    }
  }

  /** May be called from any thread. */
  void release() {
    buffer = NOTHING;
    reservation.release();
  }
}
