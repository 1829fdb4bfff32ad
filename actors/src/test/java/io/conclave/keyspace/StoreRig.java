package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import java.util.List;

/** A key space with a clock, for tests of the limits. */
final class StoreRig {
  KeySpace tree = KeySpace.initial(new HistoryLimits(1, 1L << 40));
  long clusterTime;

  StoreRig(int commandVersion) {
    apply(new Command.RaiseVersion(commandVersion));
  }

  StoreRig() {
    this(CommandVersion.VALUE_FILES.number);
  }

  static Command put(String key, Bytes value) {
    return new Command.Operate(new KeyOperation.Put(Bytes.utf8(key), value, false, false, false));
  }

  static Command put(String key, int length) {
    return put(key, Bytes.adopt(new byte[length]));
  }

  Outcome apply(Command command) {
    KeySpace.Result result = tree.apply(command, new Stamp(clusterTime, 0));
    tree = result.after();
    return result.outcome();
  }

  /** Writes the keys {@code /0} to {@code /count-1}. */
  StoreRig fill(int count, int length) {
    Bytes value = Bytes.adopt(new byte[length]);
    for (int i = 0; i < count; i++) {
      apply(put("/" + i, value));
    }
    return this;
  }

  /** Replaces the tree by one that is read from its snapshot, which shares the large values. */
  void restart() {
    TreeCodec.Reader reader = new TreeCodec.Reader();
    TreeCodec.write(tree, List.of(), reader::accept, reader::acceptLarge);
    tree = reader.finish().withHistory(tree.history().limits());
  }
}
