package io.conclave.cluster;

import java.util.List;

/**
 * The part of a member's status that describes its clients.
 *
 * @param count the number of clients in the member's table
 * @param largest some or all of them, the most conspicuous first
 */
public record ClientSummary(long count, List<NearLimit> nearLimits, List<ClientUse> largest) {
  /**
   * A shared limit that is nearly used up, or at which a client was refused in the last minute.
   *
   * @param limit the words that complete "the limit on"
   * @param client the client that is responsible; empty if the reader may not know it
   * @param heldPercent the part of the limit that this client holds
   * @param usedPercent the part that all clients hold
   */
  public record NearLimit(
      String limit, String client, long heldPercent, long usedPercent, boolean wasRefused) {}

  public ClientSummary {
    nearLimits = List.copyOf(nearLimits);
    largest = List.copyOf(largest);
  }

  /** Returns a copy without any client's name or address. */
  public ClientSummary anonymous() {
    return new ClientSummary(
        count,
        nearLimits.stream()
            .map(near ->
                new NearLimit(near.limit, "", near.heldPercent, near.usedPercent, near.wasRefused))
            .toList(),
        List.of());
  }
}
