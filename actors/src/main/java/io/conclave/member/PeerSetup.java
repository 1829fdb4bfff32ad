package io.conclave.member;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.PinStore;
import io.conclave.member.peer.Release;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The identity and storage that a member needs for handshakes with its peers.
 *
 * @param incarnation identifies the data dir; generated when it was created
 * @param boots counts the starts on that data dir; the nonce of a boot is also the one in its
 *     request ids
 * @param pins the identities of the peers that are stored in the data dir
 * @param address host and port of this process's Artery endpoint, spelled as in the first of the
 *     member's own peer URLs; see {@link io.conclave.member.peer.PeerAddress}
 * @param mayReach whether messages to an address are sent; a test drops them to make a partition
 * @param isMoving whether the member has imported etcd's data, and its cluster has yet to form
 * @param release the release of this program
 */
public record PeerSetup(
    Incarnation incarnation,
    BootCounter boots,
    PinStore pins,
    String address,
    Predicate<String> mayReach,
    BooleanSupplier isMoving,
    Release release) {
  /**
   * Counts the starts of the Raft subtree on one data dir. Called once before each of them, also
   * when it starts again under supervision; may block.
   */
  @FunctionalInterface
  public interface BootCounter {
    /**
     * Returns the next boot, with a counter higher than any before on this data dir and a random
     * nonce. The counter is synced when this returns, because the boot's first message is sent
     * afterwards.
     */
    Boot next() throws IOException;
  }
}
