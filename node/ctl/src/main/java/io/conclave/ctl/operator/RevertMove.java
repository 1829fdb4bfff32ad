package io.conclave.ctl.operator;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.MoveReversal;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Implements {@code revert-move}, which gives a stopped member's directory back to etcd. */
public record RevertMove(Arguments arguments, Console console) {

  public void run() throws Failure {
    Optional<Path> given = path(Option.DATA_DIR);
    if (given.isEmpty() || !arguments.positional().isEmpty()) {
      throw Failure.usage("revert-move takes --data-dir, and --wal-dir if the member has one");
    }
    Path data = given.get();
    try {
      EtcdDirectory.requireReadable(data);
      String report =
          new MoveReversal(DataLayout.of(data, path(Option.WAL_DIR)))
              .run()
              .map(kept ->
                  """
                  etcd can start on %s again, with the data from before the move. Do the same on all members.
                  Then restart the clients, because revisions, indexes and Raft's term go back too.
                  The writes since the move are kept in %s. To give them to etcd instead, run:
                    conclavectl backup --for-etcd 3 %s --backup-dir NEW
                  """
                      .formatted(data, kept.root(), kept.flags()))
              .orElse("etcd's files in " + data + " are in their place already.\n");
      console.out().print(report);
    } catch (StartRefused refused) {
      throw new Failure(Failure.REFUSED, "not reverted: " + refused.getMessage());
    } catch (IOException failed) {
      throw new Failure(Failure.REFUSED, "not reverted: " + StartRefused.problemOf(failed));
    }
  }

  private Optional<Path> path(Option option) {
    return arguments.text(option).filter(text -> !text.isEmpty()).map(Path::of);
  }
}
