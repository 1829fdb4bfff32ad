package io.conclave.member.peer;

import java.io.IOException;

/**
 * Saves the {@link Pins} in the data dir, and remembers the last saved ones. Saving may block, and
 * is done by one thread at a time.
 */
public final class PinStore {
  private final Disk disk;
  private volatile Pins saved;

  /** Durable storage for the pins. */
  @FunctionalInterface
  public interface Disk {
    /** Replaces the saved pins. They are durable when this returns. */
    void save(Pins pins) throws IOException;
  }

  /**
   * @param recovered the pins in the data directory when the process starts
   */
  public PinStore(Pins recovered, Disk disk) {
    this.disk = disk;
    this.saved = recovered;
  }

  /** The pins that were saved last. Each start of the Raft subtree begins with them. */
  public Pins saved() {
    return saved;
  }

  void save(Pins pins) throws IOException {
    disk.save(pins);
    saved = pins;
  }
}
