package io.conclave.member;

/**
 * Ends the process; supplied by the code that owns the process. It may be called from any thread,
 * at most a few times. It may return while the process is still exiting, so callers must do nothing
 * else afterwards.
 */
@FunctionalInterface
public interface ExitHandler {
  /**
   * @param reason one sentence for the operator: what happened and what to do
   */
  void exit(ExitCode code, String reason);
}
