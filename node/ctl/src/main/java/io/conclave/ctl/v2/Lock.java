package io.conclave.ctl.v2;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.LockState;
import io.conclave.ctl.process.LockedCommand;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v2.LockEntry.Position;
import io.conclave.signal.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * {@code lock NAME COMMAND...}: runs a command while no other process holds the lock NAME. Each
 * process adds a key with a TTL to a queue and renews it; the oldest key holds the lock. The
 * command is ended before its key can expire. The index of the key is a fencing token: a system
 * that the command changes can refuse a lower one than it has seen.
 *
 * <p>This is the {@code lock} of v2, which queues in the v2 directory NAME. The {@code lock} of v3
 * queues below the v3 prefix {@code NAME/}. For {@code /jobs/a} these are the same keys. For {@code
 * mylock} they are {@code /mylock/} and {@code mylock/}, so this process joins both queues and has
 * to be first in both.
 */
public final class Lock {
  private static final long TTL_SECONDS_MIN = 5;

  private final Arguments arguments;
  private final Console console;
  private final long ttlSeconds;
  private final LockState state;
  private final LockedCommand command;

  /** The client of the renewal thread. */
  private final Cluster renewing;

  private final Cluster cluster;

  /** The keys of this process, the v2 one first. */
  private final List<LockEntry> entries = new CopyOnWriteArrayList<>();

  public Lock(Arguments arguments, Console console) throws Failure {
    this.arguments = arguments;
    this.console = console;
    long seconds = arguments.number(Option.TTL);
    this.ttlSeconds = seconds == 0 ? LockState.TTL_SECONDS : seconds;
    if (ttlSeconds < TTL_SECONDS_MIN || ttlSeconds > Integer.MAX_VALUE) {
      throw Failure.usage("--ttl takes " + TTL_SECONDS_MIN + " seconds or more for a lock");
    }
    if (commandWords().isEmpty()) {
      throw Failure.usage("lock needs a name and a command: lock NAME COMMAND [ARGUMENT...]");
    }
    this.state = new LockState(Duration.ofSeconds(ttlSeconds), System.nanoTime());
    this.command = new LockedCommand(commandWords(), state, false);
    this.cluster = Watch.connect(arguments, console);
    this.renewing = cluster.forAnotherThread();
  }

  private List<String> commandWords() {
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
    Signals.TERMINATING.forEach((signal, number) ->
        Signals.on(signal, () -> command.forward(signal, () -> giveUp(number))));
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
      if (status == 0) {
        state.confirm(() -> renew(cluster));
      }
    } catch (CallFailure ofV3) {
      throw Failure.error(Failure.SERVER, (ofV3.text() + "\n" + ofV3.detail()).strip());
    } finally {
      leave(cluster);
    }
    if (status != 0) {
      throw new Failure(status, "");
    }
  }

  /** Leaves the queue and exits, for a signal that arrives before the command has started. */
  private void giveUp(int signalNumber) {
    leave(renewing.forAnotherThread());
    Runtime.getRuntime().halt(Signals.EXIT_STATUS_BASE + signalNumber);
  }

  /** Joins the queues, and starts over if concurrent processes got different orders in the two. */
  private V2LockEntry enqueue(String name) throws Failure {
    String owner = "process %d on %s".formatted(ProcessHandle.current().pid(), host());
    Set<String> overtakers = new HashSet<>();
    while (true) {
      state.renewed(System.nanoTime());
      V2LockEntry v2 = V2LockEntry.create(cluster, name, owner, ttlSeconds);
      entries.add(v2);
      if (v2.prefix().equals(name + "/")) {
        return v2;
      }
      var v3 = new V3LockEntry(cluster.v3Client(), name, v2.index());
      entries.add(v3);
      if (!v3.create(cluster, owner, ttlSeconds)) {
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
        if (state.isExpiring()) {
          throw notNow;
        }
        Console.pause(LockState.PAUSE);
      }
    }
    if (position == Position.LOST) {
      throw lost();
    }
  }

  private int runCommand(V2LockEntry own) throws Failure {
    // In Conclave, the later key decides the order of this process and v3 clients. In etcd 3, the
    // two queues have separate counters, which both rise.
    String token = Long.toString(Math.max(own.index(), entries.getLast().index()));
    Map<String, String> variables =
        Map.of(
            "CONCLAVE_LOCK_KEY",
            own.key(),
            "CONCLAVE_LOCK_INDEX",
            token,
            "ETCD_LOCK_KEY",
            own.key(),
            "ETCD_LOCK_REV",
            token);
    try {
      return command.run(variables);
    } catch (IOException unable) {
      throw new Failure(Failure.REFUSED, unable.getMessage());
    }
  }

  private void renewLoop() {
    while (true) {
      Console.pause(Duration.ofSeconds(ttlSeconds).dividedBy(LockState.RENEWALS));
      try {
        long now = System.nanoTime();
        if (!renew(renewing)) {
          state.lose(LockState.KEY_GONE);
          command.unlessStarted(this::endWaiting);
          return;
        }
        state.renewed(now);
      } catch (Failure notNow) {
        // Retry. The thread that runs the command checks the remaining time.
        Console.pause(LockState.PAUSE);
      }
    }
  }

  /** Renews this process's keys, and returns false if one of them is gone. */
  private boolean renew(Cluster at) throws Failure {
    for (LockEntry entry : entries) {
      if (!entry.renew(at)) {
        return false;
      }
    }
    return true;
  }

  /** Exits, because the awaited lock can no longer be acquired. */
  private void endWaiting() {
    console.err().println(lost().getMessage());
    Runtime.getRuntime().halt(Failure.SERVER);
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
