package io.conclave.ctl.grpc;

import io.conclave.ctl.process.Console;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseKeepAliveResponse;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Status.Code;
import java.time.Duration;

/** Renews a lease, at another endpoint if its member fails. */
public final class LeaseRenewal implements AutoCloseable {
  /** A lease is renewed this often within its TTL, so that a failed renewal can be repeated. */
  private static final int RENEWALS = 3;

  private final Client client;
  private final LeaseKeepAliveRequest request;
  private CallStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> streamOrNull;
  private final int renewals;
  private Duration ttl;
  private long sentNanos;

  /** Creates the renewal of a lease whose TTL is unknown. The first renewal is due at once. */
  public LeaseRenewal(Client client, long lease) {
    this(client, lease, Duration.ZERO, RENEWALS);
  }

  /** Creates the renewal of a new lease, which is due {@code renewals} times within the TTL. */
  public LeaseRenewal(Client client, long lease, Duration ttl, int renewals) {
    this.client = client;
    this.ttl = ttl;
    this.renewals = renewals;
    this.request = new LeaseKeepAliveRequest().id(lease);
  }

  /**
   * Waits until the next renewal is due, and returns its response. A TTL of zero in it means that
   * the lease has ended.
   *
   * @throws CallFailure if no member responds within the TTL, or at first within the command
   *     timeout
   */
  public LeaseKeepAliveResponse next() throws CallFailure {
    Duration limit = ttl.isZero() ? client.settings().commandTimeout() : ttl;
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    Console.pause(ttl.dividedBy(renewals));
    while (true) {
      try {
        sentNanos = System.nanoTime();
        Duration left = Duration.ofNanos(deadlineNanos - sentNanos);
        if (streamOrNull == null) {
          streamOrNull = client.open(LeaseService.LEASE_KEEP_ALIVE, request, left);
          sentNanos = streamOrNull.begunNanos();
        } else {
          streamOrNull.send(request);
        }
        LeaseKeepAliveResponse response =
            streamOrNull
                .next(limit.dividedBy(renewals))
                .orElseThrow(
                    () -> new CallFailure(Code.UNAVAILABLE, "the member ended the stream"));
        ttl = Duration.ofSeconds(Math.clamp(response.ttl(), 0, Integer.MAX_VALUE));
        return response;
      } catch (CallFailure failure) {
        close();
        client.recover(failure);
        if (System.nanoTime() - deadlineNanos >= 0) {
          throw failure;
        }
      }
    }
  }

  /** Returns the time just before the last renewal was sent. */
  public long sentNanos() {
    return sentNanos;
  }

  @Override
  public void close() {
    if (streamOrNull != null) {
      streamOrNull.close();
      streamOrNull = null;
    }
  }
}
