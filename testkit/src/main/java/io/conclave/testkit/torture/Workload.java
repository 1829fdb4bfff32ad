package io.conclave.testkit.torture;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * One kind of client activity during a {@link TortureRun}, with the final checks of its results.
 */
interface Workload {
  String name();

  /** Returns the clients. Each runs on its own thread until it is interrupted or the pace ends. */
  List<Runnable> clients();

  /**
   * Stops the clients that do not stop by themselves when the pace ends. Called after all faults
   * are healed.
   *
   * @return the violation, if they could not finish properly
   */
  default Optional<String> settle() throws IOException, InterruptedException {
    return Optional.empty();
  }

  /** Returns the number of acknowledged operations. */
  long acknowledged();

  /** Further figures for the report. */
  default Optional<String> details() {
    return Optional.empty();
  }

  /**
   * Checks the results, after all faults are healed and all clients have ended.
   *
   * @return the violations; empty if there are none
   */
  List<String> violations() throws IOException;

  /** Saves the clients' histories as files in {@code directory}. */
  void saveHistory(Path directory) throws IOException;
}
