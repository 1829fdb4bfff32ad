package io.conclave.member.peer;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the candidate addresses of one peer, and detects when the connections to it seem to be
 * lost. Timeouts are counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class PeerContact {
  /**
   * Ticks without a response before {@link #isCutOff} returns true. The timeout doubles each time.
   */
  private static final int TIMEOUT_TICKS = 5;

  private static final int TIMEOUT_TICKS_MAX = 60;

  /**
   * Timeout for a peer that has never responded: a busy machine may need this long for the first
   * handshake.
   */
  private static final int FIRST_TIMEOUT_TICKS = 20;

  /** Initial timeout for the connection for large messages, on which one message may take long. */
  private static final int LARGE_TIMEOUT_TICKS = 10;

  /**
   * Upper limit of that timeout. A link that needs longer for 1 MiB is also too slow for
   * heartbeats.
   */
  private static final int LARGE_TIMEOUT_TICKS_MAX = 300;

  private List<String> configured = List.of();
  private Optional<String> introducedAs = Optional.empty();
  private int attempts;
  private long acceptedBefore = -1;

  /**
   * Whether the peer sent a greeting since the last tick, which means that it receives nothing from
   * this member.
   */
  private boolean sentGreeting;

  /** Whether the peer responded to a greeting since the last tick. */
  private boolean sentResponse;

  private int ticksWithoutResponse;
  private int timeoutTicks = FIRST_TIMEOUT_TICKS;
  private long largeBefore;
  private int ticksWithoutLarge;
  private int largeTimeoutTicks = LARGE_TIMEOUT_TICKS;

  void configure(List<String> peerUrls) {
    configured = peerUrls.stream().flatMap(url -> PeerAddress.ofUrl(url).stream()).toList();
  }

  /**
   * Records the address with which the peer introduced itself. It keeps that address while it runs.
   */
  void introducedAs(String address) {
    introducedAs = Optional.of(address);
    attempts = 0;
  }

  /** Records a greeting from the peer. */
  void greeted() {
    sentGreeting = true;
  }

  /** Records that the peer responded to a greeting, whether it accepted or refused it. */
  void responded() {
    sentResponse = true;
  }

  /**
   * The peer's candidate addresses: the one from its last introduction, then the configured ones.
   */
  Set<String> addresses() {
    Set<String> candidates = new LinkedHashSet<>();
    introducedAs.ifPresent(candidates::add);
    candidates.addAll(configured);
    return candidates;
  }

  /** Returns the next candidate address, in round-robin order. */
  Optional<String> nextAddress() {
    Set<String> candidates = addresses();
    return candidates.stream()
        .skip(candidates.isEmpty() ? 0 : attempts++ % candidates.size())
        .findFirst();
  }

  /**
   * Whether no message arrived since the last call.
   *
   * @param accepted number of messages accepted from the peer so far, -1 if no boot of it is
   *     trusted
   */
  boolean isSilent(long accepted) {
    boolean silent = accepted < 0 || accepted == acceptedBefore;
    acceptedBefore = accepted;
    return silent;
  }

  /**
   * Whether the peer is active but its connection for large messages seems to be lost. Call it
   * between {@link #isSilent} and {@link #isCutOff}. The timeout doubles each time and never
   * shrinks, so that a slow connection is reset only a few times.
   *
   * @param large number of messages accepted on that connection so far
   */
  boolean isLargeConnectionLost(boolean silent, long large) {
    boolean isActive = sentResponse || sentGreeting || !silent;
    ticksWithoutLarge = large != largeBefore ? 0 : ticksWithoutLarge + (isActive ? 1 : 0);
    largeBefore = large;
    if (ticksWithoutLarge < largeTimeoutTicks) {
      return false;
    }
    ticksWithoutLarge = 0;
    largeTimeoutTicks = Math.min(2 * largeTimeoutTicks, LARGE_TIMEOUT_TICKS_MAX);
    return true;
  }

  /**
   * Whether messages to the peer seem to get lost. Call it once after each {@link #isSilent}. The
   * peer counts as receiving them if it responds to greetings, or sends other messages without
   * greeting.
   */
  boolean isCutOff(boolean silent) {
    boolean isReached = sentResponse || !silent && !sentGreeting;
    sentResponse = false;
    sentGreeting = false;
    ticksWithoutResponse = isReached ? 0 : ticksWithoutResponse + 1;
    timeoutTicks = isReached ? TIMEOUT_TICKS : timeoutTicks;
    if (ticksWithoutResponse < timeoutTicks) {
      return false;
    }
    ticksWithoutResponse = 0;
    timeoutTicks = Math.min(2 * timeoutTicks, TIMEOUT_TICKS_MAX);
    return true;
  }
}
