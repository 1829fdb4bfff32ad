package io.conclave.raft.peer;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the candidate addresses of one peer, and detects when the connections to it seem to be
 * lost. Timeouts are counted in ticks of {@link Acquaintances}. Not thread-safe.
 */
final class PeerContact {
  /**
   * Ticks without a response before {@link #isCutOff} returns true. The timeout doubles each time.
   */
  private static final int PATIENCE = 5;

  private static final int PATIENCE_MAX = 60;

  /**
   * Timeout for a peer that has never responded: a busy machine may need this long for the first
   * handshake.
   */
  private static final int PATIENCE_AT_FIRST = 20;

  /** Initial timeout for the connection for large messages, on which one message may take long. */
  private static final int PATIENCE_WITH_LARGE = 10;

  /**
   * Upper limit of that timeout. A link that needs longer for 1 MiB is also too slow for
   * heartbeats.
   */
  private static final int PATIENCE_WITH_LARGE_MAX = 300;

  private List<String> configured = List.of();
  private Optional<String> answered = Optional.empty();
  private int attempts;
  private long heardBefore = -1;

  /**
   * Whether the peer sent a greeting since the last tick, which means that it receives nothing from
   * this member.
   */
  private boolean greets;

  /** Whether the peer responded to a greeting since the last tick. */
  private boolean hears;

  private int unheard;
  private int patience = PATIENCE_AT_FIRST;
  private long largeBefore;
  private int withoutLarge;
  private int patienceWithLarge = PATIENCE_WITH_LARGE;

  void configure(List<String> peerUrls) {
    configured = peerUrls.stream().flatMap(url -> PeerAddress.ofUrl(url).stream()).toList();
  }

  /**
   * Records the address with which the peer introduced itself. It keeps that address while it runs.
   */
  void answered(String address) {
    answered = Optional.of(address);
    attempts = 0;
  }

  /** Records a greeting from the peer. */
  void greeted() {
    greets = true;
  }

  /** Records that the peer responded to a greeting, whether it accepted or refused it. */
  void heard() {
    hears = true;
  }

  /**
   * The peer's candidate addresses: the one from its last introduction, then the configured ones.
   */
  Set<String> addresses() {
    Set<String> candidates = new LinkedHashSet<>();
    answered.ifPresent(candidates::add);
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
   * @param heard number of messages accepted from the peer so far, -1 if no boot of it is trusted
   */
  boolean isSilent(long heard) {
    boolean silent = heard < 0 || heard == heardBefore;
    heardBefore = heard;
    return silent;
  }

  /**
   * Whether the peer is active but its connection for large messages seems to be lost. Call it
   * between {@link #isSilent} and {@link #isCutOff}. The timeout doubles each time and never
   * shrinks, so that a slow connection is reset only a few times.
   *
   * @param large number of messages accepted on that connection so far
   */
  boolean lacksLarge(boolean silent, long large) {
    boolean speaks = hears || greets || !silent;
    withoutLarge = large != largeBefore ? 0 : withoutLarge + (speaks ? 1 : 0);
    largeBefore = large;
    if (withoutLarge < patienceWithLarge) {
      return false;
    }
    withoutLarge = 0;
    patienceWithLarge = Math.min(2 * patienceWithLarge, PATIENCE_WITH_LARGE_MAX);
    return true;
  }

  /**
   * Whether messages to the peer seem to get lost. Call it once after each {@link #isSilent}. The
   * peer counts as receiving them if it responds to greetings, or sends other messages without
   * greeting.
   */
  boolean isCutOff(boolean silent) {
    boolean isHeard = hears || !silent && !greets;
    hears = false;
    greets = false;
    unheard = isHeard ? 0 : unheard + 1;
    patience = isHeard ? PATIENCE : patience;
    if (unheard < patience) {
      return false;
    }
    unheard = 0;
    patience = Math.min(2 * patience, PATIENCE_MAX);
    return true;
  }
}
