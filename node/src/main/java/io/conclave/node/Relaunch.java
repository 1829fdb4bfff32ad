package io.conclave.node;

import io.conclave.libc.CLibrary;
import io.conclave.node.flags.StartRefused;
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
    closeOwnFiles();
    CLibrary.execv(SHELL, words);
    throw StartRefused.because("%s can't be started", SHELL);
  }

  private static void closeOwnFiles() {
    try {
      CLibrary.closeRange(FIRST_OWN_DESCRIPTOR, -1, CLOSE_ON_EXEC);
    } catch (NoSuchElementException old) {
      // The C library has no such function: some jar files stay open.
    }
  }
}
