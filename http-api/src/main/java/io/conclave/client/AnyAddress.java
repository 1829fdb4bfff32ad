package io.conclave.client;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connects to whichever address of a name accepts first (RFC 8305). The attempts overlap, because a
 * host that is down drops packets, and would otherwise use up the timeout.
 */
public final class AnyAddress {
  /** An attempt gets this head start before the next one begins. */
  private static final int HEAD_START_MILLIS = 250;

  private AnyAddress() {}

  /**
   * Returns a connected socket, which is {@code unconnected} if the name has one address.
   *
   * @param unconnected another thread may close it to end the wait
   * @param timeoutMillis the limit of each attempt, or 0 for none
   * @throws IOException the failure of the attempt that ended last
   */
  public static Socket connect(Socket unconnected, String host, int port, int timeoutMillis)
      throws IOException {
    return connect(unconnected, resolve(host), port, timeoutMillis);
  }

  /**
   * Returns the addresses to connect to. As in Go, {@code 0.0.0.0} leads to the loopback address,
   * and {@code ::} to those of both families. Java would substitute the machine's host name.
   */
  public static InetAddress[] resolve(String host) throws UnknownHostException {
    InetAddress[] all = InetAddress.getAllByName(host);
    if (all.length > 1 || !all[0].isAnyLocalAddress()) {
      return all;
    }
    InetAddress[] ipv4 = InetAddress.getAllByName("127.0.0.1");
    return all[0] instanceof Inet6Address
        ? new InetAddress[] {InetAddress.getAllByName("::1")[0], ipv4[0]}
        : ipv4;
  }

  /** Connects to addresses that the caller has looked up. */
  public static Socket connect(
      Socket unconnected, InetAddress[] addresses, int port, int timeoutMillis) throws IOException {
    if (addresses.length == 1) {
      unconnected.connect(new InetSocketAddress(addresses[0], port), timeoutMillis);
      return unconnected;
    }
    BlockingQueue<Attempt> ended = new LinkedBlockingQueue<>();
    List<Attempt> losers = new ArrayList<>();
    try {
      for (int failures = 0; !unconnected.isClosed(); ) {
        if (losers.size() < addresses.length) {
          var address = new InetSocketAddress(addresses[losers.size()], port);
          losers.add(new Attempt(address, timeoutMillis, ended));
          Thread.ofPlatform().daemon().name("connect").start(losers.getLast());
        }
        Attempt attempt = ended.poll(HEAD_START_MILLIS, TimeUnit.MILLISECONDS);
        if (attempt != null && !unconnected.isClosed()) {
          IOException failure = attempt.failure;
          if (failure == null) {
            losers.remove(attempt);
            return attempt.socket;
          }
          if (++failures == addresses.length) {
            throw failure;
          }
        }
      }
      throw new SocketException("Socket closed");
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the thread was interrupted");
    } finally {
      for (Attempt loser : losers) {
        loser.socket.close();
      }
    }
  }

  /** Is a class and no lambda, because linking a lambda would slow down a short command. */
  private static final class Attempt implements Runnable {
    private final Socket socket = new Socket(Proxy.NO_PROXY);
    private final InetSocketAddress address;
    private final int timeoutMillis;
    private final BlockingQueue<Attempt> ended;
    private @Nullable IOException failure;

    Attempt(InetSocketAddress address, int timeoutMillis, BlockingQueue<Attempt> ended) {
      this.address = address;
      this.timeoutMillis = timeoutMillis;
      this.ended = ended;
    }

    @Override
    public void run() {
      try {
        socket.connect(address, timeoutMillis);
      } catch (IOException failed) {
        failure = failed;
      }
      ended.add(this);
    }
  }
}
