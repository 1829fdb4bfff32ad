package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.ResumingWatch;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoQuoting;
import io.conclave.ctl.v3.command.Syntax;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code watch}. Each line of the interactive mode is parsed into another instance. */
@Command(name = "watch", description = "print the changes of a key or a range of keys")
public final class WatchCommand extends V3Command {
  @Parameters(
      paramLabel = "KEY [RANGE_END] [-- COMMAND...]",
      hideParamSyntax = true,
      description =
          "the command runs for each event, which is in $ETCD_WATCH_REVISION, _EVENT_TYPE, _KEY and"
              + " _VALUE")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = {"--interactive", "-i"},
      description = "read the lines 'watch KEY...' and 'progress' from standard input")
  boolean interactive;

  @Option(names = "--prefix", description = "watch all keys that begin with KEY")
  boolean prefix;

  @Option(
      names = "--rev",
      paramLabel = "REVISION",
      description = "start with the changes of this revision")
  long revision;

  @Option(names = "--prev-kv", description = "also print the key and value from before each event")
  boolean previous;

  @Option(names = "--progress-notify", description = "print the current revision periodically")
  boolean progress;

  /** The watches of the interactive mode, by the threads that print them. */
  private final Map<Thread, ResumingWatch> watches = new ConcurrentHashMap<>();

  /** Completes with the failure that ends the interactive mode. */
  private final CompletableFuture<Failure> end = new CompletableFuture<>();

  @Override
  public void run() throws Failure {
    String rangeEnd = console().variable("ETCDCTL_WATCH_RANGE_END");
    if (console().variable("ETCDCTL_WATCH_KEY").isEmpty() && !rangeEnd.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END="
              + GoQuoting.quote(Words.bytes(rangeEnd)));
    }
    if (interactive) {
      throw interact(client());
    }
    List<String> command = command(root().words());
    WatchCreateRequest create = request(command, console());
    try (var watch = new ResumingWatch(client(), create, console().err())) {
      while (print(watch.next(), command)) {}
    }
    throw Exit.INTERRUPTED.because("watch is canceled by the server");
  }

  /** Returns the words after {@code --}. */
  private static List<String> command(List<String> words) throws Failure {
    int separator = words.indexOf("--");
    if (separator >= 0 && separator == words.size() - 1) {
      throw Exit.BAD_ARGUMENTS.because(
          "bad number of arguments (found separator --, but no commands)");
    }
    return separator < 0 ? List.of() : words.subList(separator + 1, words.size());
  }

  private WatchCreateRequest request(List<String> command, Console console) throws Failure {
    List<String> keys = arguments.subList(0, Math.max(0, arguments.size() - command.size()));
    if (!console.variable("ETCDCTL_WATCH_KEY").isEmpty()) {
      if (!keys.isEmpty()) {
        throw Exit.BAD_ARGUMENTS.because(
            "bad number of arguments (found conflicting environment key)");
      }
      keys =
          List.of(
              console.variable("ETCDCTL_WATCH_KEY"), console.variable("ETCDCTL_WATCH_RANGE_END"));
    }
    if (keys.isEmpty() || keys.size() > 2) {
      throw Exit.BAD_ARGUMENTS.because("bad number of arguments");
    }
    Bytes key = Words.bytes(keys.getFirst());
    Bytes rangeEnd = keys.size() > 1 ? Words.bytes(keys.getLast()) : Bytes.EMPTY;
    if (prefix && !rangeEnd.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because("`range_end` and `--prefix` are mutually exclusive");
    }
    KeyRange range = prefix ? KeyRange.withPrefix(key) : new KeyRange(key, rangeEnd);
    return new WatchCreateRequest()
        .key(range.key())
        .rangeEnd(range.end())
        .startRevision(revision)
        .prevKv(previous)
        .progressNotify(progress);
  }

  /** Prints a response and runs the command for its events. Returns false if it ends the watch. */
  private synchronized boolean print(WatchResponse response, List<String> command) throws Failure {
    boolean canceled = response.canceled();
    long current = response.headerOrEmpty().revision();
    if (canceled) {
      String reason =
          response.compactRevision() != 0 ? EtcdError.COMPACTED.message() : response.cancelReason();
      console().err().println("watch was canceled (" + reason + ")");
    } else if (response.created()) {
      return true;
    } else if (response.events().isEmpty()) {
      printer().line("progress notify: " + current);
    }
    new KeyPrinter(printer()).print(response.withoutCreated());
    console().out().flush();
    for (Event event : command.isEmpty() ? List.<Event>of() : response.events()) {
      execute(command, current, event);
    }
    return !canceled;
  }

  private void execute(List<String> command, long current, Event event) throws Failure {
    KeyValue kv = event.kv().orElseThrow();
    Map<String, String> variables =
        Map.of(
            "ETCD_WATCH_REVISION", Long.toString(current),
            "ETCD_WATCH_EVENT_TYPE", '"' + KeyPrinter.eventType(event) + '"',
            "ETCD_WATCH_KEY", GoQuoting.quote(kv.key()),
            "ETCD_WATCH_VALUE", GoQuoting.quote(kv.value()));
    String problem;
    try {
      int status = ChildCommand.run(command, variables, console(), () -> "TERM");
      if (status == 0) {
        return;
      }
      problem = "exit status " + status;
    } catch (IOException failed) {
      problem = failed.getMessage();
    }
    String quoted =
        command.stream()
            .map(word -> GoQuoting.quote(Words.bytes(word)))
            .collect(Collectors.joining(" "));
    throw new Failure(Failure.REFUSED, "command [" + quoted + "] error (" + problem + ")");
  }

  /** Runs the interactive mode, which always ends with a failure, as in etcdctl. */
  private Failure interact(Client client) {
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            while (!end.isDone()) {
              onLine(
                  client,
                  console()
                      .nextLine()
                      .orElseThrow(() ->
                          Exit.INVALID_INPUT.because("Error reading watch request line: EOF")));
            }
          } catch (Failure failure) {
            end.complete(failure);
          }
        });
    try {
      return end.get();
    } catch (InterruptedException | ExecutionException interrupted) {
      return Exit.INTERRUPTED.silently();
    } finally {
      watches.keySet().forEach(Thread::interrupt);
    }
  }

  private void onLine(Client client, String line) throws Failure {
    try {
      List<String> words = GoQuoting.split(line);
      switch (words.isEmpty() ? "" : words.getFirst()) {
        case "watch" -> startWatch(client, words.subList(1, words.size()));
        case "progress" -> {
          for (ResumingWatch watch : watches.values()) {
            watch.requestProgress();
          }
        }
        case "" ->
            console().err().println("Invalid command: " + line + " (watch and progress supported)");
        default -> console().err().println("Invalid command " + line + " (only support watch)");
      }
    } catch (ParameterException invalid) {
      throw Exit.BAD_ARGUMENTS.because(Syntax.describe(invalid));
    } catch (IllegalArgumentException | Failure invalid) {
      console()
          .err()
          .println(
              "Invalid command "
                  + line
                  + " ("
                  + invalid.getMessage().replaceFirst("^Error: ", "")
                  + ")");
    }
  }

  /** Starts a watch, and waits for its confirmation so that it gets the next line's progress. */
  private void startWatch(Client client, List<String> words) throws Failure {
    var line = new WatchCommand();
    Syntax.configure(new CommandLine(line)).parseArgs(words.toArray(String[]::new));
    List<String> command = command(words);
    var watch = new ResumingWatch(client, line.request(command, console()), console().err());
    var confirmed = new CompletableFuture<Void>();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .unstarted(() -> {
              try (watch) {
                while (print(watch.next(), command)) {
                  confirmed.complete(null);
                }
              } catch (Failure failure) {
                end.complete(failure);
              } finally {
                watches.remove(Thread.currentThread());
                confirmed.complete(null);
              }
            });
    watches.put(thread, watch);
    thread.start();
    confirmed.join();
  }
}
