package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a client that keeps sending while its handshake is queued behind others. */
@Timeout(120)
final class HandshakeQueueTest {
  private static final int OTHERS = 50;

  private final AtomicInteger reads = new AtomicInteger();
  private final CompletableFuture<Integer> readsBeforeItsTurn = new CompletableFuture<>();

  @Test
  void itIsReadOnceAndTheRestStaysWithTheKernel() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(false);
    var accepted = new CompletableFuture<Channel>();
    InetAddress here = InetAddress.getLoopbackAddress();
    try (var loops = new EventLoops(true)) {
      Channel listener =
          loops
              .listen(new InetSocketAddress(here, 0), 1, accepted::complete)
              .toCompletableFuture()
              .get();
      try (var client = new Socket(here, ((InetSocketAddress) listener.localAddress()).getPort())) {
        client.getOutputStream().write(new byte[30_000]);
        Channel connection = accepted.get();
        connection.eventLoop().execute(() -> begin(connection, new SslHandler(engine)));
        assertEquals(1, readsBeforeItsTurn.get());
        assertTrue(connection.closeFuture().await(1, TimeUnit.MINUTES), "what it sent is no TLS");
      }
    }
  }

  private void begin(Channel connection, SslHandler tls) {
    HandshakeQueue.secure(connection, tls);
    connection
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable noTls) {
                context.close();
              }
            });
    connection.pipeline().addFirst(new Counter(EventLoops.handshakes(connection).orElseThrow()));
    connection.config().setAutoRead(true);
  }

  /** Counts reads, and lets others come just before the first one. */
  private final class Counter extends ChannelInboundHandlerAdapter {
    private final SharedTaskQueue turns;

    Counter(SharedTaskQueue turns) {
      this.turns = turns;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      if (reads.incrementAndGet() == 1) {
        for (int i = 0; i < OTHERS; i++) {
          turns.add(new Other());
        }
        turns.add(() -> readsBeforeItsTurn.complete(reads.get()));
      }
      context.fireChannelRead(bytes);
    }
  }

  private static final class Other implements Runnable {
    @Override
    public void run() {
      LockSupport.parkNanos(2 * EventLoops.TASKS_NANOS_MAX);
    }
  }
}
