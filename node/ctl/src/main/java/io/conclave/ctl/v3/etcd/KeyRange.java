package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import java.util.List;

/**
 * The keys that a command names.
 *
 * @param end the end of the range; empty for one key, and a zero byte for no end
 */
record KeyRange(Bytes key, Bytes end) {
  private static final Bytes ZERO = Bytes.adopt(new byte[1]);

  static KeyRange prefix(Bytes prefix) {
    return prefix.isEmpty() ? from(prefix) : new KeyRange(prefix, prefix.prefixEnd());
  }

  static KeyRange from(Bytes key) {
    return new KeyRange(key.isEmpty() ? ZERO : key, ZERO);
  }

  /** Reads the arguments {@code KEY [RANGE_END]} with {@code --prefix} and {@code --from-key}. */
  static KeyRange of(List<Bytes> arguments, boolean prefix, boolean fromKey) throws Failure {
    if (prefix && fromKey) {
      throw Exit.BAD_ARGUMENTS.because(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (arguments.size() > 1 && (prefix || fromKey)) {
      throw Exit.BAD_ARGUMENTS.because(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    Bytes key = arguments.getFirst();
    return prefix
        ? prefix(key)
        : fromKey
            ? from(key)
            : new KeyRange(key, arguments.size() > 1 ? arguments.get(1) : Bytes.EMPTY);
  }
}
