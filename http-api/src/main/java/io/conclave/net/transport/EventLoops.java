package io.conclave.net.transport;

import io.conclave.member.LentThreads;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Errors.NativeIoException;
import io.netty.channel.unix.Socket;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The Netty event loops that serve sockets, one for each processor up to {@value #LOOPS_MAX}.
 * Requests are handled on them too, so a request goes from the kernel to its handler and back
 * without a thread switch. Nothing on a loop may block or take long.
 */
public final class EventLoops implements AutoCloseable {
  /**
   * Size of one socket read, in bytes. Small, because data is read before memory is reserved for
   * it.
   */
  private static final int READ_BYTES = 4 << 10;

  /** The size of an HTTP/2 frame, of which every such connection may hold an incomplete one. */
  public static final int LARGE_READ_BYTES = 16 << 10;

  /**
   * Maximum number of connections that are accepted at once, and that wait for their loop to set
   * them up. Netty's default accepts one at a time, with which a busy loop kept new clients waiting
   * for a second.
   */
  private static final int PENDING_ACCEPTS_MAX = 16;

  /**
   * Maximum number of reads from one connection before others are served. All ready data is read
   * before any of it is charged to a budget: with 16 reads, 6,000 clients that sent 100 KB each
   * during a pause filled the heap.
   */
  private static final int READS_MAX = 4;

  /** Maximum time that a loop runs tasks before it polls its sockets again. */
  public static final long TASKS_NANOS_MAX = 1_000_000;

  /** More loops would only wait for the member, and each takes three file descriptors. */
  private static final int LOOPS_MAX = 32;

  private final Loops group;

  /**
   * @param daemon whether the loops are daemon threads, which do not keep the process alive
   */
  public EventLoops(boolean daemon) {
    this.group = new Loops(daemon);
  }

  /** Returns the number of loops that a group has. */
  public static int count() {
    return Math.min(Runtime.getRuntime().availableProcessors(), LOOPS_MAX);
  }

  public List<? extends EventLoop> all() {
    return group.all;
  }

  @Override
  public void close() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  /**
   * Waits until {@link #close} has closed all sockets, but at most five seconds. Must not be called
   * on a loop.
   */
  void awaitClosed() {
    group.terminationFuture().awaitUninterruptibly(5, TimeUnit.SECONDS);
  }

  /**
   * Listens on {@code address}. Closing the returned channel stops listening, and leaves the
   * accepted connections open.
   *
   * @param backlog the number of connections that may wait in the kernel
   * @param accepted receives each connection on that connection's event loop; nothing is read from
   *     it until {@code autoRead} is switched on
   * @return the listening channel, or a failure with the operating system's message
   */
  public CompletionStage<Channel> listen(
      InetSocketAddress address, int backlog, Consumer<Channel> accepted) {
    return listen(address, backlog, group, accepted);
  }

  /**
   * Like {@link #listen}, but serves all connections on the first loop. A message that arrives on
   * one of them and is responded to on another then wakes no other thread.
   */
  public CompletionStage<Channel> listenOnFirst(
      InetSocketAddress address, int backlog, Consumer<Channel> accepted) {
    return listen(address, backlog, group.all.getFirst(), accepted);
  }

  private CompletionStage<Channel> listen(
      InetSocketAddress address, int backlog, EventLoopGroup serving, Consumer<Channel> accepted) {
    boolean epoll = Epoll.isAvailable();
    ServerBootstrap listener =
        listener(backlog, serving, accepted)
            .channel(epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class);
    KeepAlive.on(listener, epoll);
    if (epoll) {
      // Accepted connections inherit this option. The JDK's sockets do not support it.
      listener.option(KeepAlive.linux("TCP_NOTSENT_LOWAT", 6, 25), SocketBudget.unsentBytesMax());
    }
    return done(listener.bind(address));
  }

  /**
   * Like {@link #listen(InetSocketAddress, int, Consumer)}, for a Unix socket. It replaces a stale
   * socket file, and deletes its own when the returned channel is closed.
   */
  public CompletionStage<Channel> listen(Path path, int backlog, Consumer<Channel> accepted) {
    ServerBootstrap listener = listener(backlog, group, accepted);
    try {
      SocketFile.makeRoom(path);
      ChannelFuture listening =
          Epoll.isAvailable()
              ? listener.channelFactory(bound(path, backlog)).register()
              : listener
                  .channelFactory(NioSocketFileListener.bound(path, backlog))
                  .childOption(ChannelOption.ALLOW_HALF_CLOSURE, null) // not supported
                  .register();
      return done(listening).thenApply(channel -> deletingOnClose(channel, path));
    } catch (IOException failed) {
      return CompletableFuture.failedFuture(withPlainMessage(failed));
    }
  }

  /**
   * Binds a Unix socket before it becomes a channel. A channel that Netty binds would delete
   * whatever file has its path when it is closed.
   */
  private static ChannelFactory<ServerChannel> bound(Path path, int backlog) throws IOException {
    Socket socket = Socket.newSocketDomain();
    try {
      socket.bind(new DomainSocketAddress(path.toString()));
      socket.listen(backlog);
    } catch (IOException failed) {
      socket.close();
      throw failed;
    }
    return () -> new EpollServerDomainSocketChannel(socket.intValue());
  }

  private static Channel deletingOnClose(Channel listener, Path path) {
    try {
      SocketFile file = new SocketFile(path);
      listener.closeFuture().addListener(closed -> file.delete());
      // A socket that Netty has not bound does not start by itself. It must start after the queued
      // task with which Netty adds its acceptor, or a connection would be accepted and then lost.
      listener.eventLoop().execute(listener::read);
      return listener;
    } catch (IOException gone) {
      listener.close();
      throw new UncheckedIOException(gone);
    }
  }

  private ServerBootstrap listener(
      int backlog, EventLoopGroup serving, Consumer<Channel> accepted) {
    var gate = new AcceptThrottle();
    return new ServerBootstrap()
        .group(group.all.getFirst(), serving)
        .option(ChannelOption.SO_BACKLOG, backlog)
        .option(
            ChannelOption.RECVBUF_ALLOCATOR,
            new ServerChannelRecvByteBufAllocator().maxMessagesPerRead(PENDING_ACCEPTS_MAX))
        .handler(gate)
        .childOption(ChannelOption.AUTO_READ, false)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(
            ChannelOption.RECVBUF_ALLOCATOR, new SmallReadAllocator().maxMessagesPerRead(READS_MAX))
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                Loop loop = (Loop) channel.eventLoop();
                if (serving == group) {
                  channel.closeFuture().addListener(closed -> loop.clients.decrementAndGet());
                }
                accepted.accept(channel);
                loop.afterHandshakes(() -> gate.onSetUp(channel, channel.parent().config()));
              }
            });
  }

  /** Whether a TCP connection was reset before it was accepted, and so has no remote address. */
  public static boolean isGone(Channel accepted) {
    return accepted instanceof SocketChannel && accepted.remoteAddress() == null;
  }

  /**
   * Returns a bootstrap for outgoing connections. The caller sets the event loop and the handler.
   */
  public static Bootstrap connecting() {
    boolean epoll = Epoll.isAvailable();
    var connecting =
        new Bootstrap().channel(epoll ? EpollSocketChannel.class : NioSocketChannel.class);
    KeepAlive.on(connecting, epoll);
    return connecting;
  }

  /** Returns the handshake queue of a connection's loop; empty if this class did not create it. */
  static Optional<SharedTaskQueue> handshakes(Channel connection) {
    return connection.eventLoop() instanceof Loop loop
        ? Optional.of(loop.handshakes)
        : Optional.empty();
  }

  /**
   * Closes a connection with a TCP reset, so that the other side does not mistake truncated data
   * for complete. May be called from any thread.
   */
  public static void reset(Channel connection) {
    if (connection.isOpen()) {
      try {
        connection.config().setOption(ChannelOption.SO_LINGER, 0);
      } catch (ChannelException closedMeanwhile) {
        // Ignored, so that a caller that resets many connections reaches the others.
      }
      connection.close();
    }
  }

  /** Closes the listeners. The result completes when their addresses are free. */
  public static CompletionStage<Void> close(List<Channel> listeners) {
    return CompletableFuture.allOf(
        listeners.stream().map(one -> done(one.close())).toArray(CompletableFuture<?>[]::new));
  }

  private static CompletableFuture<Channel> done(ChannelFuture future) {
    CompletableFuture<Channel> done = new CompletableFuture<>();
    future.addListener(ended -> {
      if (ended.isSuccess()) {
        done.complete(future.channel());
      } else {
        done.completeExceptionally(withPlainMessage(ended.cause()));
      }
    });
    return done;
  }

  /** Strips the system call and error number that Netty's native code adds to the JDK's message. */
  private static Throwable withPlainMessage(Throwable cause) {
    return cause instanceof NativeIoException failed
        ? new BindException(failed.getMessage().replaceFirst(".*\\): ", ""))
        : cause;
  }

  /**
   * An event loop that polls its sockets every few milliseconds, however many tasks are queued.
   * Netty's own loop runs tasks for up to a second and checks the time only every 64 tasks, so a
   * few busy clients kept the others waiting. It also runs actors for {@link LentThreads}.
   */
  private static final class Loop extends SingleThreadIoEventLoop implements LentThreads.Loan {
    private long endNanos;

    /** Actor runs that are queued on this thread. */
    private final Deque<Runnable> actorRuns = new ArrayDeque<>();

    private final SharedTaskQueue handshakes = new SharedTaskQueue(this, () -> {});

    /** The number of open connections that {@link Loops#next} has assigned to this loop. */
    private final AtomicInteger clients = new AtomicInteger();

    Loop(IoEventLoopGroup group, Executor thread, IoHandlerFactory sockets) {
      super(group, thread, sockets);
    }

    @Override
    protected boolean runAllTasks(long nanosMax) {
      endNanos = System.nanoTime() + Math.min(nanosMax, TASKS_NANOS_MAX);
      return super.runAllTasks(nanosMax);
    }

    @Override
    protected Runnable pollTask() {
      return System.nanoTime() - endNanos < 0 ? super.pollTask() : null;
    }

    /**
     * Queues {@code task} behind the other tasks, but runs it before the sockets are polled again.
     */
    @Override
    public void runSoon(Runnable task) {
      execute(this::runNextActor); // throws if the loop has shut down
      actorRuns.add(task);
    }

    private void runNextActor() {
      Runnable turn = actorRuns.poll();
      if (turn != null) {
        turn.run();
      }
    }

    /**
     * Runs the queued actors before the next poll. Serving thousands of ready sockets can take
     * long, and a member that waited behind them would send its heartbeats late.
     */
    @Override
    protected void afterRunningAllTasks() {
      for (int left = actorRuns.size(); left > 0; left--) {
        safeExecute(this::runNextActor);
      }
      super.afterRunningAllTasks();
    }

    /**
     * Runs {@code job} after the queued TLS handshakes. That keeps new clients waiting in the
     * kernel, where their handshake timeout does not run yet.
     */
    private void afterHandshakes(Runnable job) {
      if (handshakes.isEmpty()) {
        job.run();
      } else {
        handshakes.add(job);
      }
    }
  }

  /**
   * The group of loops. A connection is assigned to the first loop that has the fewest. So a lone
   * client shares its thread with the listeners and with peers that do not use TLS.
   */
  private static final class Loops extends MultiThreadIoEventLoopGroup {
    private final List<Loop> all = new ArrayList<>();

    Loops(boolean daemon) {
      super(
          count(),
          new DefaultThreadFactory("conclave-sockets", daemon),
          Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
      forEach(loop -> all.add((Loop) loop));
    }

    @Override
    protected IoEventLoop newChild(
        Executor thread, IoHandlerFactory sockets, Object... nothingElse) {
      return new Loop(this, thread, sockets);
    }

    @Override
    public IoEventLoop next() {
      Loop least = Collections.min(all, Comparator.comparingInt(loop -> loop.clients.get()));
      least.clients.incrementAndGet();
      return least;
    }
  }

  /** Lets a connection read {@link #LARGE_READ_BYTES} at a time. Must be called on its loop. */
  public static void enlargeReads(Channel connection) {
    if (connection.unsafe().recvBufAllocHandle() instanceof SmallReadAllocator.Reads reads) {
      reads.large = true;
    }
  }

  /** A receive buffer allocator that reads small amounts into the loop's reusable buffer. */
  private static final class SmallReadAllocator extends DefaultMaxMessagesRecvByteBufAllocator {
    private static final LoopBuffer BUFFER = new LoopBuffer(READ_BYTES);
    private static final LoopBuffer LARGE_BUFFER = new LoopBuffer(LARGE_READ_BYTES);

    @Override
    public RecvByteBufAllocator.ExtendedHandle newHandle() {
      return new Reads();
    }

    private final class Reads extends MaxMessageHandle {
      private boolean large;

      @Override
      public int guess() {
        return large ? LARGE_READ_BYTES : READ_BYTES;
      }

      @Override
      public ByteBuf allocate(ByteBufAllocator pool) {
        return (large ? LARGE_BUFFER : BUFFER).take();
      }
    }
  }

  /**
   * Stops accepting while too many connections wait for their loop to set them up. Their file
   * descriptors are not counted against any limit yet, and the journal needs descriptors too.
   */
  private static final class AcceptThrottle extends ChannelInboundHandlerAdapter {
    private final Set<Channel> pending = ConcurrentHashMap.newKeySet();

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      ChannelConfig listener = context.channel().config();
      pending.add(connection);
      connection.closeFuture().addListener(failed -> onSetUp(connection, listener));
      if (pending.size() >= PENDING_ACCEPTS_MAX) {
        listener.setAutoRead(false);
        listener.setAutoRead(pending.size() < PENDING_ACCEPTS_MAX); // the loops may have caught up
      }
      context.fireChannelRead(accepted);
    }

    void onSetUp(Channel connection, ChannelConfig listener) {
      if (pending.remove(connection)
          && pending.size() < PENDING_ACCEPTS_MAX
          && !listener.isAutoRead()) {
        listener.setAutoRead(true);
      }
    }
  }
}
