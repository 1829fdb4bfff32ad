package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Message;
import java.util.List;

/** A command that can also be a line of {@code txn}. */
interface Operation<Q extends Message> {
  /** Returns the request for the parsed flags and arguments. */
  Q request(Console console) throws Failure;

  /** Reads the arguments {@code KEY [RANGE_END]} with {@code --prefix} and {@code --from-key}. */
  static KeyRange range(List<Bytes> arguments, boolean prefix, boolean fromKey) throws Failure {
    if (prefix && fromKey) {
      throw Exit.BAD_ARGUMENTS.because(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (arguments.size() > 1 && (prefix || fromKey)) {
      throw Exit.BAD_ARGUMENTS.because(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    Bytes key = arguments.getFirst();
    if (prefix || fromKey) {
      return prefix || key.isEmpty() ? KeyRange.withPrefix(key) : KeyRange.from(key);
    }
    return new KeyRange(key, arguments.size() > 1 ? arguments.get(1) : Bytes.EMPTY);
  }
}
