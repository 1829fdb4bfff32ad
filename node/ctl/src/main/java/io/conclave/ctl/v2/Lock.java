package io.conclave.ctl.v2;

import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.ChildProcesses;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v2.LockEntry.Position;
import io.conclave.signal.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * {@code lock NAME COMMAND...}: runs a command while no other process holds the lock NAME. Each
 * process adds a key with a TTL to a queue and renews it; the oldest key holds the lock. The
 * command is ended before its key can expire. The index of the key is a fencing token: a system
 * that the command changes can refuse a lower one than it has seen.
 *
 * <p>Every release of {@code conclavectl} queues in the v2 directory NAME. {@code etcdctl lock}
 * queues below the v3 prefix {@code NAME/}. For {@code /jobs/a} these are the same keys. For {@code
 * mylock} they are {@code /mylock/} and {@code mylock/}, so this process joins both queues and has
 * to be first in both.
 */
public final class Lock {
  private static final long TTL_SECONDS = 30;
  private static final long TTL_SECONDS_MIN = 5;

  /**
   * Divisors of the TTL: the renewal interval, and the time left at which the command gets TERM and
   * KILL.
   */
  private static final int RENEWALS = 6;

  private static final int TERM_AT = 3;
  private static final int KILL_AT = 10;
  private static final String SETPRIV = "/usr/bin/setpriv";
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final Arguments arguments;
  private final Console console;
  private final long ttlSeconds;
  private final long ttlNanos;

  /** The client of the renewal thread. */
  private final Cluster renewing;

  private final Cluster cluster;

  /** The keys of this process, the v2 one first. */
  private final List<LockEntry> entries = new CopyOnWriteArrayList<>();

  private Optional<Process> child = Optional.empty();

  /** The processes that a signal was forwarded to. The lock is held while any of them runs. */
  private List<ProcessHandle> signalled = List.of();

  /** Time at which the last successful renewal was sent. The TTL cannot have started earlier. */
  private volatile long renewedNanos;

  public Lock(Arguments arguments, Console console) throws Failure {
    this.arguments = arguments;
    this.console = console;
    long seconds = arguments.number(Option.TTL);
    this.ttlSeconds = seconds == 0 ? TTL_SECONDS : seconds;
    this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    if (ttlSeconds < TTL_SECONDS_MIN || ttlSeconds > Integer.MAX_VALUE) {
      throw Failure.usage("--ttl takes " + TTL_SECONDS_MIN + " seconds or more for a lock");
    }
    if (command().isEmpty()) {
      throw Failure.usage("lock needs a name and a command: lock NAME COMMAND [ARGUMENT...]");
    }
    this.cluster = Watch.connect(arguments, console);
    this.renewing = cluster.forAnotherThread();
  }

  private List<String> command() {
    List<String> words = arguments.positional();
    int first = words.size() > 1 && words.get(1).equals("--") ? 2 : 1;
    return words.subList(Math.min(first, words.size()), words.size());
  }

  /**
   * Acquires the lock, runs the command and releases the lock. Fails with the command's exit status
   * if that is not 0.
   */
  public void run() throws Failure {
    String name = arguments.positional().getFirst();
    Signals.TERMINATING.forEach(
        (signal, number) -> Signals.on(signal, () -> onSignal(signal, number)));
    int status;
    try {
      V2LockEntry own = enqueue(name);
      Thread.ofPlatform().daemon().start(this::renewLoop);
      for (LockEntry entry : entries) {
        awaitTurn(entry);
      }
      if (entries.size() > 1) {
        awaitTurn(own); // It may have been deleted during the wait in the v3 queue.
      }
      status = runCommand(own);
    } finally {
      leave(cluster);
    }
    if (status != 0) {
      throw new Failure(status, "");
    }
  }

  /**
   * Forwards a signal to the command. If the command has not started, leaves the queue and exits.
   */
  private synchronized void onSignal(String signal, int number) {
    if (child.isPresent()) {
      signalled = Signals.withDescendants(child.get());
      Signals.send(signal, signalled);
    } else {
      leave(renewing.forAnotherThread());
      Runtime.getRuntime().halt(Signals.EXIT_STATUS_BASE + number);
    }
  }

  /** Joins the queues, and starts over if concurrent processes got different orders in the two. */
  private V2LockEntry enqueue(String name) throws Failure {
    String owner = "process %d on %s".formatted(ProcessHandle.current().pid(), host());
    Set<String> overtakers = new HashSet<>();
    while (true) {
      renewedNanos = System.nanoTime();
      V2LockEntry v2 = V2LockEntry.create(cluster, name, owner, ttlSeconds);
      entries.add(v2);
      if (v2.prefix().equals(name + "/")) {
        return v2;
      }
      var v3 = new V3LockEntry(cluster.v3Client(), name, v2.index());
      entries.add(v3);
      if (!v3.create(cluster, owner, ttlSeconds, console)) {
        v3.delete(cluster);
        entries.remove(v3);
        return v2;
      }
      // A new v2 entry is behind all real overtakers, so a key that shows up again is not one.
      if (!overtakers.addAll(v3.overtakers())) {
        return v2;
      }
      leave(cluster);
      entries.clear();
    }
  }

  /** Returns the local host name without DNS, which may be slow. */
  private static String host() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException notLinux) {
      return System.getenv().getOrDefault("HOSTNAME", "an unknown host");
    }
  }

  /** Waits until no older entry is left in the queue of {@code entry}. */
  private void awaitTurn(LockEntry entry) throws Failure {
    Position position = Position.BEHIND;
    while (position == Position.BEHIND) {
      try {
        position = entry.awaitPredecessor(cluster);
      } catch (Failure notNow) {
        if (leftNanos(TERM_AT) < 0) {
          throw notNow;
        }
        Console.pause(PAUSE);
      }
    }
    if (position == Position.LOST) {
      throw lost();
    }
  }

  private int runCommand(V2LockEntry own) throws Failure {
    List<String> words = new ArrayList<>();
    if (endsWithParent()) {
      words.addAll(List.of(SETPRIV, "--pdeathsig", "KILL"));
    }
    words.addAll(command());
    var builder = ChildProcesses.builder(words).inheritIO();
    builder.environment().put("CONCLAVE_LOCK_KEY", own.key());
    builder.environment().put("CONCLAVE_LOCK_INDEX", Long.toString(own.index()));
    if (console
        .variable("ETCDCTL_API")
        .isEmpty()) { // A script for etcdctl 3 would get an empty token.
      builder.environment().put("ETCD_LOCK_KEY", own.key());
      builder.environment().put("ETCD_LOCK_REV", Long.toString(own.index()));
    }
    try {
      Process started = start(builder);
      while (!started.waitFor(PAUSE.toMillis(), TimeUnit.MILLISECONDS)) {
        if (leftNanos(TERM_AT) <= 0) {
          console
              .err()
              .println(
                  "the lock could not be renewed: stopping the command before the lock expires");
          List<ProcessHandle> all = Signals.withDescendants(started);
          Signals.send("TERM", all);
          ChildProcesses.awaitEnd(all, leftNanos(KILL_AT));
          throw new Failure(Failure.SERVER, "the lock is lost");
        }
      }
      ChildProcesses.awaitEnd(signalled(), leftNanos(KILL_AT));
      return started.exitValue();
    } catch (IOException unable) {
      throw new Failure(Failure.REFUSED, unable.getMessage());
    } catch (InterruptedException ended) {
      throw new Failure(Failure.REFUSED, "interrupted");
    }
  }

  /**
   * Returns whether {@code setpriv} can make the command die with this process, even if it is
   * killed.
   */
  private static boolean endsWithParent() {
    return Console.succeeds(SETPRIV, "--pdeathsig", "KILL", "true");
  }

  private synchronized List<ProcessHandle> signalled() {
    return signalled;
  }

  /**
   * Starts the command. Synchronized, so that a signal that arrives meanwhile is forwarded to it.
   */
  private synchronized Process start(ProcessBuilder builder) throws IOException {
    Process started = builder.start();
    child = Optional.of(started);
    return started;
  }

  /** Returns the time until only 1/{@code part} of the TTL is left. */
  private long leftNanos(int part) {
    return renewedNanos + ttlNanos - ttlNanos / part - System.nanoTime();
  }

  private void renewLoop() {
    while (true) {
      Console.pause(Duration.ofNanos(ttlNanos / RENEWALS));
      try {
        long now = System.nanoTime();
        for (LockEntry entry : entries) {
          if (!entry.renew(renewing)) {
            renewedNanos = now - ttlNanos; // The next process may already hold the lock.
            endIfWaiting();
            return;
          }
        }
        renewedNanos = now;
      } catch (Failure notNow) {
        // Retry. The thread that runs the command checks the remaining time.
        Console.pause(PAUSE);
      }
    }
  }

  /**
   * Exits if the lock is still awaited, since it can no longer be acquired. A running command is
   * stopped by {@link #runCommand}, which checks the remaining time.
   */
  private synchronized void endIfWaiting() {
    if (child.isEmpty()) {
      console.err().println(lost().getMessage());
      Runtime.getRuntime().halt(Failure.SERVER);
    }
  }

  private Failure lost() {
    String name = arguments.positional().getFirst();
    return new Failure(
        Failure.SERVER, "the entry in the queue of lock " + name + " has expired or was deleted");
  }

  /**
   * Deletes this process's keys, so that the next process gets the lock at once. If that fails,
   * they expire.
   */
  private void leave(Cluster from) {
    try {
      for (LockEntry entry : List.copyOf(entries).reversed()) {
        entry.delete(from);
      }
    } catch (Failure unreachable) {
      console
          .err()
          .println(
              "the lock could not be released: it expires after its TTL of " + ttlSeconds + " s");
    }
  }
}
