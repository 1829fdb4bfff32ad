package io.conclave.junit;

/** A failure of the network, which lasts until it is closed or the cluster is reset. */
public interface Fault extends AutoCloseable {
  /**
   * Ends the failure. It returns at once; {@link ConclaveCluster#awaitLeader} waits until the
   * members have found each other again. Further calls have no effect.
   */
  @Override
  void close();
}
