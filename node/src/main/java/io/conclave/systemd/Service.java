package io.conclave.systemd;

import java.util.Map;
import java.util.Optional;

/** Detects whether this process is a service of systemd (man page systemd.exec(5)). */
public final class Service {
  private Service() {}

  /**
   * Returns whether systemd has started this very process. A program that a service runs, such as a
   * job of a build server, inherits the service's variables, but is not itself a service.
   */
  public static boolean isThisProcess() {
    Map<String, String> environment = System.getenv();
    if (!environment.containsKey("INVOCATION_ID")) {
      return false;
    }
    ProcessHandle self = ProcessHandle.current();
    return isService(environment, self.pid(), self.parent().map(ProcessHandle::pid));
  }

  static boolean isService(Map<String, String> environment, long pid, Optional<Long> parent) {
    String started = environment.get("SYSTEMD_EXEC_PID"); // since systemd 248
    return started == null ? parent.equals(Optional.of(1L)) : started.equals(Long.toString(pid));
  }
}
