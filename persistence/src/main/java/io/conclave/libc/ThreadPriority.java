package io.conclave.libc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Lets a thread use the processor time that requests leave. That is optional, whereas a seccomp
 * filter may end the process for {@code setpriority}, as systemd's {@code
 * SystemCallFilter=~@resources} does. So the call is made only where it is known to be harmless.
 */
public final class ThreadPriority {
  /** The id that stands for the calling thread. */
  public static final int OWN = 0;

  private static final int PRIO_PROCESS = 0;

  /** Under a full load, the thread still gets a tenth of the time of any other. */
  private static final int NICE = 10;

  /** The launcher sets this property if a child of it has survived the call. */
  private static final String TRIED = "launcher.survives-setpriority";

  private ThreadPriority() {}

  /** Does nothing except on Linux, where each thread has a priority of its own. */
  public static void lower(int threadId) {
    if ("Linux".equals(System.getProperty("os.name"))
        && CLibrary.isAllowed()
        && (Boolean.getBoolean(TRIED) || isUnfiltered())) {
      try {
        int own = CLibrary.call(Integer.class, "getpriority", PRIO_PROCESS, threadId);
        CLibrary.call(Integer.class, "setpriority", PRIO_PROCESS, threadId, own + NICE);
      } catch (RuntimeException unlinkable) {
        // The thread keeps its priority.
      }
    }
  }

  private static boolean isUnfiltered() {
    try {
      return Files.readAllLines(Path.of("/proc/thread-self/status"), ISO_8859_1)
          .contains("Seccomp:\t0");
    } catch (IOException unknown) {
      return false;
    }
  }
}
