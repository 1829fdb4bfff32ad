package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.net.transport.SocketFacts;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Holder;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPInputStream;

/**
 * Assembles the request messages of one gRPC call. gRPC puts five bytes before each message: a
 * compression flag and the length.
 *
 * <p>A message gets the memory for its whole length at once, so that half-received messages never
 * wait for each other. Until its turn, flow control stops the client at the stream's window. Must
 * be used on the connection's event loop.
 */
final class IncomingMessages {
  private static final byte[] NOTHING = {};

  /** A message up to this size, such as a lease renewal, never waits, even if it comes in parts. */
  private static final int TINY_BYTES = 256;

  private final GrpcServer server;
  private final GrpcConnection connection;
  private final ChannelHandlerContext context;
  private final Http2Stream stream;
  private final GrpcCall receiver;

  private final byte[] prefix = new byte[GrpcResponseWriter.PREFIX_BYTES];
  private int prefixBytes;

  /** The part of the message that has arrived. It is dropped if its reservation is evicted. */
  private volatile byte[] message = NOTHING;

  private int messageBytes;
  private int wantedBytes;

  /** The size of the message after decompression, once that is known; otherwise -1. */
  private int inflatedBytes = -1;

  private Optional<Reservation> memory = Optional.empty();
  private Optional<CompletableFuture<Optional<Reservation>>> awaited = Optional.empty();

  /** The input that has arrived during a wait. It is on the heap, and needs no release. */
  private ByteBuf backlog = Unpooled.EMPTY_BUFFER;

  private boolean clientHasEnded;
  private boolean isClosed;

  IncomingMessages(
      GrpcServer server,
      GrpcConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream,
      GrpcCall receiver) {
    this.server = server;
    this.connection = connection;
    this.context = context;
    this.stream = stream;
    this.receiver = receiver;
  }

  boolean isWaiting() {
    return awaited.isPresent();
  }

  void receive(ByteBuf data, boolean end) {
    clientHasEnded |= end;
    if (isWaiting()) {
      keep(data);
      if (isSmallAndWhole(backlog)) {
        awaited.ifPresent(TransferBudget::abandon);
        resume();
      }
    } else {
      parse(data);
    }
  }

  private void keep(ByteBuf data) {
    if (data.isReadable()) {
      int needed = backlog.readableBytes() + data.readableBytes();
      // An exact size would copy the backlog for each of many tiny frames.
      if (backlog.writableBytes() < data.readableBytes()) {
        backlog = Unpooled.wrappedBuffer(new byte[needed + needed / 8]).clear().writeBytes(backlog);
      }
      backlog.writeBytes(data);
    }
  }

  private void parse(ByteBuf data) {
    while (!isClosed && !isWaiting()) {
      if (prefixBytes == prefix.length && messageBytes == wantedBytes) {
        endMessage();
      } else if (!data.isReadable()) {
        break;
      } else if (prefixBytes == prefix.length) {
        append(data);
      } else {
        prefix[prefixBytes++] = data.readByte();
        if (prefixBytes == prefix.length) {
          beginMessage(data);
        }
      }
    }
    if (isWaiting()) {
      keep(data);
    } else if (clientHasEnded && !isClosed) {
      if (receiver.streams() && prefixBytes == 0) {
        receiver.onLastMessage();
      } else {
        receiver.end(EtcdError.INCOMPLETE_MESSAGE.status());
      }
    }
  }

  private boolean isCompressed() {
    return prefix[0] != 0;
  }

  private boolean isTooLarge(int bytes) {
    return bytes < 0 || bytes > server.limits().requestBytesMax();
  }

  private void beginMessage(ByteBuf data) {
    wantedBytes = ByteBuffer.wrap(prefix).getInt(1);
    if (isCompressed() && !receiver.usesGzip()) {
      receiver.end(EtcdError.COMPRESSED.status());
    } else if (isTooLarge(wantedBytes)) {
      receiver.end(EtcdError.REQUEST_TOO_LARGE.status());
    } else if (wantedBytes > TINY_BYTES && !isSmallAndWhole(data)) {
      int window = connection.receiveWindow(stream);
      int heldBytes = receiver.streams() ? window : Math.min(wantedBytes, window);
      await(
          wantedBytes,
          new Waiter(receiver.tenant(), connection, Waiter.REQUEST_BYTES + heldBytes, () -> false));
    }
  }

  /** One connection may have thousands of incomplete messages, so only a whole one is free. */
  private boolean isSmallAndWhole(ByteBuf data) {
    return inflatedBytes < 0
        && wantedBytes <= TransferBudget.OWN_BYTES
        && data.readableBytes() >= wantedBytes;
  }

  private void await(long bytes, Waiter waiter) {
    CompletableFuture<Optional<Reservation>> turn = server.requestBudget().await(bytes, waiter);
    if (turn.isDone()) {
      onTurn(turn.join());
      return;
    }
    awaited = Optional.of(turn);
    var _ =
        turn.thenAcceptAsync(
            granted -> {
              if (awaited.equals(Optional.of(turn))) {
                awaited = Optional.empty();
                onTurn(granted);
                resume();
              }
            },
            context.executor());
  }

  private void onTurn(Optional<Reservation> granted) {
    memory = granted;
    if (granted.isEmpty()) {
      receiver.end(EtcdError.TOO_MANY_REQUESTS.status());
    } else if (inflatedBytes < 0) {
      granted
          .get()
          .awaitClient(
              Holder.of(() -> message = NOTHING, () -> SocketFacts.lags(context.channel())));
      connection.enlargeWindow(
          stream,
          receiver.streams() ? Http2CodecUtil.DEFAULT_WINDOW_SIZE : prefix.length + wantedBytes);
      // This comes second, so that new settings never replace the WINDOW_UPDATE of this stream.
      connection.recordRequest(prefix.length + wantedBytes);
    }
  }

  private void resume() {
    awaited = Optional.empty();
    ByteBuf kept = backlog;
    backlog = Unpooled.EMPTY_BUFFER;
    parse(kept);
    connection.resume(stream);
  }

  private boolean isEvicted() {
    return memory.isPresent() && memory.get().isEvicted();
  }

  private void append(ByteBuf data) {
    int more = Math.min(data.readableBytes(), wantedBytes - messageBytes);
    byte[] into = message;
    if (isEvicted()) {
      receiver.end(EtcdError.TOO_MANY_REQUESTS.status());
      return;
    }
    memory.ifPresent(held -> held.recordProgress(more));
    if (into.length < messageBytes + more) {
      int doubled = Math.max(messageBytes + more, 2 * into.length);
      // A last, small step would copy nearly the whole message again.
      into = Arrays.copyOf(into, doubled >= wantedBytes / 2 ? wantedBytes : doubled);
      message = into;
    }
    data.readBytes(into, messageBytes, more);
    messageBytes += more;
  }

  private void endMessage() {
    memory.ifPresent(Reservation::awaitMember);
    byte[] whole = message;
    if (isEvicted() || whole.length < wantedBytes) {
      receiver.end(EtcdError.TOO_MANY_REQUESTS.status());
    } else if (!isCompressed()) {
      deliver(whole);
    } else if (inflatedBytes < 0) {
      awaitInflation(whole);
    } else {
      inflated(whole).ifPresentOrElse(this::deliver, this::refuseDamaged);
    }
  }

  /** The last four bytes of gzip's format declare the size of the content (RFC 1952). */
  private void awaitInflation(byte[] gzip) {
    if (gzip.length < Integer.BYTES) {
      refuseDamaged();
      return;
    }
    int size =
        ByteBuffer.wrap(gzip).order(ByteOrder.LITTLE_ENDIAN).getInt(gzip.length - Integer.BYTES);
    if (isTooLarge(size)) {
      receiver.end(EtcdError.REQUEST_TOO_LARGE.status());
      return;
    }
    inflatedBytes = size;
    long bytes = (long) size + gzip.length;
    if (size > TransferBudget.OWN_BYTES && memory.filter(held -> held.tryResize(bytes)).isEmpty()) {
      var waiter =
          new Waiter(
              receiver.tenant(), connection, Waiter.REQUEST_BYTES + gzip.length, () -> false);
      // It must not wait while it holds memory. Going first keeps others from taking its place.
      Optional<Reservation> held = memory;
      memory = Optional.empty();
      await(bytes, held.isPresent() ? waiter.repeated() : waiter);
      held.ifPresent(Reservation::release);
    }
  }

  /** Returns empty unless the content is sound and has the declared size. */
  private Optional<byte[]> inflated(byte[] gzip) {
    byte[] content = new byte[inflatedBytes];
    try (var input = new GZIPInputStream(new ByteArrayInputStream(gzip))) {
      return input.readNBytes(content, 0, content.length) == content.length && input.read() < 0
          ? Optional.of(content)
          : Optional.empty();
    } catch (IOException damaged) {
      return Optional.empty();
    }
  }

  private void refuseDamaged() {
    receiver.end(EtcdError.DAMAGED_GZIP.status());
  }

  private void deliver(byte[] whole) {
    Optional<Reservation> held = memory;
    memory = Optional.empty();
    message = NOTHING;
    prefixBytes = 0;
    messageBytes = 0;
    inflatedBytes = -1;
    isClosed = !receiver.streams();
    receiver.onMessage(Bytes.adopt(whole), held);
  }

  /** Releases everything, and ignores further input. */
  void close() {
    isClosed = true;
    awaited.ifPresent(TransferBudget::abandon);
    awaited = Optional.empty();
    memory.ifPresent(Reservation::release);
    message = NOTHING;
    backlog = Unpooled.EMPTY_BUFFER;
  }
}
