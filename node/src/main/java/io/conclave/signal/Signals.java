package io.conclave.signal;

import io.conclave.libc.CLibrary;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Handles and sends POSIX signals. Java's only API for handling them is {@code sun.misc.Signal},
 * which remains supported (JEP 260). It is called by reflection to avoid the compiler's warning.
 */
public final class Signals {
  /** The signals that request termination, with their numbers. */
  public static final Map<String, Integer> TERMINATING = Map.of("HUP", 1, "INT", 2, "TERM", 15);

  /** The value that shells add to a signal's number to form the exit status. */
  public static final int EXIT_STATUS_BASE = 128;

  /**
   * Positions in {@code /proc/self/stat}, counted after the process name (proc_pid_stat(5): fields
   * 5 and 8).
   */
  private static final int GROUP = 2;

  private static final int FOREGROUND_GROUP = 5;

  /** Whether SIGINT was found ignored, which is how a script starts its background jobs. */
  private static volatile boolean isBackgroundJob;

  private Signals() {}

  /** Returns a process and all its descendants, because a shell does not forward signals. */
  public static List<ProcessHandle> withDescendants(Process first) {
    return Stream.concat(Stream.of(first.toHandle()), first.descendants()).toList();
  }

  /**
   * Sends a signal to the processes. A Ctrl-C is not forwarded: the terminal has already sent it to
   * all of them, and many programs react more drastically to a second one.
   */
  public static void send(String name, List<ProcessHandle> to) {
    if (name.equals("INT") && !isBackgroundJob && isInForeground()) {
      return;
    }
    List<String> command = new ArrayList<>(List.of("sh", "-c", "kill -$0 $@", name));
    to.stream()
        .filter(ProcessHandle::isAlive)
        .forEach(one -> command.add(Long.toString(one.pid())));
    try {
      if (command.size() > 4) {
        new ProcessBuilder(command).start().waitFor();
      }
    } catch (IOException unable) {
      to.forEach(ProcessHandle::destroy);
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns whether this process is in the terminal's foreground group, even if its output is
   * redirected.
   */
  private static boolean isInForeground() {
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
      return fields[GROUP].equals(fields[FOREGROUND_GROUP]);
    } catch (IOException notLinux) {
      return System.console() != null;
    }
  }

  /**
   * Installs {@code action} as the handler of a signal, such as {@code INT}, {@code TERM} or {@code
   * HUP}. As in Go, this includes a SIGINT that was ignored when the process began. Other ignored
   * signals stay ignored, for {@code nohup}.
   *
   * @return an action that restores the previous handler
   */
  public static Runnable on(String name, Runnable action) {
    return install(name, action, name.equals("INT"));
  }

  /** Installs a handler, unless the signal was ignored when the process began. */
  public static void onUnlessIgnored(String name, Runnable action) {
    install(name, action, false);
  }

  /**
   * Ends this process by the default action of a signal. A shell sends it, because the first call
   * of the C library takes a good part of a second on a busy machine.
   */
  public static void dieOf(String name) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      signal
          .getMethod("handle", signal, handler)
          .invoke(
              null,
              signal.getConstructor(String.class).newInstance(name),
              handler.getField("SIG_DFL").get(null));
      String pid = Long.toString(ProcessHandle.current().pid());
      new ProcessBuilder("/bin/sh", "-c", "kill -$0 $1", name, pid).start().waitFor();
    } catch (IOException
        | ReflectiveOperationException
        | InterruptedException
        | OutOfMemoryError failed) {
      // The C library needs no further process, thread or file descriptor.
    }
    CLibrary.restoreDefaultAction(TERMINATING.get(name));
    CLibrary.raise(TERMINATING.get(name));
  }

  private static Runnable install(String name, Runnable action, boolean evenIfIgnored) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object handling =
          Proxy.newProxyInstance(
              Signals.class.getClassLoader(),
              new Class<?>[] {handler},
              (proxy, method, arguments) -> {
                action.run();
                return null;
              });
      Method install = signal.getMethod("handle", signal, handler);
      Object named = signal.getConstructor(String.class).newInstance(name);
      Object previous = install.invoke(null, named, handling);
      if (evenIfIgnored && previous == handler.getField("SIG_IGN").get(null)) {
        // The JVM installs no handler while the signal is ignored.
        isBackgroundJob = true;
        CLibrary.restoreDefaultAction(TERMINATING.get(name));
        install.invoke(null, named, handling);
      }
      return () -> {
        try {
          install.invoke(null, named, previous);
        } catch (ReflectiveOperationException impossible) {
          throw new IllegalStateException("cannot restore the handler of " + name, impossible);
        }
      };
    } catch (ReflectiveOperationException none) {
      throw new IllegalStateException("this JVM does not support signal handlers", none);
    }
  }
}
