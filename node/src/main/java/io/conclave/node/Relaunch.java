package io.conclave.node;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.conclave.node.flags.StartRefused;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Replaces this JVM with a member's JVM in the same process, by executing the launcher again (man
 * page execv(3)). A process that uses a discovery service starts in the small JVM of a proxy,
 * because it becomes a proxy if the cluster is already full. Otherwise it needs the JVM of a
 * member.
 */
final class Relaunch {
  /** The environment variable that holds the launcher's path. */
  private static final String LAUNCHER = "CONCLAVE_LAUNCHER";

  /** The shell command that runs the launcher again, with the role already decided. */
  private static final String AS_MEMBER = "CONCLAVE_ROLE=member exec \"$0\" \"$@\"";

  private static final String SHELL = "/bin/sh";
  private static final int FIRST_OWN_DESCRIPTOR = 3;
  private static final int CLOSE_ON_EXEC = 1 << 2;

  private Relaunch() {}

  /** Whether this is the small JVM configured by deploy/proxy.options. */
  static boolean isForProxies() {
    return Boolean.getBoolean("conclave.proxy.jvm");
  }

  /**
   * Executes the launcher for a member. Does not return.
   *
   * @param arguments the original command line arguments
   */
  static void asMember(List<String> arguments) throws StartRefused {
    List<String> words = new ArrayList<>(List.of(SHELL, "-c", AS_MEMBER, System.getenv(LAUNCHER)));
    words.addAll(arguments);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment all = arena.allocate(ADDRESS, words.size() + 1L); // null-terminated
      for (int i = 0; i < words.size(); i++) {
        all.setAtIndex(ADDRESS, i, arena.allocateFrom(words.get(i)));
      }
      closeOwnFiles();
      int failed =
          (int)
              SupervisorNotice.function("execv", JAVA_INT, ADDRESS, ADDRESS)
                  .invokeExact(arena.allocateFrom(SHELL), all);
    } catch (Throwable unexpected) { // C functions don't throw, but invokeExact declares it
      throw new IllegalStateException(unexpected);
    }
    throw StartRefused.because("%s can't be started", SHELL);
  }

  private static void closeOwnFiles() throws Throwable {
    try {
      int ignored =
          (int)
              SupervisorNotice.function("close_range", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT)
                  .invokeExact(FIRST_OWN_DESCRIPTOR, -1, CLOSE_ON_EXEC);
    } catch (NoSuchElementException old) {
      // The C library has no such function: some jar files stay open.
    }
  }
}
