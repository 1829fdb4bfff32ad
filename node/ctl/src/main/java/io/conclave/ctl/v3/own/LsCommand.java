package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseKeysResponse;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowsedEntry;
import io.conclave.net.grpc.Status.Code;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code ls} through v3. It has the options and the output of v2's, and the call of the web page.
 */
@Command(name = "ls", description = "list the keys and directories in a directory")
public final class LsCommand extends V3Command {
  private static final Bytes SLASH = Bytes.utf8("/");
  private static final int ENTRIES_PER_PAGE = 1000;

  @Parameters(
      paramLabel = "[KEY]",
      hideParamSyntax = true,
      description = "by default the top level, with the keys that lack a leading slash")
  List<Bytes> arguments = new ArrayList<>();

  @Option(names = "--recursive", description = "also list what each directory contains")
  boolean recursive;

  @Option(names = "-p", description = "add a slash to directories")
  boolean slashes;

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description = "linearizable, or serializable, which needs no quorum (l)")
  String consistency = "l";

  /** These options of v2 ask for what this command does by default. */
  @Option(
      names = {"--sort", "--quorum"},
      hidden = true)
  boolean defaults;

  /** Whether the next call must catch up with the leader. Later ones see at least as much. */
  private boolean needsQuorum;

  @Override
  public void run() throws Failure {
    if (arguments.size() > 1) {
      throw Exit.BAD_ARGUMENTS.because("ls takes one directory; quote a name that has spaces");
    }
    needsQuorum = !isSerializable(consistency);
    // The variable is meant for the commands that have several formats.
    if (printer().format() != Printer.Format.SIMPLE
        && console().variable("ETCDCTL_WRITE_OUT").isEmpty()) {
      throw Exit.BAD_FEATURE.because("ls prints only names; use 'get --prefix --keys-only'");
    }
    Bytes key = arguments.isEmpty() ? Bytes.EMPTY : arguments.getFirst();
    if (key.isEmpty() || key.equals(SLASH)) {
      list(key);
    } else {
      listNamed(key);
    }
  }

  /** In v3, a key and a directory may have the same name. A final slash selects the directory. */
  private void listNamed(Bytes key) throws Failure {
    Bytes name = withoutSlash(key);
    List<BrowsedEntry> found =
        call(new BrowseKeysRequest().prefix(name).limit(1)).entries().stream()
            .filter(entry -> entry.key().equals(entry.dir() ? name.concat(SLASH) : name))
            .toList();
    if (found.isEmpty()) {
      throw new Failure(
          Failure.SERVER,
          "Error: Key not found (%s), or you may not read it".formatted(TerminalText.of(key)));
    }
    for (BrowsedEntry entry : found) {
      if (entry.dir()) {
        list(entry.key());
      } else if (name.equals(key) || found.size() == 1) {
        print(entry);
      }
    }
  }

  private void list(Bytes prefix) throws Failure {
    Deque<Directory> open = new ArrayDeque<>(List.of(new Directory(prefix)));
    while (!open.isEmpty()) {
      Optional<BrowsedEntry> next = open.getLast().next();
      if (next.isEmpty()) {
        open.removeLast();
        continue;
      }
      BrowsedEntry entry = next.get();
      boolean isRoot = entry.dir() && entry.key().equals(SLASH);
      if (!isRoot) {
        print(entry);
      }
      if ((isRoot || (recursive && entry.dir())) && !entry.expanded()) {
        open.addLast(new Directory(entry.key()));
      }
    }
  }

  private void print(BrowsedEntry entry) throws Failure {
    Bytes name = entry.dir() && !slashes ? withoutSlash(entry.key()) : entry.key();
    printer().line(name);
  }

  private static Bytes withoutSlash(Bytes key) {
    Bytes shorter = key.slice(0, key.length() - 1);
    return shorter.concat(SLASH).equals(key) ? shorter : key;
  }

  private BrowseKeysResponse call(BrowseKeysRequest request) throws Failure {
    request.linearizable(needsQuorum);
    needsQuorum = false;
    try {
      return clientPromptingOnStderr().call(BrowseService.BROWSE_KEYS, request);
    } catch (CallFailure failure) {
      throw failure.code() == Code.UNIMPLEMENTED
          ? Exit.BAD_FEATURE.because(
              "only Conclave lists directories through v3: set ETCDCTL_API=2 for the keys of v2,"
                  + " or use 'get --prefix --keys-only'")
          : failure;
    }
  }

  /** The entries of a directory, which it fetches page by page. */
  private final class Directory {
    private final Bytes prefix;
    private Iterator<BrowsedEntry> page = Collections.emptyIterator();
    private Optional<Bytes> nextPage = Optional.of(Bytes.EMPTY);

    Directory(Bytes prefix) {
      this.prefix = prefix;
    }

    Optional<BrowsedEntry> next() throws Failure {
      while (!page.hasNext() && nextPage.isPresent()) {
        BrowseKeysResponse response =
            call(
                new BrowseKeysRequest()
                    .prefix(prefix)
                    .from(nextPage.get())
                    .limit(ENTRIES_PER_PAGE)
                    .expand(recursive));
        page = response.entries().iterator();
        nextPage = Optional.of(response.next()).filter(name -> !name.isEmpty());
      }
      return page.hasNext() ? Optional.of(page.next()) : Optional.empty();
    }
  }
}
